/** Nodes leave their cluster: running, dead, the last but one, and all of them. On both engines. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { RemovedNode } from '../../../agent/rollout/news/removed-nodes.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const ALONE = 'test ! -e /etc/corosync/corosync.conf && touch /etc/pve/own';
/** Runs `pvecm leave` and interrupts it too late to cancel: the node writes left-cluster.json just before it stops its engine. */
const INTERRUPTED_LEAVE = `pvecm leave --yes & pid=$!
while kill -0 $pid && [ ! -e /var/lib/ringmaster/left-cluster.json ]; do sleep 0.05; done
kill $pid; wait $pid`;

function removal(engine: EngineKind): void {
  const lab = new LabNodes();
  let address = '';
  const key = (node: string): string => lab.run(node, 'sha256sum < /etc/corosync/authkey');
  const write = (node: string): number | null => lab.on(node, 'echo x > /etc/pve/x').code;
  const memberIds = (node: string): number[] =>
    (lab.status(node)?.members ?? []).filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId);

  before(async () => {
    const { nodes } = await lab.formed({ engine });
    address = nodes.find(({ name }) => name === 'pve1')?.address ?? '';
  });
  after(() => lab.remove());

  test('a node that runs leaves in order, and "pvecm delnode" prints nothing', async () => {
    const guest = 'nodes/pve3/qemu-server';
    lab.run('pve1', `mkdir -p /etc/pve/${guest} && echo cores: 2 > /etc/pve/${guest}/103.conf`);
    const before = key('pve1');
    assert.deepEqual(lab.on('pve1', 'pvecm delnode pve3 --yes'), { code: 0, out: '', err: '' });
    assert.deepEqual(memberIds('pve2'), [1, 2]);
    assert.equal(write('pve2'), 0);
    assert.notEqual(key('pve1'), before, 'the cluster has a new key');
    assert.equal(key('pve1'), key('pve2'));
    // It keeps its guest, and nothing of the others.
    await until('pve3 to be a host of its own', 30_000, () => lab.on('pve3', ALONE).code === 0);
    assert.equal(lab.run('pve3', `cat /etc/pve/${guest}/103.conf; ls /etc/pve/nodes`), 'cores: 2\npve3\n');
    assert.equal(lab.on('pve1', 'ls /etc/pve/nodes/pve3').code, 2);
    lab.run('pve1', 'pvecm restore-files pve3');
    assert.equal(lab.run('pve2', `cat /etc/pve/${guest}/103.conf`), 'cores: 2\n');
  });

  test('it can join again with its guest, which gets another number because the cluster has one like it', () => {
    assert.match(
      lab.on('pve3', `pvecm add ${address}`).err,
      /this host has guest 103\. Add --with-guests.*Do not destroy a guest/,
    );
    lab.run('pve3', `pvecm add ${address} --with-guests`);
    assert.deepEqual(memberIds('pve1'), [1, 2, 4], 'and another id');
    assert.equal(lab.run('pve2', `cat /etc/pve/nodes/pve3/qemu-server/100.conf`), 'cores: 2\n');
  });

  test('nodes that were removed while they were off neither vote nor write when both are switched on', async () => {
    lab.run('pve3', 'printf "dir: common\\n\\tpath /srv\\n\\tshared 1\\n" > /etc/pve/storage.cfg');
    for (const node of ['pve2', 'pve3']) {
      lab.good('kill', node);
      await until(`${node} to be missed`, 40_000, () => !memberIds('pve1').includes(node === 'pve2' ? 2 : 4));
      if (node === 'pve3') {
        // Its address still responds: the lab ends processes, and pulls no plug.
        assert.match(lab.on('pve1', 'pvecm delnode pve3').err, /pve3 still responds .* Power it off, or add --off/);
        assert.notEqual(write('pve1'), 0);
      }
      lab.run('pve1', `pvecm delnode ${node} --off`);
      assert.equal(write('pve1'), 0);
    }
    await lab.together(['start', 'pve2'], ['start', 'pve3']);
    for (const node of ['pve2', 'pve3']) {
      await until(`${node} to know`, 30_000, () =>
        /was removed from the cluster lab/.test(lab.on(node, 'pvecm status').err),
      );
      await until(`${node} to serve the tree`, 30_000, () => lab.on(node, IN_THE_MOUNT).code === 0);
      assert.notEqual(write(node), 0, 'it cannot write');
    }
    assert.deepEqual(memberIds('pve1'), [1]);
    const removed = JSON.parse(lab.run('pve1', 'pvecm removed --json')) as RemovedNode[];
    assert.deepEqual(
      removed.map(({ nodeId, name }) => `${nodeId} ${name}`),
      ['2 pve2', '3 pve3', '4 pve3'],
    );
  });

  test('such a node joins again, or becomes a host of its own', () => {
    lab.run('pve2', `pvecm add ${address}`);
    assert.deepEqual(memberIds('pve1'), [1, 5]);
    assert.match(lab.on('pve3', 'pvecm create other').err, /was removed from the cluster lab .* run "pvecm leave"/);
    // The cluster may run its guests by now, from the same disks.
    assert.match(lab.run('pve3', `pvecm leave 2>&1 && ${ALONE}`), /the storage common is disabled here/);
    lab.run('pve3', 'grep "disable 1" /etc/pve/storage.cfg');
    lab.run('pve3', 'pvecm restore-tree');
    assert.equal(lab.run('pve3', 'cat /etc/pve/nodes/pve3/qemu-server/103.conf'), 'cores: 2\n', 'as before it joined');
  });

  test("a copy of a member's disk names its way out, and takes it without a word to the cluster", async () => {
    lab.run(
      'pve1',
      'mkdir -p /etc/pve/nodes/pve1/qemu-server && echo onboot: 1 > /etc/pve/nodes/pve1/qemu-server/109.conf',
    );
    const ring = lab.status('pve1')?.ringId ?? assert.fail('pve1 has no ring');
    lab.good('kill', 'pve3');
    // The runtime has 100 MB, and is the same on both.
    const copy = `tar -c --exclude=runtimes -C pve1 var/lib/ringmaster var/lib/corosync etc/corosync | tar -x -C pve3`;
    execFileSync('sh', ['-c', `rm -r pve3/var/lib/ringmaster/tree && ${copy}`], { cwd: join(lab.directory, 'nodes') });
    lab.good('start', 'pve3');
    for (const command of ['status', `add ${address}`])
      assert.match(lab.on('pve3', `pvecm ${command}`).err, /cloned from a node, "pvecm leave" makes it/);
    assert.match(lab.on('pve3', 'pvecm leave').err, /The cluster is not notified[^]*then run: pvecm leave --yes/);
    assert.match(
      lab.on('pve3', 'pvecm leave --yes').err,
      /^warning: Storages: This check is skipped: pmxcfs is not running/m,
    );
    await lab.shows(
      'pve3',
      `${ALONE} && find /etc/pve -name 109.conf && grep -c 'disable 1' /etc/pve/storage.cfg`,
      '1\n',
    );
    assert.deepEqual(lab.status('pve1')?.ringId, ring);
    lab.run('pve1', '! grep disable /etc/pve/storage.cfg && rm /etc/pve/nodes/pve1/qemu-server/109.conf');
    assert.match(lab.on('pve1', 'pvecm leave --alone --yes').err, /this node has quorum/);
  });

  test('"pvecm leave" reports success when it is interrupted after the node has left', async () => {
    lab.run('pve3', `pvecm add ${address} --with-guests`);
    const { code, err, out } = await lab.begin('pve3', INTERRUPTED_LEAVE).ended;
    assert.equal(code, 0, err);
    assert.match(
      out + err,
      /too late to cancel[^]*pve3 is now standalone|pve3 is now standalone[^]*too late to cancel/,
    );
    lab.run('pve3', ALONE);
    await until(
      'the key to be replaced',
      90_000,
      () => lab.on('pve2', 'pvecm dissolve lab --dry-run --yes').code === 0,
    );
  });

  test('"pvecm dissolve" makes every node a host of its own', async () => {
    assert.match(lab.run('pve2', 'pvecm dissolve lab --dry-run --yes'), /^warning: SSH between the nodes: /m);
    assert.match(lab.on('pve2', 'pvecm dissolve lab').err, /Two clusters must never use the same storage/);
    lab.run('pve2', `pvecm dissolve lab --yes && ${ALONE}`);
    await until('pve1 to be alone', 30_000, () => lab.on('pve1', ALONE).code === 0);
  });
}

describe('a node leaves a cluster on the bundled engine', { skip: whyNoLab }, () => removal('totem'));
describe('a node leaves a cluster on Corosync', { skip: whyNoCorosyncLab }, () => removal('corosync'));
