/** Runs many nodes with the production code of ring and votes, in virtual time on a faulty network. A seed determines the run. */
import { quorumStatus, quorumReport, type QuorumReport } from '../../agent/core/quorum/quorum.ts';
import { sequenceWithoutDisk, type NodeId, type RingId } from '../../agent/core/totem/ids.ts';
import { clusterTag, isRingPacket } from '../../agent/core/totem/packet.ts';
import type { MeshEffect } from '../../agent/core/totem/links/mesh.ts';
import type { Multicast } from '../../agent/core/totem/packing.ts';
import type { RingEffect, RingInput, RingPhase } from '../../agent/core/totem/ring-types.ts';
import { seeded, type Chance } from '../../electron/simulator/chance.ts';
import { checkers } from './checkers/all.ts';
import { showRing, type Checker, type Invariant } from './checkers/checker.ts';
import { EventQueue } from './event-queue.ts';
import { readMessage, showMessage, MIN_MESSAGE_SIZE, writeMessage } from './messages.ts';
import { Network } from '../../electron/simulator/network.ts';
import type { Plan } from './plan.ts';
import { Processors } from './processors.ts';
import { SimulatedNode, type Conf, type Waiting } from './simulated-node.ts';
import { packetInWords } from './trace.ts';

export interface Breach {
  readonly invariant: Invariant;
  readonly text: string;
  /** Milliseconds of virtual time. */
  readonly at: number;
}

/** An application on the nodes above the ring, for runs that need more than messages. */
export interface Application {
  started(node: SimulatedNode): void;
  stopped(node: SimulatedNode): void;
  /** A regular view; its quorum is known later. */
  view(node: SimulatedNode, ring: RingId, members: readonly NodeId[]): void;
  /** The votes of the node's view may have changed. */
  standing(node: SimulatedNode): void;
  delivered(node: SimulatedNode, from: NodeId, payload: Uint8Array): void;
}

/** Zero bytes before each payload of the application. Other messages begin with a node id, which is not 0. */
const OF_APPLICATION = 4;

type Happening =
  | {
      readonly kind: 'packet';
      readonly from: NodeId;
      readonly to: SimulatedNode;
      readonly link: number;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'timer'; readonly node: SimulatedNode; readonly life: number }
  | { readonly kind: 'resume'; readonly node: SimulatedNode }
  | { readonly kind: 'call'; readonly call: () => void };

const TAG = clusterTag('sim');
/** Packets that a socket's buffer holds. */
const MAX_WAITING = 400;
/** Most steps of a run. More means that packets cause packets without end. */
const MAX_STEPS = 3_000_000;
/** The time at which every run begins. */
const DAWN = Date.UTC(2026, 10, 25);
const WORD_BYTES = 24;

export class Simulation {
  readonly plan: Plan;
  readonly chance: Chance;
  readonly network: Network;
  /** Null when the plan has no machine. */
  readonly processors: Processors | null;
  readonly nodes: readonly SimulatedNode[];
  now = 0;
  breach: Breach | null = null;
  /** Effects that scenarios check. */
  readonly log: { readonly at: number; readonly node: NodeId; readonly effect: RingEffect }[] = [];
  private readonly byId = new Map<NodeId, SimulatedNode>();
  private readonly queue = new EventQueue<Happening>();
  private readonly checkers: readonly Checker[];
  private readonly words: QuorumReport[] = [];
  private readonly trace: ((line: string) => void) | null;
  private readonly application: Application | null;
  private steps = 0;
  private isForced = false;
  private holderDiesIn: RingPhase | null = null;
  /** The node that `killHolder` killed last. */
  killedHolder: NodeId | null = null;

  constructor(
    plan: Plan,
    trace: ((line: string) => void) | null = null,
    application: ((simulation: Simulation) => Application) | null = null,
  ) {
    this.plan = plan;
    this.trace = trace;
    this.chance = seeded(plan.seed);
    this.network = new Network(plan.faults, this.chance);
    this.processors =
      plan.machine === undefined ? null : new Processors(plan.machine, (ms, call) => this.later(ms, call));
    this.checkers = checkers((invariant, text) => this.report(invariant, text));
    const conf: Conf = { version: 1, peers: plan.nodes };
    this.nodes = plan.nodes.map((id) => {
      const clock = { rate: 1 + (this.chance.below(21) - 10) / 1000, ahead: this.chance.below(1_000_000) };
      return new SimulatedNode(id, plan, conf, clock);
    });
    for (const node of this.nodes) this.byId.set(node.id, node);
    this.application = application?.(this) ?? null;
  }

  node(id: NodeId): SimulatedNode {
    const node = this.byId.get(id);
    if (node === undefined) throw new RangeError(`there is no node ${id}`);
    return node;
  }

  /** Runs until this virtual time, or until the first breach. */
  advance(until: number): void {
    while (this.breach === null) {
      const next = this.queue.pop(until);
      if (next === null) break;
      this.now = next.at;
      this.steps += 1;
      if (this.steps > MAX_STEPS) return this.report('liveness', `no rest after ${MAX_STEPS} steps`);
      this.dispatch(next.what);
    }
    this.now = Math.max(this.now, until);
  }

  /** Calls something after `ms` milliseconds of virtual time. */
  later(ms: number, call: () => void): void {
    this.queue.push(this.now + ms, { kind: 'call', call });
  }

  /** Runs without faults until the cluster has healed, or for `time` milliseconds. */
  heal(time: number): void {
    const until = this.now + time;
    const running = this.nodes.filter((node) => node.up).map((node) => node.id);
    const isWell = (): boolean => this.checkers.every((checker) => checker.isHealed?.(running) ?? true);
    while (this.breach === null && this.now < until && !isWell()) this.advance(this.now + 100);
    // It must also stay healed.
    this.advance(this.now + 2 * this.plan.timeouts.token);
    for (const checker of this.checkers) checker.healed?.(running);
  }

  report(invariant: Invariant, text: string): void {
    if (this.breach !== null || (this.isForced && invariant === 'quorum-unique')) return;
    this.breach = { invariant, text, at: this.now };
    this.note(`BREACH of ${invariant}: ${text}`);
  }

  note(line: string): void {
    this.trace?.(`${this.now.toFixed(1).padStart(9)} ${line}`);
  }

  // --- what happens to nodes ---

  start(node: SimulatedNode): void {
    if (node.up) return;
    // The wall clock may have been set back, by at most a day.
    const wall = DAWN + this.now - this.chance.below(86_400_000);
    node.start(sequenceWithoutDisk(wall, this.chance.below(1 << 20) / (1 << 20)));
    for (const checker of this.checkers) checker.started?.(node.id);
    this.note(`node ${node.id} starts`);
    this.application?.started(node);
    if (node.mesh !== null) this.meshed(node, node.mesh.start(node.clock(this.now)));
    this.feed(node, { kind: 'start' });
  }

  /** `pvecm expected` in the ring of these nodes, with one vote each. From now on two partitions may have quorum. */
  expectVotes(nodes: readonly SimulatedNode[]): void {
    this.isForced = true;
    this.note(`quorum is forced on {${nodes.map(({ id }) => id).join(' ')}}`);
    for (const node of nodes) node.stepQuorum({ kind: 'expected', votes: nodes.length });
    for (const node of nodes) this.standing(node);
  }

  /** Like kill -9. */
  kill(node: SimulatedNode): void {
    if (!node.up) return;
    this.note(`node ${node.id} is killed in ${node.phase}`);
    this.stopped(node);
  }

  /** Kills the node during its next step, after so many effects. */
  killAmid(node: SimulatedNode, effects: number): void {
    node.dyingAfter = effects;
  }
  killIn(node: SimulatedNode, phase: RingPhase): void {
    if (node.phase === phase) this.kill(node);
    else node.dyingIn = phase;
  }

  /** Kills the next node that receives the token or the commit packet in this phase, before it handles it. */
  killHolder(phase: RingPhase): void {
    this.holderDiesIn = phase;
  }

  leave(node: SimulatedNode): void {
    if (!node.up || this.now < node.pausedUntil) return;
    this.note(`node ${node.id} leaves`);
    node.stepQuorum({ kind: 'leave' });
    this.feed(node, { kind: 'leave' });
    if (node.up) this.stopped(node);
  }

  pause(node: SimulatedNode, ms: number): void {
    if (!node.up) return;
    node.pausedUntil = Math.max(node.pausedUntil, this.now + ms);
    this.queue.push(node.pausedUntil, { kind: 'resume', node });
    this.note(`node ${node.id} is paused for ${ms.toFixed(0)} ms`);
  }

  /** Ends the node's pause. */
  goOn(node: SimulatedNode): void {
    if (this.now >= node.pausedUntil) return;
    node.pausedUntil = this.now;
    this.pause(node, 0);
  }

  /** Installs a configuration on a node's disk and, after a while, in the running engine. */
  configure(node: SimulatedNode, conf: Conf, after: number): void {
    node.disk.conf = conf;
    const { life } = node;
    this.later(after, () => {
      if (node.life !== life || !node.up || node.disk.conf !== conf) return;
      this.note(`node ${node.id} loads version ${conf.version}, nodes {${conf.peers.join(' ')}}`);
      const { timeouts } = this.plan;
      this.feed(node, { kind: 'peers', peers: conf.peers, timeouts, version: conf.version });
    });
  }

  /** Sends a message of so many bytes. False when the node is down or has too much to send. */
  say(node: SimulatedNode, bytes: number, safe: boolean): boolean {
    if (!node.up || this.now < node.pausedUntil || node.ring.backlog > 60_000) return false;
    const draft = { sender: node.id, life: node.life, number: ++node.sent, safe, word: null };
    const { message, payload } = writeMessage(draft, Math.max(bytes, MIN_MESSAGE_SIZE));
    for (const checker of this.checkers) checker.said?.(message, payload);
    this.feed(node, { kind: 'multicast', payload, safe });
    return true;
  }

  /** Sends a payload of the application. Within one of its callbacks, call this through `later`. */
  multicast(node: SimulatedNode, words: Uint8Array): void {
    const payload = new Uint8Array(OF_APPLICATION + words.length);
    payload.set(words, OF_APPLICATION);
    this.feed(node, { kind: 'multicast', payload, safe: false });
  }

  /** Delivers a packet that no simulated node has just sent. */
  inject(to: SimulatedNode, bytes: Uint8Array): void {
    this.queue.push(this.now, { kind: 'packet', from: to.id, to, link: 0, bytes });
  }

  // --- the loop ---

  /** Packets and timers wait for a processor, where the plan has a machine. */
  private dispatch(what: Happening): void {
    const { processors } = this;
    if (processors === null || what.kind === 'call' || what.kind === 'resume') return this.happen(what);
    if (what.kind === 'timer') processors.wake(what.node.id, () => this.happen(what));
    else if (what.to.up) processors.receive(what.to.id, () => this.happen(what));
  }

  private happen(what: Happening): void {
    switch (what.kind) {
      case 'packet':
        if (this.trace !== null && what.to.up && this.now >= what.to.pausedUntil) {
          this.note(`  ${what.from} > ${what.to.id} (${what.to.phase}): ${packetInWords(what.bytes, TAG)}`);
        }
        if (this.holderDiesIn === what.to.phase && (what.bytes[3] === TOKEN || what.bytes[3] === COMMIT)) {
          this.holderDiesIn = null;
          what.to.dyingAfter = 0;
          this.killedHolder = what.to.id;
        }
        return this.arrive(what.to, what.link, what.from, what.bytes);
      case 'timer':
        if (what.life !== what.node.life || what.node.wakesAt > this.now) return;
        what.node.wakesAt = Infinity;
        return this.timer(what.node);
      case 'resume':
        return this.resume(what.node);
      case 'call':
        return what.call();
    }
  }

  private timer(node: SimulatedNode): void {
    if (!node.up || this.now < node.pausedUntil) return;
    node.stepQuorum({ kind: 'timer', now: node.clock(this.now) });
    if (node.mesh !== null && node.mesh.deadline() <= node.clock(this.now))
      this.meshed(node, node.mesh.timer(node.clock(this.now)));
    this.feed(node, { kind: 'timer' });
    this.standing(node);
  }

  private resume(node: SimulatedNode): void {
    if (!node.up || this.now < node.pausedUntil) return;
    this.note(`node ${node.id} goes on`);
    const waiting = node.inbox;
    node.inbox = [];
    // After a pause, an event loop may handle timers or sockets first.
    if (this.chance.happens(0.5)) this.timer(node);
    for (const input of waiting) {
      if (input.kind === 'arrival') this.arrive(node, input.link, input.from, input.bytes);
      else this.feed(node, input);
    }
    this.timer(node);
  }

  /** Delivers a packet that has come over a link. Most packets are for the ring, others for the links themselves. */
  private arrive(node: SimulatedNode, link: number, from: NodeId, bytes: Uint8Array): void {
    const { mesh } = node;
    if (mesh === null || !node.up) return this.feed(node, { kind: 'packet', bytes });
    if (this.now < node.pausedUntil) return this.wait(node, { kind: 'arrival', link, from, bytes });
    const now = node.clock(this.now);
    mesh.heard(link, from, now);
    if (isRingPacket(bytes)) this.feed(node, { kind: 'packet', bytes });
    else {
      this.meshed(node, mesh.receive(link, from, bytes, now));
      this.wake(node);
    }
  }

  private wait(node: SimulatedNode, input: Waiting): void {
    const isPacket = input.kind === 'packet' || input.kind === 'arrival';
    if (!isPacket || node.inbox.length < MAX_WAITING) node.inbox.push(input);
  }

  private meshed(node: SimulatedNode, effects: readonly MeshEffect[]): void {
    for (const effect of effects) {
      if (effect.kind === 'send') this.fly(node, effect.link, [effect.to], effect.payload);
      else if (effect.kind === 'copy') this.fly(node, effect.link, effect.to, effect.payload);
      else if (effect.kind === 'arrived') this.feed(node, { kind: 'packet', bytes: effect.payload });
      else if (effect.kind === 'reachable' || effect.kind === 'unreachable')
        this.feed(node, { kind: effect.kind, node: effect.node });
      else if (effect.kind === 'detours')
        this.feed(node, { kind: 'patient', patient: this.plan.patient || node.mesh?.reorders === true });
    }
  }

  private feed(node: SimulatedNode, input: RingInput): void {
    if (!node.up || this.breach !== null) return;
    if (this.now < node.pausedUntil) return this.wait(node, input);
    this.step(node, input);
    this.wake(node);
  }

  /** Sets the node's timer. */
  private wake(node: SimulatedNode): void {
    if (!node.up) return;
    const due = node.deadline();
    if (due >= node.wakesAt) return;
    // A little later, because the rounded clock must not be before the deadline.
    node.wakesAt = Math.max(due, this.now) + 0.001;
    this.queue.push(node.wakesAt, { kind: 'timer', node, life: node.life });
  }

  private step(node: SimulatedNode, input: RingInput): void {
    const then: Multicast[] = [];
    let word: Multicast | null = null;
    let seen = false;
    for (const effect of node.ring.step(input, node.clock(this.now))) {
      if (node.dyingAfter !== null && node.dyingAfter-- <= 0) return this.kill(node);
      if (effect.kind === 'view' && effect.regular) {
        word = this.view(node, effect);
        seen = true;
      } else if (effect.kind === 'returned') then.push(...effect.payloads.filter(isOfApplication));
      else this.carryOut(node, effect);
      if (!node.up || this.breach !== null) return;
    }
    if (word !== null) this.step(node, { kind: 'multicast', ...word });
    for (const multicast of then) if (node.up) this.step(node, { kind: 'multicast', ...multicast });
    if (!seen || !node.up) return;
    // Like a replica, it waits for so many of the next members that they are a majority with it.
    const { id, members } = node;
    const next = [...members.filter((member) => member > id), ...members.filter((member) => member < id)];
    this.step(node, { kind: 'awaits', members: next.slice(0, members.length >> 1) });
    if (node.up) this.standing(node);
  }

  private carryOut(node: SimulatedNode, effect: RingEffect): void {
    switch (effect.kind) {
      case 'send':
        return this.transmit(node, effect);
      case 'doubt':
        return node.mesh?.doubt(effect.nodes, node.clock(this.now));
      case 'persist':
        node.disk.sequence = effect.sequence;
        return;
      case 'deliver':
        return this.delivered(node, effect.sender, effect.payload);
      case 'view':
        node.along = effect.members;
        node.ringHasEnded = true;
        for (const checker of this.checkers) checker.view?.(node.id, effect);
        return this.note(`node ${node.id} transitional {${effect.members.join(' ')}}`);
      case 'phase':
        node.phase = effect.phase;
        this.note(`node ${node.id} ${effect.phase}`);
        this.log.push({ at: this.now, node: node.id, effect });
        if (node.dyingIn === effect.phase) this.kill(node);
        return;
      case 'outdated':
        this.log.push({ at: this.now, node: node.id, effect });
        this.note(`node ${node.id} is outdated: node ${effect.peer} has version ${effect.version}`);
        return this.fetch(node, effect.peer);
      case 'kept-out':
        this.log.push({ at: this.now, node: node.id, effect });
        return this.note(`node ${node.id} keeps out node ${effect.peer} with version ${effect.version}`);
      case 'returned':
        return;
    }
  }

  private transmit(node: SimulatedNode, { to, packet, again }: Extract<RingEffect, { kind: 'send' }>): void {
    if (packet.length > this.plan.datagram && packet[3] !== COMMIT) {
      this.report('delivery', `node ${node.id} sent a packet of ${packet.length} bytes, more than a datagram takes`);
    }
    const { mesh } = node;
    if (mesh === null) return this.fly(node, 0, to, packet);
    for (const way of mesh.route(to, again)) this.fly(node, way.link, way.to, packet);
    for (const copy of mesh.aside(to, packet, again, node.clock(this.now)))
      this.fly(node, copy.link, copy.to, copy.payload);
  }

  private fly(node: SimulatedNode, link: number, receivers: readonly NodeId[], packet: Uint8Array): void {
    this.processors?.sent(receivers.length);
    for (const to of receivers) {
      const target = this.byId.get(to);
      if (target === undefined) continue;
      for (const { after, bytes } of this.network.carry(node.id, to, packet, this.now, link))
        this.queue.push(this.now + after, { kind: 'packet', from: node.id, to: target, link, bytes });
    }
  }

  private delivered(node: SimulatedNode, from: NodeId, payload: Uint8Array): void {
    if (this.application !== null && payload[0] === 0 && payload[1] === 0) {
      return this.application.delivered(node, from, payload.subarray(OF_APPLICATION));
    }
    const message = readMessage(payload);
    if (message === null) return this.report('delivery', `node ${node.id} delivered what nobody can have said`);
    if (message.word !== null) {
      const word = this.words[message.word];
      if (word === undefined) return;
      node.stepQuorum({ kind: 'report', node: from, report: word, now: node.clock(this.now) });
      return this.standing(node);
    }
    node.taken += 1;
    if (this.trace !== null) this.note(`node ${node.id} delivers ${showMessage(message)}`);
    for (const checker of this.checkers) checker.delivered?.(node.id, from, message, payload);
  }

  private view(node: SimulatedNode, view: Extract<RingEffect, { kind: 'view' }>): Multicast {
    const { ring, members, left } = view;
    this.note(`node ${node.id} view ${showRing(ring)} {${members.join(' ')}}`);
    this.log.push({ at: this.now, node: node.id, effect: view });
    for (const checker of this.checkers) checker.view?.(node.id, view);
    node.members = members;
    node.ringHasEnded = false;
    this.application?.view(node, ring, members);
    node.stepQuorum({ kind: 'view', ring, members, from: node.along, left, now: node.clock(this.now) });
    const word = quorumReport(node.quorum);
    if (word === null) throw new Error('a node in a view has a word on its votes');
    this.words.push(word);
    const draft = { sender: node.id, life: node.life, number: 0, safe: false, word: this.words.length - 1 };
    return { payload: writeMessage(draft, WORD_BYTES).payload, safe: false };
  }

  /** To be called when an input of its votes has come from elsewhere than the ring. */
  standing(node: SimulatedNode): void {
    if (!node.up) return;
    this.step(node, { kind: 'quorate', quorate: quorumStatus(node.quorum).quorate });
    const all = this.nodes
      .filter((other) => other.up && this.now >= other.pausedUntil)
      .map((other) => other.standing());
    const changed = node.standing();
    this.application?.standing(node);
    for (const checker of this.checkers) checker.standing?.(changed, all);
  }

  /** An outdated node installs the file of the node with the newer version, if it can reach it. */
  private fetch(node: SimulatedNode, from: NodeId): void {
    if (node.fetching) return;
    node.fetching = true;
    const { life } = node;
    this.later(20 + this.chance.below(100), () => {
      if (!node.up || node.life !== life) return;
      node.fetching = false;
      const source = this.byId.get(from);
      if (source === undefined || !source.up || this.now < source.pausedUntil) return;
      if (!this.network.reaches(from, node.id) || !this.network.reaches(node.id, from)) return;
      if (source.disk.conf.version > node.disk.conf.version) this.configure(node, source.disk.conf, 0);
    });
  }

  private stopped(node: SimulatedNode): void {
    node.up = false;
    node.phase = 'stopped';
    node.members = [];
    for (const checker of this.checkers) checker.stopped?.(node.id);
    this.application?.stopped(node);
  }
}

/** Kinds of packets: byte 3 of the head. */
const TOKEN = 1;
const COMMIT = 3;

/** Messages about the votes of the last ring are not repeated on the next one. */
const isOfApplication = ({ payload }: Multicast): boolean => readMessage(payload)?.word === null;
