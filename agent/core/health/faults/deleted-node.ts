/** A node of Proxmox VE that was deleted from the nodelist without being reinstalled or separated. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { haOf, quorateOf } from '../cluster/proxmox-ha.ts';
import type { MemberStatus } from '../observation/engine-status.ts';
import { isProxmox, isQuorateHost } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { Fault } from './fault.ts';

interface DeletedNode extends Pick<MemberStatus, 'addresses' | 'nodeId' | 'votes'> {
  readonly name: string;
  readonly observation: Observation;
  /** No other node has got its ID or its name since. */
  readonly isVacant: boolean;
  /** The cluster also has the same key, and the node's directory in /etc/pve/nodes is not known to be deleted. */
  readonly canRejoin: boolean;
}

export function listDeletedNodes(facts: Facts): DeletedNode[] {
  const [member] = quorateOf(listProxmoxNodes(facts));
  if (member === undefined) return [];
  const directories = Object.keys(haOf(member)?.lrms ?? {});
  return facts.unlisted.flatMap((observation) => {
    const { localNode, members = [] } = valueOf(observation.configured) ?? {};
    const own = members.find(({ nodeId }) => nodeId === localNode);
    // With quorum of its own it is one side of a split brain.
    if (!own?.name || !isProxmox(observation) || isQuorateHost(observation)) return [];
    const { addresses, name, nodeId, votes } = own;
    const isVacant = !facts.nodes.some((node) => node.nodeId === nodeId || node.name === name);
    const hasKey = valueOf(observation.keyDigest) === valueOf(member.observation.keyDigest);
    const canRejoin = isVacant && hasKey && (directories.length === 0 || directories.includes(name));
    return { name, nodeId, votes, addresses, observation, isVacant, canRejoin };
  });
}

function adviseOn({ canRejoin, isVacant, name }: DeletedNode): string {
  if (!isVacant) return `Another node has its name or ID now. Power off the former ${name}, and reinstall it.`;
  const separate = `To use ${name} as a standalone host, separate it.`;
  return canRejoin
    ? `${separate} If it was deleted by mistake, the app can add it again.`
    : `${separate} It can then join the cluster again.`;
}

export const NODE_DELETED: Fault = {
  id: 'node-deleted',
  check: 'quorum',
  needs: [],
  severity: 'warning',
  impact: 'advice',
  during: ['membership', 'host'],
  explanation: 'A node of Proxmox VE was deleted from the cluster, but is running and still has its configuration.',
  fixSummary: 'Use the buttons of the finding to make the node a standalone host, or to add it to the cluster again.',
  find: (_hosts, facts) =>
    listDeletedNodes(facts).map((node) => {
      const { canRejoin, isVacant, name, nodeId, observation } = node;
      const isArmed = valueOf(observation.proxmoxHa)?.isWatchdogArmed === true;
      const reset = isArmed ? ', and its watchdog will reset it' : '';
      return {
        message: `${name} was deleted from the cluster, but still has its configuration.`,
        detail: `It has no quorum, so it cannot start guests${reset}.`,
        nodes: [name],
        ...(isArmed && { resets: [name] }),
        evidence: [{ node: name, text: `Its corosync.conf lists it as node ${nodeId}, and the cluster's does not.` }],
        remedy: {
          text: adviseOn(node),
          ...(isVacant && { action: { kind: 'separate-node', nodeId, name, canRejoin } }),
        },
      };
    }),
};
