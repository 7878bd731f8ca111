import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bringBelongings, planArrival } from '../../agent/changes/join/belongings.ts';
import { memoryNode } from './memory-node.ts';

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

  test('a guest stays behind when the cluster runs it from the same shared disk, and not for a local disk of that name', async () => {
    const node = memoryNode('hp4');
    const conf = (storage: string, vmid: number): string =>
      `scsi0: ${storage}:${vmid}/vm-${vmid}-disk-0.raw\nide2: nas:iso/debian.iso,media=cdrom\n`;
    node.tree = new Map([
      ['storage.cfg', 'nfs: nas\n\tserver 10.0.0.9\n\texport /srv\n\tpath /mnt/pve/nas\n'],
      ['nodes/hp1/qemu-server/100.conf', conf('nas', 100)],
      ['nodes/hp1/qemu-server/101.conf', conf('local', 101)],
    ]);
    const said = await bringBelongings(node.ports.tree, [
      { path: 'nodes/hp4/qemu-server/100.conf', contents: btoa(conf('nas', 100)) },
      { path: 'nodes/hp4/qemu-server/101.conf', contents: btoa(conf('local', 101)) },
    ]);
    assert.match(
      said.join('\n'),
      /100\.conf stays in the copy .* nas:100\/vm-100-disk-0\.raw\nguest 101 comes along as 102/,
    );
    assert.deepEqual(
      [...node.tree.keys()].filter((path) => /hp4.*conf$/.test(path)),
      ['nodes/hp4/qemu-server/102.conf'],
    );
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
