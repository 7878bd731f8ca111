/** Tests how nodes forward packets for each other, and how they choose the path. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { nodeId, type NodeId } from '../../../agent/core/totem/ids.ts';
import {
  CARRIED_OVERHEAD,
  decodeHelp,
  encodeCarried,
  encodeDistances,
  targetsThatFit,
} from '../../../agent/core/totem/links/carried.ts';
import { Detours } from '../../../agent/core/totem/links/detours.ts';

const node = fc.integer({ min: 1, max: 0xffffffff }).map(nodeId);
const hops = fc.integer({ min: 0, max: 255 });
const carried = fc.record({ hops, origin: node, targets: fc.array(node), payload: fc.uint8Array({ maxLength: 200 }) });
const distance = fc.record({ node, hops, through: fc.option(node) }, { noNullPrototype: true });
const distances = fc.record({ asks: fc.boolean(), payload: fc.nat(0xffff), list: fc.array(distance) });

describe('packets for other nodes', () => {
  test('are decoded as they were encoded', async () => {
    await fc.assert(
      fc.property(carried, distances, (one, two) => {
        const read = decodeHelp(encodeCarried(one));
        assert.ok(read?.kind === 'carried');
        assert.deepEqual(
          { ...read, payload: [...read.payload] },
          { kind: 'carried', ...one, payload: [...one.payload] },
        );
        assert.deepEqual(decodeHelp(encodeDistances(two)), { kind: 'distances', ...two });
      }),
    );
  });

  test('random bytes after each head never throw', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 15 }), fc.uint8Array({ maxLength: 80 }), (head, bytes) => {
        decodeHelp(Uint8Array.of(head, ...bytes));
      }),
      { numRuns: 5_000 },
    );
  });

  test('as many nodes share a packet as fit beside the payload, and always one', () => {
    const bytes = (targets: number): number =>
      encodeCarried({
        hops: 1,
        origin: nodeId(1),
        targets: Array<NodeId>(targets).fill(nodeId(2)),
        payload: new Uint8Array(100),
      }).length;
    assert.equal(bytes(1), 100 + CARRIED_OVERHEAD);
    const fitting = targetsThatFit(100, 150);
    assert.ok(bytes(fitting) <= 150 && bytes(fitting + 1) > 150);
    assert.equal(targetsThatFit(1000, 150), 1);
  });
});

/** Calculates the detours of a few nodes that tell each other their distances at once. */
class Network {
  now = 0;
  readonly nodes: readonly NodeId[];
  readonly #detours: ReadonlyMap<NodeId, Detours>;

  constructor(count: number) {
    this.nodes = Array.from({ length: count }, (_, index) => nodeId(index + 1));
    this.#detours = new Map(this.nodes.map((self) => [self, new Detours(self, this.#others(self))]));
  }

  of(id: number): Detours {
    const found = this.#detours.get(nodeId(id));
    assert.ok(found);
    return found;
  }

  /** Connects only these pairs directly. Runs until all nodes have told each other everything. */
  join(...pairs: (readonly [number, number])[]): void {
    for (const self of this.nodes) {
      const near = pairs.flatMap(([a, b]) => (a === self ? [nodeId(b)] : b === self ? [nodeId(a)] : []));
      this.of(self).configure(this.#others(self), new Set(near), this.now);
    }
    for (const end = this.now + 2_000; this.now < end; this.now += 10) {
      for (const self of this.nodes) {
        if (this.of(self).due() > this.now) continue;
        const news = this.of(self).tell(1000 + self, this.now);
        for (const to of news?.to ?? []) if (news !== null) this.of(to).hear(self, news.distances, this.now);
      }
    }
  }

  #others(self: NodeId): NodeId[] {
    return this.nodes.filter((other) => other !== self);
  }
}

describe('detours', () => {
  test('lead through the node that both reach, and take its packet size', () => {
    const network = new Network(3);
    network.join([1, 2], [1, 3]);
    assert.equal(network.of(2).next(nodeId(3)), 1);
    assert.equal(network.of(2).payload, 1001);
    assert.deepEqual(network.of(1).all(), [{ from: 2, to: 3, through: 1 }]);
    network.join([1, 2], [1, 3], [2, 3]);
    assert.equal(network.of(2).isNeeded(nodeId(3)), false);
    assert.deepEqual(network.of(1).all(), []);
  });

  test('take the shortest way, and another one when that is excluded', () => {
    const network = new Network(5);
    network.join([1, 2], [2, 5], [1, 3], [3, 4], [4, 5]);
    assert.equal(network.of(1).next(nodeId(5)), 2);
    assert.equal(
      network.of(1).next(nodeId(5), [nodeId(2)]),
      null,
      'a longer way is found when the shorter one is gone',
    );
    network.join([1, 3], [3, 4], [4, 5]);
    assert.equal(network.of(1).next(nodeId(5)), 3);
  });

  test('to a node that is gone end, also where nodes tell each other of ways in a circle', () => {
    const network = new Network(5);
    network.join([1, 2], [2, 3], [3, 4], [4, 1], [4, 5]);
    assert.equal(network.of(2).isNeeded(nodeId(5)), true);
    network.join([1, 2], [2, 3], [3, 4], [4, 1]);
    for (const id of [1, 2, 3, 4]) assert.equal(network.of(id).next(nodeId(5)), null);
  });
});
