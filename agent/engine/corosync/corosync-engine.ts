/**
 * The distribution's Corosync as the engine: groups from CPG, the ring from libquorum, votes from libvotequorum,
 * configuration and statistics from libcmap. One asynchronous poll() waits for events of all but the groups; dispatching is
 * synchronous, because an asynchronous dispatch crashes (measured).
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LinkReading } from '../../core/health/link-history/reading.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { patientTimer, withinOr } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { slowdownFor } from '../../core/totem/crowd.ts';
import { nodeId, sameRing, type NodeId, type RingId } from '../../core/totem/ids.ts';
import {
  type Departure,
  type GroupEngine,
  EngineDown,
  type EngineState,
  type EngineStatus,
  type Group,
  type GroupOptions,
  type LinkStatus,
  type MemberStatus,
  type ReloadReport,
  type Unsubscribe,
  type QDeviceStatus,
} from '../../core/engine/engine.ts';
import type { QuorumFlag } from '../../core/quorum/quorum.ts';
import { type StartupSettings, startupSettings } from '../../core/engine/startup-settings.ts';
import { Listeners } from '../listeners.ts';
import { listUnreadKeys, readBackCorosync } from '../../core/engine/read-back.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { greetCorosync } from './greeting.ts';
import { CpgGroup } from './group.ts';
import { Connections } from './connections.ts';
import { DirectMessages, readBlockedAcks } from './direct-messages.ts';
import { counterKeys, linkReading, linkKeys, linkStatuses, trackedLinkKeys, withUntestedLinks } from './links.ts';
import { type Corosync, CS, csError, loadCorosync } from './libraries.ts';
import { VOTE_FLAG, type QuorumRing, type VoteInfo } from './library-quorum.ts';
import { reloadReport } from './reload-report.ts';
import { tieNodeOf, votesByConf } from './votes-by-conf.ts';
import { qdeviceStatus } from './qdevice.ts';

/** Milliseconds between attempts to connect. Corosync's sockets have abstract names, so no file shows that it started. */
const RETRY_MS = 250;
/**
 * Milliseconds between two readings of the links' latency. Corosync notifies when a link goes up or down; latency changes
 * with every probe, and a notification for each would cost more than polling.
 */
const LATENCY_MS = 5000;
/** Milliseconds without an answer after which Corosync counts as hung (SIGSTOP, or a hung disk). */
const ANSWER_MS = 2500;
export const STANDS_STILL = 'Corosync is running on this node, but is not responding';
/** Milliseconds until Corosync must show the new version after a reload. */
const RELOAD_MS = 5000;

/** Opens at once; the status is `down` until Corosync answers. */
export function openCorosync(layout: NodeLayout): GroupEngine {
  return new CorosyncEngine(layout);
}

class CorosyncEngine implements GroupEngine {
  readonly #layout: NodeLayout;
  readonly #listeners = new Listeners<EngineStatus>();
  readonly #groups = new Map<string, CpgGroup>();
  #corosync: Corosync | null = null;
  #connections: Connections | null = null;
  /** Ends the poll. */
  #wake: () => void = () => undefined;
  /** The newest ring, and the newest one whose quorum is known. */
  #newest: RingId | null = null;
  #ring: RingId | null = null;
  #members: readonly NodeId[] = [];
  readonly #departures = new Map<NodeId, Departure>();
  /** stats.srp.consensus_timeouts when the present ring was formed. */
  #consensusTimeouts = 0;
  #votes: VoteInfo | null = null;
  /** Read with the votes: a Corosync that hangs would block whoever asks for it. */
  #expectedSetFor: ReadonlySet<number> | null = null;
  #qdevice: QDeviceStatus | null = null;
  #links: readonly LinkStatus[] = [];
  #reading: LinkReading | null = null;
  #lookingAtLinks = false;
  /** The links have changed during a reading. */
  #areLinksOutdated = false;
  /** The pending question whether Corosync answers. Only one at a time, because each occupies a thread. */
  #asked: Promise<unknown> | null = null;
  #standsStill = false;
  /** When it last answered, in milliseconds since 1970; null before that. */
  #answeredMs: number | null = null;
  #version: number | null = null;
  #startup: StartupSettings | null = null;
  /** The files that Corosync started with and read last, where this process saw them: see reloadReport. */
  #started: string | null = null;
  #loaded: string | null = null;
  #reason = 'not queried yet';
  #status: EngineStatus;
  #closed = false;
  readonly #running: Promise<void>;

  constructor(layout: NodeLayout) {
    this.#layout = layout;
    this.#status = this.#compose();
    this.#running = this.#run();
  }

  status(): EngineStatus {
    return this.#status;
  }
  onStatus(handler: (status: EngineStatus) => void): Unsubscribe {
    return this.#listeners.add(handler);
  }

  group(name: string, { withDirect = false }: GroupOptions = {}): Promise<Group> {
    if (this.#groups.has(name)) return Promise.reject(new Error(`this process is already in the group ${name}`));
    const group: CpgGroup = new CpgGroup(name, {
      settledRing: () => this.#ring,
      readRingEnds: () => {
        if (this.#connections?.configuration.dispatch() !== CS.ok) group.ringEnded();
      },
      openDirect: (events) =>
        withDirect && this.#votes !== null
          ? new DirectMessages(this.#layout, nodeId(this.#votes.nodeId), name, events)
          : null,
      wake: () => this.#wake(),
      forget: () => this.#groups.delete(name),
    });
    this.#groups.set(name, group);
    if (this.#corosync !== null && this.#connections !== null) group.enter(this.#corosync);
    // The group may have to try again.
    this.#wake();
    return Promise.resolve(group);
  }

  async setExpectedVotes(votes: number): Promise<void> {
    await this.#mustAnswer();
    const { corosync, connections } = this.#need();
    const code = await corosync.votes.setExpected(votes);
    if (code !== CS.ok) throw new Error(`expected votes were not set: ${csError(code)}`);
    connections.noteExpectedSetFor(this.#members);
    this.#refresh();
  }

  async reload(): Promise<ReloadReport> {
    await this.#mustAnswer();
    const { corosync } = this.#need();
    const text = this.#text();
    const wanted = listedNodes(text).configVersion;
    const started = this.#started;
    const loaded = this.#loaded;
    let code = await corosync.reload();
    // "Overload, tell library to retry": exec/ipc_glue.c of Corosync. It also answers this while its ring is changing.
    for (const end = monotonicMs() + RELOAD_MS; code === CS.tryAgain && monotonicMs() < end;) {
      await sleep(RETRY_MS);
      code = await corosync.reload();
    }
    if (code === CS.tryAgain) throw new EngineDown(`Corosync was too busy to reload the file: ${csError(code)}`);
    if (code !== CS.ok) throw new Error(`Corosync did not reload the file: ${csError(code)}`);
    // Corosync also reports "Done" for changes that it ignores (measured), so read back what it runs.
    if (!(await this.#reaches(wanted))) {
      throw new Error(
        `Corosync is still running version ${this.#status.configVersion} instead of ${wanted} after the reload`,
      );
    }
    this.#loaded = text;
    if (loaded !== null) return reloadReport(started ?? loaded, loaded, text, wanted);
    // The configuration before the reload is unknown: the differences that remain need a restart.
    this.#started = text;
    return { configVersion: wanted, live: [], needsRestart: await this.readBack(text) };
  }

  startupSettings(): StartupSettings | null {
    return this.#startup;
  }

  readLinks(): LinkReading | null {
    return this.#standsStill ? null : this.#reading;
  }

  /** Corosync's QDevice votes for any half. */
  treeInSync(): void {}

  async readBack(text: string): Promise<readonly string[]> {
    if (!(await this.#answers())) return [`the cluster engine is not responding: ${STANDS_STILL}`];
    this.#refresh();
    const connections = this.#connections;
    return readBackCorosync(text, this.#status, (key) => connections?.configuration.get(key) ?? null);
  }

  async listUnreadKeys(text: string): Promise<string[]> {
    const connections = (await this.#answers()) ? this.#connections : null;
    return connections ? listUnreadKeys(text, (key) => connections.configuration.get(key) ?? null) : [];
  }

  /**
   * False when Corosync hangs: the next call would block this process, which serves a file system and must roll back
   * changes in time. Asks on a thread. True without a connection, because then no call can block.
   */
  async #answers(): Promise<boolean> {
    const connections = this.#connections;
    if (connections === null) return true;
    this.#asked ??= connections.statisticsReader.values(['stats.srp.operational_entered']).finally(() => {
      this.#asked = null;
      this.#noteStill(connections, false);
    });
    const answered = await withinOr(
      this.#asked.then(() => true),
      ANSWER_MS,
      false,
    );
    if (!answered) this.#noteStill(connections, true);
    return answered;
  }

  #noteStill(connections: Connections, still: boolean): void {
    if (this.#connections === connections && !still) this.#answeredMs = Date.now();
    if (this.#connections !== connections || this.#standsStill === still) return;
    this.#standsStill = still;
    this.#show(this.#compose());
  }

  async #mustAnswer(): Promise<void> {
    if (!(await this.#answers())) throw new EngineDown(STANDS_STILL);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#wake();
    await this.#running;
  }

  /** Resolves with whether Corosync shows this version in time. */
  #reaches(version: number): Promise<boolean> {
    this.#refresh();
    return new Promise((resolve) => {
      const done = (reached: boolean): void => {
        clearInterval(late);
        unsubscribe();
        resolve(reached);
      };
      const late = patientTimer(() => {
        this.#refresh();
        done(this.#status.configVersion === version);
      }, RELOAD_MS);
      const unsubscribe = this.#listeners.add(({ configVersion }) => {
        if (configVersion === version) done(true);
      });
      if (this.#status.configVersion === version) done(true);
    });
  }

  // --- the connection ---

  async #run(): Promise<void> {
    while (!this.#closed) {
      try {
        this.#corosync ??= loadCorosync();
        if (!(await greetCorosync(ANSWER_MS))) throw new Error(STANDS_STILL);
        this.#connect(this.#corosync);
        await this.#follow(this.#corosync);
      } catch (error) {
        this.#reason = messageOf(error);
      }
      this.#disconnect();
      if (!this.#closed) await sleep(RETRY_MS);
    }
    for (const group of this.#groups.values()) group.lost();
  }

  #connect(corosync: Corosync): void {
    this.#connections = Connections.open(corosync, {
      quorum: (_quorate, ring, members) => {
        this.#ring = ringIdOf(ring);
        this.#newest = this.#ring;
        this.#noteDepartures(members.map(nodeId).sort((a, b) => a - b));
        this.#refresh();
        for (const group of this.#groups.values()) group.settled();
      },
      nodelist: (ring) => {
        this.#newest = ringIdOf(ring);
        this.#refresh();
      },
      votes: () => this.#refresh(),
      configuration: () => {
        this.#refresh();
        for (const group of this.#groups.values()) group.reconfigured();
      },
      ringEnded: () => {
        for (const group of this.#groups.values()) group.ringEnded();
      },
      links: () => void this.#lookAtLinks(),
    });
    this.#answeredMs = Date.now();
    this.#refresh();
  }

  /**
   * Corosync says which node left, and the reason only in its own log. Measured on 3.1.7: when a node is killed or cut off,
   * stats.srp.consensus_timeouts grows by one on the first survivor that notices, and often on the others too. When a
   * Corosync is stopped, the counter stays everywhere. So a node whose counter stays cannot tell the two apart.
   */
  #noteDepartures(members: readonly NodeId[]): void {
    const timeouts = Number(this.#connections?.statistics.get('stats.srp.consensus_timeouts') ?? 0);
    const silent = timeouts > this.#consensusTimeouts;
    for (const node of this.#members.filter((before) => !members.includes(before))) {
      const down = this.#links.filter(({ peer, connected }) => peer === node && !connected).map(({ link }) => link);
      const links = down.length === 0 ? '' : `; link ${down.join(', ')} to that node is down`;
      const reason = silent
        ? `token lost, and the node that left did not respond${links}`
        : 'Corosync was stopped on that node, or the node did not respond to another cluster member';
      this.#departures.set(node, { atMs: Date.now(), reason });
    }
    for (const node of members) this.#departures.delete(node);
    // A number set by hand holds until another node is back.
    const setFor = this.#expectedSetFor;
    if (setFor !== null && members.some((node) => !setFor.has(node))) this.#connections?.noteExpectedSetFor([]);
    this.#consensusTimeouts = timeouts;
    const joined = members.filter((node) => !this.#members.includes(node));
    this.#members = members;
    // Corosync reports a new member before it reports the link over which that member has come.
    this.#links = withUntestedLinks(this.#links, joined);
    if (joined.length > 0) void this.#lookAtLinks();
  }

  /** Returns when the engine is closed; throws when Corosync is gone. */
  async #follow(corosync: Corosync): Promise<void> {
    const waker = corosync.waker();
    this.#wake = () => waker.wake();
    let ticks = 0;
    const latency = setInterval(() => {
      ticks += 1;
      // On every tick: if Corosync hangs during a reading of the links, that reading never ends and no other begins.
      void this.#answers();
      // Each value of each peer costs a call on another thread.
      if (ticks % Math.floor(slowdownFor(this.#members.length - 1)) === 0) void this.#lookAtLinks();
    }, LATENCY_MS);
    void this.#lookAtLinks();
    try {
      for (const connections = this.#connections; connections !== null && !this.#closed;) {
        const code = connections.dispatch();
        if (code !== CS.ok) throw new Error(csError(code));
        const groups = [...this.#groups.values()];
        for (const group of groups) group.step(corosync);
        const due = groups.flatMap((group) => group.dueIn ?? []);
        const timeout = due.length === 0 ? -1 : Math.ceil(Math.min(...due));
        await corosync.poll([waker.fd, ...connections.fds], timeout);
        waker.drain();
      }
    } finally {
      clearInterval(latency);
      this.#wake = () => undefined;
      waker.close();
    }
  }

  #disconnect(): void {
    this.#connections?.close();
    this.#connections = null;
    this.#ring = null;
    this.#newest = null;
    this.#members = [];
    this.#departures.clear();
    this.#votes = null;
    this.#expectedSetFor = null;
    this.#qdevice = null;
    this.#links = [];
    this.#reading = null;
    this.#version = null;
    this.#startup = null;
    this.#started = null;
    this.#loaded = null;
    this.#asked = null;
    this.#standsStill = false;
    for (const group of this.#groups.values()) group.lost();
    this.#show(this.#compose());
  }

  #need(): { readonly corosync: Corosync; readonly connections: Connections } {
    if (this.#corosync === null || this.#connections === null) throw new EngineDown(this.#reason);
    return { corosync: this.#corosync, connections: this.#connections };
  }

  /** Reads on a thread of the pool, so that a hung Corosync does not block this process. */
  async #lookAtLinks(): Promise<void> {
    const connections = this.#connections;
    this.#areLinksOutdated = this.#lookingAtLinks;
    if (connections === null || this.#lookingAtLinks || this.#votes === null) return;
    void this.#answers();
    const self = nodeId(this.#votes.nodeId);
    const { nodes } = listedNodes(this.#text());
    this.#lookingAtLinks = true;
    try {
      const keys = linkKeys(nodes, self);
      const values = await connections.statisticsReader.values([...keys, ...counterKeys(keys)]);
      if (this.#connections !== connections) return;
      connections.trackKeys(trackedLinkKeys(nodes, self).filter((key) => values.has(key)));
      const blocked = readBlockedAcks(this.#layout);
      this.#links = linkStatuses(nodes, self, values, this.#links, Date.now()).map((link) =>
        blocked === null ? link : { ...link, areAcksBlocked: blocked.includes(link.peer) },
      );
      this.#reading = linkReading(this.#links, values);
      // Corosync does not notify when a QDevice is lost whose votes it does not need, nor when last_man_standing lowers the
      // expected votes (seen on 3.1.7).
      if (this.#qdevice !== null || votesByConf(this.#text()).lowersItself) this.#refresh();
      else this.#show(this.#compose());
    } finally {
      this.#lookingAtLinks = false;
      if (this.#areLinksOutdated) void this.#lookAtLinks();
    }
  }

  // --- status ---

  #refresh(): void {
    // Corosync may not answer while a ring is formed: then keep the last answer.
    this.#votes = this.#connections?.voteInfo() ?? this.#votes;
    // With other rules only an administrator lowers the votes. This call blocks while Corosync hangs, so avoid it there.
    if (votesByConf(this.#text()).lowersItself) this.#expectedSetFor = this.#connections?.expectedSetFor() ?? null;
    this.#qdevice = qdeviceStatus(this.#connections, this.#text(), this.#members);
    const version = Number(this.#connections?.configuration.get('totem.config_version') ?? Number.NaN);
    if (Number.isInteger(version) && version !== this.#version) {
      const isReload = this.#version !== null;
      this.#version = version;
      this.#startup ??= startupSettings((key) => this.#connections?.configuration.get(key) ?? null);
      const text = this.#text();
      // The file may be a newer one than Corosync has loaded.
      this.#loaded = listedNodes(text).configVersion === version ? text : null;
      this.#started ??= this.#loaded;
      // A new link is not tracked yet, and would only be seen at the next reading of the latency.
      if (isReload) void this.#lookAtLinks();
    }
    this.#show(this.#compose());
  }

  #show(status: EngineStatus): void {
    const before = this.#status;
    this.#status = status;
    if (JSON.stringify(before) !== JSON.stringify(status)) this.#listeners.call(status);
  }

  #text(): string {
    try {
      return readFileSync(this.#layout.corosyncConf, 'utf8');
    } catch {
      return '';
    }
  }

  #votesSetByHand(): boolean {
    const { votes, lowersItself } = votesByConf(this.#text());
    if (this.#votes === null || this.#votes.expected >= votes) return false;
    return !lowersItself || this.#expectedSetFor !== null;
  }

  #state(): EngineState {
    if (this.#connections === null) return { kind: 'down', reason: this.#reason };
    if (this.#standsStill) {
      const silentSinceMs = this.#answeredMs;
      return { kind: 'down', reason: STANDS_STILL, ...(silentSinceMs !== null && { silentSinceMs }) };
    }
    if (this.#votes === null) return { kind: 'down', reason: 'Corosync has not reported its votes yet' };
    const settled = this.#ring !== null && this.#newest !== null && sameRing(this.#ring, this.#newest);
    return { kind: settled ? 'operational' : 'forming' };
  }

  #compose(): EngineStatus {
    const conf = listedNodes(this.#text());
    const breaksTies = tieNodeOf(this.#text());
    const votes = this.#votes;
    const named = localNode(conf.nodes, this.#layout.hostname, new Set());
    const local = votes === null ? ((named ?? conf.nodes[0])?.nodeId ?? nodeId(1)) : nodeId(votes.nodeId);
    const members = conf.nodes.map((node): MemberStatus => {
      const left = this.#departures.get(node.nodeId);
      const state = this.#members.includes(node.nodeId) ? 'member' : 'absent';
      return { ...node, state, local: node.nodeId === local, ...(left && { left }) };
    });
    const has = (flag: keyof typeof VOTE_FLAG): boolean => votes !== null && (votes.flags & VOTE_FLAG[flag]) !== 0;
    const flags = FLAGS.flatMap(([flag, word]) => (has(flag) ? [word] : []));
    return {
      engine: 'corosync',
      state: this.#state(),
      clusterName: conf.clusterName,
      configVersion: this.#version ?? conf.configVersion,
      transport: conf.transport,
      ...(conf.port !== undefined && { port: conf.port }),
      localNode: local,
      ringId: this.#ring,
      members,
      links: this.#links,
      quorum: {
        quorate: has('quorate'),
        expectedVotes: votes?.expected ?? conf.nodes.reduce((sum, node) => sum + node.votes, 0),
        highestExpected: votes?.highestExpected ?? 0,
        totalVotes: votes?.total ?? 0,
        quorum: votes?.quorum ?? 0,
        flags,
        ...(this.#votesSetByHand() && { byHand: true }),
        ...(breaksTies !== null && { tieNode: breaksTies }),
        ...(this.#qdevice && { witness: this.#qdevice }),
      },
    };
  }
}

/** In the order in which corosync-quorumtool(8) prints them. */
const FLAGS: readonly (readonly [keyof typeof VOTE_FLAG, QuorumFlag])[] = [
  ['twoNode', '2Node'],
  ['quorate', 'Quorate'],
  ['waitForAll', 'WaitForAll'],
  ['lastManStanding', 'LastManStanding'],
  ['autoTieBreaker', 'AutoTieBreaker'],
  ['allowDownscale', 'AllowDownscale'],
  ['qdevice', 'Qdevice'],
];

const ringIdOf = ({ representative, sequence }: QuorumRing): RingId => ({
  representative: nodeId(representative),
  sequence,
});
