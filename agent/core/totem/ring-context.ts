/** The state that all parts of a node's ring share: its configuration, the time, the timers, and the effects of a step. */
import type { NodeId } from './ids.ts';
import { clusterTag, encode, type Packet } from './packet.ts';
import type { RingCause } from './ring-change.ts';
import type { RingConfig, RingEffect, RingPhase, RingTimeouts } from './ring-types.ts';

export type TimerName = 'token' | 'retransmit' | 'hold' | 'join' | 'consensus' | 'merge' | 'outdated';

export class RingContext {
  readonly self: NodeId;
  readonly tag: number;
  readonly timers = new Timers<TimerName>();
  config: RingConfig;
  /** The configured nodes. */
  known: ReadonlySet<NodeId>;
  effects: RingEffect[] = [];
  /** Milliseconds. */
  now = 0;
  phase: RingPhase = 'stopped';
  /** The highest ring sequence of this node, or heard from nodes that it forms a ring with. */
  sequence: number;

  private cause: RingCause | null = null;
  /** This node was late for a timer by `ms` at `at`: the process was paused, or the machine is overloaded. */
  private stoodStill: { readonly at: number; readonly ms: number } | null = null;

  constructor(config: RingConfig) {
    this.config = config;
    this.known = new Set(config.peers);
    this.self = config.self;
    this.sequence = config.sequence;
    this.tag = clusterTag(config.clusterName);
  }

  get timeouts(): RingTimeouts {
    return this.config.timeouts;
  }

  beginStep(now: number): void {
    const late = now - this.timers.earliest();
    if (late > this.timeouts.token / 2) this.stoodStill = { at: now, ms: Math.round(late) };
    this.now = now;
    this.effects = [];
  }

  /** This node has woken up within so many milliseconds after it stood still. */
  hasJustWoken(withinMs: number): boolean {
    return this.stoodStill !== null && this.now - this.stoodStill.at < withinMs;
  }

  /** Takes note of why the ring ended. The first cause counts until a new ring is installed. */
  ringEnded(cause: RingCause): void {
    const { stoodStill } = this;
    const own =
      stoodStill !== null &&
      this.hasJustWoken(this.timeouts.token) &&
      (cause.kind === 'token-lost' || cause.kind === 'left-behind');
    this.cause ??= own ? { kind: 'stood-still', ms: stoodStill.ms } : cause;
  }
  takeCause(): RingCause | null {
    const { cause } = this;
    this.cause = null;
    return cause;
  }

  configure(config: RingConfig): void {
    this.config = config;
    this.known = new Set(config.peers);
  }

  /** Sends to all of `to` except this node. */
  send(to: readonly NodeId[], packet: Packet): void {
    const others = to.filter((node) => node !== this.self);
    if (others.length > 0)
      this.effects.push({ kind: 'send', to: others, packet: encode(packet, this.tag), again: false });
  }

  /** Starts a timer that runs out in `pause` milliseconds. */
  after(name: TimerName, pause: number): void {
    this.timers.set(name, this.now + pause);
  }

  enter(phase: RingPhase): void {
    if (this.phase === phase) return;
    this.phase = phase;
    this.effects.push({ kind: 'phase', phase });
  }
}

/** Named deadlines without a clock: the owner passes the time. */
class Timers<Name extends string> {
  /** A stopped timer keeps its entry, with the deadline Infinity: deleting from a long-lived Map is slow (brief-map.ts). */
  private readonly deadlines = new Map<Name, number>();
  /** The earliest deadline. It is asked for after every packet, so it is cached. */
  private first = Infinity;
  private firstIsKnown = true;

  set(name: Name, at: number): void {
    this.forget(name);
    this.deadlines.set(name, at);
    if (at < this.first) this.first = at;
  }
  stop(name: Name): void {
    if (this.at(name) !== Infinity) this.set(name, Infinity);
  }
  clear(): void {
    this.deadlines.clear();
    this.first = Infinity;
    this.firstIsKnown = true;
  }
  /** Infinity when it is not set. */
  at(name: Name): number {
    return this.deadlines.get(name) ?? Infinity;
  }
  /** Infinity when none is set. */
  earliest(): number {
    if (!this.firstIsKnown) {
      this.first = Infinity;
      for (const at of this.deadlines.values()) if (at < this.first) this.first = at;
      this.firstIsKnown = true;
    }
    return this.first;
  }
  /** Removes and returns the earliest timer that is due; null when none is. */
  take(now: number): Name | null {
    if (this.earliest() > now) return null;
    for (const [name, at] of this.deadlines) {
      if (at > this.first) continue;
      this.stop(name);
      return name;
    }
    return null;
  }

  private forget(name: Name): void {
    if (this.deadlines.get(name) === this.first) this.firstIsKnown = false;
  }
}
