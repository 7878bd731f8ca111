/** A cluster of three real nodes moves from the bundled engine to Corosync and back, under a writer on each node. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { EngineMoveCluster, NODES } from '../engine-move-cluster.ts';

describe('"pvecm move-engine"', { skip: whyNoCorosyncLab }, () => {
  const lab = new EngineMoveCluster();
  /** The corosync.conf with which Corosync ran. */
  let onCorosync = '';
  const version = (node: string): number =>
    Number(/config_version: (\d+)/.exec(lab.run(node, 'cat /etc/corosync/corosync.conf'))?.[1]);
  const processes = (node: string): { corosync: boolean; bundled: boolean } => ({
    corosync: lab.on(node, 'pidof corosync').out.trim() !== '',
    bundled: lab.on(node, 'test -S /run/ringmaster/engine.sock').code === 0,
  });

  before(() => lab.formed());
  after(() => lab.remove());

  test('with --dry-run says what it would do, and does nothing', () => {
    const out = lab.run('pve2', 'pvecm move-engine corosync --dry-run');
    assert.doesNotMatch(out, /transport changes/);
    assert.match(
      out,
      /Writes to \/etc\/pve pause for about 4 s; the file system stays mounted and can be read\.\n[^]*Not affected: Guests, HA/,
    );
    assert.equal(lab.engineOf('pve2'), 'totem');
    assert.match(lab.on('pve2', 'pvecm move-engine bundled --dry-run').err, /already runs on the bundled engine/);
  });

  test('to Corosync loses no acknowledged write, and the tools of Corosync show the ring', async () => {
    const before = version('pve1');
    const { code, out, err } = await lab.underWriters(() => lab.move('corosync'));
    assert.equal(code, 0, out + err);
    assert.deepEqual(lab.refused(), ['', '', ''], 'writers wait');
    for (const node of NODES) {
      assert.equal(lab.engineOf(node), 'corosync');
      assert.ok(lab.whole(node));
      assert.deepEqual(processes(node), { corosync: true, bundled: false }, node);
      assert.equal(version(node), before + 1);
      assert.equal(lab.run(node, 'cat /etc/pve/corosync.conf'), lab.run(node, 'cat /etc/corosync/corosync.conf'));
    }
    assert.match(lab.run('pve3', 'corosync-quorumtool -s'), /Quorate: +Yes[\s\S]*Total votes: +3/);
  });

  test('to the bundled engine loses no acknowledged write', async () => {
    onCorosync = lab.run('pve1', 'cat /etc/pve/corosync.conf');
    const { code, out, err } = await lab.underWriters(() => lab.move('bundled'));
    assert.equal(code, 0, out + err);
    assert.deepEqual(lab.refused(), ['', '', ''], 'writers wait');
    for (const node of NODES) {
      assert.equal(lab.engineOf(node), 'totem');
      assert.ok(lab.whole(node));
      assert.deepEqual(processes(node), { corosync: false, bundled: true }, node);
    }
  });

  test('is refused while a node is off; a node that missed a move changes its engine when it returns', async () => {
    lab.good('kill', 'pve3');
    await until('two votes', 20_000, () => lab.quorate('pve1', 2));
    const refused = lab.on('pve1', 'pvecm move-engine corosync');
    assert.equal(refused.code, 1);
    assert.match(refused.err, /pve3 is offline and would be left behind/);
    // The state of a node that lost its power during a move, and rolled back by itself when it started again.
    const home = join(lab.directory, 'nodes/pve3');
    writeFileSync(join(home, 'var/lib/ringmaster/engine'), 'corosync\n');
    writeFileSync(join(home, 'etc/corosync/corosync.conf'), onCorosync);
    lab.good('start', 'pve3');
    await until(
      'pve3 on the engine of the others',
      40_000,
      () => lab.engineOf('pve3') === 'totem' && lab.whole('pve3') && lab.whole('pve1'),
    );
    assert.match(
      lab.run('pve3', 'cat /var/log/ringmaster/events.jsonl'),
      // The node learns of the move from its record, or from another node of the ring.
      /corosync\.conf version 5, confirmed while this node was offline, is installed|while this node was offline .*: this node is applying the change/,
    );
    assert.equal(
      lab.run('pve3', 'cat /etc/corosync/corosync.conf'),
      lab.run('pve1', 'cat /etc/corosync/corosync.conf'),
    );
  });
});
