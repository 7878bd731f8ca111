/**
 * Finds what `pvecm delnode` leaves of a node, and how each thing is cleaned up. It changes corosync.conf and nothing else: pvecm(1),
 * "Cleanup Steps After Node Removal". Pure.
 */
import { listed } from '../../../../../agent/conf/named-node.ts';
import { readSections, type Section } from '../../../../../agent/guests/conf/sections.ts';
import { quote, quoteAll } from '../../../../../agent/shell-word.ts';
import type { Leftover } from '../../../api.ts';

export const KEYS = 'priv/authorized_keys';
export const KNOWN_HOSTS = 'priv/known_hosts';
/** The files of /etc/pve that may name a node. */
export const NAMING_FILES = [
  KEYS,
  KNOWN_HOSTS,
  'ha/groups.cfg',
  'ha/rules.cfg',
  'storage.cfg',
  'jobs.cfg',
  'vzdump.cron',
  'replication.cfg',
  'ceph.conf',
];

/** The folders of a node that hold the files of guests. */
export const GUEST_FOLDERS = ['qemu-server', 'lxc', 'openvz'];

export interface FormerNode {
  readonly name: string;
  readonly members: readonly string[];
  /** The texts of NAMING_FILES; '' where there is no such file. */
  readonly files: ReadonlyMap<string, string>;
  /** Null when its folder is gone. `guestFiles`: paths below it. `hostKeys`: the text of its ssh_known_hosts. */
  readonly folder: { readonly guestFiles: readonly string[]; readonly hostKeys: string } | null;
  /** The public keys of root and of sshd on the members that have answered. A renamed or copied node has those of another name. */
  readonly keysInUse: string;
  /** The members that have not told their keys. */
  readonly silent: readonly string[];
  /** `unknown`: the app does not reach the node. `quorate`: it is a cluster of its own. */
  readonly corosync: 'runs' | 'starts-at-boot' | 'quorate' | 'masked' | 'unknown';
}

export type Cleaning =
  | { readonly kind: 'on-member' | 'on-former-node'; readonly script: string }
  | { readonly kind: 'rewrite'; readonly path: string; readonly before: string; readonly after: string };

export interface FoundLeftover extends Leftover {
  readonly how: Cleaning | null;
}

const byHand = (id: string, text: string, command: string | null = null): FoundLeftover => ({
  id,
  text,
  command,
  cleaning: null,
  how: null,
});

const byTool = (id: string, text: string, cleaning: string, words: readonly string[]): FoundLeftover => ({
  id,
  text,
  cleaning,
  command: quoteAll(words),
  how: { kind: 'on-member', script: `limited 60 ${quoteAll(words)} </dev/null 2>&1` },
});

/** The folder comes last: it is by the folder that a former node is found. */
export function leftoversOf(node: FormerNode): FoundLeftover[] {
  const inCluster = [
    ...rootKey(node),
    ...hostKey(node),
    ...inLists(node),
    ...jobs(node),
    ...ceph(node),
    ...folder(node),
  ];
  return [...corosync(node), ...inCluster];
}

/** pve-cluster.service wants corosync.service, so it would start a unit that is only disabled. */
const MASK = 'systemctl mask --now corosync';

function corosync({ corosync: state, name }: FormerNode): FoundLeftover[] {
  if (state === 'masked') return [];
  const reinstall = 'Reinstall it before you use it again.';
  if (state === 'unknown')
    return [
      byHand(
        'corosync',
        `This app does not reach ${name}. Unless it was reinstalled, it starts Corosync with the old corosync.conf and the cluster's key at every boot. Keep it off, or run this there:`,
        MASK,
      ),
    ];
  if (state === 'quorate')
    return [
      byHand(
        'corosync',
        `${name} runs Corosync with the old corosync.conf and has a quorum of its own, so it may start guests that the cluster runs too. Shut it down. ${reinstall}`,
      ),
    ];
  const does = state === 'runs' ? 'still runs Corosync' : 'starts Corosync at its next boot,';
  return [
    {
      id: 'corosync',
      text: `${name} ${does} with the old corosync.conf and the cluster's key. It never learns of its removal. ${reinstall}`,
      cleaning: 'Stop Corosync there for good. Its /etc/pve stays read-only, so no guest starts.',
      command: MASK,
      how: { kind: 'on-former-node', script: `limited 60 ${MASK} 2>&1` },
    },
  ];
}

/** Every public key in base64 begins with the length of its type's name (RFC 4253, 6.6). */
const keysIn = (text: string): string[] => text.match(/(?<=\s)AAAA[\w+/=]{20,}/g) ?? [];

function withoutKeys(
  { files, keysInUse, silent }: FormerNode,
  path: string,
  isOfNode: (line: string) => boolean,
  text: string,
): FoundLeftover[] {
  const before = files.get(path) ?? '';
  const used = new Set(keysIn(keysInUse));
  const lines = before.split(/(?<=\n)/);
  const kept = lines.filter(
    (line) => line.startsWith('#') || !isOfNode(line) || keysIn(line).some((key) => used.has(key)),
  );
  const count = lines.length - kept.length;
  if (count === 0) return [];
  if (silent.length > 0)
    return [
      byHand(
        path,
        `${text} The app removes it only when it has seen that ${listed(silent)} ${silent.length === 1 ? 'does' : 'do'} not use the same key.`,
      ),
    ];
  const cleaning = `Remove ${count === 1 ? 'that line' : `those ${count} lines`}.`;
  return [{ id: path, text, cleaning, command: null, how: { kind: 'rewrite', path, before, after: kept.join('') } }];
}

/** ssh-keygen(1) writes user and host into the key's comment. */
const rootKey = (node: FormerNode): FoundLeftover[] =>
  withoutKeys(
    node,
    KEYS,
    (line) => /\sroot@([^\s.]+)\S*\s*$/.exec(line)?.[1] === node.name,
    `The key root@${node.name} is in /etc/pve/${KEYS}: whoever has that machine or its disk can log in to every node.`,
  );

/** The lines for the node's address, and hashed ones, are found by their key. */
function hostKey(node: FormerNode): FoundLeftover[] {
  const named = (node.files.get(KNOWN_HOSTS) ?? '')
    .split('\n')
    .filter((line) => line.split(/\s/)[0]?.split(',').includes(node.name.toLowerCase()));
  const keys = new Set(keysIn([...named, node.folder?.hostKeys ?? ''].join('\n')));
  return withoutKeys(
    node,
    KNOWN_HOSTS,
    (line) => keysIn(line).some((key) => keys.has(key)),
    `The host key of ${node.name} is in /etc/pve/${KNOWN_HOSTS}: SSH would refuse a new node of that name or address.`,
  );
}

const sectionsOf = ({ files }: FormerNode, path: string): readonly Section[] =>
  readSections(files.get(path) ?? '').sections;

/** An entry of HA may have a priority: `pve1:2`. */
const nameIn = (entry: string): string => entry.split(':')[0] ?? '';

const LISTS = [
  { path: 'ha/groups.cfg', what: 'HA group', set: ({ id }: Section) => ['ha-manager', 'groupset', id] },
  { path: 'ha/rules.cfg', what: 'HA rule', set: ({ id, type }: Section) => ['ha-manager', 'rules', 'set', type, id] },
  { path: 'storage.cfg', what: 'storage', set: ({ id }: Section) => ['pvesm', 'set', id] },
];

const inLists = (node: FormerNode): FoundLeftover[] =>
  LISTS.flatMap(({ path, set, what }) =>
    sectionsOf(node, path).flatMap((section) => {
      const entries = section.options.get('nodes')?.split(/[\s,;]+/) ?? [];
      if (!entries.map(nameIn).includes(node.name)) return [];
      // ha-manager refuses a rule with any node that the cluster lacks (assert_valid_nodes_param in PVE/API2/HA/Rules.pm).
      const stays = (name: string): boolean =>
        path === 'ha/rules.cfg' ? node.members.includes(name) : name !== node.name;
      const rest = entries.filter((entry) => stays(nameIn(entry)));
      const [id, subject] = [`${path} ${section.id}`, `The ${what} "${section.id}"`];
      // An empty list would mean all nodes, or be refused.
      if (rest.length === 0)
        return byHand(
          id,
          `${subject} has no other node than ${node.name}. Give it one in Proxmox VE, or remove it there.`,
        );
      const cleaning = `Keep only ${listed(rest.map(nameIn))} in its list.`;
      return byTool(id, `${subject} lists ${node.name}.`, cleaning, [...set(section), '--nodes', rest.join()]);
    }),
  );

function jobs(node: FormerNode): FoundLeftover[] {
  const { files, name } = node;
  const never = `runs only on ${name}, so it makes no backup any more. Choose another node for it in Proxmox VE, or remove it there.`;
  const inCron = (files.get('vzdump.cron') ?? '')
    .split('\n')
    .some((line) => /^[^#]*--node (\S+)/.exec(line)?.[1] === name);
  return [
    ...sectionsOf(node, 'jobs.cfg')
      .filter(({ options }) => options.get('node') === name)
      .map(({ id }) => byHand(`jobs.cfg ${id}`, `The backup job "${id}" ${never}`)),
    ...(inCron ? [byHand('vzdump.cron', `A job in /etc/pve/vzdump.cron ${never}`)] : []),
    ...sectionsOf(node, 'replication.cfg')
      .filter(({ options }) => options.get('target') === name)
      .map(({ id }) =>
        // Without --force the job would wait for its target, to delete the volumes there (pvesr(1)).
        byTool(
          `replication.cfg ${id}`,
          `The replication job ${id} has ${name} as its target, and fails.`,
          'Remove the job. Its volumes and snapshots stay.',
          ['pvesr', 'delete', id, '--force', '1'],
        ),
      ),
  ];
}

const ceph = ({ files, name }: FormerNode): FoundLeftover[] =>
  [...(files.get('ceph.conf') ?? '').matchAll(/^\s*\[(?:mon|mds)\.(.+)\]/gm)].some(([, host]) => host === name)
    ? [byHand('ceph.conf', `/etc/pve/ceph.conf has a service on ${name}. Remove it as pveceph(1) describes.`)]
    : [];

/** Gives the guests of these folders to another node: pmxcfs(8), "Recovery". */
export const moveCommand = (kinds: readonly string[], from: string, to: string): string =>
  [...new Set(kinds)]
    .map((kind) => `mv ${quote(`/etc/pve/nodes/${from}`)}/${kind}/*.conf ${quote(`/etc/pve/nodes/${to}/${kind}/`)}`)
    .join(' && ');

/** Proxmox VE keeps the copies of its database here (cfs_backup_database in PVE/Cluster.pm). */
const BACKUPS = '/var/lib/pve-cluster/backup';

function folder({ folder: found, members, name }: FormerNode): FoundLeftover[] {
  if (found === null) return [];
  const path = `/etc/pve/nodes/${name}`;
  if (found.guestFiles.length > 0) {
    const kinds = found.guestFiles.map((file) => file.split('/')[0] ?? '');
    const shown = found.guestFiles.slice(0, 8).join(', ') + (found.guestFiles.length > 8 ? ' and more' : '');
    const text = `${path} has files of guests, so the folder stays: ${shown}. If their disks are on shared storage, this gives them to ${members[0]}:`;
    return [byHand('folder', text, moveCommand(kinds, name, members[0] ?? ''))];
  }
  // rmdir(1) fails for a folder that has got a guest's file meanwhile, and after it none can arrive.
  const script = `cd ${quote(path)} && mkdir -p ${BACKUPS} || exit 1
copy=${BACKUPS}/${quote(`node-${name}`)}-$(date +%s).tar.gz
(umask 077; limited 30 tar -czf "$copy" . 2>&1) || exit 1
for one in ${GUEST_FOLDERS.join(' ')}; do [ ! -e $one ] || limited 10 rmdir $one 2>&1 || exit 1; done
cd / && limited 30 rm -r ${quote(path)} 2>&1 && echo "Its copy is $copy on $(uname -n)."`;
  return [
    {
      id: 'folder',
      text: `${path} has its certificates and settings, and no guest.`,
      cleaning: `Remove the folder, and keep a copy in ${BACKUPS}.`,
      command: `rm -r ${quote(path)}`,
      how: { kind: 'on-member', script },
    },
  ];
}
