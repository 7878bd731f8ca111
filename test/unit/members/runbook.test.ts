/** Tests that a command line from the app runs its own commands and nothing else. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import type { HostView, OperationView } from '../../../electron/host/api.ts';
import { leftoversOf } from '../../../electron/host/drivers/proxmox/leftovers.ts';
import { removalSteps } from '../../../agent/changes/remove/remove-node.ts';
import { runbook } from '../../../renderer/features/operation/runbook.ts';
import { FORMER_NODE } from '../adopted/former-node.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-runbook-'));
after(() => rmSync(folder, { recursive: true, force: true }));

/** Each name would run `touch` if a shell took it for more than text. */
const mark = join(folder, 'ran');
const NAMES = [
  'büro-süd',
  "Zoë's node",
  `x$(touch ${mark})`,
  `x\`touch ${mark}\``,
  `x; touch ${mark}`,
  `"; touch ${mark}; "`,
  `'; touch ${mark}; '`,
  `x\ntouch ${mark}`,
  `x\r\ntouch ${mark}\r\n`,
  `x\u2028touch ${mark}`,
  `\u202eabc\u202c`,
  `x \\\ntouch ${mark}`,
  `100 % & more | touch ${mark}`,
  `~ * ? > ${mark}`,
];

/** These programs record their arguments. */
const bin = join(folder, 'bin');
mkdirSync(bin);
for (const name of ['ssh', 'pvecm', 'systemctl', 'ringmaster-agent', 'mv', 'ls']) {
  writeFileSync(join(bin, name), `#!/bin/sh\nprintf '%s\\n' ${name} "$@" >> "$CALLS"; echo . >> "$CALLS"\n`);
  chmodSync(join(bin, name), 0o755);
}

function run(script: string): string[][] {
  const calls = join(folder, 'calls');
  writeFileSync(calls, '');
  execFileSync('sh', {
    input: script,
    env: { PATH: `${bin}:/usr/bin:/bin`, CALLS: calls },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  assert.ok(!existsSync(mark), `it ran a name:\n${script}`);
  return readFileSync(calls, 'utf8')
    .split('\n.\n')
    .filter((call) => call !== '')
    .map((call) => call.split('\n'));
}

type Step = OperationView['steps'][number];
const step = (where: string, title: string, command: string | null, output: readonly string[] = []): Step => ({
  id: title,
  title,
  command,
  output,
  where,
  state: 'done',
});
const operation = (title: string, steps: readonly Step[]): OperationView => ({
  id: 'op',
  kind: 'remove-node',
  title,
  result: '',
  state: 'done',
  error: null,
  cancellable: false,
  canRetry: false,
  clusterId: 'c',
  hostIds: [],
  steps,
  startedMs: 0,
  endedMs: 1,
});
const host = (name: string, address: string, user = 'root'): HostView =>
  ({
    id: address,
    clusterId: 'c',
    report: null,
    host: { name, address, port: 22, user, identityFile: null },
  }) as HostView;

describe('a runbook', () => {
  test('runs its commands, and no title, output, check or name', () => {
    for (const name of NAMES) {
      const check = { id: 'a', title: name, state: 'warn' as const, detail: name };
      const steps = [{ ...step(name, name, 'pvecm status', [name, '', name]), checks: [check] }];
      assert.deepEqual(run(runbook(operation(name, steps), [])), [['pvecm', 'status']], name);
    }
  });

  test('stops the engine of the node that leaves, and of no other', () => {
    for (const engine of ['corosync', 'totem'] as const) {
      const leaving = [{ name: 'pve3', address: '10.0.0.3' }];
      const steps = removalSteps(leaving, engine).map(({ title, command }) => step('pve1', title, command));
      const calls = run(runbook(operation('Remove pve3', steps), []));
      const stops = calls.filter((call) => call.includes('stop'));
      assert.deepEqual(
        stops.map((call) => call.slice(0, 2)),
        [['ssh', 'root@10.0.0.3']],
      );
    }
  });

  test('logs in to each host where it has several, and runs nothing on another one', () => {
    const steps = [
      step('pve3', 'Stop Corosync', 'systemctl disable --now corosync'),
      step('pve1', 'Look', 'pvecm status'),
      step('pve2', 'Look', "pvecm 'a b'"),
      step('unknown', 'Empty it', 'mv a b'),
    ];
    const hosts = [host('pve1', '10.0.0.1'), host('pve2', '10.0.0.2', 'ann'), host('pve3', '10.0.0.3')];
    assert.deepEqual(run(runbook(operation('Remove pve3', steps), hosts)), [
      ['ssh', '-n', 'root@10.0.0.3', 'systemctl disable --now corosync'],
      ['ssh', '-n', 'root@10.0.0.1', 'pvecm status'],
      ['ssh', '-t', 'ann@10.0.0.2', `sudo sh -c 'pvecm '\\''a b'\\'''`],
    ]);
  });

  test('a command with control characters is for reading only', () => {
    assert.deepEqual(run(runbook(operation('x', [step('a', 'b', "pvecm 'x\u001b[201~\u0003'")]), [])), []);
  });
});

test('the commands in steps and advice take each name as one word', () => {
  for (const name of NAMES) {
    const [look] = removalSteps([{ name, address: name }], 'corosync').filter(({ id }) => id === 'look');
    assert.deepEqual(run(look?.command ?? ''), [['pvecm', 'delnode', ...name.split('\n'), '--dry-run']]);
    const folder = { files: [], guests: new Map([['lxc/100.conf', '']]), hostKeys: '' };
    const { command } = leftoversOf({ ...FORMER_NODE, name, members: [name], folder, isOn: false }).at(-1) ?? {};
    const path = `/etc/pve/nodes/${name}/lxc/100.conf`.split('\n');
    assert.deepEqual(run(command ?? ''), [['mv', ...path, ...path]]);
  }
});
