/** The list of all that a run answers for. observe.ts keeps it, and comparison.ts finds what is missing. Pure. */
import type { Workload } from '../health/baseline/snapshot.ts';
import { listWorkloads } from '../health/baseline/workloads.ts';
import { guestName, type SeenCluster } from './facts.ts';

export interface Running extends Readonly<Workload> {
  /** HA managed this guest. */
  readonly isInHa?: true;
}

/** The story of a guest or a service that has moved or stopped. */
export interface Trip {
  readonly key: string;
  readonly name: string;
  /** The node on which it ran last. */
  readonly node: string;
  readonly moves: number;
  /** It counts from the order to stop until the first look that finds it running, so the true downtime is shorter. */
  readonly offMs: number;
  readonly offSinceMs: number | null;
}

export interface Packages {
  readonly count: number;
  /** The first of them. The node keeps apt's whole output. */
  readonly names: readonly string[];
}

/** A guest that is not as it was at the end of the run. */
export interface Stray {
  readonly vmid: number;
  readonly name: string;
  readonly home: string;
}

export interface Ledger {
  readonly ran: readonly Running[];
  /** The boot id of each node that has to stay up, by its name. A resume or an abort empties it, because a person has looked then. */
  readonly boots: Readonly<Record<string, string>>;
  readonly trips: readonly Trip[];
  /** The keys of the items that HA was to stop and start again, or to migrate live. A look sees neither. */
  readonly restarted?: readonly string[];
  readonly migrated?: readonly string[];
  readonly turns: readonly { readonly node: string; readonly tookMs: number; readonly packages: Packages | null }[];
  readonly strays: readonly Stray[];
  /** The keys of all that is missing at the end of the run: items, and old replicas. */
  readonly lost?: readonly string[];
}

const EMPTY: Ledger = { ran: [], boots: {}, trips: [], turns: [], strays: [] };

export const ledgerOf = ({ ledger }: { readonly ledger?: Ledger }): Ledger => ledger ?? EMPTY;

export function runningIn({ guests, ha }: SeenCluster): Running[] {
  const running = guests.filter(({ state }) => state === 'running');
  const inHa = new Set(running.flatMap((guest) => (guest.ha === null ? [] : `${guest.vmid}`)));
  return listWorkloads(
    running.map((guest) => ({ ...guest, name: guestName(guest) })),
    ha?.ok === true ? ha.value.resources : [],
  ).map((item) => (item.kind === 'guest' && inHa.has(item.id) ? { ...item, isInHa: true } : item));
}

/** HA of Proxmox VE ignores a machine while the run shuts it down, and still does when its node has died meanwhile. */
export const ignoredByHa = (run: { readonly ledger?: Ledger }, { guests }: SeenCluster) =>
  guests.flatMap(({ backToHa: command, vmid }) => {
    const item = command && ledgerOf(run).ran.find(({ id, isInHa }) => isInHa === true && id === `${vmid}`);
    return command && item ? [{ vmid, name: item.name, command }] : [];
  });

/** Something for which the page has a button. */
export interface Lost {
  readonly key: string;
  readonly kind: 'guest' | 'resource' | 'ceph' | 'replica';
  readonly id: string;
}

interface Resting {
  readonly ledger?: Ledger;
  readonly pause: { readonly faults: readonly string[] } | null;
}

/** All that the pause or the result of a run names as missing. */
export const lostIn = (run: Resting): Lost[] =>
  (run.pause?.faults ?? ledgerOf(run).lost ?? []).flatMap((key) => {
    const [, word, id = ''] = /^([a-z]+):(.+)$/.exec(key) ?? [];
    const kind = (['guest', 'resource', 'ceph', 'replica'] as const).find(
      (one) => one === (word === 'promoted' ? 'resource' : word),
    );
    return kind === undefined ? [] : { key, kind, id };
  });
