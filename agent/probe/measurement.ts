/**
 * One host's part in a network test, without clocks and sockets: what it sends when, and what it makes of the packets that it
 * gets. All hosts do the same. They send to each other at the same time, and each packet says how long ago the last one of the
 * receiver came, which gives the round trip.
 */
import type { KeyObject } from 'node:crypto';
import { Arrivals } from './arrivals.ts';
import { decodePacket, encodePacket, invitationTo, isComing, isInvitation, type Packet } from './packet.ts';
import {
  lastsMs,
  packetsBy,
  packetsOf,
  pathsFrom,
  SIZES,
  triesEnginePort,
  type ProbeHost,
  type ProbePlan,
} from '../core/probe/plan.ts';
import type { HostFacts, HostReport } from '../core/probe/report.ts';
import { RoundTrips } from './round-trips.ts';
import { PublishedReports } from './published-reports.ts';

/** Milliseconds between packets that are not counted. They find the others and carry reports. */
const HELLO_MS = 100;
const HELLO_AT_END_MS = 10;
/** Between two looks at the port of a running engine, and how many there are. The engine drops packets of strangers. */
const ENGINE_PORT_MS = 50;
const ENGINE_PORT_LOOKS = 15;
/** A host that was not heard of gets them after this time. It may not watch the port yet, so they can only prove it open. */
const ENGINE_PORT_FROM_MS = 400;
/** Between two packets of a certain size, and how often each size is sent. */
const SIZE_MS = 15;
const SIZE_ROUNDS = 8;
/** For packets that are under way. */
const UNDER_WAY_MS = 300;
/** A host that has every report goes on telling them for this time. */
const LINGER_MS = 200;
/** A host that was not heard of for this time is gone. A busy one may stand still for some seconds. */
const LEASE_MS = 5_000;
/** The hosts wait for a busy host after the planned end of the test, but no longer than this. */
const PATIENCE_MS = 15_000;
const MAX_LAG_MS = 5_000;
/** A host that is coming says so several times a second. */
const COMING_MS = 2_000;
/** A host that has nothing to do for longer was late. */
const LATE_MS = 15;
/** How many of the moments are remembered at which packets were sent. */
const MAX_MOMENTS = 50;
const REPORT_MS = 500;
/**
 * After an interruption a host catches up in portions. More at once would overflow the queues of network cards, and 1000
 * packets that of Linux (net.core.netdev_max_backlog): the test would find a loss that it has caused.
 */
const MAX_AT_ONCE = 100;

export interface ProbeTime {
  /** Milliseconds of a clock that never jumps. */
  readonly ms: number;
  /** Milliseconds since 1970, with a fraction. */
  readonly wallMs: number;
}

export interface Outgoing {
  readonly link: number;
  /** Null for the multicast group. */
  readonly to: ProbeHost | null;
  readonly port: 'test' | 'engine' | 'door';
  readonly bytes: Uint8Array;
  /** Bytes of the IP packet, which must not be fragmented; null when that does not matter. */
  readonly size: number | null;
}

export interface MeasurementOptions {
  readonly plan: ProbePlan;
  readonly self: number;
  readonly key: KeyObject;
  readonly facts: () => HostFacts;
}

/** How many of `most` things are due, one every `intervalMs`: a host that was held up catches up. */
const by = (ageMs: number, intervalMs: number, most: number): number =>
  Math.min(most, Math.floor(ageMs / intervalMs) + 1);

interface Path {
  readonly to: ProbeHost;
  readonly link: number;
  /** The headers of IP and UDP, in bytes. */
  readonly headers: number;
  readonly arrivals: Arrivals;
  readonly roundTrips: RoundTrips;
  /** The largest packet that left this host. */
  largestSent: number;
  /** Counts the parts of reports that were published. */
  turn: number;
  /** The number of the next packet to the other host when that was first heard. */
  heardFrom: number | null;
  /** All packets before this number had arrived or were lost while the other host still counted. */
  sureEnd: number;
  /** Packets to the port of the other's engine, since the other is known to watch it, and before that. */
  engineLooks: number;
  blindLooks: number;
  /** The other host counts empty packets at the port of its engine. */
  countsEmpty: boolean;
}

/** The state of another host, as its own packets or reports of others tell it. */
interface Other {
  aliveAt: number;
  /** The time at which it was first heard of. It watches the port of its engine before it sends anything. */
  readonly knownAt: number;
  /** The time at which this host first heard that the other had sent everything. */
  doneAt: number | null;
}

export class Measurement {
  readonly #options: MeasurementOptions;
  readonly #paths: readonly Path[];
  readonly #told = new PublishedReports();
  readonly #invitation: string;
  readonly #startedAt: number;
  /** When packet 0 was due; null before. */
  #begunAt: number | null = null;
  /** This host began so much later than the first, and sends everything later by that. */
  #lagMs = 0;
  #first = 0;
  #next = 0;
  #pulse = 0;
  #pulseAt: number;
  #isOver = false;
  #hasToldEnd = false;
  /** The time at which this host noticed that the leading host is gone. */
  #leftAloneAt: number | null = null;
  readonly #others = new Map<number, Other>();
  /** By host, the time at which it last said that it is coming. */
  readonly #coming = new Map<number, number>();
  /** How many packets had been sent on each path at some moments, by the clock that stamps packets. */
  readonly #moments: { readonly wallMs: number; readonly next: number }[] = [];
  /** Since when this host has the reports of all others. */
  #completeAt: number | null = null;
  readonly #due = { hello: 0, report: 0 };
  /** When this host last looked for something to send. It should do so every few milliseconds. */
  #turnAt: number;
  #heldUpMs = 0;
  #lateMs = 0;
  #sizes = 0;

  constructor(options: MeasurementOptions, now: ProbeTime) {
    this.#options = options;
    this.#invitation = invitationTo(options.plan);
    this.#startedAt = now.ms;
    this.#pulseAt = now.ms;
    this.#turnAt = now.ms;
    this.#paths = pathsFrom(options.plan, options.self).map(({ to, link }) => ({
      to,
      link,
      arrivals: new Arrivals(options.plan),
      roundTrips: new RoundTrips(),
      largestSent: 0,
      turn: 0,
      heardFrom: null,
      sureEnd: 0,
      engineLooks: 0,
      blindLooks: 0,
      countsEmpty: false,
      headers: to.addresses.some((one) => one.link === link && one.address.includes(':')) ? 48 : 28,
    }));
  }

  /** The newest reports, this host's own first. */
  get reports(): readonly HostReport[] {
    return this.#told.reports.toSorted(
      (a, b) => Number(b.host === this.#options.self) - Number(a.host === this.#options.self) || a.host - b.host,
    );
  }

  /** True when this host has nothing more to do. Take all packets that have come until `now` first. */
  hasEnded(now: ProbeTime): boolean {
    if (this.#isOver) return this.#hasToldEnd;
    if (this.#isAlone(now)) {
      this.#leftAloneAt ??= now.ms;
      if (!this.#hasClosed) this.#report(now, true);
      return now.ms - this.#leftAloneAt > LINGER_MS;
    }
    if (!this.#hasClosed) {
      if (!this.#isComplete(now)) return false;
      this.#report(now, true);
    }
    if (!this.#hasEveryReport(now)) return false;
    this.#completeAt ??= now.ms;
    // The others stay until the leading host says that it has their reports.
    return this.#leads || (!this.#isLed && now.ms - this.#completeAt > LINGER_MS);
  }

  get #hasClosed(): boolean {
    return this.#told.of(this.#options.self)?.isFinal === true;
  }

  /** The leading host is gone. One that was never heard of may still hear this host. */
  #isAlone({ ms }: ProbeTime): boolean {
    const patience = this.#pulse === 0 ? LEASE_MS + this.#options.plan.gatherMs : LEASE_MS;
    return this.#isLed && !this.#leads && ms - this.#pulseAt > patience;
  }

  /** Everything was sent, and all that the others have sent has arrived or is lost. */
  #isComplete(now: ProbeTime): boolean {
    const { plan } = this.#options;
    if ((this.#age(now) ?? 0) < lastsMs(plan) + UNDER_WAY_MS || this.#next < packetsOf(plan)) return false;
    return [...this.#others.keys()].every((host) => this.#hasAllOf(host, now) || !this.#isAwaited(host, now));
  }

  #hasAllOf(host: number, { ms }: ProbeTime): boolean {
    const doneAt = this.#others.get(host)?.doneAt ?? null;
    return doneAt !== null && ms - doneAt >= UNDER_WAY_MS;
  }

  /** Returns true while the host may still send packets or reports. */
  #isAwaited(host: number, now: ProbeTime): boolean {
    const { plan } = this.#options;
    const other = this.#others.get(host);
    const late = (this.#age(now) ?? 0) - lastsMs(plan) - plan.gatherMs;
    return other !== undefined && now.ms - other.aliveAt < LEASE_MS && late < PATIENCE_MS;
  }

  #hearOf(host: number, isDone: boolean, { ms }: ProbeTime): void {
    const { doneAt = null, knownAt = ms } = this.#others.get(host) ?? {};
    this.#others.set(host, { aliveAt: ms, knownAt, doneAt: doneAt ?? (isDone ? ms : null) });
  }

  /** Milliseconds until there may be something to send. */
  restMs(now: ProbeTime): number {
    const { packets, intervalMs } = this.#options.plan;
    const age = this.#age(now);
    return age !== null && age < packets * intervalMs ? 1 : 10;
  }

  /** The next packets tell the others that the test is over. */
  end(): void {
    this.#isOver = true;
  }

  /** The packets that are due. Send each at once: it carries the time at which it was made. */
  *due(clock: () => ProbeTime): Generator<Outgoing> {
    const { plan } = this.#options;
    const now = clock();
    this.#noteTurn(now);
    if (this.#isOver) {
      this.#hasToldEnd = true;
      for (const path of this.#paths) {
        yield* this.#packet(path, clock);
        // A host that comes after the end would send its whole test to a port that the engine of a new node has by then.
        if (this.#leads && path.arrivals.isEmpty) yield* this.#packet(path, clock, { port: 'door' });
      }
      return;
    }
    if (this.#leads) this.#hearPulse(now.ms - this.#startedAt, now);
    if (this.#begunAt === null && this.#mayBegin(now)) this.#begunAt = now.ms;
    const age = this.#age(now);
    if (now.ms >= this.#due.report && !this.#hasClosed) {
      this.#due.report = now.ms + REPORT_MS;
      this.#report(now, false);
    }
    if (now.ms >= this.#due.hello) {
      const isLate = this.#hasClosed || (age !== null && age > lastsMs(plan));
      this.#due.hello = now.ms + (isLate ? HELLO_AT_END_MS : HELLO_MS);
      yield* this.#hellos(clock);
    }
    if (age === null) return;
    const ownAge = age - this.#lagMs;
    const most = this.#next + Math.ceil(MAX_AT_ONCE / this.#paths.length);
    // The last number tells the others that nothing more comes, so that it waits for all other packets.
    const last = packetsOf(plan) - (this.#hasSentOthers ? 0 : 1);
    for (const end = Math.min(packetsBy(plan, ownAge), most, last); this.#next < end; this.#next += 1)
      yield* this.#counted(clock);
    const sizes = Math.min(by(ownAge, SIZE_MS, SIZES.length * SIZE_ROUNDS), this.#sizes + SIZES.length);
    for (; this.#sizes < sizes; this.#sizes += 1) {
      const size = SIZES[this.#sizes % SIZES.length] ?? 0;
      for (const path of this.#paths) yield* this.#packet(path, clock, { size });
    }
    // After the last number the other host may have stopped counting.
    if (this.#next >= packetsOf(plan)) return;
    for (const path of this.#paths.filter((one) => this.#looksAtEnginePort(one))) {
      const other = this.#others.get(path.to.id);
      const since = other === undefined ? age - ENGINE_PORT_FROM_MS : Math.min(age, now.ms - other.knownAt);
      const end = since < 0 ? 0 : by(since, ENGINE_PORT_MS, ENGINE_PORT_LOOKS);
      const looks = this.#looksOf(path);
      for (; path[looks] < end; path[looks] += 1) yield* this.#packet(path, clock, { port: 'engine' });
    }
  }

  #looksOf({ to }: Path): 'blindLooks' | 'engineLooks' {
    return this.#others.has(to.id) ? 'engineLooks' : 'blindLooks';
  }

  #noteTurn(now: ProbeTime): void {
    const age = this.#age(now);
    const late = now.ms - this.#turnAt;
    this.#turnAt = now.ms;
    const last = this.#moments.at(-1);
    if (last === undefined || now.wallMs - last.wallMs >= HELLO_MS)
      this.#moments.push({ wallMs: now.wallMs, next: this.#next });
    if (this.#moments.length > MAX_MOMENTS) this.#moments.shift();
    if (age === null) return;
    this.#heldUpMs = Math.max(this.#heldUpMs, late);
    if (late > LATE_MS && age - late < lastsMs(this.#options.plan)) this.#lateMs += late;
  }

  /** All packets but the counted ones. */
  get #hasSentOthers(): boolean {
    const isPending = (path: Path): boolean =>
      this.#looksAtEnginePort(path) && path[this.#looksOf(path)] < ENGINE_PORT_LOOKS;
    return this.#sizes >= SIZES.length * SIZE_ROUNDS && !this.#paths.some(isPending);
  }

  /** The kernel has sent a packet that must not be fragmented. */
  hasLeft({ to, link, size }: Outgoing): void {
    const path = this.#paths.find((one) => one.to.id === to?.id && one.link === link);
    if (path !== undefined) path.largestSent = Math.max(path.largestSent, size ?? 0);
  }

  /**
   * `now.wallMs` is when the packet came. `now.ms` must not be earlier, or the hosts would drive each other's clock of the test
   * on.
   */
  take(link: number, bytes: Uint8Array, now: ProbeTime): void {
    const [packet, path] = this.#read(link, bytes);
    if (packet === null || path === undefined) return;
    if (isComing(packet)) return void this.#coming.set(packet.from, now.ms);
    const total = packetsOf(this.#options.plan);
    path.heardFrom ??= this.#next;
    path.countsEmpty ||= packet.countsEmpty === true;
    if (packet.sent <= total) {
      const before = this.#moments.findLast(({ wallMs }) => wallMs <= now.wallMs - UNDER_WAY_MS);
      path.sureEnd = Math.max(path.sureEnd, before?.next ?? 0);
    }
    this.#hearOf(packet.from, packet.sent >= total, now);
    if (packet.ageMs !== null) this.#follow(packet.ageMs, now);
    if (this.#isLed) this.#hearPulse(packet.pulse, now);
    if (packet.isOver && this.#isLed) this.#isOver = true;
    path.arrivals.largest = Math.max(path.arrivals.largest, bytes.length + path.headers);
    path.arrivals.take(packet, this.#age(now) ?? 0);
    // Large packets take longer. Reports are small, and there are enough of them where a busy host sent all else at once.
    const isUsual = packet.number !== null || (packet.ageMs !== null && packet.text !== '');
    if (packet.kind === 'unicast') path.roundTrips.take(packet, now.wallMs, isUsual);
    if (packet.text === '' || isInvitation(packet.text)) return;
    const report = this.#told.take(packet.text, this.#options.self);
    if (report === null) return;
    this.#hearOf(report.host, report.isFinal || report.heard.some(({ sentTo }) => (sentTo?.end ?? 0) >= total), now);
  }

  /** From now on packets of this host to the engine's port are seen (engine-port.ts). */
  watchesEnginePort(from: number, link: number): void {
    const path = this.#paths.find((one) => one.to.id === from && one.link === link);
    if (path !== undefined) path.arrivals.atEnginePort ??= 0;
  }

  /** `from`: the host whose address the packet has. */
  takeAtEnginePort(from: number, link: number, bytes: Uint8Array): void {
    const path =
      bytes.length === 0
        ? this.#paths.find((one) => one.to.id === from && one.link === link)
        : this.#read(link, bytes)[1];
    if (path !== undefined) path.arrivals.atEnginePort = (path.arrivals.atEnginePort ?? 0) + 1;
  }

  #read(link: number, bytes: Uint8Array): [Packet | null, Path | undefined] {
    const packet = decodePacket(this.#options.key, bytes);
    if (packet?.test !== this.#options.plan.id || packet.link !== link) return [null, undefined];
    return [packet, this.#paths.find((one) => one.to.id === packet.from && one.link === link)];
  }

  #looksAtEnginePort({ to, link }: Path): boolean {
    const { plan, self } = this.#options;
    const addressOf = (host: ProbeHost | undefined) => host?.addresses.find((address) => address.link === link);
    return triesEnginePort(plan, addressOf(plan.hosts.find(({ id }) => id === self)), addressOf(to));
  }

  get #isLed(): boolean {
    return this.#options.plan.leader !== null;
  }
  get #leads(): boolean {
    return this.#options.plan.leader === this.#options.self;
  }

  #age(now: ProbeTime): number | null {
    return this.#begunAt === null ? null : now.ms - this.#begunAt;
  }

  #mayBegin(now: ProbeTime): boolean {
    const { centre, gatherMs, comingMs = gatherMs } = this.#options.plan;
    // Before a join, the members exchange packets only with the joining host (`centre`). So only that host can know that every
    // member is ready, and a member must not begin the test as soon as it hears that host.
    const hearsAll = (centre === null || centre === this.#options.self) && this.#paths.length > 0;
    if (hearsAll && this.#paths.every(({ arrivals }) => !arrivals.isEmpty)) return true;
    const waited = now.ms - this.#startedAt;
    if (waited < gatherMs) return false;
    // The leading host alone knows who is coming. The others follow it, unless they hear nobody.
    const waits = this.#isLed && !this.#leads ? this.#others.size > 0 : this.#expectsMore(now);
    return !waits || waited >= Math.max(gatherMs, comingMs);
  }

  #expectsMore({ ms }: ProbeTime): boolean {
    return [...this.#coming].some(([host, saidAt]) => !this.#others.has(host) && ms - saidAt < COMING_MS);
  }

  /** Another host began earlier, or has heard of the beginning first. */
  #follow(ageMs: number, now: ProbeTime): void {
    const begunAt = now.ms - ageMs;
    if (this.#begunAt !== null && begunAt >= this.#begunAt) return;
    this.#lagMs += (this.#begunAt ?? now.ms) - begunAt;
    this.#begunAt = begunAt;
    if (this.#lagMs <= MAX_LAG_MS) return;
    // The others would wait too long for this host, so that it leaves out what is over.
    this.#lagMs = 0;
    this.#first = this.#next = Math.min(packetsBy(this.#options.plan, ageMs), packetsOf(this.#options.plan) - 1);
  }

  #hearPulse(pulse: number, now: ProbeTime): void {
    if (pulse <= this.#pulse) return;
    this.#pulse = pulse;
    this.#pulseAt = now.ms;
  }

  /** Finds hosts, and tells reports. Nodes that do not know of the test get its plan. */
  *#hellos(clock: () => ProbeTime): Generator<Outgoing> {
    const invites = this.#isLed && this.#begunAt === null;
    for (const path of this.#paths) {
      path.turn += 1;
      yield* this.#packet(path, clock, { text: this.#told.part(path.turn) });
      const isKnown = this.#paths.some(({ to, arrivals }) => to.id === path.to.id && !arrivals.isEmpty);
      if (invites && !isKnown) yield* this.#packet(path, clock, { text: this.#invitation, port: 'door' });
    }
  }

  *#counted(clock: () => ProbeTime): Generator<Outgoing> {
    const number = this.#next;
    for (const path of this.#paths) yield* this.#packet(path, clock, { number });
    if (!this.#options.plan.multicast) return;
    for (const path of new Map(this.#paths.map((one) => [one.link, one])).values())
      yield* this.#packet(path, clock, { number, kind: 'multicast' });
  }

  *#packet(
    path: Path,
    clock: () => ProbeTime,
    what: Partial<Pick<Packet, 'number' | 'kind' | 'text'> & Pick<Outgoing, 'port' | 'size'>> = {},
  ): Generator<Outgoing> {
    const { plan, self, key } = this.#options;
    const { number = null, kind = 'unicast', text = '', port = 'test', size = null } = what;
    const { to, link, headers, roundTrips } = path;
    const now = clock();
    const packet: Packet = {
      test: plan.id,
      from: self,
      link,
      kind,
      number,
      text,
      isOver: this.#isOver,
      ageMs: this.#age(now),
      pulse: this.#pulse,
      first: this.#first,
      sent: this.#hasClosed ? packetsOf(plan) + 1 : number === null ? this.#next : number + 1,
      sentAt: now.wallMs,
      countsEmpty: path.arrivals.atEnginePort !== null,
      ...roundTrips.fields(now.wallMs),
    };
    // Corosync logs each packet that it cannot decrypt, and knet passes over an empty one (transport_udp.c).
    const isEmpty = port === 'engine' && path.countsEmpty === true;
    const bytes = isEmpty ? Buffer.alloc(0) : encodePacket(key, packet, (size ?? headers) - headers);
    yield { link, to: kind === 'multicast' ? null : to, port, bytes, size };
    if (kind === 'unicast' && port === 'test') roundTrips.hasLeft(now.wallMs, clock().wallMs);
  }

  #report(now: ProbeTime, isFinal: boolean): void {
    const { plan, self, facts } = this.#options;
    const { areAcksBlocked, links, engineHears, lostHere } = facts();
    const age = this.#age(now) ?? 0;
    const since = this.#startedAt - (this.#begunAt ?? now.ms);
    const heard = this.#paths.map(
      ({ to, link, arrivals, roundTrips, largestSent, engineLooks, heardFrom, sureEnd }) => ({
        from: to.id,
        link,
        sent: largestSent,
        engineHears: engineHears(to.id, link),
        areAcksBlocked: areAcksBlocked?.(to.id),
        engineLooks,
        sentTo: { from: this.#first, end: this.#next, heardFrom, sureEnd },
        hasAll: this.#hasAllOf(to.id, now),
        latency: roundTrips.summary(),
        clockMs: roundTrips.clockMs,
        ...arrivals.result(since, age),
      }),
    );
    const heldUpMs = Math.round(Math.max(this.#heldUpMs, now.ms - this.#turnAt));
    const lateShare = Math.min(1, this.#lateMs / Math.max(1, Math.min(age, lastsMs(plan))));
    this.#told.put({ host: self, isFinal, heldUpMs, lateShare, lostHere, links: [...links], heard });
  }

  /** Returns true when every host that can still report has sent its last report. */
  #hasEveryReport(now: ProbeTime): boolean {
    return [...this.#others.keys()].every((id) => this.#told.of(id)?.isFinal === true || !this.#isAwaited(id, now));
  }
}
