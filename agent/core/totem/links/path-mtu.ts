/**
 * Finds the largest IP packet that passes on one link to one peer with padded probes (after RFC 8899, packetization layer path
 * MTU discovery: probe, confirm, black hole). Sizes are bytes of the IP packet. Packets are sent with DF, so that a router
 * drops a packet that is too large instead of fragmenting it.
 */

/** Assumed until measured: the smallest MTU of IPv6 (RFC 8200, section 5), which nearly all IPv4 networks have too. */
const BASE = 1280;
/** The packet size that every IPv4 host must accept (RFC 791). */
const FLOOR = 576;
/** Common MTUs to try: WireGuard, VXLAN, IP in IP, PPPoE, Ethernet, FDDI, jumbo frames, loopback. */
const STEPS = [1400, 1420, 1450, 1480, 1492, 1500, 4352, 9000, 16_384, 32_768];
/** Unanswered probes before a size counts as too large, and small probes that must be answered meanwhile. */
const TRIES = 5;
const PROOFS = 2;
/** Milliseconds between probes at least, between confirmations of the present size, and before larger sizes are tried again. */
const PAUSE = 60;
const CONFIRM = 1_000;
const RAISE = 30_000;

export class PathMtu {
  /** Confirmed; null before the first answer, and in a black hole. */
  good: number | null = null;
  readonly #top: number;
  /** Smallest size known not to pass. */
  #bad = Infinity;
  #trying: { readonly size: number; readonly firstAt: number; tries: number; proofs: number } | null = null;
  #dueAt = Infinity;
  #raiseAt = Infinity;

  /** `top`: the largest size to try. */
  constructor(top: number) {
    this.#top = top;
  }

  /** The size to use: the confirmed one, or the assumed one. */
  get usable(): number {
    return this.good ?? Math.min(this.#top, this.#bad > BASE ? BASE : FLOOR);
  }

  /** A probe of a size was not answered at once. Then small probes must accompany the next ones. */
  get inDoubt(): boolean {
    return this.#trying !== null;
  }

  /** The link answers again: the path may have changed. */
  begin(now: number): void {
    this.#bad = Infinity;
    this.#trying = null;
    this.#dueAt = now;
  }

  /** The link is down, so sizes cannot be measured. */
  rest(): void {
    this.#trying = null;
    this.#dueAt = Infinity;
  }

  due(): number {
    return this.#dueAt;
  }

  /** The size of the next probe, or null. Call this when due. `roundTrip` in milliseconds. */
  next(now: number, roundTrip: number, slowdown = 1): number | null {
    if (this.#trying === null && now >= this.#raiseAt) {
      this.#bad = Infinity;
      this.#raiseAt = Infinity;
    }
    const size = this.#trying?.size ?? this.#candidate() ?? this.good;
    if (size === null) {
      // A regular probe calls this a little early. That must not put off the next try.
      this.#raiseAt = Math.min(this.#raiseAt, now + RAISE);
      this.#dueAt = this.#raiseAt;
      return null;
    }
    this.#trying ??= { size, firstAt: now, tries: 0, proofs: 0 };
    this.#trying.tries += 1;
    this.#dueAt = now + Math.max(PAUSE * slowdown, 2 * roundTrip);
    return size;
  }

  /** A small probe that was sent at `sentAt` was answered. */
  proof(sentAt: number): void {
    if (this.#trying !== null && sentAt >= this.#trying.firstAt) this.#trying.proofs += 1;
  }

  /** Call this when due, before `next`. Gives up on a size that was tried often enough, and returns whether it did. */
  settle(now: number): boolean {
    if (this.#trying === null || now < this.#dueAt) return false;
    if (this.#trying.tries < TRIES || this.#trying.proofs < PROOFS) return false;
    this.#fail(this.#trying.size, now);
    return true;
  }

  /** A probe of this size was answered. `slowdown`: see crowd.ts. */
  answered(size: number, now: number, slowdown = 1): void {
    if (size > (this.good ?? 0)) this.good = size;
    if (size >= this.#bad) this.#bad = Infinity;
    if (this.#trying !== null && size >= this.#trying.size) this.#trying = null;
    if (this.#trying !== null) return;
    this.#dueAt = this.#candidate() === null ? now + CONFIRM * slowdown : now;
  }

  /** The kernel has refused this size. */
  tooLarge(size: number, now: number): void {
    if (size <= FLOOR) return;
    this.#fail(size, now);
  }

  #fail(size: number, now: number): void {
    this.#bad = Math.min(this.#bad, size);
    if (this.good !== null && this.good >= this.#bad) this.good = null;
    this.#trying = null;
    this.#raiseAt = now + RAISE;
    this.#dueAt = now;
  }

  /** The next size to measure, or null when all are known. */
  #candidate(): number | null {
    const { good } = this;
    if (good === null) {
      if (this.#bad === Infinity) return this.#top;
      // A black hole, or the first size failed: start with the assumed size and go up from there.
      if (this.#bad > BASE) return Math.min(BASE, this.#top);
      return this.#bad > FLOOR ? FLOOR : null;
    }
    if (this.#bad === Infinity) return good < this.#top ? this.#top : null;
    // Go up in steps: a size that passes costs one round trip, and one that fails costs all tries.
    return STEPS.find((step) => step > good && step < this.#bad) ?? null;
  }
}
