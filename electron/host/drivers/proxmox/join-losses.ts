/** Describes the settings that a host loses when the cluster's /etc/pve replaces its own. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { readSections, type Section } from '../../../../agent/core/guests/conf/sections.ts';
import { readStorages } from '../../../../agent/core/guests/conf/storage-conf.ts';
import { BACKUP_DIRECTORY } from '../adopted/membership/backup.ts';
import { keysIn } from './former-nodes.ts';
import { NOTHING_READ, type StorageFacts } from './join-storage/contents.ts';
import { whyNotAddedAgain } from './join-storage/ids.ts';
import { hasFolder, listGuestPaths, type HostState, type PveContents } from './pve-contents.ts';
import { KEYS } from './leftovers.ts';

/** Status files, files that every installation generates, and files whose entries are named one by one. */
const UNNAMED_FILES =
  /\/$|^\.|^(storage\.cfg|user\.cfg|authkey\.pub.*|pve-root-ca\.pem|pve-www\.key|vzdump\.cron|ha\/(crm_commands|manager_status|resources\.cfg))$|^priv\/(authkey\.key|authorized_keys|known_hosts|pve-root-ca\.\w+)$|^nodes\/[^/]+\/(pve-ssl\.\w+|ssh_known_hosts|lrm_status)$/;

const MAX_NAMES = 12;

const formatList = (names: readonly string[]): string =>
  listed(names.length > MAX_NAMES ? [...names.slice(0, MAX_NAMES), `${names.length - MAX_NAMES} more`] : names);

const listStorages = ({ texts }: PveContents): readonly Section[] =>
  readSections(texts.get('storage.cfg') ?? '').sections;

const formatStorage = ({ id, options, type }: Section): string =>
  JSON.stringify([id, type, [...options].filter(([key]) => key !== 'content').sort()]);

/** A line of user.cfg begins with its kind and its name. */
const listAccounts = (lines: readonly string[], kind: string): string[] =>
  lines.flatMap((line) => {
    const [found, name] = line.split(':');
    return found === kind && name !== undefined && name !== 'root@pam' ? name : [];
  });

const ACCOUNT_KINDS = { user: 'users', token: 'API tokens', group: 'groups', role: 'roles', pool: 'pools' };

function describeStorages(name: string, host: PveContents, cluster: PveContents, facts: StorageFacts): string[] {
  const shared = listStorages(cluster);
  const lost = listStorages(host).filter((storage) => !shared.map(formatStorage).includes(formatStorage(storage)));
  if (lost.length === 0) return [];
  const names = lost.map(({ id }) =>
    shared.some((other) => other.id === id) ? `${id} (the cluster defines it differently)` : id,
  );
  const [own = [], others = []] = [host, cluster].map(({ texts }) => readStorages(texts.get('storage.cfg') ?? ''));
  const warnings = own.flatMap((storage) =>
    lost.some(({ id }) => id === storage.id) ? (whyNotAddedAgain(storage, others, facts) ?? []) : [],
  );
  const advice = `Add ${warnings.length === 0 ? 'these' : 'the other'} storages to the cluster afterwards, restricted to this node.`;
  return [
    [
      `${name} loses its storage definitions: ${formatList(names)}. The data stays on the disks.`,
      ...warnings,
      ...(warnings.length < lost.length ? [advice] : []),
    ].join(' '),
  ];
}

function describeAccounts(name: string, host: PveContents, cluster: PveContents): string[] {
  const listLines = ({ texts }: PveContents): string[] => (texts.get('user.cfg') ?? '').split('\n');
  const kept = new Set(listLines(cluster));
  const lost = listLines(host).filter((line) => !kept.has(line));
  const parts = Object.entries(ACCOUNT_KINDS).flatMap(([kind, label]) => {
    const names = listAccounts(lost, kind);
    return names.length === 0 ? [] : `${label} ${formatList(names)}`;
  });
  return parts.length === 0 ? [] : [`${name} loses these user.cfg entries and their permissions: ${parts.join('; ')}.`];
}

/** The comments of the keys that can log in as root on the host, and not in the cluster. */
export function findLostKeys(host: HostState, cluster: PveContents): string[] {
  const kept = keysIn(`${cluster.texts.get(KEYS) ?? ''}\n${host.publicKeys}`);
  return (host.texts.get(KEYS) ?? '').split('\n').flatMap((line) => {
    const [key] = keysIn(line);
    if (key === undefined || /^\s*#/.test(line) || kept.includes(key)) return [];
    return line.slice(line.indexOf(key) + key.length).trim() || `…${key.slice(-12)}`;
  });
}

/** `handled`: the files for which the import of the guests names the losses. */
export function describeHostLosses(
  name: string,
  host: HostState,
  cluster: PveContents,
  handled: readonly string[] = [],
  storageFacts = NOTHING_READ,
): string[] {
  // A former member has copies of the other nodes' directories. The plan names its stale guest files separately.
  const guests = new Set(listGuestPaths(host).map(({ path }) => path));
  const isCopy = (path: string): boolean => {
    const [, node = name] = /^nodes\/([^/]+)\//.exec(path) ?? [];
    return guests.has(path) || (node !== name && hasFolder(cluster, node));
  };
  const files = host.paths
    .filter((path) => !UNNAMED_FILES.test(path) && !isCopy(path) && !handled.includes(path))
    .sort();
  const keepsStorages = handled.includes('storage.cfg');
  const hasCronJobs = /^\s*[\d*@]/m.test(host.texts.get('vzdump.cron') ?? '');
  const named = [...files, ...(hasCronJobs ? ['vzdump.cron'] : [])];
  const keys = findLostKeys(host, cluster);
  return [
    `The cluster's /etc/pve replaces the one on ${name}, including the host's ${keepsStorages ? '' : 'storages, '}users and TLS certificate. The host's /etc/pve and its database are first backed up to ${BACKUP_DIRECTORY} on ${name}.`,
    ...(keepsStorages ? [] : describeStorages(name, host, cluster, storageFacts)),
    ...describeAccounts(name, host, cluster),
    ...(named.length === 0 ? [] : [`${name} loses these files in /etc/pve: ${formatList(named)}.`]),
    ...(keys.length === 0 ? [] : [`These SSH keys can no longer log in as root on ${name}: ${formatList(keys)}.`]),
  ];
}
