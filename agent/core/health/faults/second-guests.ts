/** Decides which copy of a Proxmox VE guest must stop when it runs twice. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { findCurrentOwners } from '../cluster/guest-owners.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import type { Placement } from '../cluster/workloads.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { formatGuestStop } from '../../tool-output/proxmox-guests.ts';

type Starts = readonly Pick<Placement, 'id' | 'nodes'>[];

/** Empty unless each guest runs on the node that has its configuration. */
function listSecondGuests(owners: Readonly<Record<string, string>> | null, starts: Starts) {
  if (owners === null || starts.some(({ id, nodes }) => !nodes.includes(owners[id] ?? ''))) return [];
  return starts.flatMap(({ id, nodes }) => nodes.flatMap((node) => (node === owners[id] ? [] : { id, node })));
}

export const listGuestStops = (...question: Parameters<typeof listSecondGuests>): FixStep[] =>
  listSecondGuests(...question).map(({ id, node }) => ({ node, title: `Stop ${id}`, command: formatGuestStop(id) }));

/**
 * The cluster knows the copy on the node that has the guest's configuration. Null when the nodes do not share one /etc/pve, because
 * the repair must then choose the database first.
 */
export function stopSecondGuests(facts: Facts, starts: Starts): Remedy | null {
  const live = listProxmoxNodes(facts);
  const isDivided =
    facts.partitions.filter(({ quorate }) => quorate).length !== 1 ||
    facts.nodes.some(({ stray }) => stray !== undefined) ||
    live.some(({ observation }) => valueOf(observation.pmxcfsView)?.cluster === null);
  const owners = isDivided ? null : findCurrentOwners(facts);
  const copies = listSecondGuests(owners, starts);
  if (copies.length === 0) return null;
  return {
    text: 'Keep the copy on the node that has the configuration, and then check its disks.',
    steps: listGuestStops(owners, starts),
    confirmation: `Stop ${listed(copies.map(({ id, node }) => `${id} on ${node}`))} without a shutdown.`,
  };
}
