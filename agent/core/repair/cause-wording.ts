/** Words the corrections of a plan with the findings of the assessment. The planner only names the nodes that it corrects. */
import type { Finding } from '../health/finding.ts';
import { withoutFullStop } from '../typography.ts';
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
  qdevice: ['qdevice-leftover', 'witness-no-vote'],
  'tree-emptied': ['tree-emptied'],
  'database-damaged': ['node-database-damaged'],
};

const selectFindings = (findings: readonly Finding[], cause: RepairCause): Finding[] =>
  findings.flatMap((found) =>
    FAULTS_OF_KIND[cause.kind]?.includes(found.fault ?? 'other') === true &&
    (found.nodes.length === 0 || cause.nodes.length === 0 || found.nodes.some((name) => cause.nodes.includes(name)))
      ? found
      : selectFindings(found.effects ?? [], cause),
  );

/** A correction that no finding explains, because a fact could not be read, keeps its purpose as its title. */
export const withFindingsAsCauses = (causes: readonly RepairCause[], findings: readonly Finding[]): RepairCause[] =>
  causes.map((cause) => {
    const leads = new Set(selectFindings(findings, cause).map(({ lead }) => lead));
    return cause.isDiagnosed || leads.size === 0 ? cause : { ...cause, title: withoutFullStop([...leads].join(' ')) };
  });
