/** Finds out which node each log belongs to, and the names of the addresses in the logs. */
import type { ConfNode } from '../../conf/index.ts';
import type { LogFile, Track } from '../log-file.ts';
import type { Peer } from '../signs/sign.ts';
import { NodeIds } from './node-ids.ts';

export interface NodeTracks {
  readonly name: string;
  readonly tracks: Track[];
  /** The node has logged more than was read. */
  readonly isStale: boolean;
  /** The log was read from the node just now, and is whole. */
  readonly isRead: boolean;
}

export interface Roster {
  /** The nodes that have a log. It may be empty. */
  readonly logs: readonly NodeTracks[];
  /** All nodes, in the order of their ids, which is the order of the ring. */
  readonly names: readonly string[];
  /** The nodes of corosync.conf. Empty without that file. */
  readonly listed: readonly string[];
  /** The number of links in corosync.conf, or 0. */
  readonly links: number;
  /** Nodes without a log of which not even the id is certain. */
  readonly unnamed: readonly string[];
  /** Hosts that corosync.conf does not have, and whose logs have no line of a cluster. */
  readonly strangers: readonly string[];
  nameOf(peer: Peer): string;
  idOf(name: string): number | null;
  /** The node with this name or address. `stranger`: corosync.conf rules out that it is one. */
  senderOf(from: string): string | 'stranger';
}

export const CLUSTER_PROGRAM =
  /^(?:corosync|engine|pmxcfs|pacemaker|crmd|pengine|stonith|sbd|dlm_controld|pve-ha|watchdog-mux)/;
/** Files with these names tell what they have, and not whose they are. */
const GENERAL_NAME =
  /^(?:corosync|pacemaker|cluster|syslog|messages|daemon|kern|journal|auth\b|secure\b|dpkg|ha-log|events|paste|standard input|log)/i;
const NO_NAME = 'this node';

const isAddress = (text: string): boolean => /^[\d.]+$|:/.test(text);
const short = (name: string): string => (isAddress(name) ? name : name.replace(/\..*/, '')).toLowerCase();
const hasHost = ({ host }: Track): boolean => !/^(?:localhost|$)/.test(host);
const isOfCluster = ({ programs }: Track): boolean => [...programs].some((name) => CLUSTER_PROGRAM.test(name));
const stemOf = (file: string): string =>
  file.replace(/.*\//, '').replace(/(?:\.(?:log|txt|jsonl?)(?:\.\d+)?)?(?:\.gz)?$/i, '');

/** One spelling for each node: programs differ in the case and the domain of a name. */
class Spellings {
  readonly #names = new Map<string, string>();

  known(name: string): string | undefined {
    return this.#names.get(name.toLowerCase()) ?? this.#names.get(short(name));
  }

  /** A name that is known already keeps its meaning. */
  alias(former: string, name: string): void {
    if (this.known(former) === undefined) this.#names.set(short(former), name);
  }

  learn(name: string, isDistinct = false): string {
    if (isDistinct) this.#names.set(name.toLowerCase(), name);
    if (!this.#names.has(short(name))) this.#names.set(short(name), name);
    return this.known(name) ?? name;
  }
}

/** Containers may all have one host name. Two logs of one node would not have the same ring and links to other peers. */
function isOtherNode(track: Track, own: readonly Track[]): boolean {
  const ringsOf = ({ entries }: Track): string[] =>
    entries.flatMap(({ sign }) => (sign.kind === 'ring' ? sign.id : []));
  const peersOf = ({ entries }: Track): string =>
    [...new Set(entries.flatMap(({ sign }) => (sign.kind === 'link' ? sign.peer : [])))].sort().join();
  if (own.includes(track)) return false;
  const rings = new Set(ringsOf(track));
  return own.some((one) => peersOf(one) !== peersOf(track) && ringsOf(one).some((id) => rings.has(id)));
}

/** The name of each track's node. `listedAs` knows the names of corosync.conf. */
function ownersIn(
  file: LogFile,
  all: readonly Track[],
  listedAs: (name: string) => string | undefined,
): (track: Track) => string {
  const stem = stemOf(file.name);
  const own = file.tracks();
  const hosts = own.filter(hasHost).sort((a, b) => b.lines - a.lines);
  const main = hosts[0]?.host;
  // A node that was renamed has two host names in its log.
  const isOfStem = listedAs(stem) !== undefined && new Set(hosts.flatMap(({ host }) => listedAs(host) ?? [])).size < 2;
  if (file.isRead || file.isStale || isOfStem) return () => stem;
  // A number would be taken for the id of a node.
  const named = /^\d+$/.test(stem.replace(/\.[a-z]+$/, '')) ? `the node of ${file.name}` : stem;
  const byFile = GENERAL_NAME.test(stem) ? (/([^/]+)\/[^/]*$/.exec(file.name)?.[1] ?? NO_NAME) : named;
  if (main === undefined) return () => byFile;
  const isBorrowed =
    !stem.toLowerCase().includes(short(main)) &&
    !GENERAL_NAME.test(stem) &&
    hosts.length === 1 &&
    all.some((one) => one.host === main && isOtherNode(one, own));
  return isBorrowed ? () => named : (track) => (hasHost(track) ? track.host : main);
}

export function rosterOf(files: readonly LogFile[], nodelist: readonly ConfNode[]): Roster {
  const spellings = new Spellings();
  const addresses = new Map<string, string>();
  const listed = nodelist.flatMap(({ name, nodeId, addresses: own }) => {
    const given = name ?? own.find(({ address }) => !isAddress(address))?.address;
    if (given === undefined) return [];
    for (const { address } of own) addresses.set(address, given);
    return { name: spellings.learn(given, true), nodeId };
  });
  const listedAs = (name: string): string | undefined => listed.find((one) => one.name === spellings.known(name))?.name;
  const all = files.flatMap((file) => file.tracks());
  const logs = new Map<string, Track[]>();
  for (const file of files) {
    const ownerOf = ownersIn(file, all, listedAs);
    const own = file.tracks();
    // An empty log shows that the node had nothing to say.
    if (own.length === 0 && file.refusal === null) {
      const stem = stemOf(file.name);
      const name = listedAs(stem) ?? (file.isRead ? stem : undefined);
      if (name !== undefined) logs.getOrInsert(name, []);
    }
    for (const track of own) {
      // A central syslog has many hosts that have nothing to do with the cluster.
      if (
        own.length > 1 &&
        track.entries.length === 0 &&
        !isOfCluster(track) &&
        ownerOf(track) !== ownerOf(own[0] ?? track)
      )
        continue;
      const name = spellings.learn(ownerOf(track));
      logs.getOrInsert(name, []).push(track);
    }
  }
  // The other nodes have logged a renamed node under its former name.
  for (const [name, own] of logs)
    for (const track of listedAs(name) === undefined ? [] : own.filter(hasHost)) spellings.alias(track.host, name);
  const strangers = [...logs].flatMap(([name, own]) =>
    listed.length > 0 && listedAs(name) === undefined && !own.some(isOfCluster) ? name : [],
  );
  for (const name of strangers) logs.delete(name);

  const listedAt = (address: string): number | null =>
    nodelist.find((node) => node.addresses.some((own) => own.address === address))?.nodeId ?? null;
  const ids = new NodeIds(
    logs,
    listed,
    nodelist.flatMap(({ nodeId }) => nodeId ?? []),
    { listedAt, spelled: (name) => spellings.learn(name) },
  );
  for (const [name, better] of ids.aliases) {
    logs.getOrInsert(better, []).push(...(logs.get(name) ?? []));
    logs.delete(name);
  }
  const named = new Set([...listed.map(({ name }) => name), ...logs.keys(), ...ids.names()]);
  for (const [name, own] of logs) {
    for (const track of own) {
      for (const address of track.addresses) addresses.set(address, name);
      for (const peer of track.peers) if (typeof peer === 'string') named.add(spellings.learn(peer));
    }
  }
  const hasAllAddresses =
    nodelist.length > 0 && nodelist.every((node) => node.addresses.every(({ address }) => isAddress(address)));
  const filesOf = (name: string): LogFile[] => files.filter((file) => spellings.known(stemOf(file.name)) === name);
  // The rules ask for these very often.
  const names = new Map<Peer, string>();
  const nameOf = (peer: Peer): string => {
    return names.getOrInsertComputed(peer, () =>
      typeof peer === 'number' ? ids.nameOf(peer) : (spellings.known(peer) ?? peer),
    );
  };
  const idsByName = new Map([...named].map((name) => [name, ids.idOf(name)]));
  return {
    logs: [...logs].map(([name, tracks]) => ({
      name,
      tracks,
      isStale: filesOf(name).some(({ isStale }) => isStale),
      isRead: filesOf(name).some(({ isRead }) => isRead),
    })),
    names: [...named].sort((a, b) => ids.placeOf(a) - ids.placeOf(b) || a.localeCompare(b, 'en', { numeric: true })),
    listed: nodelist.flatMap(({ name, nodeId }) => listedAs(name ?? '') ?? (nodeId === null ? [] : ids.nameOf(nodeId))),
    links: Math.max(0, ...nodelist.map((node) => node.addresses.length)),
    unnamed: ids.unnamed,
    strangers,
    nameOf,
    idOf: (name) => idsByName.get(name) ?? ids.idOf(name),
    senderOf(from) {
      const id = listedAt(from);
      return (
        addresses.get(from) ??
        spellings.known(from) ??
        (id === null ? (hasAllAddresses ? 'stranger' : from) : ids.nameOf(id))
      );
    },
  };
}
