/** Records what a ring sends while one node writes without a pause, and after that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BUNDLE_MS, FIRST_UNBUNDLED } from '../../../agent/core/totem/bundles.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { Ring } from '../../../agent/core/totem/ring.ts';
import type { RingInput } from '../../../agent/core/totem/ring-types.ts';

const TIMEOUTS = { token: 805, retransmit: 67, hold: 160, join: 50, consensus: 322, merge: 200 };
const nodesOf = (count: number) => Array.from({ length: count }, (_, at) => nodeId(at + 1));
const TICK_MS = 0.25;

/** Simulates a ring of `size` nodes. Its network delivers every packet after one tick. */
class Cluster {
  now = 0;
  /** Packets that were sent a second time. */
  repeated = 0;
  /** Maps a node's id to the number of packets that the node has received. */
  readonly received = new Map<number, number>();
  /** By node, when it has delivered each message. */
  readonly delivered: ReadonlyMap<number, number[]>;
  /** When each message was multicast. */
  readonly sent: number[] = [];
  readonly #rings: ReadonlyMap<number, Ring>;
  #underWay: { readonly to: number; readonly bytes: Uint8Array }[] = [];

  constructor({ patient = false, size = 3 } = {}) {
    const peers = nodesOf(size);
    this.delivered = new Map(peers.map((node) => [node, []]));
    const config = { clusterName: 'prod', peers, timeouts: TIMEOUTS, datagram: 1400, window: 64, patient };
    this.#rings = new Map(peers.map((self) => [self, new Ring({ ...config, self, sequence: 0, version: 1 })]));
    for (const node of peers) this.step(node, { kind: 'start' });
    this.wait(2_000);
    this.repeated = 0;
    this.received.clear();
  }

  step(node: number, input: RingInput): void {
    for (const effect of this.#rings.get(node)?.step(input, this.now) ?? []) {
      if (effect.kind === 'deliver') this.delivered.get(node)?.push(this.now);
      if (effect.kind !== 'send') continue;
      if (effect.again) this.repeated += 1;
      for (const to of effect.to) this.#underWay.push({ to, bytes: effect.packet });
    }
  }

  wait(ms: number): void {
    for (const end = this.now + ms; this.now < end;) {
      this.now += TICK_MS;
      const arriving = this.#underWay;
      this.#underWay = [];
      for (const { to, bytes } of arriving) {
        this.received.set(to, (this.received.get(to) ?? 0) + 1);
        this.step(to, { kind: 'packet', bytes });
      }
      for (const [node, ring] of this.#rings) if (ring.deadline() <= this.now) this.step(node, { kind: 'timer' });
    }
  }

  write(node: number, messages: number, pauseMs: number): void {
    for (let count = 0; count < messages; count += 1) {
      this.sent.push(this.now);
      this.step(node, { kind: 'multicast', payload: new Uint8Array(200), safe: false });
      this.wait(pauseMs);
    }
  }

  /** For each message, how much later than its sender this node has delivered it. */
  lags(node: number, sender: number): number[] {
    const here = this.delivered.get(node) ?? [];
    const there = this.delivered.get(sender) ?? [];
    assert.equal(here.length, this.sent.length);
    return here.map((at, index) => at - (there[index] ?? NaN));
  }
}

for (const [writer, awaited, other] of [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
] as const) {
  test(`in a long row of node ${writer}, the member that it does not wait for gets bundles, and asks for nothing`, () => {
    const cluster = new Cluster();
    cluster.step(writer, { kind: 'awaits', members: [nodeId(awaited)] });
    cluster.write(writer, 300, 1);
    cluster.wait(5);
    assert.equal(Math.max(...cluster.lags(awaited, writer)), TICK_MS);
    const lags = cluster.lags(other, writer);
    assert.equal(Math.max(...lags.slice(0, FIRST_UNBUNDLED)), TICK_MS);
    assert.equal(Math.max(...lags), BUNDLE_MS + TICK_MS);
    assert.ok(new Set(cluster.delivered.get(other)).size < 75, 'it wakes up for every fourth message at most');
    assert.equal(cluster.repeated, 0);
  });
}

test('among 16 nodes the token stays through writes of 20 ms, and the last bundle waits for 30 ms', () => {
  const writer = 2;
  const writes = 200;
  const cluster = new Cluster({ size: 16 });
  cluster.step(writer, { kind: 'awaits', members: nodesOf(10).slice(writer) });
  cluster.write(writer, writes, 20);
  // The writer receives only the token, so its packets count the rotations.
  const rotations = cluster.received.get(writer) ?? 0;
  assert.ok(rotations > 0 && rotations < writes / 5, `${rotations} rotations`);
  cluster.wait(10 + 2 * TICK_MS);
  assert.equal(cluster.delivered.get(16)?.length, writes);
  assert.equal(cluster.repeated, 0);
});

test('one slow write does not end a row, and a long pause does', () => {
  for (const [pauseMs, isRow] of [
    [6, true],
    [100, false],
  ] as const) {
    const cluster = new Cluster();
    cluster.step(1, { kind: 'awaits', members: [nodeId(2)] });
    cluster.write(1, 30, 1);
    cluster.wait(pauseMs);
    cluster.write(1, 10, 1);
    cluster.wait(5);
    const lags = cluster.lags(3, 1).slice(30);
    assert.equal(lags[0], TICK_MS);
    assert.equal(Math.max(...lags) > TICK_MS, isRow, `after ${pauseMs} ms`);
  }
});

test('a member that gets bundles has all earlier messages as soon as it sends one itself', () => {
  const cluster = new Cluster();
  cluster.step(2, { kind: 'awaits', members: [nodeId(1)] });
  cluster.write(2, 25, 1);
  assert.ok((cluster.delivered.get(3)?.length ?? 0) < 25);
  cluster.write(3, 1, 4 * TICK_MS);
  assert.equal(cluster.delivered.get(3)?.length, 26);
});

for (const [what, awaited, pauseMs, patient] of [
  ['with pauses between the messages', [2], 5, false],
  ['when all members are waited for', [2, 3], 1, false],
  ['where packets may go by multicast', [2], 1, true],
] as const) {
  test(`nothing is kept back ${what}`, () => {
    const cluster = new Cluster({ patient });
    cluster.step(1, { kind: 'awaits', members: awaited.map(nodeId) });
    cluster.write(1, 100, pauseMs);
    assert.equal(Math.max(...cluster.lags(3, 1)), TICK_MS);
  });
}

test('no node takes the token for lost when it comes to rest after a message', () => {
  for (const node of nodesOf(3)) {
    const cluster = new Cluster();
    cluster.write(node, 3, 1_000);
    assert.equal(cluster.repeated, 0);
  }
});
