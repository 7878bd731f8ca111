/** Adds the answers of the gates to a driver's facts about a node that is to stop. It changes nothing. */
import { CEPH_SCRIPT_MS } from '../../../agent/core/ceph/script.ts';
import type { AskedNode } from '../../../agent/core/may-stop/gates/gate.ts';
import { askWork, gateFindings } from '../../../agent/core/may-stop/gates/list.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterMember, StopDetails } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { runOn } from '../read-host/ask-members.ts';

export const askedNode = (
  fleet: Fleet,
  { hostId, name, state }: ClusterMember,
  limitMs = CEPH_SCRIPT_MS,
): AskedNode => ({
  name,
  isInRing: state === 'member',
  shell: async (script) => {
    if (hostId === null) throw new Error('it is not in the list of hosts');
    const { ssh } = fleet.host(hostId);
    if (ssh === null) throw new Error('it is not connected');
    return runOn({ name, ssh }, script, limitMs);
  },
});

/** Rejects when `details` does, unless that would hide a reason against the stop. */
export async function withWork(
  details: Promise<StopDetails>,
  fleet: Fleet,
  clusterId: string,
  node: ClusterMember,
): Promise<StopDetails> {
  const { adopted, members } = fleet.cluster(clusterId);
  const nodes = members.map((member) => askedNode(fleet, member));
  const asked = askWork(nodes, node.name, { isProxmox: adopted?.manager === 'proxmox' });
  const [told, work] = await Promise.all([
    details.catch(async (error: unknown): Promise<StopDetails> => {
      const found = gateFindings(await asked, { name: node.name, guestOf: String });
      if (!found.some(({ severity }) => severity === 'error')) throw error;
      return sanitized({ pacemaker: messageOf(error), free: {}, ownStorages: {} });
    }),
    asked,
  ]);
  return { ...told, work: sanitized(work) };
}
