/** The commands that a step of a trial announces are those that it runs. The steps run in a temporary directory, beside programs that only record. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { Disarmed } from '../../../electron/host/drivers/adopted/active-ha.ts';
import {
  describeFencingTimeout,
  describeRearming,
  describeSbdTimers,
  describeServices,
} from '../../../electron/host/drivers/adopted/trial/native-changes.ts';
import { TrialHost } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import { planTrimming, type TrialNeeds } from '../../../electron/host/drivers/adopted/trial/unused-functions.ts';
import { abbreviateLibraries, TIMER_FILES } from '../../../electron/host/node-scripts/scripts.ts';
import { trimLibraries } from '../../../electron/host/node-scripts/trim-libraries.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { formatNote, readNote } from '../../../electron/host/task-log/change-notes.ts';
import { changesNothing } from '../../../electron/host/task-log/only-reads.ts';
import { facts } from './recorded-cluster.ts';

const RECORDER = `#!/bin/sh
name=\${0##*/}
echo "$name $*" >> "$ROOT/calls"
case "$name $*" in
  'systemctl restart'*) echo "$TEST_PID" > "$ROOT/run/ringmaster-trial.pid" ;;
  'systemctl stop '*) touch "$ROOT/stopped.$2" ;;
  'systemctl show'*) echo TimeoutStartUSec=2min ;;
  pidof*) [ ! -e "$ROOT/stopped.$1" ] ;;
  *maintenance-mode\\ --query*) echo true ;;
esac`;

async function startTrial(context: TestContext, disarmed: Disarmed) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-steps-'));
  context.after(() => rmSync(root, { recursive: true, force: true }));
  for (const folder of ['bin', 'run/systemd/system', 'etc/systemd/system', 'etc/pve/ha', 'var/lib'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const program of ['systemctl', 'pidof', 'crm_attribute', 'ha-manager', 'corosync-cfgtool', 'sync'])
    writeFileSync(join(root, 'bin', program), RECORDER, { mode: 0o755 });
  writeFileSync(join(root, 'etc/pve/.members'), '');
  const env = { PATH: `${root}/bin:/usr/bin:/bin`, ROOT: root, TEST_PID: String(process.pid) };
  const sent: string[] = [];
  const takeCalls = (): string[] => readFileSync(join(root, 'calls'), 'utf8').split('\n');
  const exec: SshConnection['exec'] = (script, stdin) => {
    writeFileSync(join(root, 'calls'), '');
    const moved = script.replace(/\/(?:etc|run|var\/lib)\//g, (folder) => root + folder);
    const { status, stderr, stdout } = spawnSync('sh', ['-c', moved], {
      env,
      encoding: 'utf8',
      input: Buffer.isBuffer(stdin) ? stdin : '',
    });
    for (const command of readNote(script)?.commands ?? []) assert.ok(takeCalls().includes(command), command);
    sent.push(script);
    return Promise.resolve({ code: status ?? 1, stdout, stderr });
  };
  const refuse = (): Promise<never> => Promise.reject(new Error('not used'));
  const closed = new Promise<string>(() => undefined);
  const host = new TrialHost('n1', 1, {
    exec,
    open: refuse,
    terminal: refuse,
    usesSudo: false,
    close: () => undefined,
    closed,
  });
  await host.startHaTimer('t', disarmed, 60);
  const write = (name: string, text: string): void =>
    writeFileSync(join(root, 'var/lib/ringmaster-trial', name), text, { flag: 'a' });
  return {
    host,
    sent,
    takeCalls,
    write,
    listCommands: () => sent.flatMap((script) => readNote(script)?.commands ?? []),
  };
}

test('the steps run the commands that they announce', async (context) => {
  const { host, listCommands, write } = await startTrial(context, { by: 'pacemaker', before: '' });
  write('stack', 'corosync\n');
  write('settings', 'new_start_timeout=120 timeout_name=stonith-timeout new_timeout=90\n');
  const change = { fromS: 60, why: '' };
  await host.runTimers(
    't',
    'raise_node_timers',
    5000,
    describeSbdTimers([{ ...change, timer: 'start-timeout', name: 'TimeoutStartSec', toS: 120 }]),
  );
  await host.runTimers(
    't',
    'raise_fencing_timeout',
    5000,
    describeFencingTimeout({ ...change, timer: 'fencing-timeout', name: 'stonith-timeout', toS: 90 }),
  );
  await host.reload('t');
  await host.stop('t', 'corosync-qdevice', 'corosync');
  await host.start('t', 'corosync');
  assert.equal(listCommands().length, 7);
});

test('HA is disarmed and armed with the announced commands', async (context) => {
  const ways: readonly (readonly [Disarmed, ...string[]])[] = [
    [{ by: 'proxmox' }, 'request_disarm'],
    [{ by: 'proxmox-services' }, 'stop_ha_service pve-ha-lrm 5', 'stop_ha_service pve-ha-crm 5'],
    [{ by: 'pacemaker', before: '' }, 'start_maintenance'],
    [{ by: 'pacemaker', before: 'false' }, 'start_maintenance'],
  ];
  for (const [disarmed, ...calls] of ways) {
    const { host, listCommands, takeCalls } = await startTrial(context, disarmed);
    for (const call of calls) await host.runHa('t', call, 5000);
    assert.equal(listCommands().length, 1 + calls.length);
    await host.runHa('t', 'arm_ha', 5000);
    for (const command of describeRearming(disarmed).commands) assert.ok(takeCalls().includes(command), command);
  }
});

test('a service that does not run is not announced', () => {
  const { observation } = facts('db1');
  assert.equal(describeServices('stop', ['pacemaker'], observation), null);
  assert.equal(describeServices('stop', ['corosync-qdevice', 'corosync'], observation)?.purpose, 'Stop Corosync');
});

test('no text in a note can end its comment', () => {
  const note = formatNote({ purpose: 'a\nreboot', commands: ['b\rreboot\nreboot'] });
  assert.deepEqual(readNote(note), { purpose: 'a reboot', commands: ['b reboot reboot'] });
});

test('the countdown and the marks of a trial count as no change', async (context) => {
  const { host, sent } = await startTrial(context, { by: 'proxmox' });
  sent.length = 0;
  await host.extend('t', 60, 'confirm');
  await host.postpone('t', 45);
  await host.markInstalled('t');
  await host.markLoaded('t');
  await host.baseline('t');
  await host.release('t');
  assert.deepEqual(
    sent.map(abbreviateLibraries).filter((script) => !changesNothing(script)),
    [],
  );
});

const LIBRARIES = Object.fromEntries(Object.entries(TIMER_FILES).filter(([name]) => name.endsWith('.sh')));
const listDefined = (code: string): string[] => code.match(/^\w+(?=\(\) |=\/)/gm) ?? [];
const PLAIN: TrialNeeds = {
  proxmox: false,
  method: 'reload',
  disarmedBy: null,
  raisesTimers: false,
  createsAuthkey: false,
  changesQDevice: false,
  hasSafeRollback: true,
  mayRunPacemaker: false,
  mayRunSbd: false,
  mayRunQDevice: false,
  mayLackSystemd: false,
};
const trim = (needs: Partial<TrialNeeds>): string =>
  Object.values(trimLibraries(LIBRARIES, [], planTrimming({ ...PLAIN, ...needs }))).join('\n');

test('trimmed libraries are valid, have only lines of the whole ones, and define every function that they call', () => {
  const whole = Object.values(LIBRARIES).join('\n');
  const known = new Set(listDefined(whole));
  assert.deepEqual(
    Object.keys(planTrimming({ ...PLAIN, proxmox: true }).stubs).filter((name) => !known.has(name)),
    [],
  );
  const lines = new Set(whole.split('\n').map((line) => line.replace(/ # only: .*/, '')));
  const isOriginal = (line: string): boolean => lines.has(line) || lines.has(line.replace('if', 'elif'));
  const flags = Object.entries(PLAIN).flatMap(([name, value]): Partial<TrialNeeds> | [] =>
    typeof value === 'boolean' ? { [name]: !value } : [],
  );
  const others: Partial<TrialNeeds>[] = [
    { method: 'rolling-restart' },
    { method: 'whole-restart' },
    { disarmedBy: 'proxmox' },
    { disarmedBy: 'proxmox-services' },
    { disarmedBy: 'pacemaker' },
  ];
  const single = [{}, ...flags, ...others];
  for (const base of [{}, { proxmox: true }, Object.assign({}, ...flags) as Partial<TrialNeeds>])
    for (const needs of single) {
      const text = trim({ ...base, ...needs });
      const defined = new Set(listDefined(text));
      const words = text.replace(/^\s*#.*/gm, '').match(/\w+/g) ?? [];
      assert.deepEqual(
        words.filter((word) => known.has(word) && !defined.has(word)),
        [],
      );
      assert.deepEqual(
        text.split('\n').filter((line) => !isOriginal(line) && !line.includes('# Not needed')),
        [],
      );
      assert.equal(spawnSync('sh', ['-n'], { input: text }).status, 0, JSON.stringify({ base, needs }));
    }
});

test('a marked line goes with the lines below it, and the next branch takes its place', () => {
  const library = `if a; then # only: off
  b
elif c; then d # only: on
else # only: off
  e
fi
if f; then # only: off
  g
fi
h || # only: off
  i
j
`;
  const trimming = { features: { on: true, off: false }, stubs: {} };
  assert.deepEqual(trimLibraries({ library }, [], trimming), { library: 'if c; then d\nfi\nj\n' });
  assert.throws(() => trimLibraries({ library: 'a # only: typo\n' }, [], trimming), /Unknown feature/);
});

test('trimmed libraries have nothing of another type of cluster, or of another change', () => {
  const ofPcs = trim({ disarmedBy: 'pacemaker', mayRunPacemaker: true });
  assert.match(ofPcs, /start_service pacemaker[^]*crm_attribute/);
  assert.doesNotMatch(ofPcs, /\/etc\/pve|iptables|ha-manager|pve-ha-|SBD_|address|QDevice|service "\$1" start/);
  const ofProxmox = trim({ proxmox: true, disarmedBy: 'proxmox' });
  assert.match(ofProxmox, /write_shared_file[^]*ha-manager/);
  assert.doesNotMatch(ofProxmox, /runs_version 0|^ +#/m);
  assert.doesNotMatch(ofProxmox, /pve-firewall|iptables|crm_attribute|cibadmin|SBD_|Pacemaker|QDevice/);
});
