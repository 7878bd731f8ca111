/** The quorum device as votequorum knows it. Corosync itself never talks to it: corosync-qdevice on each node does. */
import { deviceOf, restingHost } from '../../core/conf/index.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import type { QDeviceContact, QDeviceStatus } from '../../core/engine/engine.ts';
import type { Connections } from './connections.ts';
import { VOTE_FLAG } from './library-quorum.ts';

/** `text`: the node's corosync.conf. Null when it names no QDevice, or Corosync has not loaded it yet. */
export function qdeviceStatus(
  connections: Connections | null,
  text: string,
  members: readonly NodeId[],
): QDeviceStatus | null {
  if (connections === null) return null;
  const device = deviceOf(text);
  if (device === null) {
    const host = restingHost(text);
    return host === null ? null : { host, votes: 0, members: [] };
  }
  if (connections.configuration.get('quorum.device.model') === null) return null;
  const contact = (nodeId: NodeId): QDeviceContact => {
    const flags = connections.voteInfo(nodeId)?.flags ?? 0;
    const has = (flag: keyof typeof VOTE_FLAG): boolean => (flags & VOTE_FLAG[flag]) !== 0;
    const client = !has('qdevice') ? 'none' : has('qdeviceAlive') ? 'answers' : 'silent';
    return { nodeId, client, votes: has('qdeviceVotes') };
  };
  return { host: device.host, votes: device.votes, members: members.map(contact) };
}
