/**
 * fsync fails on three real nodes: the node does not acknowledge such a write, reports its disk and writes nothing
 * more; the others go on; after a restart it takes part again.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { failDisk, whyNoDiskFaults } from './failing-disk.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

const PMXCFS = 'pgrep -f "agent.mjs pmxcf[s]"';
const NODES = ['pve1', 'pve2', 'pve3'] as const;

describe('a disk that does not sync', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const write = (node: string, file: string, text: string): boolean =>
    nodes.on(node, `grep -q " /etc/pve " /proc/mounts && timeout 10 sh -c "echo ${text} > /etc/pve/${file}"`).code ===
    0;
  const reads = (node: string, file: string): string => nodes.on(node, `timeout 5 cat /etc/pve/${file}`).out.trim();
  const events = (node: string): string => nodes.run(node, 'cat /var/log/ringmaster/events.jsonl');
  const pid = (node: string): string => nodes.on(node, PMXCFS).out.trim();

  before(async () => {
    assert.equal(whyNoDiskFaults(), false);
    await nodes.formed();
  });
  after(() => nodes.remove());

  test('on one node: it acknowledges nothing, names the disk and what to do, and the others go on', async () => {
    // pve1 and pve3 are a majority, and could confirm a write that pve2 has not synced yet. So pve1's disk hangs during both writes:
    // the first is then on pve2's disk before that fails, and the second cannot be confirmed.
    const release = await failDisk(nodes.directory, 'pve1', { kind: 'hang', seconds: 10 });
    assert.ok(write('pve2', 'before', 'kept'));
    const heal = await failDisk(nodes.directory, 'pve2', { kind: 'error', errno: 'EIO' });
    const refused = nodes.on('pve2', 'echo x > /etc/pve/unsure');
    await release();
    assert.notEqual(refused.code, 0, 'acknowledged without a disk');
    assert.match(refused.err, /I\/O error|Input\/output error/);
    assert.match(
      events('pve2'),
      /"error".*This node has stopped writing: the disk that holds \S+config\.db reports an error .*Fix the disk, run \\"pmxcfs check\\", and restart pmxcfs/,
    );
    assert.match(nodes.on('pve2', 'echo y > /etc/pve/later').err, /Permission denied/);
    assert.match(
      nodes.run('pve2', 'pvecm status'),
      /Node health\n~+\nthe disk that holds \S+config\.db reports an error.*\n\nFile system\n~+\n\/etc\/pve is read-only on this node\.\n/,
    );
    assert.equal(reads('pve2', 'before'), 'kept', 'it can still be read');
    for (const node of ['pve1', 'pve3']) assert.ok(write(node, `while-${node}`, node), `${node} goes on`);
    const failed = pid('pve2');
    await heal();
    // Even if the disk works again, the kernel may wrongly take failed pages for written: only a restart reads the disk
    // again.
    assert.ok(!write('pve2', 'later', 'y'));
    nodes.run('pve2', `kill ${failed}`);
    await until('pve2 takes part again', 30_000, () => pid('pve2') !== failed && write('pve2', 'again', 'pve2'));
    for (const node of NODES) {
      const found = ['before', 'while-pve1', 'while-pve3', 'again'].map((file) => reads(node, file));
      assert.deepEqual(found, ['kept', 'pve1', 'pve3', 'pve2'], node);
    }
  });

  test('on two of three nodes: no write is acknowledged until a majority has a disk, and nothing is lost', async () => {
    assert.ok(write('pve1', 'whole', 'kept'));
    const heals = await Promise.all(
      ['pve2', 'pve3'].map((node) => failDisk(nodes.directory, node, { kind: 'error', errno: 'EIO' })),
    );
    assert.ok(!write('pve1', 'lonely', 'x'), 'one disk of three is no majority');
    await until('both say so', 10_000, () =>
      ['pve2', 'pve3'].every((node) => /has stopped writing/.test(events(node))),
    );
    assert.ok(!write('pve1', 'lonely2', 'x'), 'nor later');
    for (const heal of heals) await heal();
    for (const node of ['pve2', 'pve3']) nodes.run(node, `kill ${pid(node)}`);
    await until('the cluster writes again', 40_000, () => NODES.every((node) => write(node, `back-${node}`, node)));
    for (const node of NODES) {
      assert.equal(reads(node, 'whole'), 'kept');
      assert.equal(reads(node, 'again'), 'pve2');
    }
  });
});
