/** The production replica on every simulated node, above the production ring, with a disk and callers. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { treeVotes } from '../../../agent/core/quorum/tree-votes.ts';
import { quorumStatus } from '../../../agent/core/quorum/quorum.ts';
import { AckPaths } from '../../../agent/core/replica/ack-paths.ts';
import { Replica } from '../../../agent/core/replica/replica.ts';
import type { Quorum, ReplicaEffect, ReplicaImage, ReplicaInput } from '../../../agent/core/replica/types.ts';
import type { NodeId, RingId } from '../../../agent/core/totem/ids.ts';
import { sameVersion, type AnyOperation, type Errno } from '../../../agent/core/tree/types.ts';
import { showRing } from '../checkers/checker.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import type { Application, Simulation } from '../simulation.ts';
import { replicaCheckers, type Asked, type Look, type ReplicaChecker, type ReplicaInvariant } from './checkers.ts';
import { SimulatedDisk } from '../../../electron/simulator/simulated-disk.ts';

export interface ReplicaBreach {
  readonly invariant: ReplicaInvariant;
  readonly text: string;
  /** Milliseconds of virtual time. */
  readonly at: number;
}

/** Most operations that wait for an answer on one node. */
const MAX_WAITING = 64;
/** Milliseconds: longer than a change of view, shorter than a storm. */
const OUTCOME_TIMEOUT_MS = 1_500;
const AGREEMENT_TIMEOUT_MS = 4_000;
const POLL_MS = 40;
/** Small, so that a state transfer takes many pieces and operations have to queue. */
const PIECE_BYTES = 400;
const IN_FLIGHT_BYTES = 1_000;

const PING = new Uint8Array(40);

const sha = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest();

interface Waiting extends Asked {
  sawQuorum: boolean;
  /** Milliseconds of virtual time. */
  readonly at: number;
}

interface Running {
  readonly replica: Replica;
  /** Null where direct acks reach every member, as on the bundled engine. */
  readonly paths: AckPaths | null;
  /** When the last planned call of `ping` is due. */
  pingAt: number;
  readonly life: number;
  readonly asked: Map<number, Waiting>;
  readonly unsent: Uint8Array[];
  /** The ring of its last view, and the last quorum that it was given. */
  ring: RingId | null;
  members: readonly NodeId[];
  /** This view once had quorum. */
  wasQuorate: boolean;
  quorum: Quorum;
}

export interface ReplicaNodesOptions {
  /** The first contents of the disks; other disks are empty. */
  readonly images?: ReadonlyMap<NodeId, ReplicaImage>;
  readonly checkers?: readonly ReplicaChecker[];
  /** The run forces quorum, so it does not promise to keep every acknowledged write. */
  readonly isForced?: boolean;
  /** Use the sizes of production instead of small ones. */
  readonly largePieces?: boolean;
}

export class ReplicaNodes implements Application {
  breach: ReplicaBreach | null = null;
  answers = 0;
  acknowledged = 0;
  /** The longest time that an acknowledged operation took, in milliseconds. */
  slowest = 0;
  /** Names of acknowledged operations. */
  readonly confirmed = new Set<string>();
  private readonly options: ReplicaNodesOptions;
  private readonly simulation: Simulation;
  private readonly disks = new Map<NodeId, SimulatedDisk>();
  private readonly running = new Map<NodeId, Running>();
  private readonly checkers: readonly ReplicaChecker[];
  private readonly votes: ReadonlyMap<NodeId, number>;
  /** Direct acks take a way beside the ring, which a firewall can block. The ring's speed counts with its own direct messages only. */
  readonly isBesideCorosync: boolean;
  /** The nodes whose firewall drops what comes on that way. An agent of an older release looks the same. */
  readonly firewalled = new Set<NodeId>();
  private asks = 0;

  constructor(simulation: Simulation, options: ReplicaNodesOptions = {}) {
    this.options = options;
    this.simulation = simulation;
    this.votes = simulation.plan.quorum.votes;
    this.isBesideCorosync = options.largePieces !== true && simulation.plan.seed % 3 === 0;
    const report = (invariant: ReplicaInvariant, text: string): void => this.report(invariant, text);
    this.checkers = [...replicaCheckers(report, options.isForced === true), ...(options.checkers ?? [])];
    for (const node of simulation.nodes) {
      node.hasTree = true;
      this.disks.set(node.id, new SimulatedDisk(options.images?.get(node.id)));
    }
    simulation.later(POLL_MS, () => this.lookRound());
  }

  report(invariant: ReplicaInvariant, text: string): void {
    if (this.breach !== null) return;
    this.breach = { invariant, text, at: this.simulation.now };
    this.simulation.note(`BREACH of ${invariant}: ${text}`);
  }

  /** Submits an operation on this node. False if the node is down, paused, or has too many operations waiting. */
  ask(node: SimulatedNode, operation: AnyOperation, asked: Omit<Asked, 'sawQuorum'>): boolean {
    const running = this.runningOn(node);
    if (running === null || this.simulation.now < node.pausedUntil || running.asked.size >= MAX_WAITING) return false;
    this.asks += 1;
    running.asked.set(this.asks, { ...asked, sawQuorum: running.quorum.quorate, at: this.simulation.now });
    this.step(node, running, { kind: 'submit', id: this.asks, operation, mtimeS: 1_000 });
    return true;
  }

  /** `pmxcfs prefer` on a running node. */
  prefer(node: SimulatedNode, choice: number): void {
    const running = this.runningOn(node);
    if (running === null) throw new Error(`node ${node.id} is down`);
    this.asks += 1;
    running.asked.set(this.asks, { node: node.id, name: '', kind: 'file', sawQuorum: true, at: this.simulation.now });
    this.step(node, running, { kind: 'prefer', id: this.asks, choice });
  }

  /** The contents of a file on this node; null if there is no such file, or the node is down. */
  read(node: SimulatedNode, name: string): Uint8Array | null {
    const found = this.runningOn(node)?.replica.tree.find(name);
    return found?.ok === true ? found.value.data : null;
  }

  /** The faults are over, and the nodes had time to recover. */
  healed(): void {
    const all = this.looks();
    for (const checker of this.checkers) checker.healed?.(all);
  }
  isHealed(): boolean {
    const all = this.looks();
    const [first] = all;
    const isAlong = ({ ring, synced, waiting, version }: Look): boolean =>
      synced && waiting === 0 && ring !== null && ring === first?.ring && sameVersion(version, first.version);
    return all.length === this.simulation.nodes.length && all.every(isAlong);
  }

  // --- the application ---

  started(node: SimulatedNode): void {
    const image = this.disk(node).image();
    const opened = Replica.open({
      self: node.id,
      mode: 'cluster',
      // Every process gets the same start time, to test that the replica chooses unique sessions without the clock.
      session: 1,
      hash: sha,
      image,
      outcomeTimeoutMs: OUTCOME_TIMEOUT_MS,
      agreementTimeoutMs: AGREEMENT_TIMEOUT_MS,
      ...(this.options.largePieces === true ? {} : { pieceBytes: PIECE_BYTES, inFlightBytes: IN_FLIGHT_BYTES }),
    });
    if (!opened.ok) return this.report('acknowledged-kept', `the disk of node ${node.id} has no tree: ${opened.error}`);
    const quorum: Quorum = { quorate: false, needed: Infinity, expected: Infinity, votes: this.votes };
    const running: Running = {
      replica: opened.value,
      paths: this.isBesideCorosync ? new AckPaths() : null,
      pingAt: Infinity,
      life: node.life,
      asked: new Map(),
      unsent: [],
      ring: null,
      members: [],
      wasQuorate: false,
      quorum,
    };
    this.running.set(node.id, running);
  }

  stopped(node: SimulatedNode): void {
    this.running.delete(node.id);
    // The commit in progress may have reached the disk.
    this.disk(node).cut(this.simulation.chance.happens(0.5));
  }

  view(node: SimulatedNode, ring: RingId, members: readonly NodeId[]): void {
    const running = this.runningOn(node);
    if (running === null) return;
    const joined = members.filter((member) => !running.members.includes(member));
    running.ring = ring;
    running.members = members;
    running.wasQuorate = false;
    running.quorum = { ...this.quorumOf(node), quorate: false };
    // In every other run ring sequences repeat, as on a node that lost its disk and whose clock was set back.
    const told = this.simulation.plan.seed % 2 === 0 ? ring : { ...ring, sequence: 4 };
    const others = members.filter((member) => member !== node.id);
    running.paths?.view(others, joined, this.simulation.now);
    this.ping(node, running);
    this.step(node, running, { kind: 'view', ring: told, members, quorum: running.quorum });
  }

  standing(node: SimulatedNode): void {
    const running = this.runningOn(node);
    if (running === null || running.ring === null) return;
    const quorum = this.quorumOf(node);
    if (isDeepStrictEqual(quorum, running.quorum)) return;
    running.quorum = quorum;
    running.wasQuorate ||= quorum.quorate;
    if (quorum.quorate) for (const waiting of running.asked.values()) waiting.sawQuorum = true;
    this.step(node, running, { kind: 'quorum', quorum });
  }

  delivered(node: SimulatedNode, from: NodeId, payload: Uint8Array): void {
    const running = this.runningOn(node);
    const isRemainder = node.ringHasEnded;
    if (running !== null) this.step(node, running, { kind: 'deliver', sender: from, payload, isRemainder });
  }

  // --- one replica ---

  private step(node: SimulatedNode, running: Running, input: ReplicaInput): void {
    if (this.breach !== null || this.running.get(node.id) !== running) return;
    for (const effect of running.replica.step(input, this.simulation.now)) this.carryOut(node, running, effect);
    this.wake(node, running);
  }

  private wake(node: SimulatedNode, running: Running): void {
    const due = running.replica.deadline();
    if (due === Infinity) return;
    this.laterOn(node, running, Math.max(0.1, due - this.simulation.now), () => {
      if (running.replica.deadline() <= this.simulation.now) this.step(node, running, { kind: 'timer' });
    });
  }

  /** After `ms`, or when a pause of the node ends; never if the node was stopped in the meantime. */
  private laterOn(node: SimulatedNode, running: Running, ms: number, call: () => void): void {
    this.simulation.later(ms, () => {
      if (this.running.get(node.id) !== running) return;
      if (this.simulation.now < node.pausedUntil)
        return this.laterOn(node, running, node.pausedUntil - this.simulation.now + 0.01, call);
      call();
    });
  }

  private carryOut(node: SimulatedNode, running: Running, effect: ReplicaEffect): void {
    switch (effect.kind) {
      case 'multicast':
        running.unsent.push(effect.payload.slice());
        if (running.unsent.length === 1) this.laterOn(node, running, 0.01, () => this.send(node, running));
        return;
      case 'direct':
        return this.direct(node, running, effect);
      case 'store':
        if (this.disk(node).add(effect)) this.commit(node, running);
        return;
      case 'answer':
        return this.answered(node, running, effect.id, effect.result.ok ? null : effect.result.error);
      case 'differs':
        return this.report('replicas-identical', `node ${node.id} finds node ${effect.node} different`);
      case 'fault':
        return this.report('replicas-identical', effect.reason);
      case 'setAside':
        for (const checker of this.checkers) checker.setAside?.(node.id, effect.image, effect.hasAcknowledged);
        return this.simulation.note(`node ${node.id} sets its state aside`);
      case 'status':
        if (effect.status.kept) this.laterOn(node, running, 0.01, () => this.kept(node, running));
        return this.simulation.note(`node ${node.id} replica ${effect.status.writability.kind}`);
      case 'changed':
      case 'replaced':
        return;
    }
  }

  private kept(node: SimulatedNode, { replica, ring }: Running): void {
    if (ring === null || !replica.status().kept) return;
    node.stepQuorum({ kind: 'kept', ring });
    this.simulation.standing(node);
  }

  private direct(
    node: SimulatedNode,
    running: Running,
    { to, payload }: Extract<ReplicaEffect, { kind: 'direct' }>,
  ): void {
    const { paths } = running;
    const pingAt = paths?.deadline();
    if (paths?.use(to, this.simulation.now) !== null)
      this.carry(node, to, payload, (target, its) =>
        this.step(target, its, { kind: 'direct', sender: node.id, payload }),
      );
    if (paths?.deadline() !== pingAt) this.laterOn(node, running, 0.01, () => this.ping(node, running));
  }

  /** Sends the pings that are due, and tells the replica whom they do not reach. */
  private ping(node: SimulatedNode, running: Running): void {
    const { paths } = running;
    if (paths === null) return;
    const pings = paths.timer(this.simulation.now);
    for (const { to } of pings)
      this.carry(node, to, PING, (target) =>
        this.carry(target, node.id, PING, () => {
          paths.answered(to, 0, this.simulation.now);
          this.step(node, running, { kind: 'unreached', members: paths.unreached });
        }),
      );
    this.step(node, running, { kind: 'unreached', members: paths.unreached });
    const due = paths.deadline();
    if (due === Infinity || due === running.pingAt) return;
    running.pingAt = due;
    this.laterOn(node, running, due - this.simulation.now + 0.01, () => this.ping(node, running));
  }

  private carry(
    node: SimulatedNode,
    to: NodeId,
    payload: Uint8Array,
    arrived: (target: SimulatedNode, running: Running) => void,
  ): void {
    const { network, now } = this.simulation;
    const target = this.simulation.node(to);
    const running = this.runningOn(target);
    if (running === null || this.firewalled.has(to)) return;
    for (const { after, bytes } of network.carry(node.id, to, payload, now))
      // Damaged packets are dropped: a checksum or the encryption finds them.
      if (bytes === payload) this.laterOn(target, running, after, () => arrived(target, running));
  }

  private send(node: SimulatedNode, running: Running): void {
    if (node.ring.backlog > 60_000) return this.laterOn(node, running, 5, () => this.send(node, running));
    for (const payload of running.unsent.splice(0)) this.simulation.multicast(node, payload);
  }

  private commit(node: SimulatedNode, running: Running): void {
    const disk = this.disk(node);
    disk.begin();
    this.laterOn(node, running, 0.2 + this.simulation.chance.below(80) / 10, () => {
      const ticket = disk.end();
      this.step(node, running, { kind: 'stored', ticket });
      if (disk.hasWaiting) this.commit(node, running);
    });
  }

  private answered(node: SimulatedNode, running: Running, id: number, errno: Errno | null): void {
    const asked = running.asked.get(id);
    if (asked === undefined) return this.report('everybody-answered', `node ${node.id} answers ${id} twice`);
    running.asked.delete(id);
    this.answers += 1;
    if (errno === null) {
      this.acknowledged += 1;
      this.confirmed.add(asked.name);
    }
    const by = this.look(node, running);
    const { members, quorum, wasQuorate } = running;
    const has = (id: NodeId): boolean => this.disks.get(id)?.names.has(asked.name) === true;
    const votes = [...this.votes].reduce((sum, [id, own]) => sum + (has(id) ? own : 0), 0);
    if (errno === null) this.slowest = Math.max(this.slowest, this.simulation.now - asked.at);
    const stored = { votes, expected: quorum.expected, byAll: wasQuorate && members.every(has) };
    for (const checker of this.checkers) checker.answered?.(asked, errno, by, stored);
  }

  // --- looks ---

  private lookRound(): void {
    const all = this.looks();
    for (const checker of this.checkers) checker.looked?.(all);
    for (const [id, running] of this.running)
      if (this.simulation.chance.happens(0.1)) this.step(this.simulation.node(id), running, { kind: 'compare' });
    this.simulation.later(POLL_MS, () => this.lookRound());
  }

  private looks(): Look[] {
    return this.simulation.nodes.flatMap((node) => {
      const running = this.runningOn(node);
      return running === null ? [] : [this.look(node, running)];
    });
  }

  private look(node: SimulatedNode, running: Running): Look {
    const { replica } = running;
    const isSettled = node.phase === 'operational' && running.ring !== null;
    return {
      node: node.id,
      synced: replica.status().synced,
      quorate: running.quorum.quorate,
      ring: isSettled && running.ring !== null ? showRing(running.ring) : null,
      version: replica.version,
      digest: () => Buffer.from(replica.digest()).toString('hex'),
      find: (name) => {
        const found = replica.tree.find(name);
        return found.ok ? found.value : null;
      },
      unstored: this.disk(node).backlog,
      unsent: running.unsent.length,
      waiting: running.asked.size,
    };
  }

  private quorumOf(node: SimulatedNode): Quorum {
    const status = quorumStatus(node.quorum);
    const { members, rules } = node.quorum;
    const voters = [...this.votes].map(([nodeId, votes]) => {
      return { nodeId, votes, state: members.includes(nodeId) ? 'member' : 'absent' } as const;
    });
    const qdevice = rules.qdevice > 0 ? { witness: {} } : {};
    return {
      ...treeVotes('totem', { ...status, ...qdevice }, voters),
      quorate: node.standing().quorate,
      expected: status.expectedVotes,
      votes: this.votes,
      ...(status.predecessors && { predecessors: status.predecessors }),
    };
  }
  isSynced(node: SimulatedNode): boolean {
    return this.runningOn(node)?.replica.status().synced ?? false;
  }
  /** Tells whether the node's tree is in sync, on its disk, and on enough other nodes. */
  isKept(node: SimulatedNode): boolean {
    return this.runningOn(node)?.replica.status().kept === true;
  }
  private runningOn(node: SimulatedNode): Running | null {
    return node.up ? (this.running.get(node.id) ?? null) : null;
  }
  private disk(node: SimulatedNode): SimulatedDisk {
    const disk = this.disks.get(node.id);
    if (disk === undefined) throw new RangeError(`node ${node.id} has no disk`);
    return disk;
  }
}
