/**
 * Refuses to stop Corosync while Pacemaker controls resources: Pacemaker would stop them all, or have the node fenced.
 */
import { isInstalled, lookAtPacemaker } from './pacemaker.ts';

/** Rejects with a sentence that says what to do first. `what`: the action that would stop Corosync. */
export async function refuseUnderPacemaker(what: string): Promise<void> {
  const seen = isInstalled() ? await lookAtPacemaker().catch(() => null) : null;
  if (seen === null || seen.isPaused || seen.resources.length === 0) return;
  const names = seen.resources.map(({ name }) => name);
  const some = names.length > 4 ? `${names.length} guests and services` : names.join(', ');
  throw new Error(
    `${what}, and Pacemaker manages ${some} on it. Type "pvecm ha pause" first, and "pvecm ha resume" when it is done.`,
  );
}

/** Rejects while Pacemaker runs, because it needs Corosync. */
export async function refuseWithoutCorosync(): Promise<void> {
  const seen = isInstalled() ? await lookAtPacemaker().catch(() => null) : null;
  const [first] = seen?.resources ?? [];
  if (first !== undefined)
    throw new Error(`Pacemaker manages ${first.name} and needs Corosync: "pvecm ha remove" takes it out`);
}
