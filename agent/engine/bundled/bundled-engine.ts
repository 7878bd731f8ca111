/** The bundled engine: connects ring, groups, votes and sockets with the clock, the disk and the clients. */
import pLimit from 'p-limit';
import { counted } from '../../core/counted.ts';
import { performance } from 'node:perf_hooks';
import { randomBytes } from 'node:crypto';
import type { LinkReading } from '../../core/health/link-history/reading.ts';
import { openAlarm, type Alarm } from '../../os/poll-loop.ts';
import { briefBytes } from '../../core/totem/brief-bytes.ts';
import { localConf } from '../../os/local-conf.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { regularly } from '../../os/regularly.ts';
import type { PathStatus } from '../../core/totem/links/link-types.ts';
import { formatRingId, type NodeId, type RingId } from '../../core/totem/ids.ts';
import { clusterTag } from '../../core/totem/packet.ts';
import type { Multicast } from '../../core/totem/packing.ts';
import { Ring } from '../../core/totem/ring.ts';
import type { RingEffect, RingInput, RingPhase, RingView } from '../../core/totem/ring-types.ts';
import type { EngineStatus, ReloadReport, Unsubscribe } from '../../core/engine/engine.ts';
import { Listeners } from '../listeners.ts';
import { localNode, type EngineNode, type EngineSettings } from '../../core/engine/settings.ts';
import { linkStatuses, looksLike, statusFrom } from './status.ts';
import { compareSettings } from './compare-settings.ts';
import { ConfVersions, type EngineOptions } from './conf-versions.ts';
import { DetourNews } from './detour-news.ts';
import { GroupUsers, type GroupUser } from './group-users.ts';
import { Groups, type GroupEvent } from './groups.ts';
import {
  ConfRefused,
  localAddresses,
  openRingState,
  openVotesState,
  readClusterKeys,
  readSettings,
  type RingState,
} from './engine-files.ts';
import { RingHistory } from './ring-history.ts';
import { EngineServer, type ServedEngine } from './server.ts';
import { endpointsOf } from './udp/link-sockets.ts';
import { Wire, wireConfig, type WireConfig } from './wire.ts';
import { isQuorumReport, Votes } from './votes.ts';
import { EngineQDevice } from './qdevice.ts';

/** Bytes of a packet until the links have measured the path MTU: fits the smallest MTU of IPv6. */
const FIRST_DATAGRAM = 1100;
/** Bytes that all nodes send in one rotation of the token, and the bounds of that number in packets. */
const ROTATION_BYTES = 384 * 1024;
const MIN_WINDOW = 32;
const MAX_WINDOW = 320;
/** Most bytes that wait in the ring for the token. The rest waits in the groups, where a new ring can reorder it. */
const RING_BACKLOG = 2 * ROTATION_BYTES;
/** Milliseconds between two looks at the latency of the links, which clients are told. */
const SHOW_INTERVAL = 1000;

/** The first byte of a group message to one node. Other kinds are in conf-versions.ts and wire.ts. */
const DIRECT = 66;

type Log = (severity: 'info' | 'notice' | 'warning' | 'error', message: string) => void;

/** The engine, for its users in this process. */
export interface EngineCore extends ServedEngine {
  join(group: string, user: GroupUser): void;
  leave(group: string): void;
  /** A group message in the form of group-messages.ts. */
  multicast(message: Uint8Array): void;
  direct(to: NodeId, message: Uint8Array): void;
  /** See GroupEngine. */
  together(work: () => void): void;
  awaits(members: readonly NodeId[]): void;
  /** Bytes that wait for the ring. */
  waiting(): number;
  treeInSync(ring: RingId): void;
}

export class BundledEngine {
  readonly #layout: NodeLayout;
  readonly #log: Log;
  readonly #self: EngineNode;
  readonly #groups: Groups;
  readonly #ring: Ring;
  readonly #ringState: RingState;
  readonly #server: EngineServer;
  readonly #users: GroupUsers;
  readonly #listeners = new Listeners<EngineStatus>();
  readonly core: EngineCore;
  readonly #wire: Wire;
  readonly #votes: Votes;
  readonly #qdevice: EngineQDevice;
  readonly #versions: ConfVersions;
  readonly #history: RingHistory;
  readonly #detours: DetourNews;
  #settings: EngineSettings;
  #phase: RingPhase = 'stopped';
  #ringId: RingId | null = null;
  #members: readonly NodeId[] = [];
  /** Members of the transitional configuration. */
  #along: readonly NodeId[] = [];
  readonly #reloads = pLimit(1);
  readonly #alarm: Alarm;
  #endShow: (() => void) | null = null;
  #isReleased = false;
  #retransmits = 0;
  #inTurn = false;
  /** Group events and changes of status. At the end of the turn, the users of the groups get them in this order. */
  #news: (GroupEvent | 'status')[] = [];
  /** A change of quorum that the ring has not been told yet. */
  #told: boolean | null = null;
  #linksShown: readonly PathStatus[] = [];

  /** Reads the configuration and joins the ring. Rejects with ConfRefused or AddressNotLocal. */
  static async start(layout: NodeLayout, log: Log, options: EngineOptions): Promise<BundledEngine> {
    const settings = readSettings(layout);
    const keys = readClusterKeys(layout, settings);
    const endpoints = await endpointsOf(settings.nodes, settings.ipVersion);
    const self = localNode(settings.nodes, layout.hostname, localAddresses());
    if (self === null)
      throw new ConfRefused(
        `this node is not in ${layout.corosyncConf}: no nodelist entry matches its name or addresses`,
      );
    const wiring = wireConfig(settings, endpoints, keys, self.nodeId);
    const engine = new BundledEngine(layout, log, options, settings, wiring, self);
    try {
      await engine.#open(wiring);
    } catch (error) {
      // Closes the port. Otherwise this process could not open it when it tries again.
      await engine.#release();
      throw error;
    }
    return engine;
  }

  private constructor(
    layout: NodeLayout,
    log: Log,
    options: EngineOptions,
    settings: EngineSettings,
    wiring: WireConfig,
    self: EngineNode,
  ) {
    this.#layout = layout;
    this.#log = log;
    this.#settings = settings;
    this.#self = self;
    this.#groups = new Groups(self.nodeId);
    this.#ringState = openRingState(layout.ringState, self.nodeId, Date.now(), Math.random());
    this.#versions = new ConfVersions({
      ...options,
      self: self.nodeId,
      file: localConf(layout),
      settings: () => this.#settings,
      nameOf: (node) => this.#nameOf(node),
      send: (to, payload) => this.#wire.send([to], payload, false),
      reload: () => this.#reload(),
      log,
    });
    this.#wire = new Wire(self.nodeId, clusterTag(settings.clusterName), wiring, (bytes) => randomBytes(bytes), {
      turn: (work) => this.#turn(work),
      packet: (bytes) => this.#step({ kind: 'packet', bytes }),
      other: (sender, payload) => {
        if (payload[0] !== DIRECT) return this.#versions.receive(sender, payload);
        this.#news.push(...this.#groups.direct(sender, payload.subarray(1)));
      },
      reachable: (node, isReachable) => this.#step({ kind: isReachable ? 'reachable' : 'unreachable', node }),
      datagram: (bytes) => this.#step({ kind: 'datagram', bytes, window: windowFor(bytes, this.#settings.windowSize) }),
      link: ({ kind, link, peer, reason }) => {
        const words = `link ${link} to ${this.#nameOf(peer)} is ${kind}: ${reason}`;
        log(kind === 'down' ? 'warning' : 'info', words);
        this.#statusChanged();
      },
      detours: () => this.#step({ kind: 'patient', patient: this.#wire.reorders }),
      log,
      nameOf: (node) => this.#settings.nodes.find((entry) => entry.nodeId === node)?.name ?? null,
    });
    this.#ring = new Ring({
      self: self.nodeId,
      clusterName: settings.clusterName,
      peers: settings.nodes.map((node) => node.nodeId),
      timeouts: settings.timeouts,
      datagram: FIRST_DATAGRAM,
      window: windowFor(FIRST_DATAGRAM, settings.windowSize),
      sequence: this.#ringState.sequence,
      patient: this.#wire.reorders,
      version: this.#versions.announced,
    });
    this.#history = new RingHistory({
      nameOf: (node) => this.#nameOf(node),
      tokenTimeout: () => this.#settings.timeouts.token,
      links: () => this.#wire.status(),
      log,
    });
    this.#detours = new DetourNews({ nameOf: (node) => this.#nameOf(node), log });
    this.#votes = new Votes(settings.quorum, openVotesState(layout.ringState, self.nodeId), {
      now: () => performance.now(),
      quorate: (quorate) => this.#quorate(quorate),
      log,
    });
    this.#qdevice = new EngineQDevice(layout, {
      self: self.nodeId,
      votes: this.#votes,
      settings: () => this.#settings,
      version: () => this.#versions.announced,
      log,
      tell: (payload) => this.#tellAll(payload),
    });
    this.#users = new GroupUsers(self.nodeId);
    this.core = {
      status: () => this.#status(),
      join: (group, user) => {
        this.#users.add(group, user);
        this.#turn(() => this.#groups.join(group));
      },
      leave: (group) => {
        this.#users.remove(group);
        this.#turn(() => this.#groups.leave(group));
      },
      multicast: (message) => this.#turn(() => this.#groups.multicast(message)),
      direct: (to, message) => this.#turn(() => this.#wire.send([to], directPacket(message), false)),
      together: (work) => (this.#isReleased ? work() : this.#turn(work)),
      awaits: (members) => this.#turn(() => this.#step({ kind: 'awaits', members })),
      waiting: () => this.#groups.waiting,
      setExpectedVotes: (votes) => this.#setExpectedVotes(votes),
      reload: () => this.#reload(),
      packets: () => this.#wire.traffic.counts(),
      treeInSync: (ring) => {
        this.#qdevice.treeInSync(ring);
        this.#turn(() => this.#votes.treeKept(ring));
      },
    };
    this.#server = new EngineServer(this.core, log);
    this.#alarm = openAlarm(() => this.#expire());
  }

  async #open(wiring: WireConfig): Promise<void> {
    await this.#wire.open(wiring, performance.now());
    await this.#server.listen(this.#layout.engineSocket);
    const { clusterName, links, crypto } = this.#settings;
    const own = wiring.endpoints.filter((endpoint) => endpoint.nodeId === this.#self.nodeId);
    const where = links.flatMap(({ link, port }) =>
      own.filter((endpoint) => endpoint.link === link).map(({ ip }) => `${ip} port ${port}`),
    );
    const sealed = crypto === 'none' ? 'without encryption' : `encrypted with ${crypto}`;
    this.#log(
      'notice',
      `node ${this.#self.nodeId} of cluster ${clusterName} listens on ${where.join(', ')}, ${sealed}`,
    );
    this.#turn(() => this.#step({ kind: 'start' }));
    this.#endShow = regularly(SHOW_INTERVAL, () => this.#showLinks());
  }

  /** Says goodbye to the ring, so that the others need not wait for the token timeout. */
  async stop(): Promise<void> {
    this.#votes.leave();
    this.#turn(() => this.#step({ kind: 'leave' }));
    await this.#release();
  }

  /** Ends all timers and connections. Events that arrive later are ignored. */
  async #release(): Promise<void> {
    this.#isReleased = true;
    this.#qdevice.close();
    this.#alarm.close();
    this.#endShow?.();
    this.#server.close();
    await this.#wire.close();
  }

  // --- turns: handle everything that came in together, then send everything together ---

  #turn(work: (now: number) => void): void {
    if (this.#isReleased) return;
    if (this.#inTurn) return work(performance.now());
    this.#inTurn = true;
    try {
      work(performance.now());
      do {
        this.#feedWaiting();
        // First sends the packets, because one of them may be the token, without which the other nodes cannot send. Then passes new
        // messages on to pmxcfs, which may take a while.
        this.#wire.flush();
      } while (this.#tellUsers());
    } finally {
      this.#inTurn = false;
    }
    this.#alarm.set(this.#deadline());
  }

  /** False when there is nothing new. The users may answer at once. */
  #tellUsers(): boolean {
    if (this.#news.length === 0) return false;
    const news = this.#news;
    this.#news = [];
    for (const one of news) {
      if (one !== 'status') this.#users.tell(one);
      else {
        const status = this.#status();
        this.#server.pushStatus(status);
        this.#listeners.call(status);
      }
    }
    return true;
  }

  #statusChanged(): void {
    if (this.#news.at(-1) !== 'status') this.#news.push('status');
    if (!this.#inTurn) this.#turn(() => undefined);
  }
  onStatus(handler: (status: EngineStatus) => void): Unsubscribe {
    return this.#listeners.add(handler);
  }

  readLinks(): LinkReading {
    return { paths: this.#wire.read(), retransmits: this.#retransmits };
  }

  #deadline(): number {
    return Math.min(this.#ring.deadline(), this.#wire.deadline(), this.#votes.deadline(), this.#versions.deadline());
  }

  #expire(): void {
    this.#turn((now) => {
      if (this.#ring.deadline() <= now) this.#step({ kind: 'timer' });
      if (this.#wire.deadline() <= now) this.#wire.timer(now);
      this.#votes.timer();
      this.#versions.timer(now);
    });
  }

  // --- the ring ---

  #feedWaiting(): void {
    if (this.#phase !== 'operational') return;
    let payload = this.#ring.backlog < RING_BACKLOG ? this.#groups.next() : null;
    while (payload !== null) {
      const next = this.#ring.backlog + payload.length < RING_BACKLOG ? this.#groups.next() : null;
      this.#step({ kind: 'multicast', payload, safe: false, isFollowed: next !== null });
      payload = next;
    }
  }

  #step(input: RingInput): void {
    const first: Multicast[] = [];
    for (const effect of this.#ring.step(input, performance.now())) this.#carryOut(effect, first);
    for (const multicast of first) this.#step({ kind: 'multicast', ...multicast });
    const quorate = this.#told;
    if (quorate === null) return;
    this.#told = null;
    this.#step({ kind: 'quorate', quorate });
  }

  #carryOut(effect: RingEffect, first: Multicast[]): void {
    switch (effect.kind) {
      case 'send':
        if (effect.again) this.#retransmits += 1;
        return this.#wire.send(effect.to, effect.packet, effect.again);
      case 'doubt':
        return this.#wire.doubt(effect.nodes);
      case 'persist':
        return this.#ringState.persist(effect.sequence);
      case 'deliver':
        return this.#deliver(effect.sender, effect.payload);
      case 'returned':
        return this.#groups.returned(
          effect.payloads.flatMap(({ payload }) => (isQuorumReport(payload) ? [] : payload)),
        );
      case 'view':
        return this.#view(effect, first);
      case 'phase':
        return this.#entered(effect.phase);
      case 'outdated':
        this.#versions.outdated(effect.peer, effect.version, performance.now());
        return this.#statusChanged();
      case 'kept-out':
        return this.#versions.keptOut(effect.peer, effect.version);
    }
  }

  #deliver(sender: NodeId, payload: Uint8Array): void {
    if (this.#votes.deliver(sender, payload, (node) => this.#nameOf(node))) {
      // After this turn of the ring.
      setImmediate(() => this.#qdevice.look());
      return this.#statusChanged();
    }
    this.#news.push(...this.#groups.deliver(sender, payload));
  }

  #entered(phase: RingPhase): void {
    this.#phase = phase;
    if (phase !== 'outdated') this.#versions.settled();
    this.#statusChanged();
  }

  /** Groups ignore transitional views, as CPG does. */
  #view({ regular, ring, members, left, cause, lost }: RingView, first: Multicast[]): void {
    if (!regular) {
      this.#along = members;
      return this.#groups.ringEnded();
    }
    this.#ringId = ring;
    this.#members = members;
    // First: the votes send a status, and it must have the reasons.
    const why = this.#history.changed(members, cause, lost, performance.now(), Date.now());
    const word = this.#votes.view({ ring, members, from: this.#along, left });
    const names = members.map((node) => this.#nameOf(node)).join(', ');
    const { totalVotes, expectedVotes } = this.#votes.status;
    this.#log(
      'notice',
      `ring ${formatRingId(ring)}: ${names}; ${totalVotes} of ${counted(expectedVotes, 'vote')}; ${why}`,
    );
    if (word !== null) first.push({ payload: word, safe: true });
    first.push({ payload: this.#groups.view(ring, members), safe: false });
    this.#statusChanged();
  }

  /** The ring is told after its present step: it must not be called from within. */
  #quorate(quorate: boolean): void {
    this.#told = quorate;
    this.#statusChanged();
  }

  #nameOf(node: NodeId): string {
    return this.#settings.nodes.find((entry) => entry.nodeId === node)?.name ?? String(node);
  }

  #setExpectedVotes(votes: number): void {
    this.#tellAll(this.#votes.expected(votes, this.#self.nodeId));
  }

  /** Safe delivery: a node that counts votes in a new way knows that all members can. */
  #tellAll(payload: Uint8Array): void {
    this.#turn(() => this.#step({ kind: 'multicast', payload, safe: true }));
  }

  // --- status, configuration ---

  #status(): EngineStatus {
    // eslint-disable-next-line no-restricted-syntax -- It turns monotonic times into those that people read, and measures nothing.
    const links = linkStatuses(this.#wire.status(), Date.now() - performance.now());
    const state = this.#state();
    const qdevice = this.#qdevice.status(this.#members);
    const quorum = { ...this.#votes.status, ...(qdevice && { witness: qdevice }) };
    const outside = { quorate: false, totalVotes: 0, flags: quorum.flags.filter((flag) => flag !== 'Quorate') };
    const seen =
      state.kind === 'outdated'
        ? { ringId: null, members: [], quorum: { ...quorum, ...outside } }
        : { ringId: this.#ringId, members: this.#members, quorum };
    const departure = (node: NodeId) => this.#history.departure(node);
    return statusFrom(this.#settings, this.#self.nodeId, {
      state,
      links,
      departure,
      detours: this.#detours.lasting,
      ...seen,
    });
  }

  #state(): EngineStatus['state'] {
    if (this.#phase === 'operational') return { kind: 'operational' };
    const { outdatedBy } = this.#versions;
    if (outdatedBy !== null) return { kind: 'outdated', reason: outdatedBy };
    return { kind: 'forming' };
  }

  #showLinks(): void {
    const paths = this.#wire.status();
    this.#wire.linkNews.look(paths, performance.now());
    const shown = this.#linksShown;
    if (paths.length !== shown.length || paths.some((path, index) => !looksLike(path, shown[index]))) {
      this.#linksShown = paths;
      this.#statusChanged();
    }
    if (this.#detours.look(this.#wire.detours(), this.#members)) this.#statusChanged();
    if (this.#versions.look()) this.#turn(() => this.#announce());
  }

  #announce(): void {
    const { nodes, timeouts } = this.#settings;
    const peers = nodes.map((node) => node.nodeId);
    this.#step({ kind: 'patient', patient: this.#wire.reorders });
    this.#step({ kind: 'peers', peers, timeouts, version: this.#versions.announced });
  }

  /** One reload at a time: two that overlap could mix their settings. */
  #reload(): Promise<ReloadReport> {
    return this.#reloads(() => this.#load());
  }

  /** Rejects with ConfRefused or a sentence, and then changes nothing. */
  async #load(): Promise<ReloadReport> {
    const settings = readSettings(this.#layout);
    const self = settings.nodes.find((node) => node.nodeId === this.#self.nodeId);
    if (self === undefined) throw new ConfRefused(`this node (ID ${this.#self.nodeId}) is not in the nodelist`);
    const { live, needsRestart, effective } = compareSettings(this.#settings, settings, this.#self.nodeId);
    const keys = readClusterKeys(this.#layout, effective);
    const endpoints = await endpointsOf(effective.nodes, effective.ipVersion);
    if (this.#isReleased) throw new Error('the cluster engine was stopped while the configuration was being reloaded');
    await this.#wire.reconfigure(wireConfig(effective, endpoints, keys, this.#self.nodeId), performance.now());
    this.#settings = effective;
    this.#votes.settings(effective.quorum);
    this.#versions.look();
    this.#turn(() => this.#announce());
    this.#log('notice', `corosync.conf version ${effective.configVersion} is loaded`);
    this.#statusChanged();
    return { configVersion: effective.configVersion, live, needsRestart };
  }
}

function directPacket(message: Uint8Array): Uint8Array {
  const packet = briefBytes(1 + message.length);
  packet[0] = DIRECT;
  packet.set(message, 1);
  return packet;
}

/** `asked`: window_size of corosync.conf, or null. */
const windowFor = (datagram: number, asked: number | null): number =>
  asked ?? Math.max(MIN_WINDOW, Math.min(MAX_WINDOW, Math.floor(ROTATION_BYTES / datagram)));
