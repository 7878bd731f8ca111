import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { bringBelongings, planArrival, previewArrival } from '../../../agent/changes/join/belongings.ts';
import { recordOfNumber } from '../../../agent/guests/backup/whose-backup.ts';
import { memoryNode } from './memory-node.ts';

const taken = (vmids: readonly number[], paths: readonly string[] = []) => ({
  vmids: new Set(vmids),
  numbers: { range: '', taken: vmids },
  has: (path: string) => paths.includes(path),
});
const targets = (paths: readonly string[], has = taken([])): Record<string, string> =>
  Object.fromEntries(planArrival(paths, has).moves.map(({ from, to }) => [from, to]));

describe('a new node brings its guests and files along', () => {
  const first = 'nodes/hp4/qemu-server/101.conf';
  const second = 'nodes/hp4/lxc/102.conf';

  test('a guest keeps its number when the cluster has none like it', () => {
    assert.deepEqual(targets([first, second], taken([100])), { [first]: first, [second]: second });
  });

  test('a guest whose number is taken gets a free one, which no other guest of the node has', () => {
    assert.deepEqual(targets([first, second], taken([100, 101])), {
      [first]: 'nodes/hp4/qemu-server/103.conf',
      [second]: second,
    });
    assert.match(planArrival([first], taken([101])).sentences.join(), /guest 101 is imported as 100.*vzdump/);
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
    const files = [
      { path: 'nodes/hp4/qemu-server/100.conf', contents: btoa(conf('nas', 100)) },
      { path: 'nodes/hp4/qemu-server/101.conf', contents: btoa(conf('local', 101)) },
    ];
    const preview = await previewArrival(
      node.ports,
      files.map(({ path }) => path),
      { files, numbers: [] },
    );
    const said = await bringBelongings(node.ports, files);
    assert.deepEqual(preview, said);
    assert.match(
      said.join('\n'),
      /100\.conf remains in the backup .* nas:100\/vm-100-disk-0\.raw\nguest 101 is imported as 102/,
    );
    assert.deepEqual(
      [...node.tree.keys()].filter((path) => /hp4.*conf$/.test(path)),
      ['nodes/hp4/qemu-server/102.conf'],
    );
  });

  test('the new number is free in the archive and on the new node, and lies in the range of next-id', async () => {
    const node = memoryNode('hp1');
    node.tree = new Map([
      ['datacenter.cfg', 'next-id: lower=200\n'],
      ['nodes/hp1/qemu-server/101.conf', ''],
      ['priv/ringmaster/removed/hp2/lxc/200.conf', ''],
    ]);
    const files = [{ path: first, contents: btoa('scsi0: local:201/vm-201-disk-0.raw\n') }];
    const preview = async (): Promise<string> =>
      (await previewArrival(node.ports, [first], { files, numbers: [202] })).join();
    assert.match(await preview(), /^guest 101 is imported as 203,/);
    node.tree.set('datacenter.cfg', 'next-id: lowr=200\n');
    assert.match(await preview(), /^guest 101 is imported as 100,/);
  });

  test("the cluster's retention settings do not apply to the backups that a guest has already", async () => {
    for (const [path, text, isKept] of [
      ['storage.cfg', 'dir: local\n\tpath /var/lib/vz\n\tprune-backups keep-last=1\n', true],
      ['jobs.cfg', 'vzdump: all\n\tschedule 02:00\n\tall 1\n\tmaxfiles 2\n', true],
      ['storage.cfg', 'dir: local\n\tpath /var/lib/vz\n\tprune-backups keep-all=1\n', false],
    ] as const) {
      const node = memoryNode('hp4');
      node.tree = new Map([[path, text]]);
      const said = await bringBelongings(node.ports, [{ path: first, contents: '' }]);
      const isRecorded = node.tree.get(recordOfNumber(101))?.includes('"isImport":true') === true;
      assert.deepEqual([said.join().includes('do not prune the existing backups'), isRecorded], [isKept, isKept], text);
    }
  });

  test('a guest whose file cannot be written is not said to come along', async () => {
    const node = memoryNode('hp4');
    node.failing.add(`write ${first}`);
    assert.deepEqual(
      await bringBelongings(
        node.ports,
        [first, second].map((path) => ({ path, contents: '' })),
      ),
      [
        'guest 102 is imported',
        `${first} remains in the backup of the previous /etc/pve: Error: write ${first} failed`,
      ],
    );
  });

  test('a file that the cluster has remains in the backup of the previous /etc/pve, and is named', () => {
    const plan = planArrival(['storage.cfg', 'own.cfg'], taken([], ['storage.cfg']));
    assert.deepEqual(plan.moves, [{ from: 'own.cfg', to: 'own.cfg' }]);
    assert.deepEqual(plan.sentences, [
      'storage.cfg remains in the backup of the previous /etc/pve: the cluster has its own version of this file',
    ]);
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
  assert.deepEqual(planArrival(paths, taken([100, 101])).moves, [
    { from: 'firewall/100.fw', to: 'firewall/102.fw' },
    { from: 'nodes/new/lxc/100.conf', to: 'nodes/new/lxc/102.conf' },
  ]);
});
