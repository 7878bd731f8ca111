/** The nodes that can take a guest. Pure. */
import type { NodeRoom } from '../../../agent/core/may-stop/facts.ts';
import type { ClusterView, ShownReport } from '../../../electron/host/api.ts';

/** The node with the most free memory comes first. */
export function nodesByRoom(
  cluster: Pick<ClusterView, 'members'> | null,
  reportOf: (hostId: string | null) => Pick<ShownReport, 'load'> | null,
): NodeRoom[] {
  const present = (cluster?.members ?? []).filter(
    ({ maintenanceMs, status }) => !status.isOut && maintenanceMs === null,
  );
  return present
    .map(({ hostId, name: node }) => {
      const load = reportOf(hostId)?.load;
      return { node, free: load === undefined ? null : load.memoryTotal - load.memoryUsed };
    })
    .sort((a, b) => (b.free ?? -1) - (a.free ?? -1));
}
