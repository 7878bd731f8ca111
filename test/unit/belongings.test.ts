import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { planArrival } from '../../agent/changes/join/belongings.ts';

const taken = (vmids: readonly number[], paths: readonly string[] = []) => ({
  vmids: new Set(vmids),
  has: (path: string) => paths.includes(path),
});
const targets = (paths: readonly string[], has = taken([])): Record<string, string> =>
  Object.fromEntries(planArrival(paths, has).moves.map(({ from, to }) => [from, to]));

describe('a new node brings its guests and files along', () => {
  const [first, second] = ['nodes/hp4/qemu-server/101.conf', 'nodes/hp4/lxc/102.conf'];

  test('a guest keeps its number when the cluster has none like it', () => {
    assert.deepEqual(targets([first, second], taken([100])), { [first]: first, [second]: second });
  });

  test('a guest whose number is taken gets a free one, which no other guest of the node has', () => {
    assert.deepEqual(targets([first, second], taken([100, 101])), {
      [first]: 'nodes/hp4/qemu-server/103.conf',
      [second]: second,
    });
    assert.match(planArrival([first], taken([101])).sentences.join(), /guest 101 comes along as 100.*vzdump/);
  });

  test('a file that the cluster has stays in the copy of the old tree, and is named', () => {
    const plan = planArrival(['storage.cfg', 'own.cfg'], taken([], ['storage.cfg']));
    assert.deepEqual(plan.moves, [{ from: 'own.cfg', to: 'own.cfg' }]);
    assert.deepEqual(plan.sentences, ['storage.cfg stays in the copy of the old tree: the cluster has its own']);
  });

  test('the configuration, records and keys of a former cluster do not come along', () => {
    const former = [
      'corosync.conf',
      'corosync.conf.bak',
      'ringmaster/rollout.json',
      'priv/authorized_keys',
      'priv/lock/x',
    ];
    assert.deepEqual(targets(former), {});
  });
});

test('the firewall of a guest gets its new number, and never falls to a guest of the cluster', () => {
  const paths = ['nodes/new/lxc/100.conf', 'firewall/100.fw', 'firewall/101.fw', 'firewall/102.fw'];
  assert.deepEqual(planArrival(paths, { vmids: new Set([100, 101]), has: () => false }).moves, [
    { from: 'firewall/100.fw', to: 'firewall/102.fw' },
    { from: 'nodes/new/lxc/100.conf', to: 'nodes/new/lxc/102.conf' },
  ]);
});
