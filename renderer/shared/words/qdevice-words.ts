/** The QDevice of a cluster in words. Pure. */
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import type { ClusterView, HostView } from '../../../electron/host/api.ts';
import type { Tone } from './host-words.ts';

interface QDeviceWords {
  readonly name: string;
  readonly tone: Tone;
  /** One or two words. */
  readonly label: string;
  /** The consequence for the cluster. */
  readonly sentence: string;
}

/** Null when the cluster has no QDevice, or its state is unknown. */
export function qdeviceWords(
  { engine, members, quorum, reportedBy }: ClusterView,
  hosts: readonly HostView[],
): QDeviceWords | null {
  const { witness: qdevice } = quorum;
  if (qdevice === undefined || reportedBy === null) return null;
  const known = hosts.find(({ host, report }) => host.address === qdevice.host || report?.hostname === qdevice.host);
  const name = known?.host.name ?? qdevice.host;
  if (qdevice.votes === 0) {
    return {
      name,
      tone: 'quiet',
      label: 'Inactive',
      sentence: `With ${members.length} nodes, the QDevice is not needed. It will resume voting when the number of nodes is even.`,
    };
  }
  const present = members.filter(({ state }) => state === 'member').length;
  if (qdevice.members.some(({ votes }) => votes)) {
    const sentence =
      present < members.length
        ? 'The QDevice vote keeps the remaining nodes quorate.'
        : members.length === 2
          ? 'If one node fails, the other keeps quorum.'
          : 'If half of the nodes fail, the others keep quorum.';
    return { name, tone: 'good', label: 'Voting', sentence };
  }
  const risk =
    present < members.length
      ? ''
      : members.length === 2
        ? ' Both nodes are still online. If one of them fails, the other loses quorum.'
        : ' All nodes are still online. If half of them fail, the others lose quorum.';
  const warn = (label: string, observed: string): QDeviceWords => ({
    name,
    tone: 'warn',
    label,
    sentence: observed + risk,
  });
  if (qdevice.members.length > 0 && qdevice.members.every(({ client }) => client === 'none'))
    return warn(
      'No client',
      'No QDevice client is registered on any node: corosync-qdevice is stopped or has rejected its configuration.',
    );
  if (present < members.length) return warn('No vote', 'The QDevice is unreachable, or is voting for the other nodes.');
  // Only the bundled engine reports whether the server responds. Corosync knows only its local client.
  return engine === BUNDLED && qdevice.members.every(({ client }) => client === 'silent')
    ? warn('Unreachable', 'The QDevice is not responding.')
    : warn('No vote', 'The QDevice clients are not voting. The server may be unreachable, or may be rejecting them.');
}

/** Why this cluster should have a QDevice; null when it has one, or an odd number of nodes. */
export function whyQDevice({ capabilities, members, quorum }: ClusterView): string | null {
  if (!capabilities.changeQDevice || quorum.witness !== undefined || members.length % 2 === 1) return null;
  if (!capabilities.ackByMajority && quorum.flags.includes('2Node'))
    return 'With two_node, both nodes keep quorum when the network between them fails. Only fencing prevents split brain.';
  const [one, many] = capabilities.shareFiles
    ? ['becomes read-only', 'become read-only']
    : ['loses quorum', 'lose quorum'];
  return members.length === 2
    ? `If one of the two nodes fails, the other ${one}.`
    : `If half of the ${members.length} nodes fail, the others ${many}.`;
}

/** The name of the cluster that this host is the QDevice of; null for others. */
export const qdeviceCluster = ({ host, report }: HostView, clusters: readonly ClusterView[]): string | null =>
  clusters.find(({ quorum: { witness: qdevice } }) => {
    const names = [host.address, report?.hostname, ...(report?.addresses.map(({ address }) => address) ?? [])];
    return qdevice !== undefined && names.includes(qdevice.host);
  })?.name ?? null;

/** Only a demo without a QDevice hides the button. On a real cluster it names the command to use, and null is an open file. */
export const offersQDevice = (cluster: ClusterView | null): boolean =>
  cluster?.simulated !== true || cluster.capabilities.changeQDevice;
