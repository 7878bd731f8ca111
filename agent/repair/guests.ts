/** The guests of Proxmox VE, as a repair needs them. */
import type { NodeEvidence } from './evidence.ts';

export const GUEST_FILE = /^nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/;

/** The node that has the configuration of each guest, such as `vm:100`, in this host's config.db. */
export const findGuestOwners = (node: NodeEvidence | undefined): Map<string, string> =>
  new Map(
    [...(node?.store?.entries.keys() ?? [])].flatMap((path) => {
      const [, owner, folder, vmid] = GUEST_FILE.exec(path) ?? [];
      return owner === undefined ? [] : [[`${folder === 'lxc' ? 'ct' : 'vm'}:${vmid}`, owner] as const];
    }),
  );

/** `qm stop` needs the guest's configuration on this node, and only queues a request for an HA resource. */
export function formatGuestStop(id: string): string {
  const vmid = Number(id.slice('vm:'.length));
  return id.startsWith('ct:') ? `lxc-stop --kill --name ${vmid}` : `systemctl stop ${vmid}.scope`;
}
