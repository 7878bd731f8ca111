/**
 * Replicas on a simulated engine: each ring has a total order, partitions lose messages in flight, processes crash
 * between applying and storing, and restart from what was stored.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { decodeMessage } from '../../../agent/core/replica/messages.ts';
import type { VoteTable } from '../../../agent/core/replica/provenance.ts';
import { Replica } from '../../../agent/core/replica/replica.ts';
import {
  FRESH_IMAGE,
  type Quorum,
  type ReplicaEffect,
  type ReplicaImage,
  type ReplicaInput,
  type SessionRow,
  type StoreRecord,
} from '../../../agent/core/replica/types.ts';
import type { Errno, Operation, TreeNode } from '../../../agent/core/tree/types.ts';
import { nodeId, type NodeId } from '../../../agent/core/totem/ids.ts';

export const sha = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest();

/** The behaviour of a store for a record. */
export function applyRecord(image: ReplicaImage, record: StoreRecord): ReplicaImage {
  switch (record.kind) {
    case 'promise':
      return { ...image, promised: record.promised };
    case 'local':
      return { ...image, localFrom: record.from };
    case 'provenance':
      return { ...image, provenance: record.provenance };
    case 'epoch': {
      const { mayHaveLostWrites: _, ...rest } = image;
      const { branch, lineage, provenance, version } = record;
      return { ...rest, version, branch, lineage, localFrom: null, ...(provenance && { provenance }) };
    }
    case 'adopt': {
      const nodes = new Map<number, TreeNode>(image.nodes.map((node) => [node.inode, node]));
      for (const inode of record.removed) nodes.delete(inode);
      for (const node of record.put) nodes.set(node.inode, node);
      return { ...record.rest, nodes: [...nodes.values()] };
    }
    case 'operation': {
      const nodes = new Map<number, TreeNode>(image.nodes.map((node) => [node.inode, node]));
      for (const { node } of record.change.put) nodes.set(node.inode, node);
      for (const inode of record.change.removed) nodes.delete(inode);
      const sessions: SessionRow[] = [
        ...image.sessions.filter((row) => row.node !== record.session.node),
        record.session,
      ];
      return { ...image, nodes: [...nodes.values()], nextInode: record.nextInode, version: record.version, sessions };
    }
  }
}

type Item =
  | { readonly kind: 'message'; readonly sender: SimNode; readonly process: number; readonly payload: Uint8Array }
  | { readonly kind: 'view'; readonly members: readonly NodeId[] };

/** A message to one process, outside of the order. */
interface Direct {
  readonly from: NodeId;
  readonly to: SimNode;
  readonly process: number;
  readonly payload: Uint8Array;
}

interface Ring {
  readonly id: number;
  readonly nodes: Set<SimNode>;
  readonly log: Item[];
}

export interface Answer {
  readonly path: string;
  readonly errno: Errno | null;
}

export class SimNode {
  readonly id: NodeId;
  image: ReplicaImage = FRESH_IMAGE;
  replica: Replica | null = null;
  process = 0;
  /** Records that are not on disk yet. */
  unstored: { ticket: number; record: StoreRecord; urgent: boolean }[] = [];
  /** How many `flush` effects it had. */
  flushes = 0;
  outgoing: Uint8Array[] = [];
  ring: Ring | null = null;
  /** How many items of the ring's log this node has delivered. */
  at = 0;
  viewMembers: readonly NodeId[] = [];
  quorumSeen = false;
  /** Like an agent of an older release, it does not report its provenance, and stores none. */
  isOlder = false;
  readonly asides: ReplicaImage[] = [];
  /** Of the last `setAside` effect. */
  hasSetAsideAcknowledged = false;
  readonly waiting = new Map<number, string>();

  constructor(id: number) {
    this.id = nodeId(id);
  }
}

export class Group {
  readonly nodes: SimNode[];
  readonly answers: Answer[] = [];
  /** Direct messages on their way. They arrive in any order, in a later ring too, or never. */
  readonly directs: Direct[] = [];
  sentDirects = 0;
  /** False: no direct message reaches any member, as on Corosync behind a firewall. */
  hasDirect = false;
  readonly differing: { readonly by: NodeId; readonly node: NodeId }[] = [];
  needed: number;
  /** The quorum of single nodes, where it differs from that of the others. */
  readonly special = new Map<SimNode, Partial<Quorum>>();
  now = 0;
  private rings = 0;
  private submissions = 0;
  private readonly votes: ReadonlyMap<NodeId, number>;
  /** True if the quorum changes only with the members: then nothing may change without quorum. */
  strict = true;
  /** False: ring sequences repeat, as on a node that lost its disk and whose clock was set back. */
  sequencesGrow = true;

  constructor(size: number) {
    this.nodes = Array.from({ length: size }, (_, index) => new SimNode(index + 1));
    this.votes = new Map(this.nodes.map((node) => [node.id, 1]));
    this.needed = Math.floor(size / 2) + 1;
  }

  node(id: number): SimNode {
    const node = this.nodes[id - 1];
    assert.ok(node);
    return node;
  }
  alive(): SimNode[] {
    return this.nodes.filter((node) => node.replica !== null);
  }

  // --- processes ---

  /** Starts the process from its disk. The ring gets a new view. */
  start(node: SimNode): void {
    node.process += 1;
    const { provenance: _, ...withoutProvenance } = node.image;
    const opened = Replica.open({
      self: node.id,
      mode: 'cluster',
      // Every process gets the same start time, as on a machine without a hardware clock.
      session: 1,
      hash: sha,
      image: node.isOlder ? withoutProvenance : node.image,
      // The corosync.conf of these tests has the votes as JSON, or none.
      readVotes: (conf) =>
        conf[0] === '{'.charCodeAt(0) ? (JSON.parse(Buffer.from(conf).toString()) as VoteTable) : null,
    });
    assert.ok(opened.ok, opened.ok ? '' : opened.error);
    node.replica = opened.value;
    node.ring ??= this.ringOf([node]);
    node.at = node.ring.log.length;
    this.announceMembers(node.ring);
  }

  /** Kills the process: what was not stored is lost. Its engine keeps running. */
  kill(node: SimNode): void {
    node.replica = null;
    node.unstored = [];
    node.waiting.clear();
    // The engine still sends the messages that it has, before the others get the new view.
    this.flush(node);
    if (node.ring !== null) this.announceMembers(node.ring);
  }

  private flush(node: SimNode): void {
    for (const payload of node.outgoing.splice(0))
      node.ring?.log.push({ kind: 'message', sender: node, process: node.process, payload });
  }

  private announceMembers(ring: Ring): void {
    const members = [...ring.nodes].filter((node) => node.replica !== null).map((node) => node.id);
    ring.log.push({ kind: 'view', members: members.sort((left, right) => left - right) });
  }

  // --- rings ---

  private ringOf(nodes: readonly SimNode[]): Ring {
    this.rings += 4;
    const ring: Ring = { id: this.rings, nodes: new Set(nodes), log: [] };
    for (const node of nodes) {
      node.ring?.nodes.delete(node);
      node.ring = ring;
      node.at = 0;
    }
    return ring;
  }

  /**
   * Forms new rings of these groups of nodes. Nodes that come from one ring together deliver the same messages of it:
   * those that any of them has, and, after the first message that none of them has, only messages that they sent.
   * `arrived`: how many more messages of the old ring some of them have received.
   */
  partition(groups: readonly (readonly SimNode[])[], arrived: number): void {
    for (const group of groups) {
      for (const old of new Set(group.map((node) => node.ring))) if (old !== null) this.recover(old, group, arrived);
    }
    for (const group of groups) {
      const ring = this.ringOf(group);
      this.announceMembers(ring);
    }
  }

  private recover(old: Ring, group: readonly SimNode[], arrived: number): void {
    const mates = group.filter((node) => node.ring === old && node.replica !== null);
    const have = Math.max(0, ...mates.map((node) => node.at));
    const recovered = old.log.slice(0, have + arrived);
    for (const item of old.log.slice(have + arrived)) {
      if (item.kind === 'view') break;
      if (mates.includes(item.sender) && item.sender.process === item.process) recovered.push(item);
    }
    for (const node of mates) {
      recovered.forEach((item, at) => {
        if (at >= node.at) this.hand(node, item, old, at >= have + arrived);
      });
    }
  }

  deliver(node: SimNode): void {
    const item = node.ring?.log[node.at];
    if (item === undefined || node.ring === null || node.replica === null) return;
    node.at += 1;
    this.hand(node, item, node.ring);
  }

  private hand(node: SimNode, item: Item, ring: Ring, isRemainder = false): void {
    if (item.kind === 'message')
      this.step(node, { kind: 'deliver', sender: item.sender.id, payload: item.payload, isRemainder });
    else if (item.members.includes(node.id)) {
      node.viewMembers = item.members;
      const quorum = this.quorumOf(node);
      if (!this.hasDirect) this.step(node, { kind: 'unreached', members: this.nodes.map(({ id }) => id) });
      this.step(node, {
        kind: 'view',
        ring: { representative: node.id, sequence: this.sequencesGrow ? ring.id : 4 },
        members: item.members,
        quorum,
      });
    }
  }

  /** Takes the direct message at this place of the list to its receiver, or loses it. */
  carry(at: number, arrives: boolean): void {
    const [direct] = this.directs.splice(at, 1);
    if (direct === undefined || !arrives || direct.to.process !== direct.process) return;
    this.step(direct.to, { kind: 'direct', sender: direct.from, payload: direct.payload });
  }

  /** The votes of all nodes of the ring count, whether their processes run or not. */
  private quorumOf(node: SimNode): Quorum {
    const present = node.ring?.nodes.size ?? 0;
    const common = { needed: this.needed, expected: this.nodes.length, votes: this.votes };
    const quorum = { quorate: present >= this.needed, ...common, ...this.special.get(node) };
    node.quorumSeen = quorum.quorate;
    return quorum;
  }

  /** Tells the node a changed number of expected votes. */
  hearQuorum(node: SimNode): void {
    if (node.replica !== null) this.step(node, { kind: 'quorum', quorum: this.quorumOf(node) });
  }

  // --- steps ---

  step(node: SimNode, input: ReplicaInput): void {
    const { replica } = node;
    if (replica === null) return;
    for (const effect of replica.step(input, this.now)) this.carryOut(node, effect);
  }

  private carryOut(node: SimNode, effect: ReplicaEffect): void {
    switch (effect.kind) {
      case 'multicast':
        if (!node.isOlder || decodeMessage(effect.payload)?.kind !== 'provenance') node.outgoing.push(effect.payload);
        return;
      case 'direct': {
        const to = this.node(effect.to);
        this.sentDirects += 1;
        this.directs.push({ from: node.id, to, process: to.process, payload: effect.payload });
        return;
      }
      case 'store':
        node.unstored.push(effect);
        return;
      case 'answer': {
        const path = node.waiting.get(effect.id);
        assert.ok(path !== undefined, 'answered twice, or never submitted');
        node.waiting.delete(effect.id);
        this.answers.push({ path, errno: effect.result.ok ? null : effect.result.error });
        return;
      }
      case 'changed':
        if (this.strict) assert.ok(node.quorumSeen, 'a change without quorum');
        return;
      case 'setAside':
        node.asides.push(effect.image);
        node.hasSetAsideAcknowledged = effect.hasAcknowledged;
        return;
      case 'fault':
        assert.fail(effect.reason);
        return;
      case 'differs':
        this.differing.push({ by: node.id, node: effect.node });
        return;
      case 'flush':
        node.flushes += 1;
        return;
      case 'replaced':
      case 'status':
        return;
    }
  }

  /** Puts the node's next message into the ring's total order. */
  sequence(node: SimNode): void {
    const payload = node.outgoing.shift();
    if (payload !== undefined) node.ring?.log.push({ kind: 'message', sender: node, process: node.process, payload });
  }

  store(node: SimNode, most: number): void {
    let ticket = 0;
    for (const each of node.unstored.splice(0, most)) {
      const { provenance: before } = node.image;
      const { provenance: after, ...rest } = applyRecord(node.image, each.record);
      const provenance = node.isOlder ? before : after;
      node.image = { ...rest, ...(provenance && { provenance }) };
      ticket = each.ticket;
    }
    if (ticket > 0) this.step(node, { kind: 'stored', ticket });
  }

  /** Writes a file with a unique name, so that the tree shows whether it was carried out. */
  submit(node: SimNode, data: Uint8Array = new Uint8Array(3)): string {
    this.submissions += 1;
    const path = `n${node.id}-${this.submissions}`;
    this.submitOperation(node, { kind: 'write', target: path, data, create: true }, path);
    return path;
  }
  submitOperation(node: SimNode, operation: Operation, path: string): void {
    this.submissions += 1;
    node.waiting.set(this.submissions, path);
    this.step(node, { kind: 'submit', id: this.submissions, operation, mtimeS: 1000 + this.submissions });
  }

  prefer(node: SimNode, choice: number): void {
    this.submissions += 1;
    node.waiting.set(this.submissions, 'the choice');
    this.step(node, { kind: 'prefer', id: this.submissions, choice });
  }

  tick(milliseconds: number): void {
    this.now += milliseconds;
    for (const node of this.alive()) {
      if ((node.replica?.deadline() ?? Infinity) <= this.now) this.step(node, { kind: 'timer' });
    }
  }

  /** Delivers and stores everything, until nothing is left. */
  settle(): void {
    for (let round = 0; round < 10_000; round += 1) {
      let busy = this.directs.length > 0;
      while (this.directs.length > 0) this.carry(0, true);
      for (const node of this.alive()) {
        busy ||= node.outgoing.length + node.unstored.length > 0 || node.at < (node.ring?.log.length ?? 0);
        this.flush(node);
        while (node.ring !== null && node.at < node.ring.log.length) this.deliver(node);
        this.store(node, Infinity);
      }
      if (!busy) return;
    }
    assert.fail('messages never end');
  }

  // --- what must hold ---

  synced(): SimNode[] {
    return this.alive().filter((node) => node.replica?.status().synced === true);
  }

  /** Members that have delivered the same messages of one ring have the same state. */
  checkAgreement(): void {
    const states = new Map<string, string>();
    for (const node of this.synced()) {
      const { replica } = node;
      // At 0 the node has no view of its new ring yet.
      if (replica === null || node.at === 0) continue;
      const position = `${node.ring?.id} ${node.at}`;
      const state = `${JSON.stringify(replica.version)} ${Buffer.from(replica.digest()).toString('hex')}`;
      assert.equal(states.get(position) ?? state, state, `members at ${position} differ`);
      states.set(position, state);
    }
  }

  /** For one ring of all nodes: one state, which has every write that was answered, and none that was refused. */
  checkHealed(): void {
    assert.equal(this.synced().length, this.nodes.length, 'not all are in sync');
    this.checkAgreement();
    for (const { path, errno } of this.answers) {
      const found = this.node(1).replica?.tree.find(path).ok === true;
      if (errno === null) assert.ok(found, `${path} was acknowledged and is lost`);
      if (errno === 'EACCES') assert.ok(!found, `${path} was refused and is there`);
    }
    for (const node of this.nodes) {
      assert.equal(node.waiting.size, 0, 'an operation was not answered');
      const restarted = Replica.open({
        self: node.id,
        mode: 'cluster',
        session: node.process + 1,
        hash: sha,
        image: node.image,
      });
      assert.ok(restarted.ok && node.replica !== null);
      assert.deepEqual(restarted.value.digest(), node.replica.digest(), 'the disk has another state');
    }
  }

  heal(): void {
    for (const node of this.nodes) if (node.replica === null) this.start(node);
    this.partition([this.nodes], 0);
    for (const node of this.nodes) this.hearQuorum(node);
    this.settle();
  }
}

/** All nodes of a group of this size, in sync. */
export function formed(size: number, hasDirect = false): Group {
  const group = new Group(size);
  group.hasDirect = hasDirect;
  for (const node of group.nodes) group.start(node);
  group.partition([group.nodes], 0);
  group.settle();
  return group;
}
export const has = (node: SimNode, path: string): boolean => node.replica?.tree.find(path).ok === true;

/** A random number generator of one seed (mulberry32). */
export function randomOf(seed: number): (below: number) => number {
  let state = seed >>> 0;
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}
