/** The rename of a node is one of our agent's live changes. */
import type { LiveRequest } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { noSuchNode, type Features } from '../driver.ts';
import { changeLive, planLiveChange } from './live-change.ts';

function requestOf(fleet: Fleet, clusterId: string, nodeId: number, to: string): LiveRequest {
  const { members, name } = fleet.cluster(clusterId);
  const member = members.find((candidate) => candidate.nodeId === nodeId);
  if (member === undefined) throw new Error(noSuchNode(name, nodeId));
  return { kind: 'rename-node', from: member.name, to };
}

export const renameThroughAgent: Features['rename'] = {
  planRename: async (context, clusterId, nodeId, to) => ({
    live: await planLiveChange(context, clusterId, requestOf(context.fleet, clusterId, nodeId, to)),
  }),
  renameNode: (context, clusterId, nodeId, to) =>
    changeLive(context, clusterId, requestOf(context.fleet, clusterId, nodeId, to)),
};
