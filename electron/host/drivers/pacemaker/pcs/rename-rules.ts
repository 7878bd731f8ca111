/** The checks before pcs renames a node, and the edits that pcs leaves to the administrator. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { Names } from '../../../../../agent/core/conf/renamed-host.ts';
import type { FoundLine, LineEdit } from '../../../../../agent/core/changes/rename/name-uses.ts';
import { hasName, HOSTS_FILE, parseHostsLine, withNames } from '../../../../../agent/core/conf/hosts-file.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { PCS_WITH_RENAME } from '../../../../../agent/core/conf/refusals/adopted.ts';
import { allIn, childOf, childrenOf, readXml, valueOf } from '../../../../../agent/core/pacemaker/xml.ts';
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { Check, Confirmation } from '../../../api.ts';
import { failOn } from '../../adopted/membership/procedure.ts';

export { renameHost } from '../../../../../agent/core/conf/renamed-host.ts';

const isSameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/** A pattern for the name as a whole word, with or without a domain after it. */
const asWord = (name: string): RegExp =>
  new RegExp(String.raw`(?<![\w.-])${name.replaceAll('.', String.raw`\.`)}(?![\w-])`, 'i');

/** Reads the capabilities that pcs lists instead of its version number, because a distribution may have backported the commands. */
export function whyPcsCannotRename(node: string, versionOutput: string): string | null {
  const words = versionOutput.split(/\s+/);
  if (['cib', 'corosync'].every((part) => words.includes(`cluster.node.rename-${part}`))) return null;
  if (!/^\d/.test(versionOutput)) return `"pcs --version" fails on ${node}: ${versionOutput.split('\n').at(-1)}`;
  return `${node} has pcs ${words[0]}, but the commands "pcs cluster node rename-corosync" and "rename-cib" require ${PCS_WITH_RENAME}. Upgrade pcs, or remove the node, rename the host, and join it again.`;
}

interface CibUses {
  /** The IDs of the elements that `rename-cib` changes. */
  readonly following: readonly string[];
  /** The IDs of the other elements that have the name in a value. */
  readonly others: readonly string[];
  /** Commands that rewrite a fence device's list or map of hosts, in which pcs would miss the name. */
  readonly rewrites: readonly string[];
  /** The fence devices that may fence the node and have no pcmk_host_map for it. Their agent would receive the new name. */
  readonly unmapped: readonly string[];
  /** The fencing levels that choose their nodes by a pattern. */
  readonly patterns: readonly string[];
}

/**
 * Pacemaker accepts several separators in a list or map of hosts (pcmk_host_map in Pacemaker Explained), and ignores case.
 * pcs does neither (pcs/lib/cib/node_rename.py). Returns the hosts as Pacemaker reads them, the hosts as pcs reads them, and the value
 * rewritten so that pcs finds the name.
 */
function readHosts(pair: Element, name: string): { hosts: string[]; hostsForPcs: string[]; rewritten: string } | null {
  const value = valueOf(pair, 'value');
  const normalize = (host: string): string => (isSameName(host, name) ? name : host);
  if (valueOf(pair, 'name') === 'pcmk_host_list') {
    const hosts = value
      .split(/[\s,;]+/)
      .filter(Boolean)
      .map(normalize);
    return { hosts, hostsForPcs: value.split(','), rewritten: hosts.join(',') };
  }
  if (valueOf(pair, 'name') !== 'pcmk_host_map') return null;
  const entries = value
    .split(/(?<!\\)[\s;]+/)
    .flatMap((entry) => (entry === '' ? [] : entry.replace(/[:=]/, ':').replace(/^[^:]*/, normalize)));
  const hostOf = (entry: string): string => entry.replace(/:.*/, '');
  return { hosts: entries.map(hostOf), hostsForPcs: value.split(';').map(hostOf), rewritten: entries.join(';') };
}

function readFenceDevice(device: Element, name: string) {
  const pairs = childrenOf(device, 'instance_attributes').flatMap((set) => childrenOf(set, 'nvpair'));
  const settings = pairs.flatMap((pair) => {
    const read = readHosts(pair, name);
    return read === null || read.hosts.length === 0 ? [] : { ...read, pair, key: valueOf(pair, 'name') };
  });
  const naming = settings.filter(({ hosts }) => hosts.includes(name));
  const id = valueOf(device, 'id');
  return {
    id,
    naming: naming.map(({ pair }) => pair),
    rewrites: naming.flatMap(({ hostsForPcs, key, rewritten }) =>
      hostsForPcs.includes(name) ? [] : `pcs stonith update ${quoteAll([id, `${key}=${rewritten}`])}`,
    ),
    isUnmapped: settings.length === 0 || (naming.length > 0 && naming.every(({ key }) => key !== 'pcmk_host_map')),
  };
}

/** Finds the node's name in `cib`, which is the configuration section of the CIB. */
export function findCibUses(cib: string, name: string): CibUses {
  const root = readXml(cib, 'The CIB');
  const word = asWord(name);
  const isMention = ({ attributes, tagName }: Element): boolean =>
    tagName !== 'node' && [...attributes].some((found) => found.name !== 'id' && word.test(found.value));
  const having = (tag: string, wanted: Readonly<Record<string, string>>): Element[] =>
    allIn(root, tag).filter((found) => Object.entries(wanted).every(([key, value]) => valueOf(found, key) === value));
  const devices = having('primitive', { class: 'stonith' }).map((device) => readFenceDevice(device, name));
  const following = [
    ...devices.flatMap(({ naming }) => naming),
    ...having('rsc_location', { node: name }),
    ...having('expression', { attribute: '#uname', value: name }),
    ...having('fencing-level', { target: name }),
    ...having('fencing-level', { 'target-attribute': '#uname', 'target-value': name }),
  ];
  const idOf = (element: Element): string => valueOf(element, 'id') || element.tagName;
  return {
    following: following.map(idOf),
    others: allIn(root, '*').flatMap((found) => (isMention(found) && !following.includes(found) ? idOf(found) : [])),
    rewrites: devices.flatMap(({ rewrites }) => rewrites),
    unmapped: devices.flatMap(({ id, isUnmapped }) => (isUnmapped ? id : [])),
    patterns: allIn(root, 'fencing-level').flatMap((level) =>
      level.hasAttribute('target-pattern') ? idOf(level) : [],
    ),
  };
}

/** Reads the XML output of crm_mon. Its nodes include remote and guest nodes, which `pcs node standby --all` covers too. */
export function readRenameStatus(status: string) {
  const root = readXml(status, 'The status of Pacemaker');
  const nodes = childrenOf(childOf(root, 'nodes'), 'node');
  const has = (tag: string, key: string, value: string): boolean =>
    allIn(root, tag).some((found) => valueOf(found, key) === value);
  return {
    nodes: nodes.map((node) => valueOf(node, 'name')),
    active: nodes.flatMap((node) => (valueOf(node, 'standby') === 'true' ? [] : valueOf(node, 'name'))),
    isManaged: !(
      has('cluster_options', 'maintenance-mode', 'true') ||
      has('node', 'maintenance', 'true') ||
      has('resource', 'managed', 'false')
    ),
  };
}

/** pcs may reach the host by its old name, so /etc/hosts has both names until the end. The old one stays the canonical name. */
export function stageEdits(edits: readonly LineEdit[]): Record<'add' | 'done' | 'undone', LineEdit[]> {
  const staged = edits.map((edit) => {
    const entry = edit.path === HOSTS_FILE ? parseHostsLine(edit.line) : null;
    if (entry === null) return { ...edit, both: edit.line };
    const added = parseHostsLine(edit.next)?.names.filter((name) => !hasName(entry, name)) ?? [];
    return { ...edit, both: withNames(entry, [...entry.names, ...added]) };
  });
  const extended = staged.filter(({ both, line }) => both !== line);
  return {
    add: extended.map(({ both, line, path }) => ({ path, line, next: both })),
    done: staged.map(({ both, next, path }) => ({ path, line: both, next })),
    undone: extended.map(({ both, line, path }) => ({ path, line: both, next: line })),
  };
}

/** sbd and DRBD find their node by its name, and pcs does not edit their files. */
export const DEPENDENT_FILES = ['/etc/default/sbd', '/etc/sysconfig/sbd', '/etc/drbd.conf', '/etc/drbd.d/*'];

export interface PcsRenameFacts {
  readonly rename: Names;
  readonly uses: CibUses;
  readonly status: ReturnType<typeof readRenameStatus>;
  /** The node's own addresses, and those to which the new name resolves there. */
  readonly addresses: readonly string[];
  readonly resolved: readonly string[];
  readonly sbdDevices: readonly string[];
  /** The lines of `DEPENDENT_FILES` that contain the old name. */
  readonly dependents: readonly FoundLine[];
}

export function checkPcsRename(facts: PcsRenameFacts): Check[] {
  const { addresses, dependents, rename, resolved, sbdDevices, status, uses } = facts;
  const { from, to } = rename;
  const foreign = resolved.filter((address) => !addresses.includes(address) && !/^(?:127\.|::1$)/.test(address));
  const files = dependents.flatMap(({ line, path }) => (asWord(from).test(line.replace(/#.*/, '')) ? path : []));
  return [
    ...failOn('name', 'New name', [
      status.nodes.some((name) => isSameName(name, to)) && `Pacemaker already has a node named ${to}.`,
      foreign.length > 0 &&
        `${to} resolves to ${listed(foreign)}, which is not an address of ${from}. Correct DNS or /etc/hosts, or choose another name.`,
    ]),
    ...failOn('resources', 'All resources can be stopped', [
      !status.isManaged &&
        'The cluster, a node or a resource is unmanaged or in maintenance mode, so standby would not stop all resources. End that first.',
    ]),
    ...failOn('fencing', 'The fence devices get the new name', [
      uses.rewrites.length > 0 &&
        `pcs does not find the name in a fence device's hosts as they are written, so ${to} could not be fenced. Run this first: ${uses.rewrites.join('; ')}`,
    ]),
    ...failOn('dependents', 'Nothing else depends on the old name', [
      sbdDevices.length > 0 &&
        'sbd has a slot with the node name on its disks, which pcs does not rename. Remove the node, rename the host, and join it again.',
      files.length > 0 &&
        `${from} is named in ${listed([...new Set(files)])}, which pcs does not update. Follow the procedure for "pcs cluster node rename-corosync" in pcs(8), and edit the name there while the cluster is stopped.`,
    ]),
  ];
}

export function listConfirmations({ from, to }: Names, { patterns, unmapped }: CibUses): Confirmation[] {
  // A device that has a map and no list fences only the nodes in its map.
  const fencing = `Fencing with ${listed(unmapped)} works under the name ${to}. If a device knows the node only as ${from}, first give it a pcmk_host_map with "${from}:${from}" and an entry for every other node that it fences`;
  const levels = `The target-pattern of ${listed(patterns)} treats ${to} the same as ${from}`;
  return [
    { id: 'outage', text: 'Stop all resources and the whole cluster for the rename, as pcs requires' },
    ...(unmapped.length === 0 ? [] : [{ id: 'fencing', text: fencing }]),
    ...(patterns.length === 0 ? [] : [{ id: 'fencing-levels', text: levels }]),
  ];
}
