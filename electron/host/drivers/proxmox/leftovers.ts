/**
 * Finds what `pvecm delnode` leaves of a node, and how each thing is cleaned up. It changes corosync.conf and nothing else: pvecm(1),
 * "Cleanup Steps After Node Removal". Pure.
 */
import { createHash } from 'node:crypto';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { readSections, type Section } from '../../../../agent/core/guests/conf/sections.ts';
import { nodesWithDisks } from '../../../../agent/core/guests/storages/own-storages.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import type { Leftover } from '../../api.ts';
import { BACKUPS, keepCopy } from './file-script.ts';
import { cronNodes, entriesOf, hostKeysOf, keysIn, nameIn, withoutDomain } from './former-nodes.ts';
import { atNextStart, judgeLines } from '../../../../agent/core/guests/conf/proxmox-lines.ts';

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
  /** The members whose folder is not known. */
  readonly unplaced: readonly string[];
  /** It has a folder, had one, or is a host with the cluster's file. Otherwise only lists and jobs name it. */
  readonly wasNode: boolean;
  /** The texts of NAMING_FILES; '' where there is no such file. */
  readonly files: ReadonlyMap<string, string>;
  /** Null when its folder is gone. */
  readonly folder: {
    /** The paths of all files below it. */
    readonly files: readonly string[];
    /** The texts of those in GUEST_FOLDERS, by their paths. */
    readonly guests: ReadonlyMap<string, string>;
    /** The text of its ssh_known_hosts. */
    readonly hostKeys: string;
  } | null;
  /** The public keys of root and of sshd on the members that have answered. A renamed or copied node has those of another name. */
  readonly keysInUse: string;
  /** The same of the former node; '' when it has not told them. */
  readonly ownKeys: string;
  /** The members that have not told their keys. */
  readonly silent: readonly string[];
  /** A host answers that is this node, or has its name and cannot be told from it. */
  readonly isOn: boolean;
  /** `quorate`: with the old file. `separated`: it has no corosync.conf of this cluster any more. */
  readonly corosync: 'runs' | 'starts-at-boot' | 'quorate' | 'masked' | 'separated' | 'unknown';
}

type Cleaning =
  | { readonly kind: 'on-member' | 'on-former-node'; readonly script: string }
  | { readonly kind: 'remove-lines'; readonly path: string; readonly lines: readonly string[] };

export interface FoundLeftover extends Leftover {
  readonly how: Cleaning | null;
}

const byHand = (id: string, text: string, command: string | null = null): FoundLeftover => ({
  id,
  text,
  command,
  cleaning: null,
  goes: [],
  isCertain: false,
  how: null,
});

const byTool = (
  { wasNode }: FormerNode,
  path: string,
  said: Pick<Leftover, 'cleaning' | 'goes' | 'id' | 'text'>,
  words: readonly string[],
): FoundLeftover => ({
  ...said,
  isCertain: wasNode,
  command: quoteAll(words),
  how: { kind: 'on-member', script: `${keepCopy(path)}\nlimited 60 ${quoteAll(words)} </dev/null 2>&1` },
});

export function leftoversOf(node: FormerNode): FoundLeftover[] {
  const { corosync: state, name, unplaced, wasNode } = node;
  if (unplaced.length > 0)
    return [
      byHand(
        'unplaced',
        `corosync.conf lists ${listed(unplaced)} without a node name, so ${name} may still be a cluster member. Add that host to this app, or set the name in its nodelist entry. No cleanup is offered until then.`,
      ),
    ];
  const keys = wasNode ? findFormerKeys(node) : [];
  const inCluster = [...keys, ...inLists(node), ...jobs(node), ...ceph(node), ...folder(node)];
  // The app cannot see the end of these two, so alone they would be shown for ever.
  const isNote = state === 'unknown' || state === 'separated';
  return isNote && (!wasNode || inCluster.length === 0) ? inCluster : [...corosync(node), ...inCluster];
}

/** pve-cluster.service wants corosync.service, so it would start a unit that is only disabled. */
const MASK = 'systemctl mask --now corosync';

function corosync({ corosync: state, name }: FormerNode): FoundLeftover[] {
  if (state === 'masked') return [];
  // pvecm(1), "Separate a Node Without Reinstalling".
  if (state === 'separated')
    return [
      byHand(
        'corosync',
        `${name} was separated: it no longer has this cluster's corosync.conf. Make sure that it does not share storage with the cluster, because storage locks do not work across cluster boundaries.`,
      ),
    ];
  if (state === 'unknown')
    return [
      byHand(
        'corosync',
        `This app cannot determine the state of ${name}. If it was neither reinstalled nor separated as pvecm(1) describes, it starts Corosync with the old corosync.conf at every boot. In that case, keep it off, or run this there:`,
        MASK,
      ),
    ];
  const again = 'Before you use it again, reinstall it, or separate it as pvecm(1) describes.';
  if (state === 'quorate')
    return [
      byHand(
        'corosync',
        `${name} is running Corosync with the old corosync.conf and is quorate on its own, so it may start guests that the cluster runs too. Shut it down. ${again}`,
      ),
    ];
  const does = state === 'runs' ? 'is still running Corosync' : 'starts Corosync at its next boot,';
  return [
    {
      id: 'corosync',
      text: `${name} ${does} with the old corosync.conf and the cluster's key. The node is not notified that it has been removed. ${again}`,
      cleaning: 'Stop Corosync there permanently. Its /etc/pve stays read-only, so no guest starts.',
      goes: [],
      isCertain: true,
      command: MASK,
      how: { kind: 'on-former-node', script: `limited 60 ${MASK} 2>&1` },
    },
  ];
}

/** As ssh-keygen -l prints it. */
const fingerprintOf = (key: string): string =>
  `SHA256:${createHash('sha256').update(Buffer.from(key, 'base64')).digest('base64').replace(/=+$/, '')}`;

type KeyOwner = Pick<FormerNode, 'files' | 'keysInUse' | 'members' | 'name' | 'ownKeys' | 'silent'> & {
  readonly folder: { readonly hostKeys: string } | null;
};

/** The root keys and host keys that the cluster has for this name, and that no member uses. */
export const findFormerKeys = (node: KeyOwner): FoundLeftover[] => [...rootKeys(node), ...hostKeys(node)];

/** One leftover for each key, so that a person can keep one and remove another. */
function keysOfNode(
  { files, keysInUse, silent }: KeyOwner,
  path: string,
  isOfNode: (line: string, key: string) => boolean,
  about: (key: string) => Pick<Leftover, 'isCertain' | 'text'>,
): FoundLeftover[] {
  const used = keysIn(keysInUse);
  const keyOf = (line: string): string => keysIn(line)[0] ?? '';
  // A marker such as @revoked is a person's decision (sshd(8)).
  const lines = (files.get(path) ?? '')
    .split('\n')
    .filter((line) => !/^\s*[#@]/.test(line) && keyOf(line) !== '')
    .filter((line) => isOfNode(line, keyOf(line)) && !used.includes(keyOf(line)));
  return [...Map.groupBy(lines, keyOf)].map(([key, goes]) => {
    const id = `${path} ${fingerprintOf(key)}`;
    const { isCertain, text } = about(key);
    if (silent.length > 0)
      return byHand(
        id,
        `${text} The app cannot remove this key until it has verified that ${listed(silent)} ${silent.length === 1 ? 'does' : 'do'} not use the same key.`,
      );
    const cleaning = `Remove ${goes.length === 1 ? 'this line' : `these ${goes.length} lines`}.`;
    return { id, text, cleaning, goes, isCertain, command: null, how: { kind: 'remove-lines', path, lines: goes } };
  });
}

/** ssh-keygen(1) writes user and host into the key's comment. Any other machine may have the same name. */
const hostIn = (line: string): string => /\sroot@(\S+)\s*$/.exec(line)?.[1] ?? '';

function rootKeys(node: KeyOwner): FoundLeftover[] {
  const { keysInUse, members, name, ownKeys } = node;
  const own = keysIn(ownKeys);
  const domains = keysInUse
    .split('\n')
    .map(hostIn)
    .flatMap((host) => (members.includes(withoutDomain(host)) ? host.slice(withoutDomain(host).length) : []));
  const hosts = ['', ...domains].map((domain) => name + domain);
  return keysOfNode(
    node,
    KEYS,
    (line, key) => (own.includes(key) ? withoutDomain(hostIn(line)) === name : hosts.includes(hostIn(line))),
    (key) => ({
      isCertain: own.includes(key),
      text: own.includes(key)
        ? `The root SSH key of ${name} is in /etc/pve/${KEYS}: anyone with access to that machine or its disk can log in to every node.`
        : `A key in /etc/pve/${KEYS} mentions ${name} in its comment and can log in to every node. It may belong to another machine of that name.`,
    }),
  );
}

/** The lines for the node's address, and hashed ones, are found by their key. */
function hostKeys(node: KeyOwner): FoundLeftover[] {
  const ownFile = node.folder?.hostKeys ?? '';
  const keys = hostKeysOf(node.name, node.files.get(KNOWN_HOSTS) ?? '', ownFile);
  const own = keysIn(`${ownFile}\n${node.ownKeys}`);
  return keysOfNode(
    node,
    KNOWN_HOSTS,
    (_line, key) => keys.includes(key),
    (key) => ({
      isCertain: own.includes(key),
      text: `A host key for ${node.name} is in /etc/pve/${KNOWN_HOSTS}: SSH would refuse a new node of that name or address.${own.includes(key) ? '' : ' The key may belong to another machine with the same name.'}`,
    }),
  );
}

const sectionsOf = ({ files }: FormerNode, path: string): readonly Section[] =>
  readSections(files.get(path) ?? '').sections;

const LISTS = [
  { path: 'ha/groups.cfg', what: 'HA group', set: ({ id }: Section) => ['ha-manager', 'groupset', id] },
  { path: 'ha/rules.cfg', what: 'HA rule', set: ({ id, type }: Section) => ['ha-manager', 'rules', 'set', type, id] },
  { path: 'storage.cfg', what: 'storage', set: ({ id }: Section) => ['pvesm', 'set', id] },
];

const inLists = (node: FormerNode): FoundLeftover[] =>
  LISTS.flatMap(({ path, set, what }) =>
    sectionsOf(node, path).flatMap((section) => {
      const entries = entriesOf(section.options.get('nodes'));
      if (!entries.map(nameIn).includes(node.name)) return [];
      // ha-manager refuses a rule with any node that the cluster lacks (assert_valid_nodes_param in PVE/API2/HA/Rules.pm).
      const stays = (entry: string): boolean =>
        path === 'ha/rules.cfg' ? node.members.includes(nameIn(entry)) : nameIn(entry) !== node.name;
      const rest = entries.filter(stays);
      const id = `${path} ${section.id}`;
      const subject = `The ${what} "${section.id}"`;
      if (rest.length === 0 && section.options.get('affinity') === 'negative')
        return byHand(
          id,
          `${subject} keeps guests off ${node.name}, and off no current node. Remove it in Proxmox VE.`,
        );
      // An empty list would mean all nodes, or be refused.
      if (rest.length === 0)
        return byHand(
          id,
          `${subject} lists ${node.name}, but none of the current cluster nodes. In Proxmox VE, add another node to this entry, or remove the entry if no guest needs it.`,
        );
      const said = {
        id,
        text: `${subject} lists ${node.name}.`,
        cleaning: `Keep only ${listed(rest.map(nameIn))} in the node list of this entry.`,
        goes: entries.filter((entry) => !stays(entry)),
      };
      return byTool(node, path, said, [...set(section), '--nodes', rest.join()]);
    }),
  );

function jobs(node: FormerNode): FoundLeftover[] {
  const { files, name } = node;
  const never = `runs only on ${name}, so it no longer creates backups. In Proxmox VE, assign the job to another node, or remove the job if its guests no longer exist.`;
  const inCron = cronNodes(files.get('vzdump.cron') ?? '').includes(name);
  return [
    ...sectionsOf(node, 'jobs.cfg')
      .filter(({ options }) => options.get('node') === name)
      .map(({ id }) => byHand(`jobs.cfg ${id}`, `The backup job "${id}" ${never}`)),
    ...(inCron ? [byHand('vzdump.cron', `A job in /etc/pve/vzdump.cron ${never}`)] : []),
    ...sectionsOf(node, 'replication.cfg')
      .filter(({ options }) => options.get('target') === name)
      .map(({ id, options, type }) => {
        const said = {
          id: `replication.cfg ${id}`,
          text: `The replication job ${id} fails because its target is ${name}.`,
          cleaning: 'Remove the job. Its volumes and snapshots are kept.',
          goes: [`${type}: ${id}`, ...[...options].map((option) => `  ${option.join(' ')}`)],
        };
        // Without --force the job would wait for its target, to delete the volumes there (pvesr(1)).
        return byTool(node, 'replication.cfg', said, ['pvesr', 'delete', id, '--force', '1']);
      }),
  ];
}

/** A metadata server may have any name, and its section says `host` (createmds in PVE/API2/Ceph/MDS.pm). A monitor's does not. */
const ceph = ({ files, name }: FormerNode): FoundLeftover[] =>
  (files.get('ceph.conf') ?? '').split(/^(?=[ \t]*\[)/m).flatMap((section) => {
    const [, service, id] = /^\s*\[((?:mon|mds|mgr|osd)\.([^\]]+))\]/.exec(section) ?? [];
    const host = /^\s*host\s*=\s*([^\s#;]+)/m.exec(section)?.[1] ?? id ?? '';
    return service !== undefined && withoutDomain(host) === name
      ? byHand(
          `ceph.conf ${service}`,
          `/etc/pve/ceph.conf still lists the service ${service} on ${name}. If Ceph is healthy without this service, remove the service as pveceph(1) describes.`,
        )
      : [];
  });

/** pmxcfs(8), "Recovering/Moving Guests from Failed Nodes": only from a node that is off, and only with shared disks. */
function guestsOf(node: FormerNode, guests: ReadonlyMap<string, string>): FoundLeftover[] {
  const { corosync: state, isOn, name } = node;
  const path = `/etc/pve/nodes/${name}`;
  const stays = `${path} contains guest configuration files, so the directory is kept: ${listed([...guests.keys()])}.`;
  if (state === 'separated')
    return [
      byHand(
        'folder',
        `${stays} ${name} has its own copies of these files and may be running the guests. Do not move the guests to a cluster member. To keep the guests on ${name}, delete their configuration files in this cluster, but not their disks.`,
      ),
    ];
  if (isOn)
    return [
      byHand(
        'folder',
        `${stays} A host named ${name} is powered on and may still be running these guests. Running a guest twice would corrupt its disks. Power off the host before you move the guests to a cluster member.`,
      ),
    ];
  const confs = [...guests].filter(([file]) => /^[^/]+\/\d+\.conf$/.test(file));
  const kindOf = (file: string) => (file.startsWith('qemu-server/') ? 'vm' : 'container');
  const homeOf = ([file, text]: readonly [string, string]): string | null =>
    nodesWithDisks(text, kindOf(file), node.files.get('storage.cfg') ?? '', node.members)[0] ?? null;
  const tiesOf = ([file, text]: readonly [string, string]): string[] => {
    const { devices, unchecked } = judgeLines(atNextStart(text), kindOf(file));
    return [...devices.map(({ key }) => key), ...unchecked];
  };
  const tied = confs.filter((conf) => homeOf(conf) !== null && tiesOf(conf).length > 0);
  const byHome = Map.groupBy(
    confs.filter((conf) => !tied.includes(conf)),
    homeOf,
  );
  const move = (file: string, home: string): string =>
    quoteAll(['mv', `${path}/${file}`, `/etc/pve/nodes/${home}/${file}`]);
  const twice = `First make sure that ${name} is powered off and stays off, not just unreachable: a guest that runs twice corrupts its disks.`;
  return [
    byHand('folder', stays),
    ...[...byHome].map(([home, found]) => {
      const files = found.map(([file]) => file);
      if (home === null)
        return byHand(
          'local guests',
          `No cluster member has access to all disks of ${listed(files)}. Restore each affected guest from a backup, or from its replica as pvesr(1) describes.`,
        );
      const moves = files.map((file) => move(file, home));
      return byHand(
        `guests for ${home}`,
        `${twice} Then run this command to move ${listed(files)} to ${home}:`,
        moves.join(' && '),
      );
    }),
    ...tied.map((conf) => {
      const [file] = conf;
      const home = homeOf(conf) ?? '';
      return byHand(
        `guest ${file}`,
        `${file} contains settings specific to ${name}: ${listed(tiesOf(conf))}. On ${home} the guest may not start, or may use a different device at the same address: correct the guest configuration first. ${twice} This command then moves the guest to ${home}:`,
        move(file, home),
      );
    }),
  ];
}

function folder(node: FormerNode): FoundLeftover[] {
  const { folder: found, name } = node;
  if (found === null) return [];
  if (found.guests.size > 0) return guestsOf(node, found.guests);
  const path = `/etc/pve/nodes/${name}`;
  // rmdir(1) fails for a folder that has got a guest's file meanwhile, and after it none can arrive.
  const script = `cd ${quote(path)} && mkdir -p ${BACKUPS} || exit 1
copy=${BACKUPS}/${quote(`node-${name}`)}-$(date +%s).tar.gz
(umask 077; limited 30 tar -czf "$copy" . 2>&1) && durable "$copy" || exit 1
for one in ${GUEST_FOLDERS.join(' ')}; do [ ! -e "$one" ] || limited 10 rmdir "$one" 2>&1 || exit 1; done
cd / && limited 30 rm -r ${quote(path)} 2>&1 && echo "Its copy is $copy on $(uname -n)."`;
  return [
    {
      id: 'folder',
      text: `${path} does not belong to any member and contains no guests.`,
      cleaning: found.files.length === 0 ? 'Remove the empty directory.' : 'Remove the directory and these files.',
      goes: found.files,
      isCertain: true,
      // The bare command would keep no copy, and would not stop at a guest's file.
      command: null,
      how: { kind: 'on-member', script },
    },
  ];
}
