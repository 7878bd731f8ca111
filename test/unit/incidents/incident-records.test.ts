/** Logs of real incidents: those that the bench has provoked, and those of a Proxmox VE cluster where a machine has them. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { doneIn, judge, textsIn } from '../../node/incidents/judge.ts';
import { explained, recorded, verdicts, without } from './incident-logs.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/incidents');
const PROXMOX = process.env['RINGMASTER_INCIDENTS'] ?? '';

for (const [engine, open] of Object.entries({
  corosync: ['link-down', 'cut-at-switch', 'deaf', 'mute', 'stall-and-link-down'],
  totem: [],
  pacemaker: ['cut-and-fenced'],
})) {
  test(`each fault that was provoked on ${engine} is one incident with its cause`, async () => {
    const texts = recorded(engine);
    const done = doneIn(join(FIXTURES, engine));
    for (const given of [texts, without(texts, 'corosync.conf')]) {
      const judged = judge(done, (await explained(given)).incidents);
      // In that run only one path of the node has logged its smaller MTU, so both of its ends are named.
      const wrong = engine === 'totem' ? [{ fault: 'mtu-of-writer', verdict: 'wrong', found: 'pve1+pve3: mtu' }] : [];
      assert.deepEqual(
        judged.filter(({ verdict }) => verdict === 'wrong'),
        wrong,
      );
      assert.deepEqual(
        judged.filter(({ verdict }) => verdict === 'open').map(({ fault }) => fault),
        open,
      );
    }
  });
}

test(
  'the incidents of a Proxmox VE cluster, alone and in one log',
  { skip: !existsSync(PROXMOX) && 'RINGMASTER_INCIDENTS names no folder with such logs' },
  async () => {
    const causes = {
      'link-down-20s': 'link-down, one-way',
      'one-way-cut': 'link-down, one-way',
      'corosync-paused-10s': 'stall',
      'node-powered-off': 'power-loss',
      'corosync-restarted': 'restart',
      'mtu-black-hole': 'mtu',
      'wrong-authkey': 'wrong-key',
    };
    const all: Record<string, string> = {};
    for (const [name, cause] of Object.entries(causes)) {
      const texts = textsIn(join(PROXMOX, name));
      // By itself, that log of pve3 begins with the boot.
      const open = name === 'node-powered-off' ? ', unknown' : '';
      assert.deepEqual(verdicts(await explained(texts)), [`pve3: ${cause}${open}`], name);
      for (const file of ['pve1.log', 'pve2.log', 'pve3.log']) all[file] = (all[file] ?? '') + (texts[file] ?? '');
    }
    assert.deepEqual(
      verdicts(await explained(all)),
      Object.values(causes).map((cause) => `pve3: ${cause}`),
    );
  },
);
