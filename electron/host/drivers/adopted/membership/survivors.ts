/** Lets a rollback go on when a member has died. The others need it to regain quorum and recover that member's resources. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import type { TrialHost } from '../trial/trial-host.ts';

type Host = Pick<TrialHost, 'name' | 'shell'>;

const ASK_MS = 30_000;

/** Rejects when none responds. */
export async function findSurvivors<Member extends Host>(members: readonly Member[]): Promise<[Member, ...Member[]]> {
  const isUp = await Promise.all(
    members.map((host) =>
      host.shell(':', ASK_MS).then(
        () => true,
        () => false,
      ),
    ),
  );
  const [first, ...others] = members.filter((_host, index) => isUp[index]);
  if (first === undefined) throw new Error(`No response from ${listed(members.map(({ name }) => name))}.`);
  return [first, ...others];
}

/** Runs `restore` on the members that respond, and then rejects if any does not. */
export async function restoreOnSurvivors<Member extends Host>(
  members: readonly Member[],
  restore: (survivors: readonly [Member, ...Member[]]) => Promise<void>,
): Promise<void> {
  const survivors = await findSurvivors(members);
  await restore(survivors);
  const missed = members.flatMap((host) => (survivors.includes(host) ? [] : host.name));
  if (missed.length > 0)
    throw new Error(
      `It was done on ${listed(survivors.map(({ name }) => name))}, but there was no response from ${listed(missed)}. Copy corosync.conf from ${survivors[0].name} before Corosync starts there again.`,
    );
}
