/** Tests the gate for changes of guests with the real operations, on a node in memory whose guests are simulated. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { changeGuestOptions } from '../../agent/changes/guests/change-options.ts';
import { destroyGuest } from '../../agent/changes/guests/destroy-guest.ts';
import { powerGuest, type PowerRequest } from '../../agent/changes/guests/power-guest.ts';
import { unlockGuest } from '../../agent/changes/guests/unlock-guest.ts';
import { readGuest } from '../../agent/guests/conf/guest-conf.ts';
import { withKeptDisks } from '../../agent/guests/conf/unused-disks.ts';
import { holdGuest } from '../../agent/guests/gate/gate.ts';
import type { Operation } from '../../agent/guests/gate/held-guest.ts';
import { NoSuchGuest } from '../../agent/guests/guest-files.ts';
import type { GuestRunner, LocalGuest } from '../../agent/guests/guest-runner.ts';
import { stopHaGuest } from '../../agent/guests/ha/resource-actions.ts';
import type { GuestPorts } from '../../agent/guests/start/start-guest.ts';
import { taskLog } from '../../agent/node/task-log/record-task.ts';
import type { Task } from '../../agent/node/task-log/task.ts';
import { UNWATCHED } from '../../agent/procedure.ts';
import { memoryNode } from './memory-node.ts';

function runningGuest(text: string) {
  const node = memoryNode('pve1');
  node.running.pmxcfs = true;
  // The turns are sockets of this machine, which other runs of this test share.
  const named = { kind: 'vm', vmid: randomInt(1_000, 999_999_999) } as const;
  const path = `nodes/pve1/qemu-server/${named.vmid}.conf`;
  node.tree?.set('nodes/pve1', '').set(path, text);
  const machine = { state: 'running' as LocalGuest['state'], onStop: (): unknown => null };
  const become = (state: LocalGuest['state']) => async (): Promise<void> => void (machine.state = state);
  const runner: GuestRunner = {
    whyNot: () => null,
    list: async () => [{ vmid: named.vmid, state: machine.state, pid: null }],
    usage: async () => [],
    startedFile: async () => null,
    start: () => become('running')().then(() => []),
    shutdown: become('off'),
    stop: async () => void (await machine.onStop(), (machine.state = 'off')),
    pause: become('paused'),
    resume: become('running'),
    forget: async () => undefined,
  };
  const { log, login, tree } = node.ports;
  const lines: Task[] = [];
  const append = (task: Task): void => void lines.push(task);
  const tasks = taskLog({
    node: 'pve1',
    login,
    process: null,
    now: Date.now,
    append,
    read: () => lines,
    newer: () => 0,
  });
  const clock = { ...node.ports.clock, monotonic: () => performance.now(), sleep: () => sleep(2) };
  const ports = { log, tasks, tree, clock, node: 'pve1', runners: { vm: runner } } as unknown as GuestPorts;
  return {
    machine,
    named,
    ports,
    file: () => node.tree?.get(path),
    write: (next: string) => node.tree?.set(path, next),
    power: (operation: PowerRequest['operation'], more: Partial<PowerRequest> = {}) =>
      powerGuest(ports, named, { operation, ...more }, UNWATCHED),
    set: (set: Record<string, string>) => changeGuestOptions(node.ports, ports, named, { set, remove: [] }, UNWATCHED),
    destroy: () => destroyGuest(ports, named, { force: true }, UNWATCHED),
    during: (operation: Operation, work: () => Promise<unknown>) =>
      holdGuest(ports, named, { operation }, UNWATCHED, work),
  };
}

test('a lock stops what Proxmox VE stops, until --skiplock or unlock', async () => {
  const { machine, named, ports, power, write } = runningGuest('lock: snapshot\n');
  for (const operation of ['stop', 'shutdown', 'suspend', 'resume', 'reboot', 'reset'] as const)
    await assert.rejects(power(operation), /is locked \(snapshot\)/, operation);
  assert.equal(machine.state, 'running');
  write('lock: backup\n');
  await power('suspend');
  assert.equal(machine.state, 'paused');
  await power('stop', { skipLock: true });
  assert.equal(machine.state, 'off');
  await power('stop');
  await assert.rejects(power('start'), /is locked \(backup\)/);
  await unlockGuest(ports, named, UNWATCHED);
  const logged = ports.tasks.search({ most: 50 }).map(({ kind, outcome }) => `${kind} ${outcome}`);
  for (const task of ['unlock-guest done', 'reset-guest failed', 'stop-guest done'])
    assert.ok(logged.includes(task), task);
});

test('Pacemaker stops a guest that is locked and busy', async () => {
  const { during, machine, named, ports, write } = runningGuest('');
  await during('snapshot', async () => {
    write('lock: snapshot\n');
    await stopHaGuest({ ...ports, node: ports.node, deadlineMs: Infinity, look: () => assert.fail() }, named);
  });
  assert.equal(machine.state, 'off');
});

test('a lock or a protection that comes while destroy waits keeps the guest', async () => {
  for (const line of ['lock: backup', 'protection: 1']) {
    const { destroy, file, machine, write } = runningGuest('memory: 16\n');
    machine.onStop = () => write(`memory: 16\n${line}\n`);
    await assert.rejects(destroy(), /is locked \(backup\)|protection mode enabled/);
    assert.equal(file(), `memory: 16\n${line}\n`);
  }
  const { destroy, file, machine, set } = runningGuest('memory: 16\n');
  machine.onStop = () => set({ protection: '1' });
  await assert.rejects(destroy(), /protection mode enabled/);
  assert.equal(file(), 'memory: 16\nprotection: 1\n');
});

test('a command waits for its turn, and then sees the file of that moment', async () => {
  const { destroy, during, file, machine, power, set, write } = runningGuest('memory: 16\n');
  let waiting: Promise<unknown> = Promise.resolve();
  await during('snapshot', async () => {
    write('memory: 16\nlock: snapshot\n');
    waiting = set({ memory: '32' });
    await assert.rejects(power('stop', { timeoutS: 0.05 }), /busy with another operation \(snapshot\) - got timeout/);
    write('memory: 16\ncores: 2\n');
  });
  await waiting;
  assert.equal(file(), 'memory: 32\ncores: 2\n');
  machine.onStop = () => void (waiting = assert.rejects(power('start'), NoSuchGuest));
  await destroy();
  await waiting;
});

test('a stop overtakes a shutdown, and nothing waits for a backup', async () => {
  const { during, machine, power, set, write } = runningGuest('');
  await during('shutdown', async () => {
    await assert.rejects(power('stop', { isPatient: true, timeoutS: 0 }), /got timeout/);
    await power('stop');
  });
  assert.equal(machine.state, 'off');
  await during('backup', async () => {
    write('lock: backup\n');
    await assert.rejects(set({ memory: '32' }), /is locked \(backup\)/);
  });
});

test('a slot keeps the disk that a command asks for again', () => {
  const volume = 'local:100/vm-100-disk-0.qcow2';
  const guest = { kind: 'vm', vmid: 100, conf: readGuest(`scsi0: ${volume},size=8G\n`) } as const;
  const after = (value: string, exists = true): string | undefined =>
    withKeptDisks(guest, new Map([['scsi0', value]]), () => exists).options.get('scsi0');
  assert.equal(after('local:8,ssd=1'), `${volume},ssd=1,size=8G`);
  assert.equal(after('local:8', false), 'local:8');
  for (const other of ['local:9', 'nas:8', 'local:8,format=raw', 'local:8,import-from=/a.raw'])
    assert.equal(after(other), other);
});
