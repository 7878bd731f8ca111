/** A simulated node: the production code of ring and votes, with a disk and an inexact clock. It can be killed and restarted. */
import {
  quorumDeadline,
  quorumMemory,
  quorumStatus,
  startQuorum,
  stepQuorum,
  type QuorumInput,
  type QuorumMemory,
  type QuorumState,
} from '../../agent/core/quorum/quorum.ts';
import type { NodeId } from '../../agent/core/totem/ids.ts';
import { Mesh } from '../../agent/core/totem/links/mesh.ts';
import { Ring } from '../../agent/core/totem/ring.ts';
import type { RingInput, RingPhase } from '../../agent/core/totem/ring-types.ts';
import type { Standing } from './checkers/checker.ts';
import type { Plan } from './plan.ts';

/** The part of corosync.conf that the ring needs. */
export interface Conf {
  readonly version: number;
  readonly peers: readonly NodeId[];
}

/** The state that survives a kill. */
export interface Disk {
  sequence: number | null;
  memory: QuorumMemory | null;
  conf: Conf;
}

/** The defaults of corosync.conf(5) for a token of 800 ms. */
const LINK_TIMES = { pingInterval: 200, pingTimeout: 400, pongCount: 2 };

/** The simulated network has no largest packet, so small probes are enough, and take less time. */
const SMALL_MTU = 100;

/** An event that a paused node handles when it runs again. */
export type Waiting =
  | RingInput
  | { readonly kind: 'arrival'; readonly link: number; readonly from: NodeId; readonly bytes: Uint8Array };

export class SimulatedNode {
  readonly id: NodeId;
  private readonly plan: Plan;
  ring: Ring;
  /** Null when the plan has no links: every packet then goes straight to its receivers. */
  mesh: Mesh | null;
  quorum: QuorumState;
  disk: Disk;
  up = false;
  /** Counts the starts. */
  life = 0;
  phase: RingPhase = 'stopped';
  /** Members of the last regular view. */
  members: readonly NodeId[] = [];
  /** Members of the last transitional configuration. */
  along: readonly NodeId[];
  /** The node is in a transitional configuration. */
  ringHasEnded = false;
  pausedUntil = 0;
  /** Packets that wait in the socket of a paused node. */
  inbox: Waiting[] = [];
  /** Messages sent and delivered in this life. */
  sent = 0;
  taken = 0;
  /** The time of its next timer, on the simulation's clock. */
  wakesAt = Infinity;
  /** Number of effects after which it is killed, or null. */
  dyingAfter: number | null = null;
  /** It is killed when it enters this phase. */
  dyingIn: RingPhase | null = null;
  fetching = false;
  /** The node has a replica of the tree (see QuorumState). */
  hasTree = false;
  /** Rate and offset of its clock against the simulation's. */
  private readonly rate: number;
  private ahead: number;

  constructor(id: NodeId, plan: Plan, conf: Conf, clock: { readonly rate: number; readonly ahead: number }) {
    this.id = id;
    this.plan = plan;
    this.rate = clock.rate;
    this.ahead = clock.ahead;
    this.disk = { sequence: null, memory: null, conf };
    this.along = [id];
    this.ring = this.newRing(0);
    this.mesh = this.newMesh();
    this.quorum = startQuorum(plan.quorum);
  }

  /** `fresh`: the first ring sequence of a node without a stored one. */
  start(fresh: number): void {
    this.up = true;
    this.life += 1;
    this.phase = 'stopped';
    this.members = [];
    this.along = [this.id];
    this.ringHasEnded = false;
    this.inbox = [];
    this.sent = 0;
    this.taken = 0;
    this.wakesAt = Infinity;
    this.dyingAfter = null;
    this.dyingIn = null;
    this.fetching = false;
    this.ring = this.newRing(this.disk.sequence ?? fresh);
    this.mesh = this.newMesh();
    this.quorum = startQuorum(this.plan.quorum, this.disk.memory, this);
  }

  /** The time on this node's clock in milliseconds. */
  clock(now: number): number {
    return this.ahead + now * this.rate;
  }
  /** The simulation's time when this node's clock shows `at`. */
  whenClockSays(at: number): number {
    return (at - this.ahead) / this.rate;
  }
  /** Sets the clock forward, as after a pause of a virtual machine. */
  jump(ms: number): void {
    this.ahead += ms;
  }

  deadline(): number {
    const mesh = this.mesh?.deadline() ?? Infinity;
    return this.whenClockSays(Math.min(this.ring.deadline(), quorumDeadline(this.quorum), mesh));
  }

  stepQuorum(input: QuorumInput): void {
    const next = stepQuorum(this.quorum, input);
    if (!next.ok) throw new Error(next.error);
    this.quorum = next.value;
    this.disk.memory = quorumMemory(this.quorum);
  }

  /** Whether it is in a ring of exactly these members, given as ids with spaces. */
  isInRing(members: string): boolean {
    return this.up && this.phase === 'operational' && this.members.join(' ') === members;
  }

  standing(): Standing {
    const quorate = this.up && this.phase === 'operational' && quorumStatus(this.quorum).quorate;
    return { node: this.id, quorate, members: this.members };
  }

  private newMesh(): Mesh | null {
    const { links = 0, nodes } = this.plan;
    if (links === 0) return null;
    const numbers = Array.from({ length: links }, (_, link) => link);
    return new Mesh({
      self: this.id,
      mode: 'passive',
      netmtu: SMALL_MTU,
      links: numbers.map((link) => ({ link, priority: 1, overhead: 0, ...LINK_TIMES })),
      peers: nodes
        .filter((node) => node !== this.id)
        .map((node) => ({ node, links: numbers.map((link) => ({ link, address: `${link}.${node}` })) })),
    });
  }

  private newRing(sequence: number): Ring {
    const { timeouts, datagram, window, patient } = this.plan;
    const { version, peers } = this.disk.conf;
    return new Ring({
      self: this.id,
      clusterName: 'sim',
      peers,
      timeouts,
      datagram,
      window,
      sequence,
      patient,
      version,
    });
  }
}
