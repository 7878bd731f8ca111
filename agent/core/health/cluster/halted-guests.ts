/** Finds the HA guests of Proxmox VE that are down while no partition has quorum, when HA itself reports nothing. Pure. */
import { valueOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { listProxmoxNodes } from './live-nodes.ts';
import { haOf } from './proxmox-ha.ts';

/** Empty if the nodes that do not respond could have quorum among themselves, because they may then run all guests. */
export function listHaltedGuests(facts: Facts): string[] {
  const { nodes, quorum } = facts.cluster;
  const live = listProxmoxNodes(facts).filter(({ observation }) => observation.guests.state === 'known');
  const unseen = nodes.filter(({ nodeId }) => !live.some((node) => node.nodeId === nodeId));
  if (unseen.length > 0 && unseen.reduce((sum, { votes }) => sum + votes, quorum.witness?.votes ?? 0) >= quorum.quorum)
    return [];
  const running = new Set(live.flatMap(({ observation }) => valueOf(observation.guests)?.running ?? []));
  const [ha] = live
    .flatMap((node) => haOf(node) ?? [])
    .sort((a, b) => (b.manager?.timestamp ?? 0) - (a.manager?.timestamp ?? 0));
  const mayRunOn = (wanted: string): boolean =>
    unseen.some(({ name, status }) => name === wanted && status.state !== 'offline');
  return (ha?.manager?.services ?? []).flatMap(({ node, sid }) =>
    ha?.requested?.[sid] === 'started' && !running.has(sid) && !mayRunOn(node) ? sid : [],
  );
}
