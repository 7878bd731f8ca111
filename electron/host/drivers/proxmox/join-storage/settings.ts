/** Checks that the cluster's settings and plugins keep a joining host's volumes and snapshots usable, and names each setting that is lost. Pure. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { isOn as isSet } from '../../../../../agent/core/guests/conf/properties.ts';
import type { Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';
import type { GuestVolume } from '../join-volumes.ts';
import type { NodeStorages, StorageFacts } from './contents.ts';
import { allows, isThirdParty, listDifferences } from './definition.ts';

const CHAIN = 'snapshot-as-volume-chain';

/** Proxmox VE finds the snapshots of a qcow2 disk either in it or beside it, as this option says. */
function whySnapshotsBreak(node: string, own: Storage, other: Storage, used: readonly GuestVolume[]): string | null {
  const [isChain, willBeChain] = [own, other].map(({ options }) => isSet(options.get(CHAIN) ?? '0'));
  const disks = used.filter(({ content, volume }) => (isChain ? content === 'images' : volume.endsWith('.qcow2')));
  if (isChain === willBeChain || disks.length === 0) return null;
  const advice =
    isChain && own.options.has('vgname')
      ? `Run on a member: pvesm set ${own.id} --${CHAIN} 1`
      : `The option must not change on a storage with qcow2 disks. On ${node}, delete the snapshots, and move the disks to another storage.`;
  return `The storage ${own.id} has ${CHAIN} ${isChain ? `on ${node}, but not in the cluster` : `in the cluster, but not on ${node}`}, so the snapshots of its disks would not be usable. ${advice}`;
}

/** `used`: by the imported guests. `hasBackups`: of these guests. */
export function whySettingsHarm(
  node: string,
  [own, other]: readonly [Storage, Storage],
  used: readonly GuestVolume[],
  hasBackups: boolean,
): string | null {
  const { id } = own;
  if (used.length > 0 && other.isDisabled)
    return `The guests on ${node} use the storage ${id}, which is disabled in the cluster. Run on a member: pvesm set ${id} --disable 0`;
  const needed = new Set([...used.map(({ content }) => content), ...(hasBackups ? ['backup'] : [])]);
  const missing = [...needed].filter((type) => !allows(other, type) && allows(own, type));
  if (missing.length > 0)
    return `The guests on ${node} need the content ${listed(missing)} on the storage ${id}, which the cluster does not allow there. Run on a member: pvesm set ${id} --content ${[...other.content, ...missing].join()}`;
  const [mountPoint, next] = [own, other].map(({ options }) => options.get('mountpoint') ?? `/${options.get('pool')}`);
  if (mountPoint !== next && needed.has('rootdir'))
    return `The containers on ${node} have their volumes below ${mountPoint}, but the cluster's storage ${id} looks for them below ${next}. On ${node}, shut them down, and change the mount point of the dataset and of the storage.`;
  return whySnapshotsBreak(node, own, other, used);
}

export function describeLostOptions(node: string, own: Storage, other: Storage): string[] {
  const keys = listDifferences(own, other);
  return keys.length === 0
    ? []
    : [`The cluster's settings of the storage ${own.id} replace those on ${node}. They differ in ${listed(keys)}.`];
}

const lacksType = ({ plugins }: NodeStorages, { type }: Storage): boolean => plugins?.has(type) === false;

/** A node skips a section or an option that it does not know, and drops it when it next writes storage.cfg (PVE/SectionConfig.pm). */
export function whyMembersDrop(node: string, own: Storage, { host, members }: StorageFacts): string | null {
  const { id, options, type } = own;
  const lacking = members.filter((member) => lacksType(member, own)).map(({ name }) => name);
  if (lacking.length > 0)
    return `The storage ${id} on ${node} has the type ${type}, for which no plugin is installed on ${listed(lacking)}. The next change of a storage there would delete its definition. Install the plugin on all nodes, or move the disks to another storage.`;
  if (isThirdParty(own) && (members.length === 0 || members.some(({ plugins }) => plugins === null)))
    return `The storage ${id} on ${node} has the type ${type}, and it is unknown whether all members have its plugin. Check that "pvesm status" works on them.`;
  const inEffect = [...options.keys()].filter((key) => host.plugins?.get(type)?.includes(key) !== false);
  for (const { name, plugins } of members) {
    const unknown = inEffect.filter((key) => plugins?.get(type)?.includes(key) === false);
    if (unknown.length > 0)
      return `The storage ${id} on ${node} has ${listed(unknown)}, which ${name} does not know and would delete. Bring both to the same version, or remove the option if nothing depends on it.`;
  }
  return null;
}

/** The same in the other direction. */
export function whyHostDrops(node: string, cluster: readonly Storage[], { host, members }: StorageFacts): string[] {
  return cluster
    .filter((storage) => lacksType(host, storage) && !members.some((member) => lacksType(member, storage)))
    .map(
      ({ id, type }) =>
        `${node} has no plugin for the type ${type}, so a change of any storage there would delete the cluster's storage ${id}. Install the plugin on ${node}.`,
    );
}
