/** The nodes of a place that can take a guest. */
import type { NodeRoom } from '../../../agent/core/may-stop/facts.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { nodesByRoom } from './node-room.ts';

/** `id`: of a cluster, or of a host that is in none. */
export function roomsOf(id: string): NodeRoom[] {
  const fleet = useFleet();
  const host = fleet.host(id);
  if (host === null) return nodesByRoom(fleet.clusters.find((one) => one.id === id) ?? null, fleet.reportOf);
  const report = fleet.reportOf(id);
  const load = report?.load;
  return [
    { node: report?.hostname ?? host.host.name, free: load === undefined ? null : load.memoryTotal - load.memoryUsed },
  ];
}

/** All memory of a node of this place, in bytes; null when it is unknown. */
export function memoryOfNode(id: string, node: string): number | null {
  const fleet = useFleet();
  const member = fleet.clusters.find((one) => one.id === id)?.members.find(({ name }) => name === node);
  return fleet.reportOf(fleet.host(id) === null ? (member?.hostId ?? null) : id)?.load?.memoryTotal || null;
}
