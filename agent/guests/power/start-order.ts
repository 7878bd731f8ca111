/**
 * Decides the order in which the guests of a cluster start after a power cut, and in which those of a node stop. Guests with a
 * lower `order` start first, on whatever node they are; those without an order come last. Pure.
 */
import type { Startup } from '../../core/guests/conf/startup.ts';

export interface BootGuest {
  readonly vmid: number;
  readonly node: string;
  readonly startup: Startup;
}

export interface StartView {
  readonly self: string;
  /** The guests of all nodes that start with their node. */
  readonly guests: readonly BootGuest[];
  /**
   * When a guest has started, or failed to start, since its node's last boot; null before that. By the clock of `nowMs`.
   */
  readonly begunMs: (guest: BootGuest) => number | null;
  /** Names of the nodes that have reported their guests since the ring last changed (published-guests.ts). */
  readonly present: ReadonlySet<string>;
  /** How long there has been quorum. Milliseconds. */
  readonly quorateMs: number;
  readonly nowMs: number;
}

/** Wait this long for a node that reports nothing, when its guests come first. Milliseconds. */
export const ABSENT_MS = 120_000;

export interface StartWait {
  readonly guest: BootGuest;
  /** The guest that must start first, or must have run for the seconds of its `up`. */
  readonly before: BootGuest;
}

/** The guests of this node that may start now, and for each of the others the guest that it waits for. */
export function nextToStart(view: StartView): {
  readonly start: readonly BootGuest[];
  readonly waiting: readonly StartWait[];
} {
  const { begunMs, guests, present, quorateMs, self } = view;
  const start: BootGuest[] = [];
  const waiting: StartWait[] = [];
  const awaited = guests.filter(({ node }) => present.has(node) || quorateMs < ABSENT_MS).sort(byOrder);
  for (const guest of guests.filter(({ node }) => node === self).sort(byOrder)) {
    if (begunMs(guest) !== null) continue;
    const before = awaited.find((one) => comesBefore(one, guest) && !isUp(one, view));
    if (before === undefined) start.push(guest);
    else waiting.push({ guest, before });
  }
  return { start, waiting };
}

/** Guests of one node start one after the other; on other nodes only a lower order counts. */
const comesBefore = (one: BootGuest, other: BootGuest): boolean =>
  one.node === other.node ? byOrder(one, other) < 0 : rank(one) < rank(other);

const isUp = (guest: BootGuest, { begunMs, nowMs }: StartView): boolean => {
  const begun = begunMs(guest);
  return begun !== null && nowMs - begun >= guest.startup.up * 1000;
};

const rank = ({ startup }: Pick<BootGuest, 'startup'>): number => startup.order ?? Number.MAX_SAFE_INTEGER;
const byOrder = (one: Ordered, other: Ordered): number => rank(one) - rank(other) || one.vmid - other.vmid;

type Ordered = Pick<BootGuest, 'vmid' | 'startup'>;

/** The groups of guests that stop together, in the order in which the groups stop: the reverse of the start. */
export function stopGroups<T extends Ordered>(guests: readonly T[]): T[][] {
  const groups = new Map<number, T[]>();
  for (const guest of [...guests].sort((one, other) => byOrder(other, one)))
    groups.getOrInsert(rank(guest), []).push(guest);
  return [...groups.values()];
}
