/** Whose files stay when a forced quorum meets the other nodes, and what is set aside. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FRESH_IMAGE, type Quorum } from '../../../agent/core/replica/types.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { Operation } from '../../../agent/core/tree/types.ts';
import { formed, has, type Group, type SimNode } from './replica-group.ts';

class Cluster {
  readonly group: Group;

  constructor(size: number, device = 0) {
    this.group = formed(size);
    this.group.strict = false;
    this.run(1, { kind: 'mkdir', path: 'ringmaster' });
    this.setVotes(1, Array<number>(size).fill(1), device);
  }

  nodes(ids: readonly number[]): SimNode[] {
    return ids.map((id) => this.group.node(id));
  }

  /** These nodes form a ring, with this quorum if it is not the usual one. */
  ring(ids: readonly number[], quorum?: Partial<Quorum>): void {
    const { group } = this;
    const nodes = this.nodes(ids);
    for (const node of nodes) group.special.set(node, quorum ?? {});
    const rest = new Set(
      nodes.map(({ ring }) => [...(ring?.nodes ?? [])].filter((node) => !nodes.includes(node))).flat(),
    );
    group.partition([nodes, ...[...rest].map((node) => [node])], 0);
    for (const node of rest) group.special.delete(node);
    for (const node of nodes) if (node.replica === null) group.start(node);
    group.settle();
  }
  force(...ids: number[]): void {
    this.ring(ids, { quorate: true, needed: Math.floor(ids.length / 2) + 1, expected: ids.length, byHand: true });
  }
  heal(): void {
    this.ring(this.group.nodes.map(({ id }) => id));
    assert.equal(this.group.synced().length, this.group.nodes.length);
    this.group.checkAgreement();
  }
  off(...ids: number[]): void {
    for (const node of this.nodes(ids)) this.group.kill(node);
  }

  run(id: number, operation: Operation): void {
    this.group.submitOperation(this.group.node(id), operation, 'an operation');
    this.group.settle();
    assert.equal(this.group.answers.at(-1)?.errno, null);
    assert.equal(this.group.node(id).waiting.size, 0);
  }
  write(id: number, target: string, text = 'text'): void {
    this.run(id, { kind: 'write', target, data: Buffer.from(text), create: true });
  }
  setVotes(id: number, votes: readonly number[], device = 0): void {
    this.write(
      id,
      'corosync.conf',
      JSON.stringify({ nodes: votes.map((own, at) => ({ node: at + 1, votes: own })), device }),
    );
  }
  prefer(id: number, choice = 1): void {
    this.group.prefer(this.group.node(id), choice);
    this.group.settle();
  }

  /** Checks which of the files all nodes have, and which nodes have set their copy aside. */
  expect(kept: readonly string[], gone: readonly string[], aside: readonly number[]): void {
    for (const node of this.group.nodes)
      assert.deepEqual(
        [...kept, ...gone].filter((path) => has(node, path)),
        kept,
        `on node ${node.id}`,
      );
    assert.deepEqual(
      this.group.nodes.filter(({ asides }) => asides.length > 0).map(({ id }) => id),
      aside,
    );
  }
}

/** Node 1 of three has written `alone` under a forced quorum, and the others form a majority. */
function split(): Cluster {
  const cluster = new Cluster(3);
  cluster.ring([2, 3]);
  cluster.force(1);
  cluster.write(1, 'alone');
  return cluster;
}

/** Applies a write on one node only, as if the ring broke just after it was sent. */
function applyAlone({ group }: Cluster, id: number, target: string): void {
  const node = group.node(id);
  group.submitOperation(node, { kind: 'write', target, data: Uint8Array.of(1), create: true }, target);
  group.sequence(node);
  group.deliver(node);
  group.store(node, Infinity);
  node.ring?.log.pop();
  group.step(node, { kind: 'withdraw', id: [...node.waiting.keys()].at(-1) ?? 0 });
  assert.ok(has(node, target));
}

describe('a forced quorum meets the majority', () => {
  for (const restarts of [false, true]) {
    const merge = (cluster: Cluster): void => {
      if (restarts) cluster.off(1, 2, 3);
      cluster.heal();
    };
    const after = restarts ? ', after a power cut' : '';

    test(`both have changed files: the majority wins${after}`, () => {
      const cluster = split();
      cluster.write(2, 'majority');
      for (let count = 0; count < 20; count += 1) cluster.write(1, 'alone', `${count}`);
      merge(cluster);
      cluster.expect(['majority'], ['alone'], [1]);
      assert.ok(cluster.group.node(1).asides[0]?.nodes.some(({ name }) => name === 'alone'));
    });

    test(`a deletion is a change${after}`, () => {
      const cluster = new Cluster(3);
      cluster.write(1, 'old');
      cluster.ring([2, 3]);
      cluster.force(1);
      cluster.write(1, 'alone');
      cluster.run(2, { kind: 'unlink', path: 'old' });
      merge(cluster);
      cluster.expect([], ['old', 'alone'], [1]);
    });

    test(`bookkeeping, new epochs and a file that came and went do not count${after}`, () => {
      const cluster = split();
      cluster.write(2, 'probe');
      cluster.run(2, { kind: 'unlink', path: 'probe' });
      cluster.setVotes(3, [1, 1, 1]);
      for (let round = 0; round < (restarts ? 3 : 300); round += 1) cluster.ring([2, 3]);
      cluster.write(2, 'ringmaster/checkup.json');
      for (const path of ['priv', 'priv/lock', 'priv/lock/job']) cluster.run(3, { kind: 'mkdir', path });
      merge(cluster);
      cluster.expect(['alone'], [], []);
    });

    test(`a forced quorum without changes loses, and nothing is set aside${after}`, () => {
      const cluster = new Cluster(3);
      cluster.ring([2, 3]);
      cluster.force(1);
      cluster.write(1, 'ringmaster/checkup.json');
      cluster.write(2, 'majority');
      merge(cluster);
      cluster.expect(['majority'], [], []);
    });
  }

  test('the others were off, and form a majority before they meet the forced node', () => {
    const cluster = new Cluster(3);
    cluster.off(2, 3);
    cluster.force(1);
    cluster.write(1, 'first');
    cluster.off(1);
    cluster.force(1);
    cluster.write(1, 'second');
    cluster.ring([2, 3]);
    cluster.write(3, 'ringmaster/checkup.json');
    cluster.heal();
    cluster.expect(['first', 'second'], [], []);
  });

  test('a write that was in flight on the forced node does not make the majority look changed', () => {
    const cluster = new Cluster(3);
    applyAlone(cluster, 1, 'in flight');
    cluster.ring([2, 3]);
    cluster.force(1);
    cluster.write(1, 'alone');
    cluster.write(2, 'ringmaster/checkup.json');
    cluster.heal();
    cluster.expect(['alone'], [], []);
  });

  test('a change of the majority counts although the forced node has another write at the same index', () => {
    const cluster = new Cluster(3);
    applyAlone(cluster, 1, 'in flight');
    cluster.off(1);
    cluster.group.node(1).ring?.log.pop();
    applyAlone(cluster, 2, 'majority');
    cluster.ring([2, 3]);
    cluster.force(1);
    cluster.write(1, 'alone');
    cluster.heal();
    cluster.expect(['majority'], ['alone'], [1]);
  });

  test('two nodes: the last write of the node that was off does not replace the work done since', () => {
    const cluster = new Cluster(2);
    applyAlone(cluster, 2, 'in flight');
    cluster.force(1);
    cluster.write(1, 'alone');
    cluster.off(2);
    cluster.heal();
    cluster.expect(['alone'], ['in flight'], [2]);
  });

  test('a half with the vote of a QDevice is a real majority', () => {
    const cluster = new Cluster(2, 1);
    cluster.force(1);
    cluster.ring([2], { quorate: true, needed: 1 });
    cluster.write(2, 'majority');
    cluster.write(1, 'alone');
    cluster.heal();
    cluster.expect(['majority'], ['alone'], [1]);
  });

  test('a majority stays real while lowered expected votes linger', () => {
    const cluster = new Cluster(3);
    cluster.force(2, 3);
    cluster.write(2, 'majority');
    for (let round = 0; round < 9; round += 1) cluster.force(1);
    cluster.write(1, 'alone');
    cluster.heal();
    cluster.expect(['majority'], ['alone'], [1]);
  });

  for (const isChanged of [false, true])
    test(`votes that were raised in the file are a forced quorum: the majority ${isChanged ? 'wins' : 'without changes loses'}`, () => {
      const cluster = new Cluster(3);
      const raised = {
        quorate: true,
        needed: 3,
        expected: 5,
        votes: new Map([3, 1, 1].map((votes, at) => [nodeId(at + 1), votes])),
      };
      cluster.ring([1], raised);
      cluster.setVotes(1, [3, 1, 1]);
      cluster.ring([2, 3]);
      if (isChanged) cluster.write(2, 'majority');
      cluster.off(1);
      cluster.ring([1], raised);
      cluster.write(1, 'alone');
      if (!isChanged) cluster.ring([2, 3]);
      cluster.heal();
      if (isChanged) cluster.expect(['majority'], ['alone'], [1]);
      else cluster.expect(['alone'], [], []);
    });

  test('the rest of a cluster is a real majority again once the missing nodes are removed', () => {
    const cluster = new Cluster(3);
    cluster.force(1);
    cluster.setVotes(1, [1]);
    cluster.ring([1], { quorate: true, needed: 1, expected: 1, votes: new Map([[nodeId(1), 1]]) });
    const { forced, forks } = cluster.group.node(1).image.provenance ?? {};
    assert.deepEqual([forced, forks], [null, []]);
  });

  for (const what of ['deleted', 'restored'])
    test(`a forced node whose database was ${what} loses against a node that has the files`, () => {
      const cluster = new Cluster(3);
      const backup = cluster.group.node(1).image;
      cluster.write(1, 'newer');
      cluster.off(1, 2, 3);
      cluster.group.node(1).image = { ...(what === 'deleted' ? FRESH_IMAGE : backup), mayHaveLostWrites: true };
      cluster.force(1);
      // Without any file, a node takes no writes while others are absent.
      if (what === 'deleted') assert.equal(cluster.group.synced().length, 0);
      else cluster.write(1, 'alone');
      cluster.force(1);
      cluster.force(1, 2);
      cluster.heal();
      cluster.expect(['newer'], ['alone'], what === 'deleted' ? [] : [1]);
    });

  test('a restored backup does not bring back forced work', () => {
    const cluster = split();
    cluster.off(1);
    cluster.group.node(1).image = { ...cluster.group.node(1).image, mayHaveLostWrites: true };
    cluster.heal();
    cluster.expect([], ['alone'], [1]);
  });
});

describe('partial and repeated merges', () => {
  test('the forced node meets one node at a time', () => {
    const cluster = new Cluster(5);
    cluster.ring([2, 3, 4, 5]);
    cluster.force(1);
    cluster.write(1, 'alone');
    cluster.force(1, 2);
    cluster.write(2, 'pair');
    cluster.ring([3, 4, 5]);
    cluster.write(3, 'ringmaster/checkup.json');
    cluster.heal();
    cluster.expect(['alone', 'pair'], [], []);
  });

  test('a merge that breaks before the others have the forced work loses nothing', () => {
    const cluster = split();
    const { group } = cluster;
    const one = group.node(1);
    const two = group.node(2);
    const { epoch } = one.image.version;
    group.special.clear();
    group.partition([[one, two]], 0);
    while (one.image.version.epoch === epoch)
      for (const node of [two, one]) {
        group.sequence(node);
        group.deliver(node);
        group.store(node, 1);
      }
    cluster.off(1, 2);
    assert.ok(!two.image.nodes.some(({ name }) => name === 'alone'));
    cluster.ring([2, 3]);
    cluster.heal();
    cluster.expect(['alone'], [], []);
  });

  test('a late member of the forced side does not bring back a file that the majority has deleted since', () => {
    const cluster = new Cluster(5);
    cluster.force(1, 2);
    cluster.write(1, 'alone');
    cluster.off(2);
    cluster.ring([1, 3, 4]);
    cluster.run(3, { kind: 'unlink', path: 'alone' });
    cluster.heal();
    cluster.expect([], ['alone'], []);
  });

  test('forced work that a majority has stored beats a later forced quorum without it', () => {
    const cluster = split();
    cluster.ring([1, 2]);
    cluster.force(3);
    cluster.write(3, 'later');
    cluster.heal();
    cluster.expect(['alone'], ['later'], [3]);
  });

  test('of two forced sides, the one with changes wins', () => {
    for (const [busy, idle] of [
      [1, 2],
      [2, 1],
    ] as const) {
      const cluster = new Cluster(2);
      cluster.force(busy);
      cluster.write(busy, 'busy');
      for (let round = 0; round < 9; round += 1) cluster.force(idle);
      cluster.heal();
      cluster.expect(['busy'], [], []);
    }
  });

  test('of two forced sides with changes, one is set aside', () => {
    const cluster = new Cluster(2);
    cluster.force(1);
    cluster.force(2);
    cluster.write(1, 'first');
    cluster.write(2, 'second');
    cluster.heal();
    cluster.expect(['second'], ['first'], [1]);
  });
});

describe("the administrator's choice", () => {
  test('lets the forced side win, also after a power cut and one node at a time', () => {
    const cluster = split();
    cluster.prefer(1);
    cluster.write(2, 'majority');
    cluster.off(1, 2, 3);
    cluster.ring([2, 3]);
    cluster.ring([1, 2]);
    cluster.off(1);
    cluster.ring([2, 3]);
    cluster.heal();
    cluster.expect(['alone'], ['majority'], [2, 3]);
  });

  test('lets a majority without changes win, also without the node on which it was made', () => {
    const cluster = split();
    cluster.prefer(2);
    cluster.off(2);
    cluster.ring([1, 3]);
    cluster.heal();
    cluster.expect([], ['alone'], [1]);
  });

  test('needs no quorum, and the later one counts', () => {
    const cluster = split();
    cluster.write(2, 'majority');
    cluster.prefer(2, 5);
    cluster.ring([1]);
    cluster.prefer(1, 6);
    cluster.heal();
    cluster.expect(['alone'], ['majority'], [2, 3]);
  });

  test('does not decide the next split', () => {
    const cluster = split();
    cluster.prefer(1);
    cluster.heal();
    cluster.ring([2, 3]);
    cluster.force(1);
    cluster.write(1, 'again');
    cluster.write(2, 'majority');
    cluster.heal();
    cluster.expect(['alone', 'majority'], ['again'], [1]);
  });
});

describe('with members of an older release', () => {
  function downgrade(cluster: Cluster, isOlder: boolean, ...ids: number[]): void {
    cluster.off(...ids);
    for (const node of cluster.nodes(ids)) node.isOlder = isOlder;
  }

  test('all members follow the older rule: the forced side wins, and the rest is set aside', () => {
    const cluster = split();
    cluster.write(2, 'majority');
    downgrade(cluster, true, 3);
    cluster.heal();
    cluster.expect(['alone'], ['majority'], [2, 3]);
  });

  test('a choice that they could not pass on does not outweigh their later writes', () => {
    const cluster = new Cluster(3);
    downgrade(cluster, true, 2, 3);
    cluster.prefer(1);
    cluster.heal();
    cluster.off(1);
    cluster.ring([2, 3]);
    cluster.write(2, 'majority');
    downgrade(cluster, false, 2, 3);
    cluster.heal();
    cluster.expect(['majority'], [], []);
  });

  test('the record of a forced quorum is void once an older release has used the database', () => {
    const cluster = split();
    downgrade(cluster, true, 1);
    cluster.ring([1, 2]);
    cluster.write(1, 'majority');
    cluster.ring([1, 3]);
    cluster.write(1, 'latest');
    downgrade(cluster, false, 1);
    cluster.ring([1, 2]);
    cluster.heal();
    cluster.expect(['alone', 'majority', 'latest'], [], []);
  });
});
