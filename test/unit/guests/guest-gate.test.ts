/** Tests the gate for changes of guests with the real operations, on a node in memory whose guests are simulated. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { changeGuestOptions, unlockGuest } from '../../../agent/guests/options/change-options.ts';
import { destroyGuest } from '../../../agent/guests/deletion/destroy-guest.ts';
import { powerGuest, type PowerRequest } from '../../../agent/guests/power/power-guest.ts';
import { removeOldLocks, withLock } from '../../../agent/guests/gate/old-locks.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { withKeptDisks } from '../../../agent/core/guests/conf/unused-disks.ts';
import { whileLocked } from '../../../agent/guests/gate/edit-guest.ts';
import { holdGuest } from '../../../agent/guests/gate/gate.ts';
import type { Operation } from '../../../agent/guests/gate/held-guest.ts';
import { whyRefused } from '../../../agent/guests/gate/rules.ts';
import { findGuest, NoSuchGuest } from '../../../agent/guests/guest-files.ts';
import type { GuestRunner, LocalGuest } from '../../../agent/guests/guest-runner.ts';
import { stopHaGuest } from '../../../agent/guests/ha/resource-actions.ts';
import { takeOver } from '../../../agent/guests/ha/take-over.ts';
import { publishedBy, publishGuests } from '../../../agent/guests/reports/published-guests.ts';
import { readBootStarts, writeBootStarts } from '../../../agent/guests/power/boot-starts.ts';
import type { GuestPorts } from '../../../agent/guests/guest-ports.ts';
import { taskLog } from '../../../agent/node/task-log/record-task.ts';
import type { Task } from '../../../agent/core/task-log/task.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { memoryNode } from '../members/memory-node.ts';

const run = mkdtempSync(join(tmpdir(), 'ringmaster-gate-'));
after(() => rmSync(run, { recursive: true, force: true }));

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
    checkStart: async () => undefined,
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
  const ports = {
    log,
    tasks,
    tree,
    clock,
    node: 'pve1',
    run,
    runners: { vm: runner },
    present: () => new Set(['pve1']),
  } as unknown as GuestPorts;
  return {
    machine,
    named,
    ports,
    files: node.tree,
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

test('the locks "suspended" and "mounted" let pass what Proxmox VE lets pass, unless saved memory would be lost', async () => {
  const { destroy, file, machine, power, write } = runningGuest('memory: 16\nlock: suspended\n');
  machine.state = 'off';
  await power('start');
  assert.deepEqual([machine.state, file()], ['running', 'memory: 16\n']);
  machine.state = 'off';
  write('lock: suspended\nvmstate: /state.raw\n');
  await assert.rejects(
    power('start'),
    /only Proxmox VE can load its saved memory\. If you no longer need the saved memory/,
  );
  write('lock: suspended\n');
  await destroy();
  assert.equal(file(), undefined);
  const mounted = { kind: 'container', vmid: 101, conf: readGuest('lock: mounted\n'), isOff: false } as const;
  assert.deepEqual(
    (['start', 'recover', 'stop', 'destroy'] as const).map((operation) => whyRefused({ operation }, mounted)),
    [null, null, null, 'CT 101 is locked (mounted)'],
  );
});

test('a lock ends with its operation, also when somebody has moved the file to another node', async () => {
  const { files, named, ports } = runningGuest('memory: 16\n');
  const moved = `nodes/pve2/qemu-server/${named.vmid}.conf`;
  await holdGuest(ports, named, { operation: 'backup' }, UNWATCHED, (guest) =>
    whileLocked(ports, guest, {
      lock: 'backup',
      work: async ({ path, text }) => void files?.set('nodes/pve2', '').set(moved, text).delete(path),
    }),
  );
  await removeOldLocks({ log: ports.log, tree: ports.tree, node: 'pve2' });
  assert.equal(files?.get(moved), 'memory: 16\n');
});

test('HA takes no locked guest from a node that lives, and ends the lock of an operation of a fenced one', async () => {
  const { files, named, ports } = runningGuest('');
  const at = (node: string): string => `nodes/${node}/qemu-server/${named.vmid}.conf`;
  const taken = async (text: string, state: 'online' | 'offline'): Promise<string | undefined> => {
    files?.set('nodes/pve2', '').set(at('pve2'), text).delete(at('pve1'));
    const present = () => new Set(state === 'online' ? ['pve1', 'pve2'] : ['pve1']);
    const seen = { fencing: { kind: 'devices', devices: [], resets: [] }, nodes: [{ name: 'pve2', state }] } as const;
    const guest = (await findGuest(ports.tree, named.vmid)) ?? assert.fail();
    await takeOver({ ...ports, node: 'pve1', journals: '/nonexistent', present }, guest, async () => seen);
    return files?.get(at('pve1'));
  };
  await publishGuests(ports.tree, 'pve2', withLock({ vmid: named.vmid, word: 'backup', process: '1 1' }));
  await assert.rejects(taken('memory: 16\nlock: backup\n', 'online'), /is locked \(backup\) on pve2/);
  assert.equal(files?.has(at('pve2')), true);
  assert.equal(await taken('memory: 16\nlock: backup\n', 'offline'), 'memory: 16\n');
  assert.deepEqual((await publishedBy(ports.tree, 'pve2')).locks, []);
  assert.equal(await taken('lock: backup\n', 'offline'), 'lock: backup\n', "a person's lock stays");
});

test('a stop ends the wait of a guest for its start after a boot', async () => {
  const { named, ports, power } = runningGuest('onboot: 1\n');
  writeBootStarts(ports, { sinceMs: 0, isSettled: true, pending: [100, named.vmid] });
  await power('stop');
  assert.deepEqual(readBootStarts(ports)?.pending, [100]);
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
