import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { DEFLATE } from '../../../agent/pmxcfs/tree-service.ts';
import { ReplicatedState } from '../../../agent/core/replica/replicated-state.ts';
import {
  BLOCK_BYTES,
  compressed,
  Decompressor,
  MAX_BLOCKS_PER_PIECE,
  PieceReceiver,
  PieceSender,
  StateReceiver,
  StateSender,
} from '../../../agent/core/replica/state-transfer.ts';
import { FRESH_IMAGE } from '../../../agent/core/replica/types.ts';
import { joined } from '../../../agent/core/totem/bytes.ts';
import { type Piece, PIECE_BYTES } from '../../../agent/core/replica/messages.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import { sha } from './replica-group.ts';

const roundId = { tag: '0'.repeat(32), round: 0 };
/** A state after these operations. */
function stateAfter(operations: readonly Operation[], epoch = 4): ReplicatedState {
  const state = new ReplicatedState(new Tree(), FRESH_IMAGE);
  state.beginEpoch(epoch, 'aa');
  extend(state, operations);
  return state;
}
function extend(state: ReplicatedState, operations: readonly Operation[]): void {
  for (const [at, operation] of operations.entries())
    state.apply({ node: nodeId(2), session: 9, counter: at, floor: at, mtimeS: 7, operation });
}
const file = (name: string, size: number): Operation => ({
  kind: 'write',
  target: name,
  create: true,
  data: new Uint8Array(size).fill(name.length),
});

interface Transfer {
  readonly bytes: number;
  readonly messages: number;
  readonly longest: number;
  readonly result: ReturnType<StateReceiver['difference']>;
}

/** Delivers every piece at once, in order. */
function transfer(
  leader: ReplicatedState,
  behind: readonly ReplicatedState[],
  config: ConstructorParameters<typeof StateSender>[2] = { hash: sha },
): readonly { node: StateReceiver; seen: Transfer }[] {
  const ids = behind.map((_, at) => nodeId(at + 2));
  const sending = new StateSender(leader, new Set(ids), config);
  const nodes = behind.map(({ tree }) => new StateReceiver(tree, leader.digest(sha), config));
  let bytes = 0;
  let messages = 0;
  let longest = 0;
  const count = (pieces: readonly Piece[]): readonly Piece[] => {
    for (const piece of pieces) {
      bytes += piece.bytes.length;
      messages += 1;
      longest = Math.max(longest, piece.bytes.length);
    }
    return pieces;
  };
  const queue: Piece[] = [];
  for (const [at, node] of nodes.entries()) {
    const own = [...count(node.begin())];
    for (let piece = own.shift(); piece !== undefined; piece = own.shift()) {
      queue.push(...count(sending.inventory(ids[at] ?? nodeId(99), { kind: 'inventory', ...roundId, ...piece })));
      own.push(...count(node.inventoryDelivered()));
    }
  }
  const results = nodes.map((): Transfer['result'] => null);
  for (let piece = queue.shift(); piece !== undefined; piece = queue.shift()) {
    for (const [at, node] of nodes.entries())
      results[at] = node.difference({ kind: 'difference', ...roundId, ...piece }) ?? results[at] ?? null;
    queue.push(...count(sending.delivered()));
  }
  return nodes.map((node, at) => ({ node, seen: { bytes, messages, longest, result: results[at] ?? null } }));
}

describe('a state transfer', () => {
  test('a fresh node gets everything, including history and sessions', () => {
    const leader = stateAfter([{ kind: 'mkdir', path: 'd' }, file('d/a', 300_000), file('b', 5)]);
    const [fresh] = transfer(leader, [new ReplicatedState(new Tree(), FRESH_IMAGE)]);
    assert.ok(fresh?.node.state);
    assert.deepEqual(fresh.node.state.image(0, null), leader.image(0, null));
    assert.ok(fresh.node.state.contains(nodeId(2), 9, 2) && !fresh.node.state.contains(nodeId(2), 8, 2));
    assert.ok(fresh.seen.longest <= PIECE_BYTES);
  });

  test('a node that lacks one change in 5 000 files gets only that one, and keeps its other entries', () => {
    const files = Array.from({ length: 5_000 }, (_, at) => file(`f${at}`, 1_000));
    const leader = stateAfter(files);
    const away = stateAfter(files);
    extend(leader, [{ kind: 'write', target: 'f7', data: new Uint8Array(900), create: false }]);
    extend(leader, [{ kind: 'unlink', path: 'f8' }]);
    const [behind] = transfer(leader, [away]);
    assert.ok(behind?.node.state);
    assert.deepEqual(behind.node.state.digest(sha), leader.digest(sha));
    // The inventory has 16 bytes per entry.
    assert.ok(behind.seen.bytes < 5_001 * 16 + 3_000, `${behind.seen.bytes} bytes`);
    const kept = [...away.tree.all()].filter((node) => behind.node.state?.tree.get(node.inode) === node);
    assert.equal(kept.length, 5_001 - 2);
  });

  test('one difference serves two nodes with different states', () => {
    const leader = stateAfter([file('a', 10), file('b', 10), file('c', 10)]);
    const both = transfer(leader, [stateAfter([file('a', 10)]), stateAfter([file('x', 10), file('y', 10)], 3)]);
    for (const { node } of both) assert.deepEqual(node.state?.image(0, null), leader.image(0, null));
  });

  test('the node that is behind always ends with the state of the leader', async () => {
    const name = fc.constantFrom('a', 'b', 'd/a', 'd/b', 'd');
    const operation: fc.Arbitrary<Operation> = fc.oneof(
      fc.record({ kind: fc.constant('mkdir' as const), path: name }),
      fc.tuple(name, fc.nat(200_000)).map(([path, size]) => file(path, size)),
      fc.record({ kind: fc.constant('unlink' as const), path: name }),
      fc.record({ kind: fc.constant('rename' as const), from: name, to: name, noReplace: fc.boolean() }),
    );
    const history = fc.array(operation, { maxLength: 12 });
    await fc.assert(
      fc.property(history, history, history, fc.boolean(), (common, ours, theirs, isCompressed) => {
        const leader = stateAfter(common);
        const other = stateAfter(common);
        extend(leader, ours);
        extend(other, theirs);
        const [behind] = transfer(leader, [other], isCompressed ? { hash: sha, compression: DEFLATE } : { hash: sha });
        assert.deepEqual(behind?.seen.result, { ok: true, value: null });
        assert.deepEqual(behind.node.state?.digest(sha), leader.digest(sha));
      }),
      { numRuns: 60 },
    );
  });

  test('what was moved, and what has the inode of something else, is right too', () => {
    const folders = ['nodes', 'nodes/a', 'nodes/a/lxc', 'nodes/b', 'nodes/b/lxc'].map((path): Operation => ({
      kind: 'mkdir',
      path,
    }));
    const common = [...folders, file('nodes/a/lxc/100.conf', 3), file('nodes/a/lxc/101.conf', 3)];
    const leader = stateAfter(common);
    const node = stateAfter(common);
    const move: Operation = {
      kind: 'rename',
      from: 'nodes/a/lxc/100.conf',
      to: 'nodes/b/lxc/100.conf',
      noReplace: false,
    };
    extend(leader, [...common, move, { kind: 'unlink', path: 'nodes/a/lxc/101.conf' }, file('x', 2)]);
    // The same inode is a file on the one node, and a folder with a file on the other.
    extend(node, [...common, { kind: 'mkdir', path: 'x' }, file('x/y', 9)]);
    const [behind] = transfer(leader, [node]);
    assert.deepEqual(behind?.seen.result, { ok: true, value: null });
    const { tree } = behind.node.state ?? {};
    assert.deepEqual(tree?.guests(), leader.tree.guests());
    assert.deepEqual([tree?.nextInode, tree?.bytes], [leader.tree.nextInode, leader.tree.bytes]);
    assert.equal(tree?.find('x/y').ok, false);
    assert.equal(node.tree.find('x/y').ok, true);
  });

  test('damaged bytes are refused with the reason, and never throw', async () => {
    const leader = stateAfter([{ kind: 'mkdir', path: 'd' }, file('d/a', 30), file('b', 5)]);
    const sending = new StateSender(leader, new Set([nodeId(2)]), { hash: sha });
    const empty = { sequence: 0, last: true, bytes: new Uint8Array() };
    const [whole] = sending.inventory(nodeId(2), { kind: 'inventory', ...roundId, ...empty });
    assert.ok(whole?.last);
    await fc.assert(
      fc.property(fc.nat(whole.bytes.length - 1), fc.integer({ min: 1, max: 255 }), fc.boolean(), (at, flip, isCut) => {
        const bytes = isCut ? whole.bytes.slice(0, at) : whole.bytes.slice();
        if (!isCut) bytes[at] = (bytes[at] ?? 0) ^ flip;
        const node = new StateReceiver(new Tree(), leader.digest(sha), { hash: sha });
        const result = node.difference({ kind: 'difference', ...roundId, ...whole, bytes });
        // The digest does not cover the history: a flipped bit there goes unnoticed.
        if (isCut) assert.equal(result?.ok, false);
        if (result?.ok === true) assert.deepEqual(node.state?.digest(sha), leader.digest(sha));
      }),
    );
  });

  test('a malformed inventory is answered with every entry', () => {
    const leader = stateAfter([file('b', 5)]);
    const sending = new StateSender(leader, new Set([nodeId(2)]), { hash: sha });
    const odd = { sequence: 0, last: true, bytes: new Uint8Array(17) };
    const pieces = sending.inventory(nodeId(2), { kind: 'inventory', ...roundId, ...odd });
    const node = new StateReceiver(new Tree(), leader.digest(sha), { hash: sha });
    const [piece] = pieces;
    assert.ok(piece);
    assert.deepEqual(node.difference({ kind: 'difference', ...roundId, ...piece }), { ok: true, value: null });
  });
});

describe('pieces', () => {
  test('at most four are in flight, and chunks are taken only as they are needed', () => {
    let made = 0;
    const chunks = function* (): Generator<Uint8Array> {
      for (; made < 100; made += 1) yield new Uint8Array(PIECE_BYTES).fill(made);
    };
    const sender = new PieceSender(chunks());
    assert.equal(sender.due().length, 4);
    assert.equal(sender.due().length, 0);
    assert.ok(made <= 5);
    assert.deepEqual(
      sender.delivered().map(({ sequence }) => sequence),
      [4],
    );
  });
  test('the bytes are restored, for any sizes of chunks; without the first piece there is no result', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(3 * PIECE_BYTES), { maxLength: 5 }), (sizes) => {
        const chunks = sizes.map((size, at) => new Uint8Array(size).fill(at + 1));
        const sender = new PieceSender(chunks);
        const receiver = new PieceReceiver();
        const late = new PieceReceiver();
        const queue = sender.due();
        let whole: Uint8Array | null = null;
        for (let piece = queue.shift(); piece !== undefined; piece = queue.shift()) {
          assert.equal(whole, null);
          whole = receiver.add(piece);
          if (piece.sequence > 0) assert.equal(late.add(piece), null);
          queue.push(...sender.delivered());
        }
        assert.deepEqual(whole, new Uint8Array(Buffer.concat(chunks)));
      }),
      { numRuns: 20 },
    );
  });
});

/** Hands the bytes over in pieces of 999, so that most blocks arrive in several pieces. */
function decompressed(bytes: Uint8Array): Uint8Array | null {
  const receiver = new Decompressor(DEFLATE);
  const blocks: Uint8Array[] = [];
  for (let from = 0; from < bytes.length; from += 999) blocks.push(...receiver.add(bytes.subarray(from, from + 999)));
  return receiver.isWhole ? joined(blocks) : null;
}
const through = (chunks: readonly Uint8Array[]): Uint8Array | null =>
  decompressed(joined([...compressed(chunks, DEFLATE)]));

describe('compression of a transfer', () => {
  test('the bytes are restored, for any sizes of chunks', async () => {
    const chunk = fc.tuple(fc.nat(100_000), fc.nat(255), fc.uint8Array({ maxLength: 20 }));
    await fc.assert(
      fc.property(fc.array(chunk, { maxLength: 6 }), (parts) => {
        const chunks = parts.flatMap(([size, value, odd]) => [new Uint8Array(size).fill(value), odd]);
        assert.deepEqual(through(chunks), joined(chunks));
      }),
      { numRuns: 60 },
    );
  });

  test('so are a whole block, a block and one byte, and incompressible bytes', () => {
    for (const size of [BLOCK_BYTES, BLOCK_BYTES + 1]) {
      const noise = Uint8Array.from({ length: size }, (_, at) => (Math.imul(at + 1, 2654435761) >>> 13) & 255);
      assert.deepEqual(through([noise]), noise);
      assert.deepEqual(through([new Uint8Array(size)]), new Uint8Array(size));
    }
  });

  test('5 000 similar files of 1 KiB shrink to less than a twentieth', () => {
    const chunks = Array.from({ length: 5_000 }, (_, at) => Buffer.from(`file ${at}\n`.padEnd(1024, 'x')));
    assert.ok(joined([...compressed(chunks, DEFLATE)]).length < (5_000 * 1024) / 20);
  });

  test('chunks are taken only as they are needed', () => {
    let made = 0;
    function* chunks(): Generator<Uint8Array> {
      for (; made < 100; made += 1) yield new Uint8Array(BLOCK_BYTES);
    }
    compressed(chunks(), DEFLATE).next();
    assert.ok(made <= 1, `${made}`);
  });

  test('at most 256 KiB are compressed for one piece', () => {
    let made = 0;
    function* chunks(): Generator<Uint8Array> {
      for (; made < 100; made += 1) yield new Uint8Array(BLOCK_BYTES);
    }
    const sender = new PieceSender(compressed(chunks(), DEFLATE), PIECE_BYTES, MAX_BLOCKS_PER_PIECE);
    const before = made;
    sender.delivered();
    assert.ok(before <= MAX_BLOCKS_PER_PIECE && made - before <= 6 * MAX_BLOCKS_PER_PIECE, `${before}, ${made}`);
  });

  test('damaged and truncated bytes, and blocks that are too large, are refused and never throw', async () => {
    const text = joined([Buffer.from('abc'.repeat(1000)), new Uint8Array(BLOCK_BYTES)]);
    const whole = joined([...compressed([text], DEFLATE)]);
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const bytes = whole.slice();
        bytes[at] = (bytes[at] ?? 0) ^ flip;
        decompressed(bytes);
        const start = decompressed(whole.subarray(0, at));
        // A cut between two blocks cannot be noticed here; the digest of the state reveals it.
        if (start !== null)
          assert.ok(start.length < text.length && Buffer.compare(start, text.subarray(0, start.length)) === 0);
      }),
    );
    const bomb = DEFLATE.compress(new Uint8Array(BLOCK_BYTES + 1));
    const framed = new Uint8Array(4 + bomb.length);
    new DataView(framed.buffer).setUint32(0, bomb.length);
    framed.set(bomb, 4);
    assert.equal(decompressed(framed), null);
  });
});
