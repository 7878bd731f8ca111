/** Tests which facts `pvecm may-stop` reads on a node: guests, disks, memory of the other nodes, and open changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readStopFacts } from '../../../agent/cli/health/pvecm-may-stop.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { ownStorages } from '../../../agent/core/guests/storages/own-storages.ts';
import { publishGuests, runningSince } from '../../../agent/guests/reports/published-guests.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { memoryNode } from '../members/memory-node.ts';

const GIB = 1024 ** 3;
const measured = (name: string, freeGib: number): string =>
  `pve2-node/${name}:5000::1789000000:0.1:4:0.05:0:${16 * GIB}:${(16 - freeGib) * GIB}:0:0:9:1:7:7\n`;

test('the answer follows from the files of the tree', async () => {
  const node = memoryNode('pve1');
  const nodes = [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `pve${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${id}` }],
  }));
  node.conf = newConf({ clusterName: 'c', transport: 'udpu', secauth: 'on', nodes });
  Object.assign(node.running, { engine: true });
  node.others = [2, 3];
  const vm = (more: string): string => `memory: 4096\nscsi0: ${more}\n`;
  node.tree = new Map([
    ['nodes/pve2/qemu-server/101.conf', `name: web\n${vm('nas:101/a.qcow2')}`],
    ['nodes/pve2/qemu-server/102.conf', `name: db\n${vm('local:102/a.qcow2')}`],
    ['nodes/pve2/qemu-server/103.conf', `name: old\n${vm('nas:103/a.qcow2')}`],
    ['nodes/pve2/qemu-server/900.conf', `name: golden\ntemplate: 1\n${vm('local:900/a.qcow2')}`],
    ['nodes/pve1/qemu-server/104.conf', `name: other\n${vm('local:104/a.qcow2')}`],
    ['storage.cfg', 'nfs: nas\n\tserver 10.0.0.9\n\texport /srv\n'],
    ['.rrd', measured('pve1', 3) + measured('pve2', 1) + measured('pve3', 6)],
  ]);
  const running = { state: 'running' as const, sinceMs: 1 };
  await publishGuests(node.ports.tree, 'pve2', (published) => ({
    ...published,
    guests: { 101: running, 102: running },
  }));

  const say = async (): Promise<string> => {
    const status = node.ports.engine.status() ?? assert.fail('the node is in no cluster');
    const tree = await node.ports.tree.status();
    const state = { status, tree: tree && { ...tree, synced: true }, trouble: null, unusedDatabase: null };
    const wanted = status.members.find(({ name }) => name === 'pve2') ?? assert.fail('there is no pve2');
    return describeStopAnswer(
      mayStop(
        ...(await readStopFacts(node.ports, { ...state, findings: [], guestsWaiting: null, waysOut: [] }, [wanted])),
      ),
    );
  };
  assert.equal(
    await say(),
    `Yes, but 2 guests stop.
  web (101) and db (102) stop with pve2.
  The other nodes do not have enough memory for db (102).
  Only pve2 has the disks of db (102): no other node can start it until pve2 is back.
  Without pve2, the other nodes keep quorum: 2 of 3 votes, 2 needed.
  Until pve2 is back, the cluster cannot tolerate another node failure.
`,
  );
  // Both were started with 2 GiB, and the 4 GiB of their files wait for a restart.
  const smaller = runningSince(1, 'memory: 2048\n');
  await publishGuests(node.ports.tree, 'pve2', (published) => ({
    ...published,
    guests: { 101: smaller, 102: smaller },
  }));
  assert.match(await say(), /The other nodes have enough memory for them/);
  // pmxcfs of pve3 does not run, so that node writes no measurements.
  node.tree.set('.rrd', measured('pve1', 3) + measured('pve2', 1));
  assert.match(await say(), /^No: \/etc\/pve is not working on pve3\.\n/);
});

test('a disk is bound to its node unless every node sees its storage', () => {
  const storages = readStorages(
    'cephfs: ceph\n\nlvmthin: fast\n\tthinpool data\n\ndir: mirror\n\tpath /srv\n\tshared 1\n\nnfs: one\n\tserver a\n\texport /b\n\tnodes pve1\n',
  );
  const own = (text: string): string => ownStorages(readGuest(text), 'vm', storages).join(' ');
  assert.equal(own('scsi0: ceph:vm-1-disk-0\nscsi1: mirror:1/a.raw\nide2: local:iso/a.iso,media=cdrom\n'), '');
  assert.equal(own('scsi0: fast:vm-1-disk-0\nscsi1: fast:vm-1-disk-1\nefidisk0: one:1/a.raw\n'), 'fast one');
  assert.equal(own('scsi0: /dev/sdb\nunused0: fast:vm-1-disk-3\n'), '/dev/sdb');
  assert.equal(own('scsi0: ceph:a\n[before]\nscsi0: fast:b\n'), '');
});
