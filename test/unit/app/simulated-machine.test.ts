/** Tests that a process of a simulated machine reaches nothing of this computer, and nothing at all once it has ended. */
import assert from 'node:assert/strict';
import type * as childProcess from 'node:child_process';
import { once } from 'node:events';
import type * as fs from 'node:fs';
import type * as http from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { Cabling } from '../../../electron/simulator/cabling.ts';
import { Machine, type AgentProgram } from '../../../electron/simulator/machine/machine.ts';

type Globals = Parameters<AgentProgram>[0];

/** A machine whose program only hands over what it was given. */
function machineWithProcesses(): { readonly machine: Machine; readonly boot: () => Promise<Globals> } {
  let started: (globals: Globals) => void = () => undefined;
  const machine = new Machine(new Cabling(() => true), {
    id: nodeId(1),
    hostname: 'one',
    addresses: ['192.0.2.1'],
    cards: ['eth0'],
    agentVersion: '1',
    files: {},
    agent: async (globals) => started(globals),
  });
  const boot = (): Promise<Globals> =>
    new Promise((resolve) => {
      started = resolve;
      machine.boot();
    });
  return { machine, boot };
}

test('it has its own files, no program of this computer, and no module that is not simulated', async () => {
  const { nodeModule } = await machineWithProcesses().boot();
  assert.equal((nodeModule('fs') as typeof fs).existsSync(import.meta.filename), false);
  const [error] = await once((nodeModule('child_process') as typeof childProcess).spawn('node'), 'error');
  assert.equal(error.code, 'ENOENT');
  assert.throws(() => (nodeModule('http') as typeof http).createServer(), /this takes a real machine/);
});

test('a power cut ends its timers and its writes, empties /run, and keeps the disk', async () => {
  const { boot, machine } = machineWithProcesses();
  const first = await boot();
  const files = first.nodeModule('fs') as typeof fs;
  files.writeFileSync('/etc/key', 'kept', { mode: 0o400 });
  files.writeFileSync('/run/note', 'lost');
  let hasRun = false;
  first.setImmediate(() => (hasRun = true));
  machine.powerOff();
  await nextTurn();
  assert.equal(hasRun, false);
  assert.throws(() => files.writeFileSync('/etc/late', ''), { code: 'EIO' });
  const next = (await boot()).nodeModule('fs') as typeof fs;
  assert.deepEqual([next.readFileSync('/etc/key', 'utf8'), next.existsSync('/run/note')], ['kept', false]);
});

test('the files of a container stay in its image, and travel in an archive', async () => {
  const { boot, machine } = machineWithProcesses();
  await boot();
  const script = `mkdir /one /two; touch /a /b; mkfs.ext4 /a; mkfs.ext4 /b
    mount -o loop /a /one; mkdir /one/tmp; echo kept > /one/note; echo lost > /one/tmp/note; umount /one; ls /one
    mount -o loop /a /one; mount -o loop /b /two
    env --chdir=/one tar cpf - '--exclude=./tmp/?*' ./ | env --chdir=/two tar xpf -; ls /two /two/tmp; cat /two/note`;
  const shell = machine.start(['sh', '-c', script]) ?? assert.fail();
  assert.deepEqual(await Promise.all([text(shell.stdout), text(shell.stderr)]), ['note\ntmp\nkept\n', '']);
});
