/** Runs the jobs of a cluster shutdown in folders, against fake programs of Proxmox VE, for the faults that the real clusters lack. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { ok } from '../../../agent/core/result.ts';
import { until } from '../../../agent/os/wait.ts';
import { formatJobFiles } from '../../../electron/host/drivers/shutdown/job-files.ts';
import { findEnd } from '../../../electron/host/drivers/shutdown/reports.ts';
import { factsOf, recordOf, reportsOf } from './facts.ts';

const NODES = [1, 2, 3];

const PROGRAMS = {
  'fake-units': `case $* in
  *poweroff) echo "off $NODE" >> "$ROOT/events" ;;
  kill* | --no-block*) echo "$*" >> "$ROOT/$NODE/units" ;;
esac`,
  qm: `conf=$(ls "$ROOT/$NODE"/*/"$2.conf")
lock=$(sed -n 's/^lock: //p' "$conf")
case "$1 $lock $*" in
  status*) grep -s . "$ROOT/$NODE/running/$2" || { [ -e "$ROOT/$NODE/running/$2" ] && echo 'status: running'; } || echo 'status: stopped'; exit ;;
  unlock* | *--skiplock* | "$1  "*) ;;
  *) echo "VM is locked ($lock)"; exit 255 ;;
esac
case $1 in
  start) [ -e "$ROOT/crashes-$2" ] || touch "$ROOT/$NODE/running/$2" ;;
  resume) true > "$ROOT/$NODE/running/$2" ;;
  shutdown) [ ! -e "$ROOT/hung-$2" ] && [ ! -s "$ROOT/$NODE/running/$2" ] || exit 1; rm "$ROOT/$NODE/running/$2" ;;
  stop) rm "$ROOT/$NODE/running/$2" ;;
  unlock) sed -i /^lock:/d "$conf" ;;
esac
echo "$1 $2" >> "$ROOT/events"`,
  pct: 'case $* in shutdown*--skiplock*) echo "Unknown option: skiplock"; exit 255 ;; esac; exec qm "$@"',
  'lxc-stop': '[ "$3" = --nokill ] && exec qm shutdown "$2" --skiplock',
  'dpkg-query': 'cat "$ROOT/ha-version" 2>/dev/null || echo 5.2.3',
  // task TYPE VMID LOCK [COMMAND]: the command runs when the task is interrupted.
  task: `conf=$ROOT/$NODE/qemu-server/$2.conf
trap 'sed -i /^lock:/d "$conf"; eval "$4"; echo "end $1 $2" >> "$ROOT/events"; exit' TERM
echo "lock: $3" >> "$conf"
printf 'UPID:pve:%08X:%08X:00000000:%s:%s:root@pam: 0\\n' $$ "$(cut -d ' ' -f 22 /proc/$$/stat)" "$1" "$2" >> "$ROOT/$NODE/active"
while [ -e "$conf" ]; do sleep 0.2; done`,
  'ha-manager': `case $1 in
  status) cat "$ROOT/ha-status"; exit ;;
  set) echo "$2 $4" >> "$ROOT/events"
    exec perl -00 -pi -e "s/\\tstate .*\\n//, s/\\n/\\n\\tstate $4\\n/ if /^vm: \${2#vm:}\\n/" "$ROOT/pve/ha/resources.cfg" ;;
esac
[ ! -e "$ROOT/ha-fails" ] || [ "$2" = arm-ha ] || { echo 'no manager'; exit 1; }
echo "$2" >> "$ROOT/events"
if [ "$2" = arm-ha ]; then echo '{}'; else echo '{"disarm":{"state":"disarmed"}}'; fi > "$ROOT/pve/ha/manager_status"`,
  pvesm: '[ -e "$ROOT/nas-down" ] || echo "nas nfs active"',
};

/** The clock runs twenty times as fast. */
const OVERRIDES = `list_proxmox_guests() { ls "$ROOT/$NODE/running"; }
now() { echo $(( $(date +%s%3N) / 50 )); }
sleep() { command sleep 0.05; }
mark() { true > "$dir/mark.$1"; }
durable() { :; }
logger() { :; }
`;

function open(t: TestContext, killAfterS: number | null = null, facts = factsOf()) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-shutdown-'));
  const ended = new AbortController();
  t.after(() => {
    ended.abort();
    rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  });
  const write = (path: string, text = ''): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: 0o755 });
  };
  const read = (path: string): string => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '');
  const setOnline = (ids: readonly number[]): void =>
    write(
      'pve/.members',
      `"quorate": ${Number(ids.length > 1)}\n${ids.map((id) => `"id": ${id}, "online": 1\n`).join('')}`,
    );
  for (const [name, text] of Object.entries(PROGRAMS)) write(`bin/${name}`, `#!/bin/sh\n${text}\n`);
  write('pve/ha/manager_status', '{}');
  setOnline(NODES);
  for (const node of facts.nodes) {
    const { nodeId } = node;
    const files = formatJobFiles(facts, node, { id: 'a1', author: 'ann', killAfterS });
    // The job must reach neither the systemd nor the files of this machine.
    const script = (files['job.sh'] ?? '')
      .replaceAll('systemctl', 'fake-units')
      .replaceAll(
        /\/etc\/pve\/local|\/etc\/systemd\/system|\/proc\/sys\/kernel\/random|\/run(?=\/watchdog)/g,
        `${root}/${nodeId}`,
      )
      .replaceAll('/var/log/pve/tasks', `${root}/${nodeId}`)
      .replaceAll('/etc/pve', `${root}/pve`)
      .replace(/^run_shutdown_job$/m, () => `${OVERRIDES}run_shutdown_job`);
    for (const [name, text] of Object.entries({ ...files, 'job.sh': script })) write(`${nodeId}/job/${name}`, text);
    write(`${nodeId}/boot_id`, 'first');
    write(`${nodeId}/qemu-server/${99 + nodeId}.conf`, nodeId === 1 ? 'scsi0: nas:100/disk.raw\n' : '');
    write(`${nodeId}/running/${99 + nodeId}`);
  }
  const envOf = (id: number) => ({ PATH: `${root}/bin:/usr/bin:/bin`, ROOT: root, NODE: `${id}` });
  const run = (ids: readonly number[]): Promise<unknown> =>
    Promise.all(
      ids.map((id) =>
        promisify(execFile)('sh', [`${root}/${id}/job/job.sh`, `${root}/${id}/job`], {
          env: envOf(id),
          signal: ended.signal,
          timeout: 120_000,
        }),
      ),
    );
  return {
    write,
    read,
    run,
    setOnline,
    async startTask(id: number, ...words: string[]) {
      const former = read(`${id}/active`);
      spawn(`${root}/bin/task`, words, { env: envOf(id), stdio: 'ignore' });
      assert.ok(await until(() => read(`${id}/active`) !== former, 10_000));
    },
    findEnd: () => findEnd(recordOf(3), reportsOf(...NODES.map((id) => `done\n${read(`${id}/job/log`)}`)), 0),
    remove: (path: string) => rmSync(join(root, path)),
    listEvents: () => read('events').trim().split('\n').filter(Boolean),
    listShared: () => readdirSync(join(root, 'pve')).sort(),
    boot(ids: readonly number[]) {
      write('events');
      for (const id of ids) write(`${id}/boot_id`, 'second');
      return run(ids);
    },
    async waitForState(id: number, state: string) {
      assert.ok(await until(() => read(`${id}/job/state`) === `${state}\n`, 60_000, 20), read(`${id}/job/log`));
    },
  };
}

test('guests stop and start in the order of the whole cluster, and wait only for their own storage', async (t) => {
  const cluster = open(t);
  await cluster.run(NODES);
  assert.deepEqual(cluster.listEvents().slice(0, 4), ['disarm-ha', 'shutdown 102', 'shutdown 100', 'shutdown 101']);
  assert.deepEqual(cluster.listEvents().slice(4).sort(), ['off 1', 'off 2', 'off 3']);
  cluster.write('nas-down');
  const booting = cluster.boot(NODES);
  await cluster.waitForState(1, 'starting storage nas');
  assert.deepEqual(cluster.listEvents(), ['start 101']);
  cluster.remove('nas-down');
  await booting;
  assert.deepEqual(cluster.listEvents(), ['start 101', 'start 100', 'start 102', 'arm-ha']);
  assert.deepEqual([cluster.read('3/job/outcome'), cluster.listShared()], ['done\n', ['.members', 'ha']]);
});

test('an older HA manager ignores its resources until they run again, and keeps the states that it had', async (t) => {
  const cluster = open(t, null, factsOf({ disarming: ok('proxmox-services') }));
  const states = ['', '\tstate stopped\n', '\tstate ignored\n', '\tstate disabled\n', '\tstate started\n'];
  const sections = states.map((state, index) => `vm: ${100 + index}\n\tcomment state of mind\n${state}\n`);
  cluster.write('pve/ha/resources.cfg', sections.join(''));
  cluster.write('ha-status', 'service vm:100 (pve1, started)\nservice vm:104 (pve1, error)\n');
  await cluster.run(NODES);
  assert.deepEqual(cluster.listEvents().slice(0, 3), ['vm:100 ignored', 'vm:101 ignored', 'shutdown 102']);
  await cluster.boot(NODES);
  assert.deepEqual(cluster.listEvents().slice(2), ['start 102', 'vm:100 started', 'vm:101 stopped']);
  assert.deepEqual(cluster.listShared(), ['.members', 'ha']);
});

test('nothing stops if the app has ended before it started every job', async (t) => {
  const cluster = open(t);
  await cluster.run([1, 2]);
  assert.deepEqual(cluster.listEvents(), ['arm-ha']);
  assert.match(cluster.read('1/job/log') + cluster.read('2/job/log'), /The job has not started on pve3/);
  assert.deepEqual([cluster.read('1/job/outcome'), cluster.listShared()], ['undone\n', ['.members', 'ha']]);
});

test('nothing stops if HA cannot be disarmed', async (t) => {
  const cluster = open(t);
  cluster.write('ha-fails');
  await cluster.run(NODES);
  assert.deepEqual(cluster.listEvents(), ['arm-ha']);
  assert.match(cluster.read('1/job/log'), /no manager\nFailed: Suspend HA/);
});

test('with a time limit, a guest that does not stop is powered off without a question', async (t) => {
  const cluster = open(t, 10);
  cluster.write('hung-100');
  await cluster.run(NODES);
  assert.deepEqual(cluster.listEvents().slice(1, 4), ['shutdown 102', 'stop 100', 'shutdown 101']);
  await cluster.boot(NODES);
  assert.deepEqual(cluster.findEnd(), {
    phase: 'started',
    failures: [],
    notes: ['VM 100 did not shut down, and was powered off.'],
  });
});

test('locked and paused guests shut down cleanly, and start again unless their disks may be incomplete', async (t) => {
  const cluster = open(t, 60);
  const confs = {
    'qemu-server/110': 'lock: backup',
    'lxc/111': 'lock: snapshot',
    'qemu-server/112': 'lock: rollback',
  };
  for (const [path, text] of Object.entries(confs)) {
    cluster.write(`1/${path}.conf`, `${text}\n`);
    cluster.write(`1/running/${path.slice(-3)}`);
  }
  cluster.write('1/qemu-server/113.conf', '');
  cluster.write('1/running/113', 'status: paused\n');
  cluster.write('2/qemu-server/120.conf', 'lock: backup\n');
  cluster.write('2/qemu-server/121.conf', 'lock: suspended\n');
  await cluster.run(NODES);
  const pick = (pattern: RegExp): string[] => cluster.listEvents().filter((event) => pattern.test(event));
  assert.deepEqual(pick(/ 11/).sort(), ['resume 113', 'shutdown 110', 'shutdown 111', 'shutdown 112', 'shutdown 113']);
  await cluster.boot(NODES);
  assert.deepEqual(pick(/ 11/), ['unlock 110', 'start 110', 'unlock 111', 'start 111', 'start 113']);
  assert.deepEqual(pick(/ 12/), ['unlock 120']);
  assert.deepEqual(cluster.findEnd()?.failures, ['pve1: "Start VM 112" failed: VM is locked (rollback).']);
});

test('backups and migrations end before anything is recorded, and the start restores what ran before them', async (t) => {
  const cluster = open(t, 60);
  // 110 is off, and has a QEMU only for its backup. The backup of 100 has just asked it to shut down.
  cluster.write('1/qemu-server/110.conf');
  cluster.write('1/running/110', 'status: prelaunch\n');
  await cluster.startTask(1, 'vzdump', '110', 'backup', 'rm "$ROOT/1/running/110"');
  await cluster.startTask(1, 'vzdump', '100', 'backup', 'rm "$ROOT/1/running/100"');
  await cluster.startTask(2, 'qmigrate', '101', 'migrate');
  await cluster.run(NODES);
  const events = cluster.listEvents();
  assert.deepEqual(events.slice(0, 3).sort(), ['end qmigrate 101', 'end vzdump 100', 'end vzdump 110']);
  assert.deepEqual(events.slice(3, 6), ['disarm-ha', 'shutdown 102', 'shutdown 101']);
  await cluster.boot(NODES);
  assert.deepEqual(cluster.listEvents(), ['start 101', 'start 100', 'start 102', 'arm-ha']);
});

test('without a time limit the nodes wait for a task, and a cancellation starts the scheduler again', async (t) => {
  const cluster = open(t);
  await cluster.startTask(2, 'qmsnapshot', '101', 'snapshot');
  const running = cluster.run(NODES);
  await cluster.waitForState(2, 'preparing tasks qmsnapshot:101');
  cluster.write('2/job/answer.cancel');
  await running;
  assert.deepEqual(cluster.listEvents(), ['arm-ha']);
  assert.equal(cluster.read('2/units'), '--no-block stop pvescheduler\n--no-block start pvescheduler\n');
});

test('a guest that fails after its start is named, and one that HA has started after a failure is not', async (t) => {
  const cluster = open(t);
  await cluster.run(NODES);
  cluster.write('crashes-101');
  cluster.write('1/qemu-server/100.conf', 'lock: rollback\n');
  const booting = cluster.boot(NODES);
  assert.ok(await until(() => cluster.read('1/job/log').includes('Failed: Start VM 100'), 60_000));
  cluster.write('1/running/100');
  await booting;
  assert.deepEqual(cluster.findEnd()?.failures, ['pve2: "Start VM 101" failed: Its state is now "stopped".']);
});

test('without quorum the job names the node that was offline too, and forces quorum only at an answer', async (t) => {
  const cluster = open(t, null, factsOf({ nodes: factsOf().nodes.slice(0, 2), offline: ['pve3'] }));
  cluster.setOnline([1, 2]);
  await cluster.run([1, 2]);
  cluster.setOnline([1]);
  const booting = cluster.boot([1]);
  await cluster.waitForState(1, 'starting quorum pve2 pve3');
  assert.deepEqual(cluster.listEvents(), []);
  cluster.write('1/job/answer.skip-nodes');
  cluster.write('1/job/answer.force-quorum', `sed -i 's/"quorate": 0/"quorate": 1/' "$ROOT/pve/.members"`);
  await booting;
  assert.deepEqual(cluster.listEvents(), ['start 100', 'arm-ha']);
});

for (const [version, isKilled] of [
  ['5.1.3', true],
  ['5.2.2', true],
  ['5.2.3', false],
] as const)
  test(`pve-ha-lrm ${version} is ${isKilled ? 'killed' : 'left to stop by itself'} before the power-off`, async (t) => {
    const cluster = open(t);
    cluster.write('ha-version', version);
    await cluster.run(NODES);
    assert.equal(cluster.read('1/units').includes('kill --signal=KILL pve-ha-lrm'), isKilled);
  });

test('a node that restarts during the shutdown cancels it', async (t) => {
  const cluster = open(t);
  cluster.write('hung-100');
  cluster.write('3/job/boot', 'earlier');
  await cluster.run(NODES);
  assert.deepEqual(
    cluster.listEvents().filter((event) => event.startsWith('off')),
    [],
  );
  assert.match(cluster.read('3/job/log'), /restarted during the shutdown/);
  assert.equal(cluster.read('pve/ha/manager_status').trim(), '{}');
});

test('without the app, the nodes start without a missing one after their time, and it follows later', async (t) => {
  const cluster = open(t);
  await cluster.run(NODES);
  for (const id of NODES) cluster.write(`${id}/job/settings`, `${cluster.read(`${id}/job/settings`)}wait_s=60\n`);
  cluster.setOnline([1, 2]);
  await cluster.boot([1, 2]);
  assert.deepEqual(cluster.listEvents(), ['start 101', 'start 100', 'arm-ha']);
  cluster.setOnline(NODES);
  await cluster.boot([3]);
  assert.deepEqual([cluster.listEvents(), cluster.listShared()], [['start 102'], ['.members', 'ha']]);
});
