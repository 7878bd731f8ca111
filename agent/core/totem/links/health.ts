/**
 * Finds out by probes whether one link to one peer works. An answer proves both directions, so a one-way cut takes the link
 * down on both sides. Other packets prove only the peer's direction; they make the next probe come sooner.
 *
 * Names and defaults are knet's (corosync.conf(5): knet_ping_interval, knet_ping_timeout, knet_pong_count).
 */
import type { HealthTimes, LinkState } from './link-types.ts';
import type { PathReading } from './path-reading.ts';

/** Weight of a new measurement in the smoothed round trip, as in TCP (RFC 6298, section 2). */
const SMOOTHING = 1 / 8;
const WARM_UP = 8;
/** Milliseconds between probes of a new peer, so that a ring need not wait for whole intervals at its start. */
const HURRY = 20;
/** A link that goes down sooner than this after it came up is unstable. Each time of this length while it is up halves the wait. Milliseconds. */
const STEADY = 60_000;
/** How long an unstable link must answer before it is used again, at first and at most. Milliseconds. */
const FIRST_WAIT = 1_000;
const MAX_WAIT = 32_000;
/** A link that is down for longer than this is probed less often. Milliseconds. */
const LONG_DOWN = 10_000;
const SLOW_INTERVAL = 1_000;
/** A peer that has not answered for so long may still be busy, but packets to it also take a detour. Milliseconds. */
const DOUBT = 250;
/** Most probes without an answer that are remembered. */
const MAX_OPEN = 64;
/** A probe that is younger than this may still be answered, and does not count as lost. Milliseconds. */
const ON_ITS_WAY = 2_000;

export class LinkHealth {
  state: LinkState = 'untested';
  since: number;
  latencyUs: number | null = null;
  #measured = 0;
  failures = 0;
  /** When an answer came last; -Infinity before the first. */
  answeredAt = -Infinity;
  #times: HealthTimes;
  /** The times at which open probes were sent, by id. */
  readonly #open = new Map<number, number>();
  /** The open probes that only measure the path MTU. Their loss is no fault of the link. */
  readonly #padded = new Set<number>();
  #probes = 0;
  #answers = 0;
  #peakUs = 0;
  #lastId = 0;
  /** The time of the last answer, or of the start. */
  #silentFrom: number;
  #regularAt = -Infinity;
  #askedAt = -Infinity;
  /** The time of the first probe since the last answer; null when that was answered. */
  #unansweredFrom: number | null = null;
  /** Nothing was answered for a while, though the link does not count as down yet. */
  isSilent = false;
  #hurriedAt = Infinity;
  /** Answers in a row of a link that is not up, and the time of the first. */
  #row = 0;
  #rowFrom = 0;
  /** Milliseconds for which an unstable link must answer before it is used again. */
  #wait = 0;
  #waitBefore = 0;

  constructor(times: HealthTimes, now: number) {
    this.#times = times;
    this.since = now;
    this.#silentFrom = now;
  }

  retime(times: HealthTimes): void {
    this.#times = times;
  }

  /** Milliseconds between two regular probes. */
  get interval(): number {
    return this.#times.pingInterval * (this.state === 'up' ? (this.#times.slowdown ?? 1) : 1);
  }

  /** The link answers, though it may not count as up yet. */
  get answers(): boolean {
    return this.state === 'up' || this.#row > 0;
  }

  /**
   * Registers a probe that is about to be sent, and returns its id. `padded`: it measures the path MTU, and its loss proves
   * nothing about the link. `both`: a padded probe replaces a small one.
   */
  asked(now: number, kind: 'small' | 'padded' | 'both'): number {
    this.#lastId = (this.#lastId + 1) >>> 0;
    this.#open.set(this.#lastId, now);
    if (this.#open.size > MAX_OPEN) this.#close(this.#open.keys().next().value ?? 0);
    if (kind === 'padded') {
      this.#padded.add(this.#lastId);
      return this.#lastId;
    }
    this.#probes += 1;
    if (now >= this.earlyFrom()) this.#regularAt = now;
    this.#askedAt = now;
    this.#unansweredFrom ??= now;
    this.isSilent = now - this.#unansweredFrom >= Math.max(DOUBT * this.#patience(), 3 * this.#lagMs);
    this.#hurriedAt = Infinity;
    return this.#lastId;
  }

  /** Handles an answer. `ours`: it belongs to an open probe. `up`: it takes the link up. */
  answered(id: number, sentAt: number, now: number): { readonly ours: boolean; readonly up: boolean } {
    // Compare the time too: an answer to a probe from before a restart may have the same id.
    if (this.#open.get(id) !== sentAt) return { ours: false, up: false };
    if (!this.#padded.has(id)) this.#answers += 1;
    this.#close(id);
    this.#measure(Math.max(1, Math.round((now - sentAt) * 1000)));
    this.answeredAt = now;
    this.#silentFrom = now;
    this.#unansweredFrom = null;
    this.isSilent = false;
    if (this.state === 'up') return { ours: true, up: false };
    if (this.#row === 0) this.#rowFrom = now;
    this.#row += 1;
    if (this.#row < this.#times.pongCount || now - this.#rowFrom < this.#wait) {
      if (this.#wait === 0) this.#hurriedAt = now + HURRY;
      return { ours: true, up: false };
    }
    this.state = 'up';
    this.since = now;
    return { ours: true, up: true };
  }

  /** A packet came from the peer over this link, so it may work again. Returns whether a probe is due sooner. */
  heard(now: number): boolean {
    if (this.state === 'up' || this.#hurriedAt <= now) return false;
    const at = Math.max(now, this.#askedAt + this.#pause());
    if (at >= this.#hurriedAt || at >= this.#regularDue()) return false;
    this.#hurriedAt = at;
    return true;
  }

  /** A packet was not confirmed. Returns whether a probe is due sooner. */
  doubt(now: number): boolean {
    if (!this.answers || this.#unansweredFrom !== null || this.#hurriedAt <= now) return false;
    this.#hurriedAt = now;
    return true;
  }

  /** This process was paused for `late` milliseconds and could not receive answers. */
  excuse(late: number, now: number): void {
    this.#silentFrom = Math.min(now, this.#silentFrom + late);
    if (this.#unansweredFrom !== null) this.#unansweredFrom = Math.min(now, this.#unansweredFrom + late);
  }

  /** The time at which the link goes down if no answer comes. */
  downAt(): number {
    if (this.state === 'down') return Infinity;
    const { pingInterval, pingTimeout } = this.#times;
    const silent = this.#silentFrom + pingTimeout + 3 * this.#lagMs;
    if (this.interval === pingInterval) return silent;
    // A link that was not asked owes no answer.
    return Math.max(silent, (this.#unansweredFrom ?? Infinity) + pingTimeout - pingInterval + 3 * this.#lagMs);
  }

  /** Takes the link down. Returns the reason. */
  goDown(now: number): string {
    const silence = `no reply for ${Math.round(now - this.#silentFrom)} ms`;
    if (this.state === 'up') {
      this.failures += 1;
      this.#waitBefore = this.#wait;
      this.#wait = waitAfter(this.#wait, now - this.since);
    }
    const reason = this.state === 'up' ? silence : 'it has not replied yet';
    this.state = 'down';
    this.since = now;
    this.#row = 0;
    this.#hurriedAt = Infinity;
    return this.#wait === 0
      ? reason
      : `${reason}; the link will be used again once it has been stable for ${this.#wait / 1000} s`;
  }

  /** All links to the peer went down at once: that was the peer, so this link does not count as unstable. */
  forgive(now: number): void {
    if (this.state === 'down' && now - this.since < this.#times.pingTimeout) this.#wait = this.#waitBefore;
  }

  /** The time at which the answers in a row of a link that is not up expire; then call `endRow`. */
  rowEndsAt(): number {
    return this.state === 'down' && this.#row > 0 ? this.answeredAt + this.#times.pingTimeout : Infinity;
  }

  endRow(): void {
    this.#row = 0;
  }

  /** The time of the next probe. */
  due(): number {
    const again = this.answers && this.#unansweredFrom !== null ? this.#askedAt + this.#pause() : Infinity;
    return Math.min(this.#regularDue(), this.#hurriedAt, again);
  }

  /** A regular probe may be sent from this time on, a little early, so that it needs no wakeup of its own. */
  earlyFrom(): number {
    return this.#regularDue() - this.interval / 5;
  }

  isDue(now: number): boolean {
    return this.due() <= now || this.earlyFrom() <= now;
  }

  /** The counters of this link. Each call begins a new peak. */
  read(now: number): Omit<PathReading, 'peer' | 'link'> {
    let probes = this.#probes;
    for (const [id, sentAt] of this.#open) if (now - sentAt < ON_ITS_WAY && !this.#padded.has(id)) probes -= 1;
    const peakUs = this.#peakUs;
    const latencyUs = this.state === 'up' ? this.latencyUs : null;
    this.#peakUs = 0;
    return { latencyUs, peakUs, counts: { probes, answers: this.#answers, failures: this.failures } };
  }

  #close(id: number): void {
    this.#open.delete(id);
    this.#padded.delete(id);
  }

  /** A process that has just started answers late, so the quickest of the first answers counts. */
  #measure(took: number): void {
    const before = this.latencyUs ?? took;
    this.#measured += 1;
    if (this.#measured > WARM_UP) this.#peakUs = Math.max(this.#peakUs, took);
    this.latencyUs =
      this.#measured <= WARM_UP ? Math.min(before, took) : Math.round(before + (took - before) * SMOOTHING);
  }

  #regularDue(): number {
    const resting = this.state === 'down' && this.#row === 0 && this.#askedAt - this.since > LONG_DOWN;
    return (
      this.#regularAt + (resting ? Math.max(this.interval, SLOW_INTERVAL) : Math.max(this.interval, 1.5 * this.#lagMs))
    );
  }

  /** The pause before a probe is repeated, so that one lost packet does not take the link down. At least two round trips. */
  #pause(): number {
    return Math.max(
      (this.#times.pingInterval / 8) * this.#patience(),
      ((this.latencyUs ?? 0) * 2) / 1000,
      1.5 * this.#lagMs,
    );
  }

  get #lagMs(): number {
    return this.#times.lag?.ms ?? 0;
  }

  /** The nodes of a large cluster are busy for longer at a time. */
  #patience(): number {
    return (this.#times.slowdown ?? 1) ** 0.75;
  }
}

/** The next wait in milliseconds: doubled for an unstable link, halved for each STEADY that it was up. */
function waitAfter(wait: number, upFor: number): number {
  if (upFor < STEADY) return Math.min(MAX_WAIT, Math.max(FIRST_WAIT, wait * 2));
  const decayed = wait / 2 ** Math.floor(upFor / STEADY);
  return decayed < FIRST_WAIT ? 0 : decayed;
}
