/**
 * Gives each cluster a lasting id: clusters.json in the settings directory. The first cluster of a name has that name as its id, so
 * links, drafts and logs from before this file still refer to it.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { decodeJson } from '../stores/formats.ts';
import { examineStore, readStore, updateStore, type Store } from '../stores/store.ts';
import { isOfDemo } from './demo-runs.ts';

const VERSION = 1;
/** A command invents new ids for hosts that the app has not saved, so the list must not grow without limit. */
const MAX_HOSTS = 400;

const names = z.array(z.string());
/** `key` is the name of the cluster, with a prefix in a lab. A node is `ID@ADDRESS`, and a host is its id. */
const identity = z.object({ id: z.string().min(1), key: z.string(), nodes: names, hosts: names });
const file = z.object({ version: z.literal(VERSION), clusters: z.array(identity) });

export const CLUSTER_IDS: Store<Inferred<typeof file>> = {
  name: 'clusters.json',
  loss: 'If two of your clusters have the same name, the drills and acknowledged warnings of one may be missing, or be shown for the other.',
  decode: decodeJson(file, VERSION),
};

type Identity = Inferred<typeof identity>;

/** A cluster as its hosts report it now. `isCertain` is false if a host without a nodelist was matched by the name alone. */
export type SeenCluster = Omit<Identity, 'id'> & { readonly isCertain: boolean };

const countShared = (a: readonly string[], b: readonly string[]): number => new Set(a).intersection(new Set(b)).size;

/** Zero means another cluster. The hosts decide after a change of all addresses, and the name alone without a nodelist. */
function rateMatch(known: Identity, seen: SeenCluster): number {
  if (known.key !== seen.key) return 0;
  const lacksNodes = known.nodes.length === 0 || seen.nodes.length === 0;
  return countShared(known.nodes, seen.nodes) * 1000 + countShared(known.hosts, seen.hosts) * 2 + Number(lacksNodes);
}

/** Returns the identity of each cluster, or undefined for a new one. The best match wins, and among equals the older identity. */
function matchIdentities(known: readonly Identity[], clusters: readonly SeenCluster[]): (Identity | undefined)[] {
  const pairs = known
    .flatMap((candidate) => clusters.map((seen) => ({ candidate, seen, rating: rateMatch(candidate, seen) })))
    .filter(({ rating }) => rating > 0)
    .sort((a, b) => b.rating - a.rating);
  const matches = new Map<SeenCluster, Identity>();
  for (const { candidate, seen } of pairs)
    if (!matches.has(seen) && !matches.values().some((taken) => taken === candidate)) matches.set(seen, candidate);
  return clusters.map((seen) => matches.get(seen));
}

function chooseId(known: ReadonlyMap<string, Identity>, { hosts, key, nodes }: SeenCluster): string {
  let id = known.has(key) ? `${key}~${nodes[0] ?? hosts[0]}` : key;
  while (known.has(id)) id += '~';
  return id;
}

/** Returns the identities of these clusters as they are now, in the same order. Pure. */
function identify(known: readonly Identity[], clusters: readonly SeenCluster[]): Identity[] {
  const matches = matchIdentities(known, clusters);
  const byId = new Map(known.map((own) => [own.id, own]));
  const reporting = new Set(clusters.flatMap(({ hosts }) => hosts));
  return clusters.map((seen, index) => {
    const match = matches[index];
    if (match !== undefined && !seen.isCertain) return match;
    const silent = (match?.hosts ?? []).filter((host) => !reporting.has(host));
    const hosts = [...seen.hosts, ...silent].slice(0, MAX_HOSTS).sort();
    const next = { id: match?.id ?? chooseId(byId, seen), key: seen.key, nodes: seen.nodes.toSorted(), hosts };
    byId.set(next.id, next);
    return next;
  });
}

const merge = (...lists: readonly (readonly Identity[])[]): Identity[] => [
  ...new Map(lists.flat().map((own) => [own.id, own])).values(),
];

interface Storage {
  readonly directory: string;
  /** A command that changes nothing only reads the file. */
  readonly isWritable: boolean;
  warn(message: string): void;
}

export class ClusterIds {
  readonly #storage: Storage | undefined;
  #known: readonly Identity[];

  /** Without `storage`, the ids last as long as this object. */
  constructor(storage?: Storage) {
    this.#storage = storage;
    this.#known = (storage && readStore(storage.directory, CLUSTER_IDS).value?.clusters) ?? [];
  }

  /** Returns the id of each cluster, and follows the changes of its nodes. Never throws. */
  assign(clusters: readonly SeenCluster[]): string[] {
    const isNew = (own: Identity): boolean => !this.#known.some((known) => isDeepStrictEqual(known, own));
    let present = identify(this.#known, clusters);
    const storage = this.#storage;
    const isStored = (own: Identity): boolean => isNew(own) && !isOfDemo(own.id);
    if (storage !== undefined && present.some(isStored)) {
      // Another process may have given this cluster an id, or its name to another cluster.
      const update = (saved: readonly Identity[] = []) => {
        present = identify(merge(saved, this.#known), clusters);
        return { version: VERSION, clusters: merge(this.#known, saved, present).filter(({ id }) => !isOfDemo(id)) };
      };
      try {
        if (storage.isWritable) updateStore(storage.directory, CLUSTER_IDS, ({ value }) => update(value?.clusters));
        else update(examineStore(storage.directory, CLUSTER_IDS).value?.clusters);
      } catch (error) {
        storage.warn(messageOf(error));
      }
    }
    this.#known = merge(this.#known, present);
    return present.map(({ id }) => id);
  }
}
