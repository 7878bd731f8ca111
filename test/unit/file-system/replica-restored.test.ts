/** The vote of a replica with a restored or missing database cannot prove which writes were committed. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FRESH_IMAGE, type ReplicaImage } from '../../../agent/core/replica/types.ts';
import { Group, type SimNode } from './replica-group.ts';

const NEW_DATABASE: ReplicaImage = { ...FRESH_IMAGE, mayHaveLostWrites: true };

function formed(size: number): Group {
  const group = new Group(size);
  for (const node of group.nodes) group.start(node);
  group.heal();
  return group;
}
const has = (node: SimNode, path: string): boolean => node.replica?.tree.find(path).ok === true;
const last = (group: Group): string => group.answers.at(-1)?.errno ?? 'ok';
const reason = (node: SimNode): string => {
  const writability = node.replica?.status().writability;
  return writability?.kind === 'read-only' ? writability.reason : 'writable';
};

/** Nodes 1 and 2 acknowledge a write while node 3 is away. Then the database of node 1 is replaced by `image`. */
function withLostWrite(image: (node: SimNode) => ReplicaImage): { group: Group; path: string } {
  const group = formed(3);
  const one = group.node(1);
  const two = group.node(2);
  const three = group.node(3);
  const old = image(one);
  group.partition([[one, two], [three]], 0);
  group.settle();
  const path = group.submit(one);
  group.settle();
  assert.equal(last(group), 'ok');
  group.kill(one);
  one.image = old;
  return { group, path };
}

describe('a replica that may have lost writes', () => {
  for (const [what, image] of [
    ['a backup', (node: SimNode): ReplicaImage => ({ ...node.image, mayHaveLostWrites: true })],
    ['a new database', (): ReplicaImage => NEW_DATABASE],
  ] as const) {
    test(`with ${what} and a node that was away nothing is written; with the third node the acknowledged write is back`, () => {
      const { group, path } = withLostWrite(image);
      const one = group.node(1);
      const two = group.node(2);
      const three = group.node(3);
      group.start(one);
      group.partition([[one, three], [two]], 0);
      group.settle();
      assert.equal(group.synced().length, 0);
      assert.match(
        reason(three),
        /^Node 1 may have lost writes.*when all nodes are online, or when enough nodes that were not restored are online\.$/,
      );
      group.submit(three);
      group.settle();
      assert.equal(last(group), 'EACCES', 'refused at once');
      group.heal();
      for (const node of group.nodes) assert.ok(has(node, path), `node ${node.id}`);
      group.checkHealed();
      assert.equal(one.image.mayHaveLostWrites, undefined, 'the flag is cleared');
    });
  }

  test('it adopts the state of the other members, and its vote counts again', () => {
    const { group, path } = withLostWrite(() => NEW_DATABASE);
    const one = group.node(1);
    const two = group.node(2);
    const three = group.node(3);
    group.start(one);
    group.heal();
    assert.ok(has(one, path));
    group.partition([[one, three], [two]], 0);
    group.settle();
    group.submit(three);
    group.settle();
    assert.equal(last(group), 'ok');
    group.heal();
    group.checkHealed();
  });

  test('a 2-node cluster continues after one disk was lost, because all nodes are present', () => {
    const group = formed(2);
    const path = group.submit(group.node(2));
    group.settle();
    group.kill(group.node(1));
    group.node(1).image = NEW_DATABASE;
    group.start(group.node(1));
    group.heal();
    assert.ok(has(group.node(1), path));
    group.checkHealed();
  });

  test('a restored cluster continues with the restored state when all nodes are present, not before', () => {
    const group = formed(3);
    const kept = group.submit(group.node(1));
    group.settle();
    const backup = group.node(2).image;
    const given = group.submit(group.node(1));
    group.settle();
    for (const node of group.nodes) group.kill(node);
    for (const node of group.nodes) node.image = node.id === 2 ? { ...backup, mayHaveLostWrites: true } : NEW_DATABASE;
    group.start(group.node(1));
    group.start(group.node(2));
    group.settle();
    assert.equal(group.synced().length, 0);
    group.start(group.node(3));
    group.heal();
    for (const node of group.nodes) {
      assert.ok(has(node, kept));
      assert.ok(!has(node, given), 'later writes are gone after a restore');
    }
    group.checkAgreement();
  });

  test('a wiped node that is forced to run alone stays read-only, so its empty tree replaces nothing', () => {
    const { group, path } = withLostWrite(() => NEW_DATABASE);
    const one = group.node(1);
    for (const id of [2, 3]) group.kill(group.node(id));
    group.strict = false;
    group.special.set(one, { quorate: true, needed: 1, expected: 1, byHand: true });
    group.start(one);
    group.partition([[one]], 0);
    group.settle();
    assert.match(reason(one), /no online node has the files.*pmxcfs restore FILE/);
    group.special.clear();
    for (const id of [2, 3]) group.start(group.node(id));
    group.heal();
    for (const node of group.nodes) assert.ok(has(node, path), `node ${node.id}`);
  });

  test('the administrator can lower the expected votes to continue with the present nodes', () => {
    const { group } = withLostWrite(() => NEW_DATABASE);
    const one = group.node(1);
    const two = group.node(2);
    const three = group.node(3);
    group.strict = false;
    group.start(one);
    group.partition([[one, three], [two]], 0);
    group.settle();
    group.needed = 1;
    for (const node of [one, three]) {
      group.hearQuorum(node);
      group.sequence(node);
    }
    group.settle();
    assert.deepEqual(reason(three), 'writable');
  });
});
