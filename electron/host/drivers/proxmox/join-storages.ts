/** Merges the storages of a joining host into the cluster's storage.cfg. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { withChangedSection, withNewSection } from '../../../../agent/core/guests/conf/edit-sections.ts';
import { linesOf } from '../../../../agent/core/guests/conf/lines.ts';
import { readSections } from '../../../../agent/core/guests/conf/sections.ts';
import { readStorages, type Storage } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { findBackedUp, whyBackupsArePruned, type BackupFacts } from './join-storage/backups.ts';
import { NOTHING_READ } from './join-storage/contents.ts';
import { isOn } from './join-storage/definition.ts';
import { whyNotNew, whyNotSame } from './join-storage/ids.ts';
import { describeLostOptions, whyMembersDrop, whySettingsHarm } from './join-storage/settings.ts';
import type { GuestVolume } from './join-volumes.ts';

export interface StorageMerge {
  /** The cluster's storage.cfg afterwards. */
  readonly text: string;
  /** The storages that the cluster gets. */
  readonly added: readonly Storage[];
  readonly refusals: readonly string[];
  readonly losses: readonly string[];
}

/** Proxmox VE takes a "#" for a part of the value, and so must the copy. */
function readWrittenOptions(text: string, { id, options }: Storage): [string, string][] {
  const lines = linesOf(text);
  const lineOf = readSections(text).sections.find((section) => section.id === id)?.lineOf;
  return [...options].map(([key, value]) => [
    key,
    lines[lineOf?.get(key) ?? -1]?.trim().slice(key.length).trim() || value,
  ]);
}

/**
 * `volumes`: of the imported guests. `otherVolumes`: of the host's other guests. Without `found`, the contents of all storages are
 * unknown.
 */
export function mergeStorages(
  node: string,
  texts: { readonly host: string; readonly cluster: string },
  volumes: readonly GuestVolume[],
  otherVolumes: readonly GuestVolume[],
  found?: Omit<BackupFacts, 'node'>,
): StorageMerge {
  const owners = [...new Set(volumes.map(({ vmid }) => vmid))];
  const backups = { node, vmids: owners, host: new Map(), cluster: new Map(), facts: NOTHING_READ, ...found };
  const { facts, vmids } = backups;
  const cluster = readStorages(texts.cluster);
  const host = readStorages(texts.host);
  const { unread } = readSections(texts.host);
  const refusals = unread === null ? [] : [`/etc/pve/storage.cfg on ${node} cannot be read at ${unread}. Correct it.`];
  const losses: string[] = [];
  const added: Storage[] = [];
  let file: Buffer = Buffer.from(texts.cluster);
  for (const own of host) {
    const { id, type } = own;
    const other = cluster.find((storage) => storage.id === id);
    if (!isOn(own, node)) {
      if (other === undefined) losses.push(`The storage ${id} is not imported, because it is not enabled on ${node}.`);
      continue;
    }
    const used = volumes.filter(({ storage }) => storage === id);
    const isUnused = used.length === 0 && !otherVolumes.some(({ storage }) => storage === id);
    const joining = { node, own, cluster, facts, isUnused };
    const hasBackups = (findBackedUp(own, vmids, facts) ?? []).length > 0;
    const refusal =
      other === undefined
        ? (whyNotNew(joining) ?? whyMembersDrop(node, own, facts))
        : (whyNotSame(joining, other) ?? whySettingsHarm(node, [own, other], used, hasBackups));
    refusals.push(...(refusal === null ? whyBackupsArePruned(backups, own, other ?? own) : [refusal]));
    if (refusal !== null) continue;
    if (other === undefined) {
      added.push(own);
      file = withNewSection(file, type, id, new Map([...readWrittenOptions(texts.host, own), ['nodes', node]]));
    } else {
      losses.push(...describeLostOptions(node, own, other));
      const section = readSections(file.toString()).sections.find((candidate) => candidate.id === id);
      if (section !== undefined && !isOn(other, node))
        file = withChangedSection(file, section, new Map([['nodes', [...other.nodes, node].join()]]));
    }
  }
  const lacking = cluster.filter(
    (other) => !other.isShared && isOn(other, node) && !other.isDisabled && !host.some(({ id }) => id === other.id),
  );
  if (lacking.length > 0)
    losses.push(
      `The cluster's local storage ${listed(lacking.map(({ id }) => id))} will also be enabled on ${node}, which may not have it. To restrict a storage, run: pvesm set ID --nodes LIST`,
    );
  return { text: file.toString(), added, refusals, losses };
}

/** The passwords and keys of a storage, among the paths of /etc/pve. */
export const listSecrets = ({ id, options }: Storage, paths: readonly string[]): string[] =>
  [
    ...['pw', 'enc', 'master.pem'].map((ending) => `priv/storage/${id}.${ending}`),
    ...['keyring', 'secret', 'conf'].map((ending) => `priv/ceph/${id}.${ending}`),
    ...['', '.pub'].map((ending) => `priv/zfs/${options.get('portal')}_id_rsa${ending}`),
  ].filter((path) => paths.includes(path));
