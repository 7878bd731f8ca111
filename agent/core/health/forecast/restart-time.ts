/** Says when HA starts the workloads of a failed node, by the same timers as the editor's failure timeline. Pure. */
import { predictRestart, type Span } from '../../conf/watchdogs/failure-timeline.ts';
import type { Facts } from '../cluster/facts.ts';
import { clusterFencingOf } from '../observation/fencing.ts';
import { valueOf } from '../observation/observation.ts';
import { BUNDLED } from '../../quorum/engine-kind.ts';

/** Null while the timers or the fencing are unknown. */
export function forecastRestartTime({ cluster, hosts }: Facts): Span | null {
  const live = hosts.filter(({ isLive }) => isLive);
  const fencing = clusterFencingOf(live);
  const [text] = live.flatMap(({ observation }) => valueOf(observation.diskConf) ?? []);
  if (fencing === undefined || text === undefined) return null;
  return predictRestart(text, cluster.deciding === BUNDLED ? 'bundled' : 'corosync3', fencing);
}
