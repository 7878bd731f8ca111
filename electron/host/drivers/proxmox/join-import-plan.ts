/** Plans how the guests of a standalone Proxmox VE host get into the cluster that it joins. Pure. */
import { describeDiskInUse, describeGuests } from '../../../../agent/core/changes/join/guest-import.ts';
import { listSharedDisks } from '../../../../agent/core/changes/join/guest-import.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { counted } from '../../../../agent/core/counted.ts';
import { guestFile } from '../../../../agent/core/firewall/conf/index.ts';
import { readGuest } from '../../../../agent/core/guests/conf/guest-conf.ts';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import type { Check, Confirmation } from '../../api.ts';
import { failIf, passOrFail } from './checks.ts';
import { checkGuestFirewalls, mergeDefinitions, type Sides } from './join-definitions.ts';
import { NOTHING_READ, type StorageFacts } from './join-storage/contents.ts';
import { listSecrets, mergeStorages } from './join-storages.ts';
import { findOwner, isListed, isSameVolume, listVolumes, type GuestVolume, type VolumeList } from './join-volumes.ts';
import type { GuestFile } from './pve-contents.ts';

export interface ImportFacts extends Sides {
  readonly hostPaths: readonly string[];
  readonly clusterPaths: readonly string[];
  readonly clusterGuests: readonly GuestFile[];
  /** The host's guests that this plan does not import, such as those with a VMID of the cluster. They still use their volumes. */
  readonly otherGuests: readonly GuestFile[];
  readonly running: readonly number[];
  /** Of the storages that the guests use. */
  readonly found: VolumeList;
  /** Without it, the contents of all storages are unknown. */
  readonly storageFacts?: StorageFacts;
}

export interface ImportPlan {
  readonly checks: readonly Check[];
  readonly confirmations: readonly Confirmation[];
  readonly losses: readonly string[];
  /** The new texts of the cluster's files, by path. They are written before the join, so nobody else can take their IDs. */
  readonly texts: ReadonlyMap<string, string>;
  /** The paths of the firewall files and storage secrets that are copied with the guests. */
  readonly companions: readonly string[];
  /** These exist now, and must exist after the join. */
  readonly volumes: readonly GuestVolume[];
}

const STORAGES = 'storage.cfg';

const joinAll = (sentences: readonly string[]): string | null => (sentences.length === 0 ? null : sentences.join(' '));

const warnIf = (id: string, title: string, detail: string | null): Check[] =>
  detail === null ? [] : [{ id, title, state: 'warn', detail }];

/** A task that holds a lock writes the guest's file when it ends. A hibernated guest has no task. */
export const listLocked = (guests: readonly Pick<GuestFile, 'text' | 'vmid'>[]): { vmid: number; lock: string }[] =>
  guests.flatMap(({ text, vmid }) => {
    const lock = readGuest(text).options.get('lock');
    return lock === undefined || lock === 'suspended' ? [] : { vmid, lock };
  });

function findDiskClashes({ cluster, clusterGuests, guests, node }: ImportFacts, volumes: readonly GuestVolume[]) {
  const storages = readStorages(cluster.get(STORAGES) ?? '');
  const listDisks = ({ kind, text }: GuestFile): string[] => listSharedDisks(readGuest(text), kind, storages);
  const inUse = new Set(clusterGuests.flatMap(listDisks));
  const taken = new Set(clusterGuests.map(({ vmid }) => vmid));
  return guests.flatMap((guest) => {
    const { vmid } = guest;
    const shared = listDisks(guest).find((volume) => inUse.has(volume));
    if (shared !== undefined)
      return `Guest ${vmid} cannot be imported: ${describeDiskInUse(shared)}. Detach the disk from one of the two guests, but do not destroy it.`;
    const foreign = volumes.find((used) => used.vmid === vmid && taken.has(findOwner(used.volume) ?? 0));
    return foreign === undefined
      ? []
      : `Guest ${vmid} uses ${foreign.volume}, which by its name would belong to the cluster's guest ${findOwner(foreign.volume)} and could be destroyed with it. On ${node}, make a full clone of guest ${vmid}, or back it up and restore it.`;
  });
}

function checkVolumes(facts: ImportFacts, volumes: readonly GuestVolume[]): Check[] {
  const { clusterGuests, found, host, node, otherGuests } = facts;
  const isDisk = ({ content }: GuestVolume): boolean => content === 'images' || content === 'rootdir';
  const storages = readStorages(host.get(STORAGES) ?? '');
  const isUnread = ({ storage }: GuestVolume): boolean =>
    storages.some(({ id }) => id === storage && !found.storages.includes(id));
  const unread = new Set(
    volumes.flatMap((volume) => (isDisk(volume) && isUnread(volume) ? (volume.storage ?? []) : [])),
  );
  const missing = volumes.filter((volume) => !isListed(found, volume) && !unread.has(volume.storage ?? ''));
  const inUse = [...volumes, ...otherGuests.flatMap(listVolumes)];
  const orphans = found.volumes.filter(
    (volume) =>
      storages.some(({ id, isShared }) => !isShared && volume.startsWith(`${id}:`)) &&
      clusterGuests.some(({ vmid }) => vmid === findOwner(volume)) &&
      !inUse.some((used) => isSameVolume(used.volume, volume)),
  );
  const refusals = [
    ...[...unread].map((id) => `"pvesm list ${id}" fails on ${node}, so its disks cannot be verified. Activate it.`),
    ...findDiskClashes(facts, volumes),
  ];
  const count = counted(volumes.length - missing.length, 'volume');
  return [
    passOrFail('volumes', 'Its volumes', joinAll(refusals), `Found ${count}. No disk is moved or deleted.`),
    ...warnIf(
      'missing-volumes',
      'Volumes that are missing already',
      joinAll(missing.map(({ vmid, volume }) => `Guest ${vmid} names ${volume}, which ${node} does not have.`)),
    ),
    ...warnIf(
      'orphans',
      "Unused volumes with the cluster's VMIDs",
      orphans.length === 0
        ? null
        : `No guest on ${node} uses ${listed(orphans)}. After the join, such a volume belongs to the cluster's guest with its VMID.`,
    ),
  ];
}

/** Entries that have outlived a guest of the cluster would apply to the imported one. */
function findStaleEntries({ cluster, guests }: ImportFacts): string[] {
  const listIds = (path: string): string[] => readSections(cluster.get(path) ?? '').sections.map(({ id }) => id);
  const users = cluster.get('user.cfg') ?? '';
  return guests.flatMap(({ vmid }) => {
    const inUsers = new RegExp(`^acl:\\d:(?:[^:]*,)?/vms/${vmid}[:,]|^pool:[^:]*:[^:]*:(?:[^:]*,)?${vmid}[:,]`, 'm');
    const places = [
      ...(listIds('ha/resources.cfg').includes(`${vmid}`) ? ['an HA resource'] : []),
      ...(listIds('replication.cfg').some((id) => id.startsWith(`${vmid}-`)) ? ['a replication job'] : []),
      ...(inUsers.test(users) ? ['a permission or pool entry'] : []),
    ];
    return places.length === 0
      ? []
      : `The cluster still has ${listed(places)} for a former guest ${vmid}, which would apply to the imported guest. Remove that first.`;
  });
}

export function planImport(facts: ImportFacts): ImportPlan {
  const { cluster, clusterGuests, clusterPaths, guests, host, hostPaths, node, otherGuests, running } = facts;
  const volumes = guests.flatMap(listVolumes);
  const before = cluster.get(STORAGES) ?? '';
  const storages = mergeStorages(
    node,
    { host: host.get(STORAGES) ?? '', cluster: before },
    volumes,
    otherGuests.flatMap(listVolumes),
    { host, cluster, vmids: guests.map(({ vmid }) => vmid), facts: facts.storageFacts ?? NOTHING_READ },
  );
  const definitions = mergeDefinitions(
    facts,
    clusterGuests.map(({ vmid }) => vmid),
  );
  const firewalls = checkGuestFirewalls(facts, running);
  const secrets = [...new Set(storages.added.flatMap((storage) => listSecrets(storage, hostPaths)))];
  const storageRefusals = [
    ...storages.refusals,
    ...secrets.flatMap((path) =>
      clusterPaths.includes(path)
        ? `The cluster has its own /etc/pve/${path}. If no storage there uses it, move it out of /etc/pve.`
        : [],
    ),
    ...(hostPaths.includes('ceph.conf')
      ? [
          `${node} has a Ceph configuration of its own, which the join would replace. Move its guests off Ceph, and remove Ceph from the host.`,
        ]
      : []),
  ];
  const locks = listLocked(guests).map(
    ({ lock, vmid }) => `Guest ${vmid} is locked (${lock}). Wait until that task has ended.`,
  );
  const imported = [...storages.added.map(({ id }) => `the storage ${id}`), ...definitions.imported];
  const runningOwn = guests.flatMap(({ vmid }) => (running.includes(vmid) ? vmid : []));
  const permitted = guests.flatMap(({ vmid }) =>
    new RegExp(`^acl:.*/vms/${vmid}[:,]`, 'm').test(host.get('user.cfg') ?? '') ? vmid : [],
  );
  return {
    checks: [
      ...failIf('locks', 'No guest is locked', joinAll(locks)),
      passOrFail(
        'storages',
        'Its storages and jobs',
        joinAll(storageRefusals),
        imported.length === 0
          ? 'The cluster has all of its storages already.'
          : `The cluster gets ${listed(imported)}. Storages and jobs are restricted to ${node}.`,
      ),
      ...checkVolumes(facts, volumes),
      ...failIf('definitions', 'Its guests keep their devices and networks', joinAll(definitions.refusals)),
      ...failIf('guest-firewalls', 'Its guests keep their firewall rules', joinAll(firewalls.refusals)),
      ...failIf('stale-entries', 'The cluster has no entries for its VMIDs', joinAll(findStaleEntries(facts))),
      ...warnIf('job-vmids', "Backup jobs with the cluster's VMIDs", joinAll(definitions.warnings)),
      ...warnIf(
        'running-guests',
        'Running guests',
        runningOwn.length === 0
          ? null
          : `The join does not stop ${describeGuests(runningOwn)}. Do not stop, change or back up a guest until the join has ended.`,
      ),
    ],
    confirmations: firewalls.confirmations,
    losses: [
      ...storages.losses,
      ...definitions.losses,
      ...(permitted.length === 0 ? [] : [`The permissions on ${describeGuests(permitted)} are not imported.`]),
    ],
    texts: new Map([...(storages.text === before ? [] : [[STORAGES, storages.text] as const]), ...definitions.texts]),
    companions: [...secrets, ...guests.map(({ vmid }) => guestFile(vmid)).filter((path) => hostPaths.includes(path))],
    volumes: volumes.filter((volume) => isListed(facts.found, volume)),
  };
}
