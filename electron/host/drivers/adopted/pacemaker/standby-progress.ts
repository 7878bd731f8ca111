/** Tells from the state of Pacemaker how far the standby of a node has come. Pure. */
import { words } from '../../../../words/index.ts';
import type { HaView } from '../../../api.ts';
import { failed, IDLE_MS, MIGRATION_MS, queued, SEEN, START_STOP_MS, working, type Progress } from '../until-seen.ts';

/** `before`: the state before the node was put into standby. */
export function pacemakerBegins(before: HaView, { nodes, resources }: HaView, node: string): Progress {
  const state = nodes.find(({ name }) => name === node)?.state;
  if (state === 'online') return queued(words.haQueued);
  const moved = resources.filter(({ id }) => before.resources.some((one) => one.id === id && one.nodes.includes(node)));
  const left = resources.filter((one) => one.nodes.includes(node));
  const ids = (some: typeof resources): string[] => some.map(({ id }) => id);
  const busy = moved.filter((one) => ['starting', 'stopping', 'moving'].includes(one.state));
  if (busy.length > 0) {
    const withinMs = busy.some((one) => one.state === 'moving') ? MIGRATION_MS : START_STOP_MS;
    return working(words.haMigratesAway(ids(busy), node), withinMs);
  }
  const stuck = left.filter((one) => !one.isManaged || one.state === 'blocked');
  if (stuck.length > 0) return failed(words.pacemakerLeavesAlone(ids(stuck), node));
  if (left.length > 0) return working(words.stillRunOn(ids(left), node), START_STOP_MS);
  const lost = moved.filter((one) => one.isWanted && one.state !== 'running');
  return lost.length === 0 ? SEEN : working(words.runNowhere(ids(lost)), IDLE_MS);
}

export const pacemakerEnds = ({ nodes }: HaView, node: string): Progress =>
  nodes.some(({ name, state }) => name === node && state === 'standby') ? queued(words.haQueued) : SEEN;
