/**
 * Refuses a storage of a joining host that would get a second ID, or whose ID means other data in the cluster. With two IDs, "qm rescan"
 * lists a disk in use as unused, and the two IDs do not share a lock. Pure.
 */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import type { Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';
import type { StorageFacts } from './contents.ts';
import { allows, describeLocation, hasSameLocation, isMounted, isOn, mediumOf, pathOf } from './definition.ts';
import { compareStorages, leadsToSameData, listCommonFolders, mayBeOnNetwork } from './identity.ts';

export interface JoiningStorage {
  readonly node: string;
  readonly own: Storage;
  readonly cluster: readonly Storage[];
  readonly facts: StorageFacts;
  /** No guest of the host has a volume on it. */
  readonly isUnused: boolean;
}

const describe = (storage: Storage): string =>
  `(${describeLocation(storage)}${storage.isShared && !isMounted(storage) ? ', shared' : ''})`;

const adviseId = (id: string, next: string): string =>
  `change its ID to ${next} in /etc/pve/storage.cfg, and replace "${id}:" in the guests' configuration files and the ID in backup jobs. Rename its files in /etc/pve/priv/storage too`;

/** The host then shows whether the cluster's definition works there, and the next check compares the other settings. */
function adviseSameDefinition({ node, own }: JoiningStorage, other: Storage): string {
  const changes = [
    ...(hasSameLocation(own, other)
      ? []
      : [
          `${isMounted(own) && pathOf(own) !== null ? 'unmount it, ' : ''}give it the cluster's type and location in /etc/pve/storage.cfg`,
        ]),
    ...(own.id === other.id ? [] : [adviseId(own.id, other.id)]),
  ];
  const hasOwnKey = ![undefined, other.options.get('encryption-key')].includes(own.options.get('encryption-key'));
  const key = ` First save /etc/pve/priv/storage/${own.id}.enc, without which its backups cannot be restored.`;
  return `On ${node}, shut down the guests that use it, ${changes.join(', ')}. No disk has to move.${hasOwnKey ? key : ''}`;
}

const adviseRestriction = ({ node }: JoiningStorage, { id }: Storage): string =>
  `restrict the cluster's ${id} to the nodes that have it, without ${node}: pvesm set ${id} --nodes LIST`;

function adviseRemoval({ node, own }: JoiningStorage): string {
  const backups = allows(own, 'backup')
    ? " If the cluster has the same storage, the cluster's retention then applies to its backups."
    : '';
  return `No guest on ${node} uses it.${backups} Remove its definition there, which deletes no data: pvesm remove ${own.id}`;
}

function describeDoubt(storage: JoiningStorage, other: Storage): string {
  const { facts, isUnused, node, own } = storage;
  const unread = [
    ...(facts.host.contents.has(own.id) ? [] : [`${own.id} on ${node}`]),
    ...(facts.members.some(({ contents }) => contents.has(other.id)) ? [] : [`${other.id} on a connected member`]),
  ];
  const cause =
    unread.length === 0
      ? 'Their contents do not tell: one may be a copy of the other, or not be mounted.'
      : `The contents of ${listed(unread)} could not be read. Check "pvesm status" there, and check again.`;
  const ifSame = hasSameLocation(own, other) ? '' : ` If they are the same: ${adviseSameDefinition(storage, other)}`;
  return `It is unknown whether the storage ${own.id} on ${node} ${describe(own)} and the cluster's storage ${other.id} ${describe(other)} hold the same data. With two IDs for one storage, a disk in use could be deleted. ${cause}${isUnused ? ` ${adviseRemoval(storage)}` : ifSame}`;
}

/** Compares the storage with the cluster's storages of other IDs. A thin pool also needs the lock of its volume group. */
function findTwin({
  cluster,
  facts,
  own,
}: Pick<JoiningStorage, 'cluster' | 'facts' | 'own'>): { readonly twin: Storage; readonly isCertain: boolean } | null {
  const found = cluster.flatMap((twin) => {
    const folders = listCommonFolders(own, twin);
    if (twin.id === own.id || folders.length === 0) return [];
    const sameness = compareStorages(own, twin, facts, folders);
    if (sameness === 'different' || (sameness === 'unknown' && !mayBeOnNetwork(own, twin, facts))) return [];
    // To take the ID of an identical definition changes nothing on the host.
    return { twin, isCertain: sameness === 'same' || (own.isShared && hasSameLocation(own, twin)) };
  });
  return found.find(({ isCertain }) => isCertain) ?? found[0] ?? null;
}

function whyTwin(storage: JoiningStorage): string | null {
  const { node, own } = storage;
  const found = findTwin(storage);
  if (found === null) return null;
  const { isCertain, twin } = found;
  if (!isCertain) return describeDoubt(storage, twin);
  if (own.id === 'local')
    return `The cluster's storage ${twin.id} ${describe(twin)} is the storage local on ${node}, so each volume would appear twice. Every node has local, so move the data of ${twin.id} to another directory.`;
  if (own.options.get('thinpool') !== twin.options.get('thinpool')) return describeThinPool(storage, twin);
  return `The storage ${own.id} on ${node} ${describe(own)} is the cluster's storage ${twin.id} ${describe(twin)} under another ID, so each volume would appear twice. ${adviseSameDefinition(storage, twin)}`;
}

const describeThinPool = ({ node, own }: JoiningStorage, other: Storage): string =>
  `The storage ${own.id} on ${node} is on the same volume group as the cluster's storage ${other.id}, and a thin pool cannot be shared. Move its disks to another storage, and remove it on ${node}.`;

/** A storage of the cluster that would be enabled on the host, and lead to this one there. */
const findAlias = ({ cluster, facts, node, own }: Omit<JoiningStorage, 'isUnused'>): Storage | undefined =>
  cluster.find((other) => {
    const folders = listCommonFolders(own, other);
    return isOn(other, node) && folders.length > 0 && leadsToSameData(own, other, facts, folders);
  });

function describeAlias(storage: JoiningStorage, alias: Storage): string {
  const advice = alias.isShared
    ? `The members find other data there, so ${adviseRestriction(storage, alias)}`
    : adviseSameDefinition(storage, alias);
  return `After the join, the cluster's storage ${alias.id} ${describe(alias)} would lead to the storage ${storage.own.id} on ${storage.node}, so each volume would appear twice. ${advice}`;
}

/** The cluster lacks this ID. */
export function whyNotNew(storage: JoiningStorage): string | null {
  const { cluster, node, own } = storage;
  const alias = findAlias(storage);
  const path = pathOf(own);
  const rival = cluster.find(
    (other) => path !== null && isOn(other, node) && pathOf(other) === path && [own, other].some(isMounted),
  );
  if (rival !== undefined && findTwin(storage)?.isCertain !== true)
    return `The storage ${own.id} on ${node} and the cluster's storage ${rival.id} both use ${path}. Change the path of ${own.id} in /etc/pve/storage.cfg on ${node} and unmount the old one, or restrict ${rival.id} to the present nodes.`;
  return whyTwin(storage) ?? (alias === undefined ? null : describeAlias(storage, alias));
}

/** Both sides define the same location, and reach the same volume group. */
function whyUnlocked(storage: JoiningStorage, other: Storage): string | null {
  if (other.isShared || mediumOf(other) !== 'volume-group') return null;
  return other.options.has('thinpool')
    ? describeThinPool(storage, other)
    : `${storage.node} and the cluster reach the same volume group through the storage ${other.id}, but would change it without the cluster lock. Run on a member: pvesm set ${other.id} --shared 1`;
}

/** The cluster has this ID already, as `other`. */
export function whyNotSame(storage: JoiningStorage, other: Storage): string | null {
  const { facts, isUnused, node, own } = storage;
  const sameness = compareStorages(own, other, facts);
  if (hasSameLocation(own, other)) {
    if (sameness === 'same') return whyUnlocked(storage, other);
    if (sameness === 'unknown') return own.isShared === other.isShared ? null : describeDoubt(storage, other);
    // Each node has its own data under a storage that is not shared. The host's may still be a shared one of the cluster.
    if (!other.isShared)
      return mayBeOnNetwork(own, other, facts) || findTwin(storage)?.isCertain === true ? whyTwin(storage) : null;
  }
  const meanings = `The storage ID ${own.id} means ${describe(own)} on ${node}, but ${describe(other)} in the cluster.`;
  if (sameness === 'same')
    return `${meanings} Both hold the same data, so keep the ID. ${adviseSameDefinition(storage, other)}`;
  if (sameness === 'unknown') return describeDoubt(storage, other);
  const restriction = hasSameLocation(own, other) ? ` Also ${adviseRestriction(storage, other)}` : '';
  const newId = `On ${node}, shut down the guests that use it, ${adviseId(own.id, 'an unused one')}. No disk has to move.${restriction}`;
  return whyTwin(storage) ?? `${meanings} They hold different data. ${isUnused ? adviseRemoval(storage) : newId}`;
}

/** For a storage that the join does not import. Null if the cluster certainly does not have it, so that it may be added again. */
export function whyNotAddedAgain(own: Storage, cluster: readonly Storage[], facts: StorageFacts): string | null {
  const describeTwin = ({ id }: Storage, isCertain: boolean): string =>
    isCertain
      ? `Do not add ${own.id} again: the cluster's storage ${id} takes its place.`
      : `Add ${own.id} again only if you know that it is not the cluster's storage ${id}: their contents could not be compared.`;
  const other = cluster.find(({ id }) => id === own.id);
  if (other !== undefined) {
    const sameness = compareStorages(own, other, facts);
    if (hasSameLocation(own, other) && !(other.isShared && sameness === 'different')) return describeTwin(other, true);
    if (sameness !== 'different') return describeTwin(other, sameness === 'same');
  }
  const found = findTwin({ own, cluster, facts });
  if (found !== null) return describeTwin(found.twin, found.isCertain);
  const alias = findAlias({ node: facts.host.name, own, cluster, facts });
  return alias === undefined ? null : describeTwin(alias, true);
}
