/** How the rollback timer stops and starts the services of one node. Shell functions play Corosync and Pacemaker, on a virtual clock. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { signReader } from '../../../agent/core/incidents/signs/read-sign.ts';
import { rollBackNodes } from '../../../electron/host/drivers/adopted/trial/trial-end.ts';
import { NODE_SHELL, STACK_SHELL, TIMER_FILES } from '../../../electron/host/node-scripts/scripts.ts';

const conf = (version: number, token: number): string =>
  `totem {\n${version === 0 ? '' : `  config_version: ${version}\n`}  token: ${token}\n}\n`;
const OLD = conf(4, 3000);
const NEW = conf(5, 9000);
const PROXMOX = { settings: 'manager=proxmox back_version=6 conf=$dir/shared', back: conf(6, 3000) };

/** The other nodes run version $peers. Corosync exits beside a higher version, as cmap_sync_activate in exec/cmap.c does. */
const STAND_INS = `now() { cat "$dir/clock"; }
sleep() { echo $(( $(now) + $1 )) > "$dir/clock"; }
event() { echo "$*" >> "$dir/events"; }
limited() { shift; case $1 in corosync-cfgtool) load ;; journalctl) cat "$dir/journal" ;; sh | sha256sum) "$@" ;; esac; }
load() { own=$(sed -n 's/.*config_version: //p' "$local"); echo "\${own:-0}" > "$dir/corosync"; }
has_process() { [ -e "$dir/$1" ]; }
is_running() { has_process "$1"; }
runs_version() { grep -qsx "$1" "$dir/corosync"; }
ring() { ! has_process corosync || echo yes 1 2 3; }
member_versions() { echo "2 $peers"; }
pacemaker_nodes() { ! has_process pacemaker || echo 1; [ "$(now)" -ge "$others_stop_at" ] || echo 2; }
stop_service() { ! has_process "$1" || { rm "$dir/$1"; event "stop $1 at $(now)"; }; }
start_service() {
  ! has_process "$1" || return 0
  [ "$1" = corosync ] || { touch "$dir/$1"; return; }
  load; event "start with $(cat "$dir/corosync")"
  [ "\${own:-$peers}" -lt "$peers" ] || return 0
  rm "$dir/corosync"; echo "Received config version ($peers) is different than my config version ($own)! Exiting" >> "$dir/journal"
}
${['durable', 'check_file', 'has_systemd', 'leave_no_trace', 'logger', 'traces_may_go', 'arm_ha'].map((name) => `${name}() { :; }`).join('\n')}
is_dc() { false; }
has_idle_dc() { :; }
sbd_start_delay() { echo 0; }`;

interface Situation {
  readonly settings?: string;
  readonly local?: string;
  readonly back?: string;
  readonly reboots?: boolean;
  readonly files?: Readonly<Record<string, string>>;
}

function rollBack({ back = OLD, files = {}, local = NEW, reboots = false, settings = '' }: Situation) {
  const dir = mkdtempSync(join(tmpdir(), 'ringmaster-rollback-'));
  const read = (name: string): string => (existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8') : '');
  const run = (...args: string[]): void => {
    const { status, stderr } = spawnSync('sh', args, { encoding: 'utf8' });
    assert.deepEqual([status, stderr], [0, '']);
  };
  const all = {
    ...TIMER_FILES,
    settings: `id=r
subject=corosync.conf manager=plain conf=$dir/conf local=$dir/conf timer_pid=$dir/pid method=whole-restart version=5 back_version=4
original=${hash('sha256', OLD)} after=${hash('sha256', NEW)} grace=2 membership=2 linger=5 votes=1 peers=5 others_stop_at=0
${STAND_INS}\n${settings}\n`,
    conf: local,
    shared: NEW,
    'back.conf': back,
    ring: 'yes 1 2 3',
    stack: 'corosync\n',
    clock: '0',
    installed: '',
    loaded: '',
    ...(!reboots && { corosync: '5', decided: 'reverted' }),
    ...files,
  };
  try {
    for (const [name, text] of Object.entries(all)) writeFileSync(join(dir, name), text);
    const timer = join(dir, 'rollback-timer.sh');
    if (reboots) {
      run(timer, dir, 'boot');
      run('-c', 'dir=$0; . "$dir/settings"; start_service corosync', dir);
    }
    run(timer, dir);
    const events = read('events').split('\n').slice(0, -1);
    const starts = events.filter((event) => event.startsWith('start'));
    const temporary = readdirSync(dir).filter((name) => name.startsWith('shared.'));
    return {
      events,
      starts,
      temporary,
      file: read('conf'),
      runs: read('corosync').trim(),
      incomplete: read('incomplete'),
    };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

test('Corosync joins nodes that still run the trial, and ends with the old file and its version', () => {
  for (const reboots of [false, true]) {
    const { file, incomplete, runs, starts } = rollBack({ reboots });
    assert.deepEqual([starts, file, runs, incomplete], [['start with 0'], OLD, '4', '']);
  }
});

test('the incident rules understand what the timer logs at the start of a trial and after its rollback', () => {
  const settings = 'logger() { event "log $3"; }\n[ -e "$dir/pid" ] || rm -f "$dir/decided"';
  const { events } = rollBack({ settings, files: { revert: 'Somebody rolled it back.' } });
  const read = signReader();
  const signs = events
    .filter((event) => event.startsWith('log '))
    .map((event) => read({ program: 'ringmaster', message: event.slice(4) })?.sign);
  assert.deepEqual(
    signs.map((sign) => sign?.kind === 'change' && [sign.change, sign.why ?? sign.name]),
    [
      ['conf', 'tried version 5 of corosync.conf'],
      ['rollback', 'Somebody rolled it back'],
    ],
  );
});

test('a file without config_version gets none', () => {
  const { file, runs } = rollBack({ reboots: true, back: conf(0, 3000), settings: 'back_version=0' });
  assert.deepEqual([file, runs], [conf(0, 3000), '0']);
});

test('a Proxmox VE node that lost power before pmxcfs installed the new file boots with the highest version', () => {
  assert.deepEqual(rollBack({ ...PROXMOX, reboots: true, local: OLD }).starts, ['start with 6']);
});

test('a node that was off during a later change is left stopped, and Corosync is not started again and again', () => {
  const proxmox = rollBack({ ...PROXMOX, reboots: true, settings: `${PROXMOX.settings} peers=7` });
  const plain = rollBack({ reboots: true, settings: 'peers=7' });
  assert.deepEqual([proxmox.starts, plain.starts, plain.file], [['start with 6'], ['start with 0'], OLD]);
  for (const { incomplete, runs } of [proxmox, plain]) {
    assert.equal(runs, '');
    assert.match(incomplete, /The cluster has a newer corosync\.conf/);
  }
});

test('a Proxmox VE node keeps the later file that an administrator has copied to it, as the finding advises', () => {
  const later = conf(7, 5000);
  const { file, runs } = rollBack({ ...PROXMOX, reboots: true, local: later, settings: `${PROXMOX.settings} peers=7` });
  assert.deepEqual([file, runs], [later, '7']);
});

test('a Proxmox VE node removes its temporary file from /etc/pve when another node has restored the file first', () => {
  // Another node renames its file while this one writes. Then /etc/pve is read-only in the given seconds.
  const leftWhenReadOnly = (from: number, to: number): string[] =>
    rollBack({
      ...PROXMOX,
      settings: `${PROXMOX.settings}
limited() {
  shift
  case $1 in
    sh) cp "$dir/back.conf" "$conf"; "$@" ;;
    rm) { [ "$(now)" -lt ${from} ] || [ "$(now)" -ge ${to} ]; } && "$@" ;;
    sha256sum) "$@" ;;
  esac
}`,
    }).temporary;
  assert.deepEqual([leftWhenReadOnly(1, 9999), leftWhenReadOnly(0, 12)], [[], []]);
});

test('a file that somebody has edited during the trial stays, and the rollback is incomplete', () => {
  const { file, incomplete } = rollBack({ local: `${NEW}# edited\n` });
  assert.equal(file, `${NEW}# edited\n`);
  assert.match(incomplete, /edited during the trial/);
});

test('the DC stops Pacemaker after the other nodes', () => {
  const files = { stack: 'corosync\npacemaker\n', pacemaker: '' };
  const firstStop = (isDc: boolean): string | undefined =>
    rollBack({ files, settings: `others_stop_at=7; is_dc() { ${isDc}; }` }).events[0];
  assert.deepEqual([firstStop(false), firstStop(true)], ['stop pacemaker at 0', 'stop pacemaker at 7']);
});

test('a Pacemaker that has just started is stopped only when its DC is idle, or has had two minutes for that', () => {
  const files = { stack: 'corosync\npacemaker\n', pacemaker: '' };
  const firstStop = (idleAt: number): string | undefined =>
    rollBack({ files, settings: `has_idle_dc() { [ "$(now)" -ge ${idleAt} ]; }` }).events[0];
  assert.deepEqual([firstStop(21), firstStop(9999)], ['stop pacemaker at 21', 'stop pacemaker at 120']);
});

test('the QDevice client is not stopped while quorum depends on its vote, or while that is unknown', () => {
  // Imitates the output of corosync-quorumtool: node 3 is offline until `second`, so nodes 1 and 2 need the QDevice for quorum.
  const withReturnAt = (second: number, quorate: string) =>
    rollBack({
      files: { stack: 'corosync\ncorosync-qdevice\n', 'corosync-qdevice': '' },
      settings: `method=reload qdevice_changed=yes linger=12
limited() {
  [ "$2" = corosync-quorumtool ] || { load; return; }
  if [ "$(now)" -lt ${second} ]; then echo '${quorate}'; else printf '%s\\n' 'Quorate: Yes' '  3  1  NR n3'; fi
  printf '%s\\n' 'Quorum: 3' '  1  1  A,V,NMW n1 (local)' '  2  1  A,V,NMW n2' '  0  2  Qdevice'
}`,
    });
  for (const quorate of ['Quorate: Yes', '']) {
    const { events, incomplete } = withReturnAt(10, quorate);
    assert.deepEqual([events, incomplete], [['stop corosync-qdevice at 10'], '']);
  }
  assert.deepEqual(withReturnAt(10, 'Quorate: No').events, ['stop corosync-qdevice at 3']);
  const { events, file, incomplete } = withReturnAt(99, 'Quorate: Yes');
  assert.deepEqual([events, file], [[], OLD]);
  assert.match(incomplete, /the QDevice client still has the new settings/);
});

test('the start of Pacemaker allows for SBD_DELAY_START', () => {
  // The line of "sbd dump" is that of dump_headers in sbd's src/sbd-md.c.
  const limitWith = (settings: string, timeout = '1min 30s'): number => {
    const script = `${NODE_SHELL}${STACK_SHELL}
has_systemd() { :; }
cat() { echo "$SETTINGS"; }
systemctl() { [ "$1" != show ] || echo "TimeoutStartUSec=$TIMEOUT"; }
limited() { if [ "$2" = sbd ]; then echo 'Timeout (msgwait)  : 120'; else echo "$1"; fi; }
start_service pacemaker`;
    const env = { ...process.env, SETTINGS: settings, TIMEOUT: timeout };
    return Number(spawnSync('sh', ['-c', script], { encoding: 'utf8', env }).stdout) - 90;
  };
  assert.deepEqual([limitWith(''), limitWith('SBD_DELAY_START=no')], [0, 0]);
  assert.equal(limitWith('SBD_DELAY_START=no\nSBD_DELAY_START="216"', 'infinity'), 216);
  assert.equal(limitWith('SBD_DELAY_START=3m', 'infinity'), 180);
  assert.equal(limitWith('SBD_DELAY_START=yes\nSBD_DEVICE="/dev/a;/dev/b"'), 120);
  assert.equal(limitWith('SBD_DELAY_START=1\nSBD_WATCHDOG_TIMEOUT=70'), 140);
  assert.equal(limitWith('SBD_DELAY_START=216', '4min 19.200000s'), 259);
});

test('the timer reports nothing while SBD_DELAY_START holds up Pacemaker on another node', () => {
  const listReports = (delayS: number): string[] =>
    rollBack({
      files: { stack: 'corosync\npacemaker\n', pacemaker: '', 'pacemaker-nodes': '1\n2\n' },
      settings: `logger() { event "$3"; }
sbd_start_delay() { echo ${delayS}; }
pacemaker_nodes() { ! has_process pacemaker || echo 1; [ "$(now)" -lt 12 ] || echo 2; }`,
    }).events.flatMap((event) => /Pacemaker is not running|all nodes are online/.exec(event)?.[0] ?? []);
  assert.deepEqual(listReports(0), ['Pacemaker is not running', 'all nodes are online']);
  assert.deepEqual(listReports(12), ['all nodes are online']);
});

test('the app adds SBD_DELAY_START to its wait for the rollback of a restart', async () => {
  async function measureWait(delayMs: number): Promise<number> {
    const host = {
      sbdStartDelayMs: async () => delayMs,
      rollBack: async (_id: string, _reason: string, withinMs: number) => `${withinMs}`,
    };
    const meta = { id: 'r', method: 'whole-restart' } as const;
    const reports = await rollBackNodes([{ name: 'n1', host }], meta, { before: OLD, after: NEW }, '');
    return Number(reports[0]?.slice('n1: '.length));
  }
  assert.equal((await measureWait(125_000)) - (await measureWait(0)), 125_000);
});
