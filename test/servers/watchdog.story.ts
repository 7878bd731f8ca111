/** Tests that HA keeps a virtual machine running when its nodes or its NFS server fail. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { assertResets, haHas, hasVotes, onEach, runsOn, scene } from './cluster.ts';
import { NODES, pulse, runMachineUnderHa, writes } from './machine-under-ha.ts';
import { m1, m2, m3, m4, servers } from './servers.ts';

/** Longer than the lease of NFS 4, and than the time after which a node counts as fenced. */
const NFS_AWAY_MS = 120_000;

let home = m1;

scene('three nodes put a machine on NFS under HA', runMachineUnderHa);

scene('a node that is cut off resets, and only then its machine starts on another one', async () => {
  await servers('cut', m1.number, '0');
  const cutAt = Date.now();
  await writes(1);
  await m2.shows('pvecm ha status', /m1 was fenced/);
  assertResets(NODES, [1, 0, 0]);
  home = await runsOn(m2, 'vm-100', [m2, m3]);
  await writes(2);
  console.log(`The machine writes again ${Math.round((Date.now() - cutAt) / 1000)} s after the cut.`);
  await servers('mend', m1.number);
  await hasVotes(NODES, 3);
  await haHas(m2, NODES);
  assert.equal((await m1.attempt('pgrep qemu-system')).code, 1);
  await writes(2);
  assertResets(NODES, [1, 0, 0]);
});

scene('the machine migrates live', async () => {
  await home.run('qm migrate 100 m1 --online');
  assert.equal(await m1.run('qm status 100'), 'status: running\n');
  assert.equal((await home.attempt('pgrep qemu-system')).code, 1);
  await writes(2);
  assertResets(NODES, [1, 0, 0]);
});

scene('a node that is rebooted migrates its machine first, and returns', async () => {
  await m1.reboot();
  home = await runsOn(m2, 'vm-100', [m2, m3]);
  await hasVotes(NODES, 3);
  await haHas(m2, NODES);
  await writes(2);
  assertResets(NODES, [1, 0, 0]);
});

scene('the machine waits for an NFS server that is away, and nothing else does', async () => {
  await servers('cut', m4.number, '1');
  const away = sleep(NFS_AWAY_MS);
  const stalled = await pulse();
  await home.shows('pvesm status', /^nas +nfs +inactive/m, NFS_AWAY_MS);
  await home.shows('pvecm ha status', /storage nas is UNAVAILABLE/, NFS_AWAY_MS);
  await hasVotes(NODES, 3);
  await away;
  assert.deepEqual(await pulse(), stalled);
  await servers('mend', m4.number);
  await writes(2);
  await runsOn(m1, 'vm-100', [home]);
  assertResets(NODES, [1, 0, 0]);
});

scene('after a power cut of all nodes the last write is there, and the machine runs', async () => {
  await m2.run('echo just before > /etc/pve/last-write');
  await onEach(NODES, ({ number }) => servers('power-off', number));
  await servers('up', '4');
  await hasVotes(NODES, 3);
  for (const node of NODES) assert.equal(await node.run('cat /etc/pve/last-write'), 'just before\n');
  await haHas(m1, NODES);
  await runsOn(m1, 'vm-100', NODES);
  await writes(3);
  assertResets(NODES, [1, 0, 0]);
});
