/**
 * Rules that depend on the machine which reads the file: its names, addresses, key and folders. With them a node tells
 * before it installs a file whether it could start with it and join the ring.
 */
import { requiresEncryption } from '../builds.ts';
import { broadcastOf, familyOf, plainAddress, specialOf } from '../address.ts';
import { AUTHKEY, MIN_KEY_LENGTH } from '../encryption.ts';
import { type ConfNode, linkOfKey, model } from '../model.ts';
import { type StoredNode, storedEntries, storedNodes } from '../cmap.ts';
import { type ConfDocument, type Entry, type Range, entryAt, nameRange, sectionsAt, valueRange } from '../syntax.ts';
import type { Environment, PathFact, Report, Subject } from './report.ts';

/** Invalid addresses of digits and dots count as literals: they have their own error. */
const isLiteral = (address: string): boolean => familyOf(address) !== null || /^[0-9.]+$/.test(address);

/** The names that every node must be able to resolve. */
export const namesToResolve = (document: ConfDocument): string[] => [
  ...new Set(
    [...addressEntries(document)].map(({ value }) => value).filter((value) => value !== '' && !isLiteral(value)),
  ),
];

export function checkEnvironment(subject: Subject, report: Report): void {
  const { document, environment } = subject;
  if (environment === null) return;
  const { hosts, authkey, paths } = environment;
  for (const entry of addressEntries(document)) {
    if (isLiteral(entry.value) || entry.value === '') continue;
    if (Object.hasOwn(hosts, entry.value) || entry.value === 'localhost') continue;
    report.error({
      rule: 'unresolvable',
      at: valueRange(entry),
      message: `${entry.name} ${entry.value} cannot be resolved on this host.`,
      why: 'Corosync rejects the file: every name must resolve on every node. IP addresses are more reliable.',
    });
  }
  checkLocalNode(subject, environment, report);
  const { totem } = model(document);
  const encrypted =
    totem.secauth === 'on' || (totem.cryptoHash ?? 'none') !== 'none' || subject.builds.some(requiresEncryption);
  const keyElsewhere = entryAt(document, 'totem', 'key') !== null || entryAt(document, 'totem', 'keyfile') !== null;
  const [section] = sectionsAt(document, 'totem');
  if (encrypted && !authkey && !keyElsewhere && section !== undefined) {
    report.error({
      rule: 'authkey-missing',
      at: nameRange(section),
      message: '/etc/corosync/authkey does not exist on this host.',
      why: 'With encryption, Corosync does not start without the shared key. Copy it from another node, or create one with corosync-keygen for a new cluster.',
    });
  }
  if (paths !== undefined) checkPaths(subject, paths, report);
}

/** The addresses that Corosync resolves: those of nodes, and multicast groups with every transport (measured). */
function* addressEntries(document: ConfDocument): Generator<Entry> {
  for (const { entry, path, wins } of storedEntries(document)) {
    if (!wins) continue;
    if (path === 'nodelist.node' && linkOfKey(entry.name) !== null) yield entry;
    if (path === 'totem.interface' && entry.name === 'mcastaddr') yield entry;
  }
}

const withoutPrefix = (address: string): string => address.replace(/\/.*$/, '');

function checkLocalNode({ document, dialect }: Subject, environment: Environment, report: Report): void {
  const { hostname, ips, hosts } = environment;
  const [list] = sectionsAt(document, 'nodelist');
  const nodes = storedNodes(document);
  if (list === undefined || !nodes.some(({ node }) => node.addresses.length > 0)) return;
  const names = new Set([hostname, hostname.split('.')[0] ?? '']);
  const local = new Set(ips.map((ip) => plainAddress(withoutPrefix(ip))));
  // Corosync drops the zone of an address (measured). rules/addresses.ts warns of the result.
  const asRead = (address: string): string => (dialect === 'bundled' ? address : address.replace(/%.*$/, ''));
  const isLocal = (word: string): boolean => word !== '' && local.has(plainAddress(asRead(hosts[word] ?? word)));
  const ring0Of = ({ addresses }: ConfNode): string =>
    (addresses.find(({ link }) => link === 0) ?? addresses[0])?.address ?? '';
  // Compare names first: an address that was given to the wrong node must not decide.
  const here =
    nodes.find(({ node }) => names.has(node.name ?? '')) ??
    nodes.find(({ node }) => names.has(ring0Of(node))) ??
    nodes.find(({ node }) => isLocal(ring0Of(node)) || isLocal(node.name ?? '')) ??
    // Corosync compares the first link only; the bundled engine all links (localNode in agent/engine).
    nodes.find(({ node }) => dialect === 'bundled' && node.addresses.some(({ address }) => isLocal(address)));
  if (here === undefined) {
    report.error({
      rule: 'local-missing',
      at: nameRange(list),
      message: `This host (${hostname}) is not in the nodelist.`,
      why: 'Corosync starts only if a nodelist entry matches the name or an address of this host.',
    });
    return;
  }
  if (here.node.addresses.length === 0) {
    report.error({
      rule: 'local-address-missing',
      at: nameRange(here.section),
      message: `This host (${hostname}) has no ringX_addr.`,
      why: 'Corosync has no address to bind to and rejects the file.',
    });
  }
  checkOwnAddresses({ here, nodes, isLocal, environment }, model(document).totem.transport ?? 'knet', report);
  checkNetworkEdges(nodes, environment, report);
}

interface Local {
  readonly here: StoredNode;
  readonly nodes: readonly StoredNode[];
  readonly isLocal: (address: string) => boolean;
  readonly environment: Environment;
}

const addressRange = ({ section }: StoredNode, link: number): Range => {
  const entry = section.entries.findLast(({ name }) => linkOfKey(name) === link);
  return entry === undefined ? nameRange(section) : valueRange(entry);
};

/** On every link, this machine must own the address and the others must be able to reach it. */
function checkOwnAddresses({ here, nodes, isLocal, environment }: Local, transport: string, report: Report): void {
  const { hostname, hosts } = environment;
  const resolved = (word: string): string => hosts[word] ?? word;
  const onOneMachine = nodes.every(({ node }) =>
    node.addresses.every(({ address }) => specialOf(resolved(address)) === 'loopback'),
  );
  for (const { link, address } of here.node.addresses) {
    const at = addressRange(here, link);
    const key = `ring${link}_addr ${address}`;
    // Unresolved names and invalid addresses have their own errors.
    if (!isLiteral(address) && !Object.hasOwn(hosts, address)) continue;
    if (specialOf(resolved(address)) === 'loopback' && !onOneMachine) {
      report.error({
        rule: 'local-address-loopback',
        at,
        message: `${key} resolves to ${resolved(address)} on this host, which no other node can reach.`,
        why: 'Corosync would start on this node, but could not join the cluster. If /etc/hosts maps the name to 127.0.1.1, use the IP address instead.',
      });
    } else if (!isLocal(address)) {
      report.error({
        rule: 'local-address-absent',
        at,
        message: `${key} is not assigned to any interface of this host (${hostname}).`,
        why:
          transport === 'knet'
            ? 'This node would start but stay isolated. "corosync -t" does not detect this.'
            : `With the ${transport} transport, Corosync does not start unless this address is assigned. "corosync -t" does not detect this.`,
        timeBomb: true,
      });
    }
  }
}

/** When a node has the broadcast address of its network, no ring forms on any node (seen). */
function checkNetworkEdges(nodes: readonly StoredNode[], { ips }: Environment, report: Report): void {
  const broadcasts = new Map<string, string>();
  for (const ip of ips) {
    const [address = '', prefix] = ip.split('/');
    const broadcast = prefix === undefined ? null : broadcastOf(address, Number(prefix));
    if (broadcast !== null) broadcasts.set(broadcast, ip);
  }
  for (const one of nodes) {
    for (const { link, address } of one.node.addresses) {
      const network = broadcasts.get(plainAddress(address));
      if (network === undefined) continue;
      report.error({
        rule: 'address-broadcast',
        at: addressRange(one, link),
        message: `${address} is the broadcast address of a subnet of this host (${network}).`,
        why: 'Corosync accepts the address, but the whole cluster then fails to form.',
      });
    }
  }
}

/** Bytes of a cluster key (totemconfig.c). Corosync reads the beginning of a longer file; the bundled engine refuses it. */
const MAX_KEY_LENGTH = 4096;

const folderOf = (path: string): string => path.replace(/\/[^/]*$/, '') || '/';

/** The key file and the place of its name; null without encryption, or when the key is in corosync.conf itself. */
function keyFileOf(document: ConfDocument): { readonly path: string; readonly at: Range } | null {
  const named = entryAt(document, 'totem', 'keyfile');
  if (named !== null) return { path: named.value, at: valueRange(named) };
  const { secauth, cryptoHash, cryptoCipher, key } = model(document).totem;
  const asks = [cryptoHash, cryptoCipher].some((word) => word !== null && word !== 'none') || secauth === 'on';
  const [section] = sectionsAt(document, 'totem');
  return asks && key === null && section !== undefined ? { path: AUTHKEY, at: nameRange(section) } : null;
}
/** Corosync creates the log file, but not its folder. A name without a path is relative to where Corosync was started. */
const logFileOf = (document: ConfDocument): Entry | null => {
  const entry = entryAt(document, 'logging', 'logfile');
  return entry?.value.startsWith('/') === true ? entry : null;
};
const stateOf = (document: ConfDocument): Entry | null => entryAt(document, 'system', 'state_dir');

/** The folder of Corosync's log file; null when it has none. */
export function logFolderOf(document: ConfDocument): string | null {
  const logFile = logFileOf(document);
  return logFile === null ? null : folderOf(logFile.value);
}

/** The paths that checkPaths needs to know about. */
export function pathsToLookAt(document: ConfDocument): string[] {
  const named = [keyFileOf(document)?.path, stateOf(document)?.value, logFolderOf(document)];
  return [...new Set(named.flatMap((path) => path || []))];
}

/** Corosync does not start when a file or folder is missing that corosync.conf names (each seen). */
function checkPaths({ document, dialect }: Subject, paths: Readonly<Record<string, PathFact>>, report: Report): void {
  const keyFile = keyFileOf(document);
  const key = keyFile === null ? undefined : paths[keyFile.path];
  const fault = key === undefined ? null : whyNoKey(key, dialect === 'bundled');
  // The rule authkey-missing reports the default file.
  if (keyFile !== null && fault !== null && !(keyFile.path === AUTHKEY && key?.kind === 'missing')) {
    report.error({
      rule: 'keyfile',
      at: keyFile.at,
      message: `The key file ${keyFile.path} ${fault}.`,
      why: 'The cluster engine does not start without the shared key.',
    });
  }
  // The bundled engine does not use these folders.
  if (dialect === 'bundled') return;
  for (const [entry, path] of [
    [stateOf(document), stateOf(document)?.value],
    [logFileOf(document), folderOf(logFileOf(document)?.value ?? '')],
  ] as const) {
    const fact = path === undefined ? undefined : paths[path];
    if (entry === null || fact === undefined || fact.kind === 'folder') continue;
    report.error({
      rule: 'folder-missing',
      at: valueRange(entry),
      message: `${entry.name} ${entry.value} needs the directory ${path}, which does not exist.`,
      why: 'Corosync does not start.',
      folder: path,
    });
  }
}

function whyNoKey({ kind, bytes = MIN_KEY_LENGTH }: PathFact, bundled: boolean): string | null {
  if (kind === 'missing') return 'does not exist';
  if (kind === 'folder') return 'is a directory, not a file';
  if (kind === 'unreadable') return 'cannot be read';
  if (bytes < MIN_KEY_LENGTH) return `has ${bytes} bytes, but needs at least ${MIN_KEY_LENGTH}`;
  return bundled && bytes > MAX_KEY_LENGTH ? `has ${bytes} bytes, but may have at most ${MAX_KEY_LENGTH}` : null;
}
