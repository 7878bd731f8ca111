/**
 * The production QDevice beside a simulated cluster. Its connections fail and recover, its answers are delayed, and it is killed and
 * started again, with and without its disk. It is part of no partition: a half may reach it or not.
 */
import { decodeQuorumMessage, encodeQuorumMessage } from '../../../agent/core/quorum/messages.ts';
import { qdeviceMatter } from '../../../agent/core/quorum/halves.ts';
import { askQDevice, startQDevice, type QDeviceMemory, type QDeviceState } from '../../../agent/core/quorum/qdevice.ts';
import type { NodeId, RingId } from '../../../agent/core/totem/ids.ts';
import type { ReplicaNodes } from '../replica/replica-nodes.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import type { Application, Simulation } from '../simulation.ts';

/** The first byte of the nodes' messages about the QDevice. The replicas' own begin with smaller ones. */
const MARK = 255;
const ASK_MS = 100;

export class QDeviceHost implements Application {
  /** How often a half went on with the QDevice's vote. */
  halves = 0;
  private readonly simulation: Simulation;
  private readonly replicas: ReplicaNodes;
  private readonly cut = new Set<NodeId>();
  private disk: QDeviceMemory | null = null;
  /** Null while it is down. */
  private qdevice: QDeviceState | null = startQDevice(null);
  /** Counts its starts. A question never reaches a later process: it is sent over TLS, and the connection ends with the process. */
  private starts = 1;
  private readonly synced = new Map<NodeId, RingId>();

  constructor(simulation: Simulation, replicas: ReplicaNodes) {
    this.simulation = simulation;
    this.replicas = replicas;
    simulation.later(this.rest(), () => this.incident());
    for (const node of simulation.nodes) this.askSoon(node);
  }

  started(node: SimulatedNode): void {
    this.synced.delete(node.id);
    this.replicas.started(node);
  }
  stopped(node: SimulatedNode): void {
    this.replicas.stopped(node);
  }
  view(node: SimulatedNode, ring: RingId, members: readonly NodeId[]): void {
    this.replicas.view(node, ring, members);
  }
  standing(node: SimulatedNode): void {
    this.replicas.standing(node);
  }

  delivered(node: SimulatedNode, from: NodeId, payload: Uint8Array): void {
    if (payload[0] !== MARK) return this.replicas.delivered(node, from, payload);
    const message = decodeQuorumMessage(payload.subarray(1));
    if (!message.ok || message.value.kind !== 'qdevice') throw new Error('a message about the QDevice is damaged');
    const { halved } = node.quorum;
    node.stepQuorum({ ...message.value, node: from });
    if (!halved && node.quorum.halved) this.halves += 1;
    this.simulation.standing(node);
  }

  private askSoon(node: SimulatedNode): void {
    this.simulation.later(0.1 + this.simulation.chance.below(2 * ASK_MS), () => {
      if (node.up && this.simulation.now >= node.pausedUntil) this.ask(node);
      this.askSoon(node);
    });
  }

  private ask(node: SimulatedNode): void {
    const { ring } = node.quorum;
    if (ring !== null && this.replicas.isKept(node)) this.synced.set(node.id, ring);
    const matter = qdeviceMatter(node.quorum);
    if (matter === null || node.phase !== 'operational' || this.cut.has(node.id)) return;
    const { life } = node;
    const { starts } = this;
    const synced = this.synced.get(node.id) ?? null;
    const question = { ...matter, node: node.id, synced, nodes: this.simulation.plan.nodes, version: 1 };
    this.simulation.later(this.delay(), () => {
      if (this.qdevice === null || this.starts !== starts) return;
      const { answer, state } = askQDevice(this.qdevice, question);
      this.qdevice = state;
      this.disk = state.memory;
      // It dies after its memory is on disk, and before its answer is sent.
      if (this.simulation.chance.happens(0.01)) return this.restart();
      this.simulation.later(this.delay(), () => this.tell(node, life, matter.ring, answer.votes));
    });
  }

  private tell(node: SimulatedNode, life: number, ring: RingId, votes: boolean): void {
    if (!node.up || node.life !== life || this.simulation.now < node.pausedUntil) return;
    if (node.quorum.contacts.get(node.id) === votes) return;
    const words = encodeQuorumMessage({ kind: 'qdevice', ring, votes });
    this.simulation.multicast(node, Uint8Array.from([MARK, ...words]));
  }

  private incident(): void {
    const { chance, nodes } = this.simulation;
    const node = nodes[chance.below(nodes.length)];
    const draw = chance.below(10);
    if (draw < 4 && node !== undefined) this.cut.add(node.id);
    else if (draw < 7) this.cut.clear();
    else if (draw < 9) this.restart();
    this.simulation.later(this.rest(), () => this.incident());
  }

  private restart(): void {
    this.qdevice = null;
    this.starts += 1;
    if (this.simulation.chance.happens(0.3)) {
      this.disk = null;
      this.simulation.note('the QDevice loses its disk');
    }
    this.simulation.later(this.rest(), () => (this.qdevice ??= startQDevice(this.disk)));
  }

  /** Some answers take longer than several changes of the ring. */
  private delay(): number {
    const { chance, plan } = this.simulation;
    return 0.1 + chance.below(chance.happens(0.1) ? 4 * plan.timeouts.token : 20);
  }
  private rest(): number {
    return 1 + this.simulation.chance.below(2 * this.simulation.plan.faults.incidents);
  }
}
