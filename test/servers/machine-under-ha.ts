/** Three nodes with sbd on softdog keep a machine under HA. Its disk is on the NFS server m4, which watches it. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { diskOf, readPulse, vmScript, type Pulse } from '../../electron/lab/guests/tiny-guests.ts';
import { assertResets, formCluster, haHas, onEach, runsOn, serveNfs } from './cluster.ts';
import { m1, m2, m3, m4, servers, type Server } from './servers.ts';

export const NODES = [m1, m2, m3];

/** NFS has the second switch. So a node that is cut off from the ring still writes to the disk, until it is reset. */
const storageNetwork = ({ number }: Server): string =>
  `auto ens4\niface ens4 inet static\n\taddress 10.98.1.${number}/24\n`;

/** It prints each new content of the sector in which the machine counts its boots and beats, and the server's uptime. */
const WATCH_DISK = `$| = 1; open my $disk, '<', $ARGV[0] or die $!; my $last = '';
  while (1) { sysseek $disk, 512, 0; sysread $disk, my $line, 27; open my $up, '<', '/proc/uptime'; print "$line\\t" . <$up> if $line ne $last; $last = $line; select undef, undef, undef, 0.1 }`;

/** Fails when the disk has ever gone back to an earlier boot or beat, which two running copies would cause. */
export async function pulse(): Promise<Pulse> {
  const seen = (await m4.run('cat /run/pulses')).split('\n').flatMap((line) => readPulse(line) ?? []);
  return seen.reduce((last, next) => {
    const goesOn = next.boots > last.boots || (next.boots === last.boots && next.beats > last.beats);
    assert.ok(
      goesOn,
      `The machine runs twice: the disk had ${JSON.stringify(last)}, and then ${JSON.stringify(next)}.`,
    );
    return next;
  });
}

/** Waits until the machine writes to its disk in this boot. */
export async function writes(boots: number): Promise<void> {
  const before = await pulse();
  let now = before;
  const hasWritten = (): boolean => now.boots >= boots && (now.boots > before.boots || now.beats > before.beats);
  assert.ok(await until(async () => ((now = await pulse()), hasWritten()), 180_000, 3000), JSON.stringify(now));
  assert.equal(now.boots, boots);
}

/** The longest time between two writes of the machine, in seconds. */
export async function longestPause(): Promise<number> {
  const times = [...(await m4.run('cat /run/pulses')).matchAll(/\t([\d.]+) /g)].map(([, uptime]) => Number(uptime));
  // The first line is the disk before the machine has booted.
  return Math.max(...times.slice(2).map((time, index) => time - (times[index + 1] ?? time)));
}

/** Boots the servers, and ends when machine 100 runs on m1. */
export async function runMachineUnderHa(): Promise<void> {
  await servers('up', '4');
  await onEach([...NODES, m4], async (server) => {
    await server.write('/etc/network/interfaces.d/ens4', storageNetwork(server));
    await server.run('ifup ens4');
  });
  await Promise.all([serveNfs(m4), formCluster('corosync', m1, m2, m3)]);
  await m1.run('pvesm add nfs nas --server 10.98.1.4 --export /srv/nfs');
  await m1.run(vmScript('m1', 100, [], { id: 'nas', path: '/mnt/pve/nas' }));
  const disk = diskOf(100, { id: 'nas', path: '/srv/nfs' });
  await m4.run(`setsid -f perl -e ${quote(WATCH_DISK)} ${disk} < /dev/null > /run/pulses 2>&1`);
  await m1.run('qm start 100');
  await m1.run('pvecm ha add 100 --fence softdog');
  await haHas(m1, NODES);
  await runsOn(m1, 'vm-100', [m1]);
  await writes(1);
  assertResets(NODES, [0, 0, 0]);
}
