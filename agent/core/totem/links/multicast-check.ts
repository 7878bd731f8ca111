/**
 * Finds out whether multicast on one link reaches each peer. Many networks carry unicast and drop multicast (IGMP snooping
 * without a querier). A peer that does not receive multicast is reported and gets unicast.
 */
import type { NodeId } from '../ids.ts';

/** Milliseconds between probes to the group, and between the first ones of a new peer. */
const INTERVAL = 1_000;
const HURRY = 200;
/** Probes in a row without an answer before a peer counts as deaf. */
const MAX_MISSED = 5;
/** Most probes without an answer that are remembered. */
const MAX_OPEN = 8;

interface Listener {
  hears: boolean;
  missed: number;
  /** It was reported as deaf. */
  deaf: boolean;
}

export class MulticastCheck {
  readonly #listeners = new Map<NodeId, Listener>();
  /** The times at which open probes were sent, by id. */
  readonly #open = new Map<number, number>();
  #lastId = 0;
  #dueAt = Infinity;

  due(): number {
    return this.#dueAt;
  }

  hears(node: NodeId): boolean {
    return this.#listeners.get(node)?.hears === true;
  }

  /** Sets the peers that answer on the link. With only one there is no multicast. */
  audience(nodes: readonly NodeId[], now: number): void {
    for (const node of this.#listeners.keys()) if (!nodes.includes(node)) this.#listeners.delete(node);
    if (nodes.length < 2) {
      this.#dueAt = Infinity;
      return;
    }
    for (const node of nodes) {
      if (this.#listeners.has(node)) continue;
      this.#listeners.set(node, { hears: false, missed: 0, deaf: false });
      this.#dueAt = Math.min(this.#dueAt, now);
    }
    if (this.#dueAt === Infinity) this.#dueAt = now;
  }

  /** Call this when due. `id` and `to` are for the probe to send; `deaf` are peers that turned out to be deaf. */
  ask(now: number): { readonly id: number; readonly to: NodeId[]; readonly deaf: NodeId[] } {
    const deaf: NodeId[] = [];
    let hurry = false;
    for (const [node, listener] of this.#listeners) {
      if (listener.missed >= MAX_MISSED && !listener.deaf) {
        listener.deaf = true;
        listener.hears = false;
        deaf.push(node);
      }
      listener.missed += 1;
      if (!listener.hears && !listener.deaf) hurry = true;
    }
    this.#dueAt = now + (hurry ? HURRY : INTERVAL);
    this.#lastId = (this.#lastId + 1) >>> 0;
    this.#open.set(this.#lastId, now);
    const [oldest] = this.#open.keys();
    if (this.#open.size > MAX_OPEN && oldest !== undefined) this.#open.delete(oldest);
    return { id: this.#lastId, to: [...this.#listeners.keys()], deaf };
  }

  /** `changed`: the peer receives multicast and did not before. `wasDeaf`: it was reported as deaf. */
  answered(node: NodeId, id: number, sentAt: number): { readonly changed: boolean; readonly wasDeaf: boolean } {
    const listener = this.#listeners.get(node);
    if (listener === undefined || this.#open.get(id) !== sentAt) return { changed: false, wasDeaf: false };
    const result = { changed: !listener.hears, wasDeaf: listener.deaf };
    listener.missed = 0;
    listener.hears = true;
    listener.deaf = false;
    return result;
  }
}
