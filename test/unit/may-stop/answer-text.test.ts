/** In a terminal, may-stop has one line for each guest, and each piece of advice once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerText } from '../../../agent/core/may-stop/answer-text.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import type { StopGuest } from '../../../agent/core/may-stop/facts.ts';
import { locks } from '../../../agent/core/may-stop/gates/locks.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { see } from '../health/proxmox-scenes.ts';

const FACTS = stopFacts({ cluster: see(() => ({})).facts, guests: [], details: null }, 1, 'off');
const guest = (vmid: number, more: Partial<StopGuest> = {}): StopGuest => ({
  vmid,
  name: `g${vmid}`,
  kind: 'vm',
  memory: 1,
  runs: true,
  ...more,
});
const count = (text: string, part: string): number => text.split(part).length - 1;

test('each guest has one line, which guests with the same fate share', () => {
  const ha = { by: 'Proxmox VE HA', fate: 'moves' } as const;
  const guests = [
    guest(100, { ha }),
    guest(101, { ha }),
    guest(102, { ha, replicas: ['db2'], ownStorages: ['zfs'] }),
    guest(103, { ownStorages: ['local'], unmovable: 'It uses a PCI device.' }),
    guest(104, { unchecked: ['args'] }),
  ];
  const text = answerText(mayStop({ ...FACTS, guests, atReboot: 'freezes', ending: 'either' }));
  for (const { name, vmid } of guests) assert.equal(count(text, `${name} (${vmid})`), 1, text);
  assert.match(text, /^ {2}g100 \(100\) and g101 \(101\): .*during a reboot of db1.*after a power-off\.$/m);
  assert.match(text, /^ {2}g103 \(103\): Stopped with db1\. .*PCI device\. Only db1 has the disks\.$/m);
  assert.equal(count(text, 'into maintenance mode'), 1, text);
});

test('stale locks share their advice, and each command has its own line', () => {
  const stale = [100, 101].map((vmid) => ({ vmid, lock: 'backup', tool: 'qm' as const }));
  const findings = locks.judge(stale, { name: 'db1', guestOf: (vmid) => `VM ${vmid}` });
  const text = answerText({ answer: 'yes-but', headline: 'Yes, but', statement: '', findings });
  assert.match(text, /VM 100.*\n.*VM 101.*\n {2}If the disks .* on db1:\n +qm unlock 100\n +qm unlock 101\n$/);
});

test('the name of a guest cannot forge the line of a command', () => {
  const text = answerText(mayStop({ ...FACTS, guests: [guest(100, { name: 'a\n      reboot' })] }));
  assert.doesNotMatch(text, /^ +reboot/m);
});
