/** Provokes faults on the nodes of a lab, and looks for their findings in a check-up. */
import assert from 'node:assert/strict';
import type { Checkup } from '../../agent/core/health/full-check/checkup.ts';
import type { Severity } from '../../agent/core/health/finding.ts';

/** Shell command: the node drops the incoming packets that match. */
export const dropping = (match: string): string =>
  `nft 'table inet provoked { chain in { type filter hook input priority 0; ${match} drop; }; }'`;
export const STOP_DROPPING = 'nft delete table inet provoked';

/** The messages and the evidence of the findings of this kind, on one line. Fails when there is none. */
export function foundIn({ findings }: Checkup, id: string, severity: Severity): string {
  const found = findings.filter((one) => one.id === id && one.severity === severity);
  assert.ok(
    found.length > 0 && found.every(({ evidence }) => evidence.length > 0),
    `no ${severity} ${id} with evidence in ${JSON.stringify(findings, null, 1)}`,
  );
  return found.flatMap(({ evidence, message }) => [message, ...evidence.map(({ text }) => text)]).join(' ');
}

/** The errors and warnings. The machine that runs the tests may really pause a node, or keep its disk busy. */
export const faultsOf = ({ findings }: Checkup): string[] =>
  findings.flatMap(({ id, message, severity }) =>
    severity === 'info' || id === 'token-short' || id === 'disk-slow' ? [] : message,
  );
