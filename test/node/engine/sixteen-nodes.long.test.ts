/**
 * Sixteen real nodes share this machine. Joins and a death cost no healthy member its place, and a change of corosync.conf reaches all.
 * `npm run bench -- nodes` measures 32.
 */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { eventsOf } from '../../bench/node-load.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

const NODES = Array.from({ length: 16 }, (_, index) => `pve${index + 1}`);

describe('sixteen nodes', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  after(() => lab.remove());

  /** The members of each ring that pve1 was in since then. */
  const rings = (sinceMs = 0): string[][] =>
    eventsOf(lab.directory, 'pve1', sinceMs).flatMap((line) => {
      const names = /^ring \S+: ([^;]+);/.exec(line)?.[1];
      return names === undefined ? [] : [names.split(', ')];
    });

  test('form one cluster, which loses neither a member nor its quorum on the way', async () => {
    lab.good('up', '--nodes', `${NODES.length}`, '--free', '0');
    for (const node of NODES) await until(`16 votes on ${node}`, 30_000, () => lab.quorate(node, NODES.length));
    const all = rings();
    assert.deepEqual(all.at(-1), NODES);
    for (const [index, ring] of all.entries()) {
      const lost = all[index - 1]?.filter((name) => !ring.includes(name)) ?? [];
      assert.deepEqual(lost, [], `ring ${index + 1} lacks members of the one before`);
    }
    const readOnly = eventsOf(lab.directory, 'pve1').filter((line) => line.startsWith('/etc/pve is read-only'));
    assert.deepEqual(readOnly, []);
  });

  test('a dead node makes at most two rings, and the others go on writing', async () => {
    const since = Date.now();
    lab.good('kill', 'pve9');
    await until('15 votes', 30_000, () => lab.quorate('pve1', NODES.length - 1));
    lab.run('pve1', 'echo written > /etc/pve/note');
    await lab.shows('pve16', 'cat /etc/pve/note', 'written\n');
    const others = NODES.filter((node) => node !== 'pve9');
    for (const ring of rings(since)) assert.deepEqual(ring, others);
    assert.ok(rings(since).length <= 2, `${rings(since).length} rings`);
    lab.good('start', 'pve9');
    await lab.shows('pve9', 'cat /etc/pve/note', 'written\n', 60_000);
  });

  test('a change of corosync.conf reaches every node, and so does its rollback', async () => {
    const hasIt = `grep -c 'timestamp: on' /etc/corosync/corosync.conf`;
    lab.run('pve1', `sed 's/debug: off/&\\n  timestamp: on/' /etc/pve/corosync.conf > /root/new.conf`);
    lab.run('pve1', 'pvecm conf apply --yes --confirm-within 300 /root/new.conf');
    for (const node of NODES) assert.equal(lab.on(node, hasIt).out, '1\n', node);
    lab.run('pve1', 'pvecm conf revert');
    for (const node of NODES) await lab.shows(node, hasIt, '0\n');
  });
});
