/** Runs the commands of a rolling update on Proxmox VE in a shell. Scripts play its tools, and note their calls. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { tryProgram } from '../../../agent/os/run-program.ts';
import { conntrackOption } from '../../../electron/host/drivers/proxmox/guests.ts';
import { commandOfRun } from '../../../electron/host/drivers/proxmox/rolling.ts';
import { InventedProxmox } from './invented-proxmox.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-tools-'));
after(() => rmSync(folder, { recursive: true }));

async function run(script: string, tools: Readonly<Record<string, string>>) {
  const log = join(folder, 'calls');
  writeFileSync(log, '');
  for (const [name, body] of Object.entries(tools))
    writeFileSync(join(folder, name), `#!/bin/sh\ncalls=${log}\necho "${name} $*" >> $calls\n${body}\n`, {
      mode: 0o755,
    });
  const ran = await tryProgram('sh', ['-c', `PATH=${folder}:$PATH\n${script}`]);
  return {
    ...ran,
    code: ran.code ?? -1,
    calls: readFileSync(log, 'utf8')
      .split('\n')
      .filter((line) => /^(qm|ha-manager)/.test(line)),
  };
}

const { guests, ha } = new InventedProxmox({ guests: { 'vm:100': '', 'ct:101': '' }, ha: ['vm:100'] }).look.state;
const [machine = assert.fail(), container = assert.fail()] = guests;
const MOVE = { kind: 'move', target: 'pve2' } as const;

test('a container gets its own time for the shutdown of a migration', () => {
  assert.equal(commandOfRun(container, MOVE, undefined, 600), 'pct migrate 101 pve2 --restart --timeout 600');
  assert.equal(commandOfRun({ ...container, state: 'off' }, MOVE, undefined, 600), 'pct migrate 101 pve2');
});

test('HA, which would cut the power, ignores a machine during its shutdown, and has it again whatever happens', async () => {
  const script = commandOfRun(machine, { kind: 'shut-down' }, ha.services[0], 300);
  const tools = {
    'ha-manager': '',
    sleep: '',
    cat: `[ $(grep -c ^cat $calls) -gt 2 ] || echo '{"vm:100":{}}'`,
    qm: '',
  };
  const [ignore, stopped, started] = ['ignored', 'stopped', 'started'].map(
    (one) => `ha-manager set vm:100 --state ${one}`,
  );
  const shutdown = 'qm shutdown 100 --timeout 300';
  const good = await run(script, tools);
  assert.deepEqual([good.code, good.calls], [0, [ignore, shutdown, stopped]]);
  const slow = await run(script, { ...tools, qm: 'exit 255' });
  assert.deepEqual([slow.code, slow.calls], [255, [ignore, shutdown, started]]);
  for (const cat of [`echo '{"vm:100":{}}'`, 'exit 1']) {
    const held = await run(script, { ...tools, cat });
    assert.deepEqual([held.code, held.calls], [1, [ignore, started]]);
  }
  rmSync(join(folder, 'cat'));
  rmSync(join(folder, 'sleep'));
});

test('a machine takes its connections along only when both nodes can', async () => {
  const option = (pvesh: string) =>
    conntrackOption([{ name: 'pve1', ssh: { exec: (script: string) => run(script, { pvesh }) } }], machine, MOVE);
  const yes = `echo '{"has-dbus-vmstate":true}'`;
  assert.equal(await option(yes), ' --with-conntrack-state 1');
  assert.equal(await option(`case $2 in */pve2/*) exit 1 ;; esac; ${yes}`), '');
  assert.equal(await option(`echo '{"has-dbus-vmstate":false}'`), '');
});
