/** Follows a trial of corosync.conf in the app's view of a cluster, and words it as the page does. */
import type { ClusterView } from '../../../electron/host/api.ts';
import { isOnTrial, trialStory } from '../../../renderer/shared/words/trial-words.ts';
import { until } from '../lab-nodes.ts';

/** Resolves at its end, to a line for each change. "ADVICE" stands where the page would advise on a lost quorum. */
export async function trialAsTold(look: () => ClusterView): Promise<string> {
  const told: string[] = [];
  await until('a trial', 60_000, () => look().trial !== undefined);
  await until('the end of the trial', 150_000, () => {
    const cluster = look();
    const story = cluster.trial === undefined ? null : trialStory(cluster, cluster.trial, Date.now());
    const advice = isOnTrial(cluster) || cluster.quorum.quorate ? '' : 'ADVICE';
    const line = `${story?.headline ?? ''} ${story?.next ?? ''} ${advice}`.trim();
    if (told.at(-1) !== line) told.push(line);
    return story === null;
  });
  return told.join('\n');
}
