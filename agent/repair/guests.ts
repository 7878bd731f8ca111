/** The guests of Proxmox VE, as a repair needs them. */
import type { NodeEvidence } from './evidence.ts';

export const GUEST_FILE = /^nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/;

const CA_FILE = 'pve-root-ca.pem';

const listGuestFiles = (node: NodeEvidence | undefined) =>
  [...(node?.store?.entries ?? [])].flatMap(([path, { stamp }]) => {
    const [, owner, folder, vmid] = GUEST_FILE.exec(path) ?? [];
    return owner === undefined ? [] : { id: `${folder === 'lxc' ? 'ct' : 'vm'}:${vmid}`, owner, stamp };
  });

/** The node that has the configuration of each guest, such as `vm:100`, in this host's config.db. */
export const findGuestOwners = (node: NodeEvidence | undefined): Map<string, string> =>
  new Map(listGuestFiles(node).map(({ id, owner }) => [id, owner]));

/** The running guests of a host that the cluster does not know. A new installation counts from 100 again, so an equal ID proves nothing. */
export function listOwnGuests(host: NodeEvidence, member: NodeEvidence | undefined): string[] {
  const [ca, clusterCa] = [host, member].map((node) => node?.store?.entries.get(CA_FILE)?.stamp);
  const isCopyOfCluster = ca !== undefined && ca === clusterCa;
  const [files = [], originals = []] = [host, member].map(listGuestFiles);
  return host.guests.filter((id) => {
    const [file, original] = [files, originals].map((some) => some.find((candidate) => candidate.id === id));
    return original === undefined || (file !== undefined && file.stamp !== original.stamp && !isCopyOfCluster);
  });
}

/** `qm stop` needs the guest's configuration on this node, and only queues a request for an HA resource. */
export function formatGuestStop(id: string): string {
  const vmid = Number(id.slice('vm:'.length));
  return id.startsWith('ct:') ? `lxc-stop --kill --name ${vmid}` : `systemctl stop ${vmid}.scope`;
}
