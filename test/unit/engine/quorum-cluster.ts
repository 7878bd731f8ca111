/**
 * Nodes that count votes, on a network that tests split and heal. Connected nodes get a view at once and all reports in
 * one order; the network may split again before all reports are delivered.
 */
import assert from 'node:assert/strict';
import {
  quorumDeadline,
  quorumMemory,
  quorumStatus,
  quorumReport,
  startQuorum,
  stepQuorum,
  type QuorumInput,
  type QuorumMemory,
  type QuorumSettings,
  type QuorumState,
  type QuorumStatus,
} from '../../../agent/core/quorum/quorum.ts';
import { nodeId, type NodeId } from '../../../agent/core/totem/ids.ts';

/** A part of the network. If it splits before all reports are delivered: its parts, each with the reports it gets. */
export interface Group {
  readonly nodes: readonly number[];
  readonly broken?: readonly { readonly nodes: readonly number[]; readonly heard: number }[];
}

interface Node {
  state: QuorumState;
  /** Nodes with the same mark have delivered the same messages since their last view. */
  cohort: string;
  /** The last change of the network that this node has noticed. */
  round: number;
}

export class QuorumCluster {
  readonly settings: QuorumSettings;
  readonly running = new Map<NodeId, Node>();
  private readonly disks = new Map<NodeId, QuorumMemory>();
  private goodbyes = new Map<string, NodeId[]>();
  private sequence = 0;
  round = 0;
  now = 0;

  readonly hasTree: boolean;

  constructor(settings: QuorumSettings, hasTree = false) {
    this.settings = settings;
    this.hasTree = hasTree;
    for (const node of settings.votes.keys()) this.disks.set(node, { incomplete: false, highestExpected: 0 });
  }

  start(...ids: number[]): void {
    for (const id of ids.map(nodeId)) {
      if (this.running.has(id)) continue;
      const state = startQuorum(this.settings, this.disks.get(id) ?? null, this);
      this.running.set(id, { state, cohort: `start ${id} ${this.sequence}`, round: this.round });
    }
  }
  /** Like kill -9: the node sends nothing more. */
  kill(...ids: number[]): void {
    for (const id of ids.map(nodeId)) this.running.delete(id);
  }
  wipe(id: number): void {
    this.disks.delete(nodeId(id));
  }
  /** Stops the node in order: its view gets the goodbye, except the nodes `deaf`. */
  stop(id: number, deaf: readonly number[] = []): void {
    const node = this.running.get(nodeId(id));
    if (node === undefined) return;
    this.step(nodeId(id), { kind: 'leave' });
    this.running.delete(nodeId(id));
    for (const [other, { cohort }] of this.running) {
      if (cohort !== node.cohort || deaf.includes(other)) continue;
      const heard = this.goodbyes.get(String(other)) ?? [];
      this.goodbyes.set(String(other), [...heard, nodeId(id)]);
    }
  }

  /** Splits the network into these groups. Nodes that are in no group keep their view. */
  regroup(...groups: readonly (Group | readonly number[])[]): void {
    this.round++;
    const given = groups.map((group): Group => ('nodes' in group ? group : { nodes: group }));
    for (const group of given) this.form(group);
  }

  /** Runs the timers that are due, in the order of the nodes. */
  wait(ms: number, ...only: number[]): void {
    this.now += ms;
    for (const [id, node] of this.running) {
      if (only.length > 0 && !only.includes(id)) continue;
      if (quorumDeadline(node.state) <= this.now) this.step(id, { kind: 'timer', now: this.now });
    }
  }

  /** Delivers an input to all nodes in the view of `id`. */
  order(id: number, input: QuorumInput): boolean {
    const from = this.running.get(nodeId(id));
    assert.ok(from !== undefined);
    if (!stepQuorum(from.state, input).ok) return false;
    for (const [node, { cohort }] of this.running) if (cohort === from.cohort) this.step(node, input);
    return true;
  }

  status(id: number): QuorumStatus {
    const node = this.running.get(nodeId(id));
    assert.ok(node !== undefined, `node ${id} does not run`);
    return quorumStatus(node.state);
  }
  /** The status after so long without events. Changes nothing. */
  statusAfter(id: number, ms: number): QuorumStatus {
    const node = this.running.get(nodeId(id));
    assert.ok(node !== undefined, `node ${id} does not run`);
    const next = stepQuorum(node.state, { kind: 'timer', now: this.now + ms });
    return quorumStatus(next.ok ? next.value : node.state);
  }
  quorate(...ids: number[]): boolean[] {
    return ids.map((id) => this.status(id).quorate);
  }

  /** The nodes that have formed a ring and know it, for each ring whose members are all among them. */
  settled(): NodeId[][] {
    const groups = new Map<string, NodeId[]>();
    for (const [id, { cohort, round }] of this.running)
      if (round === this.round) groups.set(cohort, [...(groups.get(cohort) ?? []), id]);
    return [...groups.values()].filter((group) => {
      const [first] = group;
      const members = first === undefined ? [] : (this.running.get(first)?.state.members ?? []);
      return members.length === group.length && members.every((id) => group.includes(id));
    });
  }
  /** Records that enough nodes have the tree of the ring of `id`. Only this node learns of it. */
  keep(id: NodeId): void {
    const ring = this.running.get(id)?.state.ring ?? null;
    if (ring !== null) this.step(id, { kind: 'kept', ring });
  }

  /** The quorate views of the nodes that know the last change. More than one is a split brain. */
  quorateViews(): string[] {
    const current = [...this.running.values()].filter(({ round }) => round === this.round);
    const rings = current.filter(({ state }) => quorumStatus(state).quorate).map(({ state }) => state.ring);
    return [...new Set(rings.map((ring) => JSON.stringify(ring)))];
  }

  private form(group: Group): void {
    const members = group.nodes.map(nodeId).filter((id) => this.running.has(id));
    const [representative] = members.toSorted((a, b) => a - b);
    if (representative === undefined) return;
    const ring = { representative, sequence: (this.sequence += 4) };
    const cohorts = new Map(members.map((id) => [id, this.running.get(id)?.cohort]));
    for (const id of members) {
      const from = members.filter((other) => cohorts.get(other) === cohorts.get(id));
      // Virtual synchrony: nodes that move together have delivered the same goodbyes.
      const left = [...new Set(from.flatMap((other) => this.goodbyes.get(String(other)) ?? []))];
      this.step(id, { kind: 'view', ring, members, from, left, now: this.now });
    }
    for (const id of members) this.goodbyes.delete(String(id));
    const words = members.flatMap((node) => {
      const state = this.running.get(node)?.state;
      const word = state === undefined ? null : quorumReport(state);
      return word === null ? [] : [{ node, word }];
    });
    const parts = group.broken ?? [{ nodes: group.nodes, heard: words.length }];
    for (const [index, part] of parts.entries()) {
      for (const id of part.nodes.map(nodeId)) {
        const node = this.running.get(id);
        if (node === undefined || !members.includes(id)) continue;
        node.cohort = `${ring.sequence} ${index}`;
        node.round = this.round;
        for (const { node: teller, word } of words.slice(0, part.heard))
          this.step(id, { kind: 'report', node: teller, report: word, now: this.now });
      }
    }
  }

  private step(id: NodeId, input: QuorumInput): void {
    const node = this.running.get(id);
    if (node === undefined) return;
    const next = stepQuorum(node.state, input);
    if (!next.ok) return;
    node.state = next.value;
    this.disks.set(id, quorumMemory(next.value));
  }
}

/** `count` nodes with one vote each. */
export const evenVotes = (count: number): ReadonlyMap<NodeId, number> =>
  new Map(Array.from({ length: count }, (_, index) => [nodeId(index + 1), 1]));
