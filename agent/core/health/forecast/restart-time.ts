/** Says when HA starts the workloads of a failed node, by the same timers as the editor's failure timeline. Pure. */
import { predictRestart, PROXMOX_S, type Span } from '../../conf/watchdogs/failure-timeline.ts';
import type { Facts } from '../cluster/facts.ts';
import { clusterFencingOf } from '../observation/fencing.ts';
import { valueOf } from '../observation/observation.ts';
import { BUNDLED } from '../../quorum/engine-kind.ts';

/** `lost`: the names of the nodes. Null while the timers or the fencing are unknown. */
export function forecastRestartTime({ cluster, hosts }: Facts, lost: readonly string[]): Span | null {
  const live = hosts.filter(({ isLive }) => isLive);
  const fencing = clusterFencingOf(live, lost.length === 1 ? lost[0] : undefined);
  const [text] = live.flatMap(({ observation }) => valueOf(observation.diskConf) ?? []);
  if (fencing === undefined || text === undefined) return null;
  const span = predictRestart(text, cluster.deciding === BUNDLED ? 'bundled' : 'corosync3', fencing);
  // The next HA master begins to wait for the fencing only when it has taken over.
  const losesMaster = live.some(({ observation }) =>
    lost.includes(valueOf(observation.proxmoxHa)?.manager?.master ?? ''),
  );
  return span !== null && losesMaster ? { ...span, latestS: span.latestS + PROXMOX_S.fenceDelay } : span;
}
