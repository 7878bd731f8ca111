/** Changes of the engine that fail. Without help all nodes end on the same engine, and can write. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { EngineMoveCluster, NODES } from '../engine-move-cluster.ts';

describe('a change of the engine', { skip: whyNoCorosyncLab }, () => {
  const lab = new EngineMoveCluster();
  const settled = (): boolean =>
    new Set(NODES.map((node) => lab.engineOf(node))).size === 1 &&
    NODES.every((node) => lab.whole(node) && lab.on(node, 'ls /var/lib/ringmaster/apply.json').code !== 0) &&
    lab.on('pve2', 'echo settled > /etc/pve/settled').code === 0;
  const untilAll = (what: string): Promise<true> => until(what, 90_000, settled);

  before(() => lab.formed({ engine: 'corosync' }));
  after(() => lab.remove());

  test('is rolled back on all nodes when one node cannot start the new engine', async () => {
    const before = lab.run('pve1', 'cat /etc/pve/corosync.conf');
    // A file that the bundled engine reads when it starts, and not before: a folder in its place is refused.
    const state = '/var/lib/corosync/ringmaster-ring-3';
    lab.run('pve3', `mkdir ${state}`);
    const { code, out, err } = await lab.underWriters(() => lab.move('bundled'));
    assert.equal(code, 1, out + err);
    assert.match(err, /pve3 .*did not report|pve3: /);
    for (const node of NODES) {
      // A node that was not asked yet for its engine is on the old one, and has the file still to put back.
      const hasFile = (): boolean => lab.run(node, 'cat /etc/corosync/corosync.conf') === before;
      await until(`${node} is back`, 60_000, () => lab.engineOf(node) === 'corosync' && lab.whole(node) && hasFile());
    }
    lab.run('pve3', `rmdir ${state}`);
  });

  test('comes to its end when the command is killed', async () => {
    const moved = lab.begin('pve1', 'pvecm move-engine bundled & echo $! > /root/pid; wait $(cat /root/pid)').ended;
    await until('the change has begun', 20_000, () => lab.engineOf('pve3') !== 'corosync');
    lab.run('pve1', 'kill -9 $(cat /root/pid); pkill -9 -f "agent.mjs pvec[m] move"; true');
    await moved;
    await untilAll('all are on one engine');
    for (const node of NODES) assert.equal(lab.engineOf(node), 'totem');
    const { code, err } = await lab.move('corosync');
    assert.equal(code, 0, err);
  });

  test('ends alike on all nodes when one of them loses its power in between', async () => {
    const moved = lab.move('bundled');
    await until('the change has begun', 20_000, () => lab.engineOf('pve3') !== 'corosync');
    lab.good('kill', 'pve3');
    await sleep(1_000);
    lab.good('start', 'pve3');
    const { code } = await moved;
    await untilAll('all are on one engine');
    assert.equal(lab.engineOf('pve3'), code === 0 ? 'totem' : 'corosync');
  });
});
