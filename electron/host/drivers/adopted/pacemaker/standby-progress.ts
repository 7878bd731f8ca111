/** Tells from the state of Pacemaker how far the standby of a node has come. Pure. */
import type { HaView } from '../../../api.ts';
import { HA_QUEUED } from '../maintenance-mode.ts';
import { haLeftOn, haMigratesAway } from '../standby.ts';
import { failed, IDLE_MS, MIGRATION_MS, queued, SEEN, START_STOP_MS, working, type Progress } from '../until-seen.ts';

/** `before`: the state before the node was put into standby. */
export function pacemakerBegins(before: HaView, { nodes, resources }: HaView, node: string): Progress {
  const state = nodes.find(({ name }) => name === node)?.state;
  if (state === 'online') return queued(HA_QUEUED);
  const moved = resources.filter(({ id }) => before.resources.some((one) => one.id === id && one.nodes.includes(node)));
  const left = resources.filter((one) => one.nodes.includes(node));
  const ids = (some: typeof resources): string[] => some.map(({ id }) => id);
  const busy = moved.filter((one) => ['starting', 'stopping', 'moving'].includes(one.state));
  if (busy.length > 0) {
    const withinMs = busy.some((one) => one.state === 'moving') ? MIGRATION_MS : START_STOP_MS;
    return working(haMigratesAway(ids(busy), node), withinMs);
  }
  const stuck = left.filter((one) => !one.isManaged || one.state === 'blocked');
  if (stuck.length > 0)
    return failed(`${node} still runs ${ids(stuck).join(', ')}, which Pacemaker does not manage, or cannot stop.`);
  if (left.length > 0) return working(haLeftOn(ids(left), node), START_STOP_MS);
  const lost = moved.filter((one) => one.isWanted && one.state !== 'running');
  return lost.length === 0 ? SEEN : working(`No other node has started ${ids(lost).join(', ')}.`, IDLE_MS);
}

export const pacemakerEnds = ({ nodes }: HaView, node: string): Progress =>
  nodes.some(({ name, state }) => name === node && state === 'standby') ? queued(HA_QUEUED) : SEEN;
