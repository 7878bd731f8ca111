/** A cluster keeps its id, and two clusters with one name stay apart. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClusterIds, type SeenCluster } from '../../../electron/host/fleet/cluster-ids.ts';

const makeFolder = () => mkdtempDisposableSync(join(tmpdir(), 'ringmaster-ids-'));
const open = (directory: string, isWritable = true) => new ClusterIds({ directory, isWritable, warn: assert.fail });

/** The hosts of `site` report the nodes with these numbers in the subnet `net`. */
const prod = (site: string, net: number, numbers = [1, 2, 3], reporting = numbers): SeenCluster => ({
  key: 'prod',
  nodes: numbers.map((number) => `${number}@10.${net}.0.${number}`),
  hosts: reporting.map((number) => `${site}${number}`),
  isCertain: true,
});

test('two clusters with one name keep their ids after a restart, whichever connects first', () => {
  using folder = makeFolder();
  const [first, second] = open(folder.path).assign([prod('a', 1), prod('b', 2)]);
  assert.deepEqual([first, second], ['prod', 'prod~1@10.2.0.1']);
  assert.deepEqual(open(folder.path).assign([prod('b', 2, [1, 2, 3], [2])]), [second]);
  assert.deepEqual(open(folder.path).assign([prod('b', 2), prod('a', 1)]), [second, first]);
  assert.deepEqual(open(folder.path, false).assign([prod('command', 2)]), [second]);
  assert.deepEqual(open(folder.path).assign([{ ...prod('b', 2, [], [3]), isCertain: false }]), [second]);
});

test('the id survives the replacement of every node, and a change of all addresses while the app is closed', () => {
  using folder = makeFolder();
  const [, id] = open(folder.path).assign([prod('a', 1), prod('b', 2)]);
  for (const seen of [prod('b', 2, [2, 3, 4]), prod('b', 2, [4, 5]), prod('b', 2, [5, 6]), prod('b', 9, [5, 6], [6])])
    assert.deepEqual(open(folder.path).assign([seen]), [id]);
});

test('after a split brain in which each side has removed the other, the reunited cluster has its old id', () => {
  using folder = makeFolder();
  const ids = open(folder.path);
  ids.assign([prod('a', 1)]);
  assert.deepEqual(ids.assign([prod('a', 1, [3]), prod('a', 1, [1, 2])]), ['prod~3@10.1.0.3', 'prod']);
  assert.deepEqual(open(folder.path).assign([prod('a', 1)]), ['prod']);
});

test('a node that has moved to the other cluster of that name does not take the id along', () => {
  using folder = makeFolder();
  const [first, second] = open(folder.path).assign([prod('a', 1), prod('b', 2)]);
  assert.deepEqual(open(folder.path).assign([{ ...prod('b', 2, [1, 2, 3, 4]), hosts: ['a3'] }]), [second]);
  assert.deepEqual(open(folder.path).assign([prod('a', 1, [1, 2])]), [first]);
});

test('two processes that run at once give no id twice, and agree on each', () => {
  using folder = makeFolder();
  const app = open(folder.path);
  const command = open(folder.path);
  const watch = open(folder.path, false);
  assert.deepEqual(app.assign([prod('a', 1)]), ['prod']);
  const [second] = command.assign([prod('command', 2)]);
  assert.deepEqual(app.assign([prod('a', 1), prod('b', 2)]), ['prod', second]);
  assert.deepEqual(watch.assign([prod('watch', 2)]), [second]);
});

test('a command that only reads, and the demo, leave no file', () => {
  using folder = makeFolder();
  open(folder.path, false).assign([prod('a', 1)]);
  open(folder.path).assign([{ ...prod('a', 1), key: 'demo-0a1b2c:prod' }]);
  assert.deepEqual(readdirSync(folder.path), []);
});

test('a file that cannot be saved gives one warning, and the ids still work', () => {
  using folder = makeFolder();
  mkdirSync(join(folder.path, 'clusters.json'));
  const warnings: string[] = [];
  const ids = new ClusterIds({ directory: folder.path, isWritable: true, warn: (text) => warnings.push(text) });
  assert.deepEqual([ids.assign([prod('a', 1)]), ids.assign([prod('a', 1)])], [['prod'], ['prod']]);
  assert.match(warnings.join('\n'), /^\S+clusters\.json could not be saved[^\n]*$/);
});
