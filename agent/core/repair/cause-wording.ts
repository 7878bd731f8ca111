/**
 * Words the causes of a plan with the findings of the assessment, so that the repair and the status say the same. The planner only
 * names the nodes that it corrects, and adds what no finding has, such as the address that the proposed file uses.
 */
import { listed } from '../conf/named-node.ts';
import { firstSentence, type Finding } from '../health/finding.ts';
import type { CauseKind, RepairCause } from './plan-types.ts';
import type { FaultId } from '../health/finding-ids.ts';

/** The entries of the catalogue that each released kind of cause stands for. */
export const FAULTS_OF_KIND: Readonly<Partial<Record<CauseKind, readonly FaultId[]>>> = {
  'invalid-file': ['invalid-conf', 'restart-risk'],
  'unloaded-edit': ['restart-risk', 'drift', 'tree-drift', 'stale'],
  'files-differ': ['stranded', 'restart-risk', 'drift', 'tree-drift', 'stale'],
  'address-changed': ['address'],
  'name-resolution': [
    'ring-name-unresolvable',
    'ring-name-loopback',
    'own-name-unresolvable',
    'own-name-loopback',
    'name-differs',
  ],
  authkey: ['keys-differ', 'key-invalid'],
  'not-a-member': ['not-a-member', 'node-deleted'],
  'service-stopped': ['stopped', 'pacemaker-stopped', 'no-tree', 'pmxcfs-local', 'node-failed'],
  'service-masked': ['masked'],
  qdevice: ['qdevice-leftover'],
};

const selectFindings = (findings: readonly Finding[], cause: RepairCause): Finding[] =>
  findings.flatMap((found) =>
    FAULTS_OF_KIND[cause.kind]?.includes(found.fault ?? 'other') === true &&
    found.nodes.some((name) => cause.nodes.includes(name))
      ? found
      : selectFindings(found.effects ?? [], cause),
  );

const listEvidence = ({ evidence }: Finding): string[] =>
  [...Map.groupBy(evidence, ({ text }) => text)].map(
    ([text, same]) => `${listed(same.map(({ node }) => node))}: ${text}`,
  );

/** A cause keeps its own title where it has several findings, or where the planner has seen more than the status. */
export function withFindingsAsCauses(causes: readonly RepairCause[], findings: readonly Finding[]): RepairCause[] {
  const shown = new Set<Finding>();
  return causes.map((cause) => {
    const own = selectFindings(findings, cause).filter((found) => !shown.has(found));
    for (const found of own) shown.add(found);
    const [only] = own.length === 1 ? own : [];
    // The message of a node's own finding begins with its effect, so it makes no title.
    if (only === undefined || only.isFromNode || cause.nodes.some((name) => !only.nodes.includes(name)))
      return { ...cause, details: [...own.map(({ message }) => message), ...cause.details] };
    const details = cause.details.length > 0 ? cause.details : listEvidence(only);
    return { ...cause, title: firstSentence(only).replace(/\.$/, ''), details };
  });
}
