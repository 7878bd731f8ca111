/** A disk that hangs: after 30 s the node gives up its disk. The other nodes do not wait for it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { failDisk, whyNoDiskFaults } from './failing-disk.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';

const PMXCFS = 'pgrep -f "agent.mjs pmxcf[s]"';

describe('a disk that hangs', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const events = (node: string): string => nodes.run(node, 'cat /var/log/ringmaster/events.jsonl');

  before(async () => {
    assert.equal(whyNoDiskFaults(), false);
    await nodes.formed();
  });
  after(() => nodes.remove());

  test('writes on its node fail with a clear errno, the others go on, the log names the disk, and the node recovers by itself', async () => {
    nodes.run('pve1', 'echo kept > /etc/pve/kept');
    const hanging = nodes.run('pve3', PMXCFS).trim();
    const heal = await failDisk(nodes.directory, 'pve3', { kind: 'hang', seconds: 300 });
    const begun = Date.now();
    // The write is on two of three disks: the majority decides whether it is acknowledged, not this disk.
    nodes.on('pve3', 'timeout 20 sh -c "echo x > /etc/pve/first"');
    let written = 0;
    while (Date.now() - begun < 25_000) {
      const began = Date.now();
      nodes.run('pve1', `echo ${written} > /etc/pve/on-${written}`);
      assert.ok(Date.now() - began < 3_000, `a write of another node took ${Date.now() - began} ms`);
      assert.equal(nodes.run('pve3', 'timeout 3 cat /etc/pve/kept').trim(), 'kept', 'it can be read there');
      written += 1;
      await sleep(250);
    }
    await until('the watchdog speaks', 15_000, () => /its disk has not responded for 30 s/.test(events('pve3')));
    const refused = nodes.on('pve3', 'timeout 10 sh -c "echo x > /etc/pve/second"');
    assert.match(refused.err, /Permission denied/);
    assert.equal(nodes.run('pve3', PMXCFS).trim(), hanging, 'it still serves what it has');
    await heal();
    await until('pve3 is back', 30_000, () => {
      const { code } = nodes.on(
        'pve3',
        'grep -q " /etc/pve " /proc/mounts && timeout 5 sh -c "echo x > /etc/pve/third"',
      );
      return code === 0 && nodes.on('pve3', PMXCFS).out.trim() !== hanging;
    });
    assert.match(events('pve3'), /the disk is responding again/);
    const last = `on-${written - 1}`;
    assert.equal(nodes.run('pve3', `cat /etc/pve/${last}`).trim(), String(written - 1));
    assert.equal(nodes.run('pve3', 'ls /etc/pve | grep -c "^on-"').trim(), String(written));
  });
});
