/** Preflight checks that several pvecm procedures share. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import type { Check } from '../../api.ts';
import { prepareProcedure, type PreparedProcedure } from '../adopted/membership/procedure.ts';
import type { Survey } from '../adopted/survey.ts';

/** The plan of a procedure whose steps cannot be planned. One of the checks has failed. */
export const refuse = (checks: readonly Check[]): PreparedProcedure =>
  prepareProcedure({ tool: 'pvecm', checks, steps: [] });

/** A check that the plan shows only when it fails. */
export const failIf = (id: string, title: string, reason: string | null): Check[] =>
  reason === null ? [] : [{ id, title, state: 'fail', detail: reason }];

export const passOrFail = (id: string, title: string, reason: string | null, finding: string): Check => ({
  id,
  title,
  state: reason === null ? 'pass' : 'fail',
  detail: reason ?? finding,
});

export const checkOnline = (offline: readonly string[], reason: string): Check[] =>
  failIf(
    'online',
    'Nodes online',
    offline.length === 0 ? null : `${listed(offline)} ${isOrAre(offline)} offline. ${reason}`,
  );

export function checkAllListed({ nodes, status }: Survey): Check[] {
  const missing = status.members
    .filter(({ nodeId, state }) => state === 'member' && !nodes.some((node) => node.nodeId === nodeId))
    .map(({ name, nodeId }) => name ?? `node ${nodeId}`);
  const reason = `${listed(missing)} ${isOrAre(missing)} online, but not connected to this app. Add every node as a host first: the QDevice setup is checked and backed up on each node.`;
  return failIf('hosts', 'Hosts', missing.length === 0 ? null : reason);
}

/** pvecm writes corosync.conf from its parsed values. */
export const describeLostComments = (conf: string): string[] =>
  /^\s*#/m.test(conf)
    ? ['pvecm rewrites corosync.conf without its comments. The comments are preserved in the backup.']
    : [];
