/**
 * The links between this node and the others, as a state machine without clock or socket: chooses the links for a packet, and
 * finds out whether they work and how large a packet they carry.
 *
 * The ring above sends to nodes; the sockets below send over links. Totem's redundant rings (Koch, Moser, Melliar-Smith 2002)
 * and knet's links differ only in the rule which links carry a copy.
 */
import { slowdownFor } from '../crowd.ts';
import type { NodeId } from '../ids.ts';
import { LinkHealth } from './health.ts';
import { Lag } from './lag.ts';
import type { LinkConfig, LinkEffect, LinksConfig, LinkTimes, PathStatus, Way } from './link-types.ts';
import { MulticastCheck } from './multicast-check.ts';
import { PathMtu } from './path-mtu.ts';
import type { PathReading } from './path-reading.ts';
import { decodeProbe, encodeProbe, MIN_ASK_SIZE } from './probe.ts';
import { Routes, type Candidate } from './routes.ts';

/** Times for a single link: there is no other to switch to, so probing more often would only wake up an idle node. Milliseconds. */
const SINGLE: LinkTimes = { pingInterval: 1_000, pingTimeout: 3_200, pongCount: 2 };
/** A timer that is so late means that the process was paused and could not receive answers. Milliseconds. */
const LATE = 100;
/** A link that has not answered so long after another one did is down. Milliseconds. */
const SETTLED = 3_000;
/** Pause between the small probes that accompany retries of a large one, to tell a small MTU from a cut link. Milliseconds. */
const BESIDE = 20;

interface Path {
  readonly link: LinkConfig;
  readonly peer: Peer;
  readonly address: string;
  readonly health: LinkHealth;
  readonly mtu: PathMtu;
  smallAt: number;
  heardAt: number | null;
  /** It has answered, or was reported as down. Until then its silence is not reported. */
  known: boolean;
}

interface Peer {
  readonly node: NodeId;
  readonly single: boolean;
  /** See crowd.ts. With several links the times of corosync.conf hold, because they decide how soon another link takes over. */
  readonly slowdown: number;
  readonly paths: Map<number, Path>;
  reachable: boolean;
  reachableFrom: number;
}

export class Links {
  #config: LinksConfig;
  #peers = new Map<NodeId, Peer>();
  #paths: Path[] = [];
  /** For links with multicast, by number. */
  #checks = new Map<number, MulticastCheck>();
  #routes: Routes;
  readonly #lag = new Lag();
  #deadline = Infinity;
  #earlyFrom = Infinity;
  #datagram = 0;
  /** Grows whenever a node may have begun to answer, or to be silent. */
  changes = 0;

  constructor(config: LinksConfig) {
    this.#config = config;
    this.#routes = this.#newRoutes();
  }

  /** Can a packet overtake another of the same sender in a working network? Then a gap is not always a loss. */
  get reorders(): boolean {
    const { mode, links, peers } = this.#config;
    // Multicast and unicast use different sockets, so a token can arrive before a message.
    const casts = peers.length > 1 && links.some(({ multicast }) => multicast === true);
    return casts || (mode !== 'passive' && links.length > 1);
  }

  start(now: number): LinkEffect[] {
    return this.reconfigure(this.#config, now);
  }

  /** Changes the links and peers. Keeps the state of a link to a peer while its address stays. */
  reconfigure(config: LinksConfig, now: number): LinkEffect[] {
    this.changes += 1;
    const topChanged = config.netmtu !== this.#config.netmtu;
    this.#config = config;
    const before = this.#peers;
    this.#peers = new Map();
    this.#paths = [];
    for (const { node, links } of config.peers) {
      const old = before.get(node);
      const shared = links.flatMap(({ link: number, address }) =>
        config.links.filter(({ link }) => link === number).map((link) => ({ link, address })),
      );
      const single = shared.length === 1;
      const slowdown = single ? slowdownFor(config.peers.length) : 1;
      const peer: Peer = { node, single, slowdown, paths: new Map(), reachable: false, reachableFrom: now };
      for (const { link, address } of shared) {
        const known = [...(old?.paths.values() ?? [])].filter((path) => path.address === address);
        // A link that only changes its number is as healthy as before.
        const same =
          known.find((path) => path.link.link === link.link) ??
          known.find((path) => !config.links.some((other) => other.link === path.link.link));
        const times = single ? { ...singleTimes(link), slowdown, ...(slowdown > 1 && { lag: this.#lag }) } : link;
        const health = same?.health ?? new LinkHealth(times, now);
        health.retime(times);
        const measured = topChanged || same?.link.overhead !== link.overhead ? null : same.mtu;
        const mtu = measured ?? new PathMtu(config.netmtu);
        if (measured === null && health.answers) mtu.begin(now);
        const path = {
          link,
          peer,
          address,
          health,
          mtu,
          smallAt: same?.smallAt ?? -Infinity,
          heardAt: same?.heardAt ?? null,
          known: same?.known ?? false,
        };
        peer.paths.set(link.link, path);
        this.#paths.push(path);
      }
      peer.reachable = old?.reachable === true && someAnswers(peer);
      this.#peers.set(node, peer);
    }
    this.#checks = new Map(
      config.links.flatMap(({ link, multicast }) =>
        multicast === true ? [[link, this.#checks.get(link) ?? new MulticastCheck()] as const] : [],
      ),
    );
    this.#routes = this.#newRoutes();
    const effects = this.#ask(now);
    this.#size(effects);
    return effects;
  }

  /** The copies of a packet to these nodes. The caller must not change the result. */
  route(to: readonly NodeId[], again: boolean): readonly Way[] {
    return this.#routes.route(to, again);
  }

  /** The nodes that answer on some link. */
  neighbours(): NodeId[] {
    return [...this.#peers.values()].filter(answersNow).map(({ node }) => node);
  }

  /** The nodes that were asked on every link and answer on none. */
  silent(): NodeId[] {
    return [...this.#peers.values()].filter((peer) => !mayAnswer(peer)).map(({ node }) => node);
  }

  /** A packet to this node was not confirmed: asks it at once whether its links work. */
  doubt(node: NodeId, now: number): void {
    for (const { health } of this.#peers.get(node)?.paths.values() ?? [])
      if (health.doubt(now)) this.#deadline = Math.min(this.#deadline, health.due());
  }

  /** An authentic packet came from this node over this link. */
  heard(link: number, sender: NodeId, now: number): void {
    const path = this.#peers.get(sender)?.paths.get(link);
    if (path === undefined) return;
    path.heardAt = now;
    if (path.health.state === 'up') return;
    if (path.health.heard(now)) this.#deadline = Math.min(this.#deadline, path.health.due());
  }

  /** Handles a probe or an answer. Ignores anything else. */
  receive(link: number, sender: NodeId, payload: Uint8Array, now: number): LinkEffect[] {
    const path = this.#peers.get(sender)?.paths.get(link);
    const probe = decodeProbe(payload);
    if (path === undefined || probe === null) return [];
    this.heard(link, sender, now);
    const { id, sentAt, bytes } = probe;
    switch (probe.kind) {
      case 'ask':
        return [{ kind: 'send', link, to: sender, payload: encodeProbe({ kind: 'answer', id, sentAt, bytes }) }];
      case 'cast':
        return [{ kind: 'send', link, to: sender, payload: encodeProbe({ kind: 'cast-answer', id, sentAt, bytes }) }];
      case 'answer':
        return this.#answered(path, id, sentAt, bytes, now);
      case 'cast-answer':
        return this.#castAnswered(link, sender, id, sentAt);
    }
  }

  /** The kernel refused a payload as too large for the path to this peer (EMSGSIZE). */
  tooLarge(link: number, peer: NodeId, bytes: number, now: number): LinkEffect[] {
    const path = this.#peers.get(peer)?.paths.get(link);
    if (path === undefined) return [];
    path.mtu.tooLarge(bytes + path.link.overhead, now);
    this.#deadline = Math.min(this.#deadline, path.mtu.due());
    const effects: LinkEffect[] = [];
    this.#size(effects);
    return effects;
  }

  /** The time at which to call `timer`. Every other method can make it earlier. */
  deadline(): number {
    return this.#deadline;
  }

  /** From this time on, a process that is awake anyway should call `timer`. Only single links, which are seldom probed, have such a time. */
  earlyFrom(): number {
    return Math.min(this.#earlyFrom, this.#deadline);
  }

  timer(now: number): LinkEffect[] {
    const late = now - this.#deadline;
    if (late > LATE) for (const { health } of this.#paths) health.excuse(late, now);
    const effects: LinkEffect[] = [];
    for (const peer of this.#peers.values()) {
      const answered = someAnswers(peer);
      for (const path of peer.paths.values()) this.#listen(path, now, effects);
      if (!answered || someAnswers(peer)) continue;
      peer.reachable = false;
      for (const { health } of peer.paths.values()) health.forgive(now);
    }
    effects.push(...this.#ask(now));
    this.#size(effects);
    return effects;
  }

  status(): PathStatus[] {
    return this.#paths.map(({ link, peer, address, health, mtu, heardAt }) => ({
      link: link.link,
      peer: peer.node,
      address,
      state: health.state,
      since: health.since,
      heardAt,
      latencyUs: health.latencyUs,
      mtu: mtu.good,
      failures: health.failures,
    }));
  }

  /** The counters of each path. Each call begins a new peak. */
  read(now: number): PathReading[] {
    return this.#paths.map(({ link, peer, health }) => ({ peer: peer.node, link: link.link, ...health.read(now) }));
  }

  #newRoutes(): Routes {
    return new Routes(this.#config.mode, (node) =>
      [...(this.#peers.get(node)?.paths.values() ?? [])].map(({ link, health }): Candidate => ({
        ...link,
        sharing: this.#sharing(link, node),
        state: health.state === 'up' ? 'up' : health.state === 'untested' || health.answers ? 'maybe' : 'down',
      })),
    );
  }

  #sharing({ link }: LinkConfig, node: NodeId): Candidate['sharing'] {
    const check = this.#checks.get(link);
    if (check === undefined) return 'together';
    return check.hears(node) ? 'cast' : 'alone';
  }

  #castAnswered(link: number, peer: NodeId, id: number, sentAt: number): LinkEffect[] {
    const { changed, wasDeaf } = this.#checks.get(link)?.answered(peer, id, sentAt) ?? {
      changed: false,
      wasDeaf: false,
    };
    if (changed) this.#routes.forget();
    return wasDeaf ? [{ kind: 'multicast', link, peer, works: true }] : [];
  }

  /** Probes by multicast whether the peers that answer on a link receive it. */
  #cast(now: number): LinkEffect[] {
    const effects: LinkEffect[] = [];
    for (const [link, check] of this.#checks) {
      const answering = this.#paths.filter((path) => path.link.link === link && path.health.answers);
      check.audience(
        answering.map(({ peer }) => peer.node),
        now,
      );
      if (check.due() <= now) {
        const { id, to, deaf } = check.ask(now);
        if (deaf.length > 0) this.#routes.forget();
        effects.push(...deaf.map((peer) => ({ kind: 'multicast', link, peer, works: false }) as const));
        const ask = { kind: 'cast', id, sentAt: now, bytes: MIN_ASK_SIZE } as const;
        effects.push({ kind: 'cast', link, to, payload: encodeProbe(ask) });
      }
    }
    return effects;
  }

  /**
   * Takes a link down that was silent for too long. It is reported only if the peer answers on another link, because all links
   * of an absent peer are silent.
   */
  #listen(path: Path, now: number, effects: LinkEffect[]): void {
    const { health, mtu, link, peer } = path;
    const ends = health.rowEndsAt() <= now;
    const down = health.downAt() <= now;
    const reason = down
      ? health.goDown(now)
      : 'the node has never replied on this link, although it replies on another link';
    const late = !path.known && health.state === 'down' && peer.reachable && now - peer.reachableFrom > SETTLED;
    if ((down && path.known) || late) {
      path.known = true;
      effects.push({ kind: 'down', link: link.link, peer: peer.node, reason });
    }
    if (!ends && !down) return;
    this.changes += 1;
    if (ends) health.endRow();
    mtu.rest();
    this.#routes.forget();
  }

  #answered(path: Path, id: number, sentAt: number, bytes: number, now: number): LinkEffect[] {
    const { health, mtu, peer, link } = path;
    const answeredBefore = health.answers;
    const wasSilent = health.isSilent;
    const { ours, up } = health.answered(id, sentAt, now);
    if (!ours) return [];
    this.#lag.note(now - sentAt, now);
    if (!answeredBefore || wasSilent) this.changes += 1;
    const effects: LinkEffect[] = [];
    if (!answeredBefore && health.answers) mtu.begin(now);
    if (bytes > MIN_ASK_SIZE) mtu.answered(bytes + link.overhead, now, peer.slowdown);
    else mtu.proof(sentAt);
    if (up || answeredBefore !== health.answers) this.#routes.forget();
    if (answeredBefore !== health.answers && this.#checks.size > 0) effects.push(...this.#cast(now));
    if (up) {
      path.known = true;
      const reason = `replies within ${((health.latencyUs ?? 0) / 1000).toFixed(1)} ms`;
      effects.push({ kind: 'up', link: link.link, peer: peer.node, reason });
    }
    if (!peer.reachable && health.answers) {
      peer.reachable = true;
      peer.reachableFrom = now;
      effects.push({ kind: 'reachable', node: peer.node });
    }
    if (mtu.due() <= now) this.#askPath(path, now, effects);
    // An answered probe is not repeated, so the next deadline is later than it was.
    this.#deadline = this.#earliest();
    this.#size(effects);
    return effects;
  }

  #ask(now: number): LinkEffect[] {
    const effects: LinkEffect[] = [];
    for (const path of this.#paths) this.#askPath(path, now, effects);
    if (this.#checks.size > 0) effects.push(...this.#cast(now));
    this.#deadline = this.#earliest();
    this.#earlyFrom = Infinity;
    for (const { health, peer } of this.#paths)
      if (peer.single) this.#earlyFrom = Math.min(this.#earlyFrom, health.earlyFrom());
    return effects;
  }

  #earliest(): number {
    let earliest = Infinity;
    for (const { health, mtu } of this.#paths)
      earliest = Math.min(earliest, health.due(), health.downAt(), health.rowEndsAt(), mtu.due());
    for (const check of this.#checks.values()) earliest = Math.min(earliest, check.due());
    return earliest;
  }

  #askPath(path: Path, now: number, effects: LinkEffect[]): void {
    const { health, mtu, peer, link } = path;
    const regular = health.isDue(now);
    // On a single link, one padded probe confirms both the link and its MTU.
    const both = regular && peer.single && health.state === 'up';
    let small = regular;
    // A probe is due that only checks the link. It gets the size of the largest packet, so that it also checks that such packets still
    // arrive. Otherwise both nodes would have to wake up again a little later for that.
    if (mtu.due() <= (both && !mtu.inDoubt ? now + SINGLE.pingInterval * peer.slowdown : now)) {
      mtu.settle(now);
      const again = mtu.inDoubt;
      const size = mtu.next(
        now,
        Math.max((health.latencyUs ?? 0) / 1000, peer.slowdown > 1 ? this.#lag.ms : 0),
        peer.slowdown,
      );
      if (size !== null) {
        const instead = both && !again;
        effects.push(this.#sendAsk(path, size - link.overhead, instead ? 'both' : 'padded', now));
        small = instead ? false : regular || (again && now - path.smallAt >= BESIDE);
      }
    }
    if (small) effects.push(this.#sendAsk(path, MIN_ASK_SIZE, 'small', now));
  }

  #sendAsk(path: Path, bytes: number, kind: 'small' | 'padded' | 'both', now: number): LinkEffect {
    if (kind === 'small') path.smallAt = now;
    const wasSilent = path.health.isSilent;
    const id = path.health.asked(now, kind);
    if (path.health.isSilent !== wasSilent) this.changes += 1;
    // A padded probe is at least one byte larger than a small one, so that its answer can be recognised.
    const ask = {
      kind: 'ask',
      id,
      sentAt: now,
      bytes: kind === 'small' ? bytes : Math.max(bytes, MIN_ASK_SIZE + 1),
    } as const;
    return { kind: 'send', link: path.link.link, to: path.peer.node, payload: encodeProbe(ask) };
  }

  /** Adds an effect when the largest payload has changed. A link that is down counts with its last MTU. */
  #size(effects: LinkEffect[]): void {
    let bytes = Infinity;
    for (const { health, mtu, link } of this.#paths) {
      if (health.answeredAt !== -Infinity) bytes = Math.min(bytes, mtu.usable - link.overhead);
    }
    if (bytes === Infinity) {
      for (const { overhead } of this.#config.links) {
        bytes = Math.min(bytes, new PathMtu(this.#config.netmtu).usable - overhead);
      }
    }
    if (bytes === this.#datagram || bytes === Infinity) return;
    this.#datagram = bytes;
    effects.push({ kind: 'datagram', bytes });
  }
}

function someAnswers(peer: Peer): boolean {
  for (const { health } of peer.paths.values()) if (health.answers) return true;
  return false;
}
const mayAnswer = (peer: Peer): boolean =>
  answersNow(peer) || [...peer.paths.values()].some(({ health }) => health.state === 'untested' && !health.isSilent);
const answersNow = (peer: Peer): boolean =>
  [...peer.paths.values()].some(({ health }) => health.answers && !health.isSilent);

/** Longer times than SINGLE in corosync.conf are kept. */
function singleTimes({ pongCount, pingInterval, pingTimeout }: LinkTimes): LinkTimes {
  return {
    pongCount,
    pingInterval: Math.max(pingInterval, SINGLE.pingInterval),
    pingTimeout: Math.max(pingTimeout, SINGLE.pingTimeout),
  };
}
