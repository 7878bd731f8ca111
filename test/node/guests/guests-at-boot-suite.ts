/**
 * Tests that guests start by themselves after a power cut of all nodes: in the order that holds for the whole cluster, and only
 * with quorum.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { GuestNodes, whyNoGuests } from '../guest-nodes.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

/** The service of a node writes this file. */
const SERVICE = 'test -e /run/ringmaster/guests-to-start.json';
/** This takes long, because the nodes share two cores and emulate their guests. Milliseconds. */
const WITHIN_MS = 60_000;

export function testGuestsAtBoot(engine: EngineKind): void {
  const skip = whyNoGuests || (engine === 'corosync' && whyNoCorosyncLab);
  void describe(`guests at boot, on ${engine}`, { skip }, () => {
    const nodes = new GuestNodes();
    before(async () => {
      await nodes.formed({ engine });
      nodes.makeVm('pve2', 200, 'onboot: 1', 'startup: order=1,up=3');
      nodes.makeContainer('pve1', 101, 'onboot: 1', 'startup: order=1');
      nodes.makeVm('pve1', 100, 'onboot: 1', 'startup: order=2,down=20');
      nodes.makeVm('pve1', 102);
    });
    after(() => nodes.remove());

    const since = (vmid: number): number | null => {
      const owner = vmid === 200 ? 'pve2' : 'pve1';
      const { code, out } = nodes.on(owner, `cat /etc/pve/ringmaster/guests/${owner}.json`);
      if (code !== 0) return null;
      const { guests } = JSON.parse(out) as { guests: Record<string, { state: string; sinceMs: number }> };
      return guests[vmid]?.state === 'running' ? guests[vmid].sinceMs : null;
    };

    void test('a file that arrives brings the service, and does not start its guest', async () => {
      for (const node of ['pve1', 'pve2'])
        await until(`the service of ${node}`, 20_000, () => nodes.on(node, SERVICE).code === 0);
      assert.equal(nodes.on('pve3', SERVICE).code, 1, 'pve3 has no guest');
      nodes.run('pve1', 'qm start 102 && qm stop 102');
      assert.deepEqual([nodes.pulse('pve1', 100), nodes.pulse('pve2', 200)], [null, null]);
    });

    void test('without quorum they wait, and pvecm, the console and libvirt say so', async () => {
      await nodes.together(['kill', 'pve1'], ['kill', 'pve2'], ['kill', 'pve3']);
      nodes.good('start', 'pve1');
      const words = /^1 of 2 votes; 2 guests are waiting for pve2, pve3 or one more vote, since \d+ s$/m;
      await until('the status', 30_000, () => words.test(nodes.on('pve1', 'pvecm status').out));
      const { guestsWaiting } = JSON.parse(nodes.run('pve1', 'pvecm status --json')) as { guestsWaiting: string };
      assert.match(guestsWaiting, words);
      assert.match(
        nodes.run('pve1', 'cat /etc/issue.d/ringmaster-guests.issue'),
        /^pve1: 1 of 2 votes; 2 guests are waiting/,
      );
      const refused = nodes.on('pve1', 'virsh start vm-102');
      assert.match(refused.err, /vm-102 does not start: pve1 has no quorum/);
      assert.equal(nodes.pulse('pve1', 100), null);
    });

    void test('with quorum they start in their order across nodes, once', async () => {
      nodes.good('start', 'pve2');
      await until('the last guest', WITHIN_MS, () => (nodes.pulse('pve1', 100)?.beats ?? 0) > 1);
      const first = since(200);
      const second = since(101);
      const last = since(100);
      assert.ok(first !== null && second !== null && last !== null, `${first} ${second} ${last}`);
      assert.ok(last >= first + 3_000 && last >= second, `${first} ${second} ${last}`);
      assert.equal(nodes.pulse('pve1', 102)?.boots, 1, 'it does not start with its node');
      assert.equal(nodes.on('pve1', 'cat /etc/issue.d/ringmaster-guests.issue').code, 1);
      nodes.run('pve1', 'ringmaster-agent service restart guests; sleep 4');
      assert.equal(nodes.pulse('pve1', 100)?.boots, 1, 'the service was restarted, and the guest runs on');
    });

    void test('a start by hand is refused on a node without the file, and other domains pass', () => {
      nodes.run('pve1', 'virsh dumpxml vm-102 --inactive > /root/102.xml');
      nodes.run(
        'pve1',
        "sed 's/<name>vm-102/<name>vm-999/; /<uuid>/d' /root/102.xml > /root/999.xml && virsh define /root/999.xml",
      );
      assert.match(nodes.on('pve1', 'virsh start vm-999').err, /qemu-server\/999.conf does not exist/);
      nodes.run(
        'pve1',
        "sed 's/<name>vm-102/<name>mine/; /<uuid>/d' /root/102.xml > /root/mine.xml && virsh define /root/mine.xml",
      );
      nodes.run('pve1', 'virsh start mine && virsh destroy mine');
    });

    void test('a node that shuts down stops its guests in the reverse order', async () => {
      nodes.run('pve1', 'kill -TERM $(cat /run/ringmaster/supervisor.pid)');
      await until(
        'the end of the agent',
        WITHIN_MS,
        () => nodes.on('pve1', 'test -e /run/ringmaster/supervisor.sock').code !== 0,
      );
      const log = nodes.run('pve1', 'cat /var/log/ringmaster/events.jsonl');
      const vm = log.lastIndexOf('VM 100 was stopped');
      const container = log.lastIndexOf('CT 101 was stopped');
      assert.ok(vm > 0 && container > vm, `${vm} ${container}`);
      assert.equal(nodes.on('pve1', 'pgrep qemu-system').code, 1);
    });
  });
}
