/** A node of Proxmox VE that was deleted from the nodelist without being reinstalled or separated. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { findCurrentOwners } from '../cluster/guest-owners.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { haOf, quorateOf } from '../cluster/proxmox-ha.ts';
import type { Remedy } from '../finding.ts';
import type { MemberStatus } from '../observation/engine-status.ts';
import { isProxmox, isQuorateHost } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { listNames } from '../presenter/names.ts';
import type { Fault } from './fault.ts';

interface DeletedNode extends Pick<MemberStatus, 'addresses' | 'nodeId' | 'votes'> {
  readonly name: string;
  readonly observation: Observation;
  /** No other node has got its ID or its name since. */
  readonly isVacant: boolean;
  /** The cluster also has the same key, and the node's directory in /etc/pve/nodes is not known to be deleted. */
  readonly canRejoin: boolean;
  /** Its copy of /etc/pve has these guests, which the cluster has moved or manages with HA. A separation would start them twice. */
  readonly contested: readonly string[];
}

export function listDeletedNodes(facts: Facts): DeletedNode[] {
  const [member] = quorateOf(listProxmoxNodes(facts));
  if (member === undefined) return [];
  const directories = Object.keys(haOf(member)?.lrms ?? {});
  const owners = findCurrentOwners(facts) ?? {};
  const requested = haOf(member)?.requested ?? {};
  return facts.unlisted.flatMap((observation) => {
    const { localNode, members = [] } = valueOf(observation.configured) ?? {};
    const own = members.find(({ nodeId }) => nodeId === localNode);
    // With quorum of its own it is one side of a split brain.
    if (!own?.name || !isProxmox(observation) || isQuorateHost(observation)) return [];
    const { addresses, name, nodeId, votes } = own;
    const isVacant = !facts.nodes.some((node) => node.nodeId === nodeId || node.name === name);
    const hasKey = valueOf(observation.keyDigest) === valueOf(member.observation.keyDigest);
    const canRejoin = isVacant && hasKey && (directories.length === 0 || directories.includes(name));
    const contested = Object.entries(valueOf(observation.guestOwners) ?? {}).flatMap(([id, owner]) =>
      owner === name && ((owners[id] ?? name) !== name || id in requested) ? id : [],
    );
    return { name, nodeId, votes, addresses, observation, isVacant, canRejoin, contested };
  });
}

function adviseOn({ canRejoin, contested, isVacant, name, nodeId }: DeletedNode): Remedy {
  const task = { kind: 'power-off', nodes: [name] } as const;
  if (!isVacant)
    return { text: `Another node has its name or ID now. Power off the former ${name}, and reinstall it.`, task };
  const again = 'If it was deleted by mistake, the app can add it again.';
  if (contested.length === 0)
    return {
      text: `To use ${name} as a standalone host, separate it. ${canRejoin ? again : 'It can then join the cluster again.'}`,
      action: { kind: 'separate-node', nodeId, name, canRejoin },
    };
  const text = `Power ${name} off, and reinstall it. It cannot be separated, because it would start a second copy of ${listNames(contested)}.`;
  return canRejoin ? { text: `${text} ${again}`, task, action: { kind: 'rejoin-node', name } } : { text, task };
}

export const NODE_DELETED: Fault = {
  id: 'node-deleted',
  check: 'quorum',
  needs: [],
  severity: 'warning',
  impact: 'advice',
  during: ['membership', 'host'],
  explanation: 'A node of Proxmox VE was deleted from the cluster, but is running and still has its configuration.',
  fixSummary:
    'Use the buttons of the finding to make the node a standalone host, or to add it to the cluster again. If the cluster has taken over its guests, it cannot become standalone: add it again, or reinstall it.',
  find: (_hosts, facts) =>
    listDeletedNodes(facts).map((node) => {
      const { name, nodeId, observation } = node;
      const isArmed = valueOf(observation.proxmoxHa)?.isWatchdogArmed === true;
      const reset = isArmed ? ', and its watchdog will reset it' : '';
      return {
        message: `${name} was deleted from the cluster, but still has its configuration.`,
        detail: `It has no quorum, so it cannot start guests${reset}.`,
        nodes: [name],
        ...(isArmed && { resets: [name] }),
        evidence: [{ node: name, text: `Its corosync.conf lists it as node ${nodeId}, and the cluster's does not.` }],
        remedy: adviseOn(node),
      };
    }),
};
