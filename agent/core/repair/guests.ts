/** The guests of Proxmox VE, as a repair needs them. */
import { formatGuestStop } from '../tool-output/proxmox-guests.ts';
import { quote } from '../shell-word.ts';
import type { RepairHost } from './evidence.ts';
import { guestsOf } from './host.ts';

export const GUEST_FILE = /^nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/;

const CA_FILE = 'pve-root-ca.pem';

const listGuestFiles = (node: RepairHost | undefined) =>
  [...(node?.store?.entries ?? [])].flatMap(([path, { stamp }]) => {
    const [, owner, folder, vmid] = GUEST_FILE.exec(path) ?? [];
    return owner === undefined ? [] : { id: `${folder === 'lxc' ? 'ct' : 'vm'}:${vmid}`, owner, stamp };
  });

/** The node that has the configuration of each guest, such as `vm:100`, in this host's config.db. */
export const findGuestOwners = (node: RepairHost | undefined): Map<string, string> =>
  new Map(listGuestFiles(node).map(({ id, owner }) => [id, owner]));

/** The running guests of a host that the cluster does not know. A new installation counts from 100 again, so an equal ID proves nothing. */
export function listOwnGuests(host: RepairHost, member: RepairHost | undefined): string[] {
  const [ca, clusterCa] = [host, member].map((node) => node?.store?.entries.get(CA_FILE)?.stamp);
  const isCopyOfCluster = ca !== undefined && ca === clusterCa;
  const [files = [], originals = []] = [host, member].map(listGuestFiles);
  return guestsOf(host).filter((id) => {
    const [file, original] = [files, originals].map((some) => some.find((candidate) => candidate.id === id));
    return original === undefined || (file !== undefined && file.stamp !== original.stamp && !isCopyOfCluster);
  });
}

/** A guest that does not stop fails the step, but only after the others have been stopped. */
export const formatGuestStops = (ids: readonly string[]): string =>
  [
    'left=',
    ...ids.map((id) => `${formatGuestStop(id)} || left="$left "${quote(id)}`),
    '[ -z "$left" ] || { echo "Still running after SIGKILL:$left. Check its storage, or power off this node."; exit 1; }',
  ].join('\n');
