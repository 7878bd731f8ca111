/** Describes the resources that are stopped on purpose, and those that are stopped only because they depend on one of these. Pure. */
import { isOrAre } from '../../counted.ts';
import { capitalize } from '../../typography.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import type { Finding } from '../finding.ts';
import type { Diagnosis } from '../pacemaker/why-stopped.ts';
import type { Workload } from '../pacemaker/workloads.ts';
import { idsOf, listSome, SHOW_STATUS } from './pacemaker-words.ts';

export interface SwitchedOff extends Diagnosis {
  readonly workload: Workload;
}

export const DISABLED = 'Stopped by an administrator.';

/** Returns the words that follow "which is" in a sentence about the root cause. */
function describeRoot({ lacksPromotion, reason }: Diagnosis): string {
  if (reason.kind === 'ticket') return `waiting for the ticket ${reason.ticket}, which this site does not have`;
  if (reason.kind === 'schedule')
    return `kept ${lacksPromotion ? 'unpromoted' : 'stopped'} at this time by the rule ${reason.rule}`;
  if (reason.kind === 'unmanaged') return `unmanaged and ${lacksPromotion ? 'not promoted' : 'stopped'}`;
  return lacksPromotion ? 'kept unpromoted by its target-role' : 'disabled';
}

/** The sentence has no subject, so that it fits one resource or many. */
export function describeOff(off: SwitchedOff): string {
  const { reason, root, workload } = off;
  if (root !== workload) return `Depends on ${root.id}, which is ${describeRoot(off)}.`;
  return reason.kind === 'disabled' ? DISABLED : `${capitalize(describeRoot(off))}.`;
}

/**
 * Reports the resources that stop because an administrator switched off another. Tickets and time rules are omitted: they stop a whole
 * service on purpose.
 */
export function reportDependents(all: readonly SwitchedOff[]): Finding[] {
  const dependents = all.filter(
    ({ reason: { kind }, root, workload }) =>
      root !== workload && workload.nodes.length === 0 && (kind === 'disabled' || kind === 'unmanaged'),
  );
  return [...Map.groupBy(dependents, ({ root }) => root)].flatMap(([root, same]) =>
    same.slice(0, 1).map((first) => {
      const subjects = idsOf(same.map(({ workload }) => workload));
      const summary = `${listSome(subjects)} ${isOrAre(subjects)} stopped`;
      const depend = subjects.length === 1 ? 'it depends' : 'they depend';
      const action = first.lacksPromotion ? 'allow the promotion of' : 'start';
      return reportFault(pacemakerFault('dependency-off'), {
        message: `${summary}, because ${depend} on ${root.id}, which is ${describeRoot(first)}.`,
        summary,
        subjects,
        remedy: { text: `If this is not intended, ${action} ${root.id}.`, command: SHOW_STATUS },
      });
    }),
  );
}
