/** Tests that the app reports of Proxmox VE only what its state shows. The states were recorded from its real HA manager. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spread } from '../../../agent/core/may-stop/spread.ts';
import { askMembers, type Member } from '../../../electron/host/read-host/ask-members.ts';
import { readResources, reasonIn, type ProxmoxRequest } from '../../../electron/host/drivers/proxmox/guests.ts';
import {
  queued,
  SEEN,
  untilSeen,
  type Clock,
  type Progress,
} from '../../../electron/host/drivers/adopted/until-seen.ts';
import { progressOf, taskError, whyRefused } from '../../../electron/host/drivers/proxmox/guest-progress.ts';
import { readState, type ProxmoxState } from '../../../electron/host/drivers/proxmox/state.ts';
import { proxmoxHaView } from '../../../electron/host/drivers/proxmox/ha-view.ts';
import { limitsOf } from '../../../electron/host/drivers/proxmox/may-stop.ts';
import { proxmoxBegins, proxmoxEnds } from '../../../electron/host/drivers/proxmox/standby.ts';
import { stateOf } from '../../../renderer/shared/words/guest-facts.ts';
import { resourceWords, ruleWords } from '../../../renderer/features/ha/ha-words.ts';
import { confOf } from '../../../agent/core/guests/storages/proxmox-volumes.ts';
import { listedGuest, stateAt, statesOf, type Play } from './recorded-proxmox.ts';

const TO_PVE2: ProxmoxRequest = { kind: 'move', target: 'pve2' };
const guestIn = ({ guests }: ProxmoxState, vmid?: number) =>
  guests.find((one) => vmid === undefined || one.vmid === vmid) ?? assert.fail('no such guest');

/** The kind of each step up to the end, and the reason of a failure. */
function course(states: readonly ProxmoxState[], progress: (state: ProxmoxState) => Progress): string {
  const kinds: string[] = [];
  for (const state of states) {
    const now = progress(state);
    kinds.push(now.kind === 'failed' ? now.why : now.kind);
    if (now.kind === 'failed' || now.kind === 'seen') break;
  }
  return kinds.join(' ');
}
const courseOf = (play: Play, request: ProxmoxRequest): string =>
  course(statesOf(play), progressOf(guestIn(stateAt(play, 0)), request));

test('an order for a guest of HA is queued, and ends in the round that shows its result', () => {
  assert.equal(courseOf('start', { kind: 'start' }), 'queued queued working working seen');
  assert.equal(courseOf('stop', { kind: 'shut-down' }), 'queued working working seen');
  assert.equal(courseOf('migrate', TO_PVE2), 'queued working working working working working seen');
});

test('a start that fails, and a migration that fails or is undone, end with the reason', () => {
  assert.match(
    courseOf('start-fails', { kind: 'start' }),
    /^queued queued (working )+HA has stopped trying to recover the resource/,
  );
  assert.match(courseOf('migrate-fails', TO_PVE2), /working The guest is on pve1: the migration failed/);
  assert.match(courseOf('against-strict', TO_PVE2), /working The guest is on pve3/);
  assert.match(courseOf('group', TO_PVE2), /working The guest is on pve1/);
});

test('a guest without HA is done when the list shows it, and not by the old word of a silent node', () => {
  const listed = (node: string, status: string, silent: string[] = []): ProxmoxState =>
    readState(`0\f${JSON.stringify([listedGuest('vm:100', node, status)])}`, new Set(silent));
  const off = listed('pve1', 'stopped');
  const on = listed('pve1', 'running');
  const started = [off, listed('pve1', 'running', ['pve1']), listed('pve1', 'io-error'), on];
  assert.equal(course(started, progressOf(guestIn(off), { kind: 'start' })), 'working working working seen');
  const migrated = [on, listed('pve2', 'stopped'), listed('pve2', 'running')];
  assert.equal(course(migrated, progressOf(guestIn(on), TO_PVE2)), 'working working seen');
});

test('a reboot is done when the list shows a new boot', () => {
  const listed = (time: number, status: string, uptime: number): ProxmoxState =>
    readState(`${time}\f${JSON.stringify([listedGuest('vm:100', 'pve1', status, { uptime })])}`, new Set());
  const reboot = (uptime: number, ...states: ProxmoxState[]): string =>
    course(states, progressOf(guestIn(listed(0, 'running', uptime)), { kind: 'reboot' }, 0));
  assert.equal(
    reboot(900, listed(9, 'running', 900), listed(12, 'stopped', 0), listed(20, 'running', 3)),
    'working working seen',
  );
  assert.equal(reboot(2, listed(10, 'running', 5), listed(40, 'running', 8)), 'working seen');
});

test('the error of the newest task of the guest is the reason', () => {
  // The fields of GET /cluster/tasks: broadcast_tasklist of pve-cluster gets them from active_workers in RESTEnvironment.pm.
  const task = (id: string, starttime: number, status?: string) => ({ id, node: 'pve1', starttime, status });
  const tasks = [
    task('103', 5, 'old'),
    task('103', 20, 'start failed: QEMU exited with code 1'),
    task('104', 30, 'no'),
  ];
  const printed = JSON.stringify([...tasks, task('103', 31, 'OK'), task('103', 32)]);
  assert.equal(taskError(printed, 103, 10), 'Its task on pve1 failed: start failed: QEMU exited with code 1');
  assert.equal(taskError(printed, 103, 21), null);
});

test('a migration is refused where the real manager undid it, and allowed where it did not', () => {
  const why = (state: ProxmoxState, vmid: number, target = 'pve2') => whyRefused(state, vmid, { kind: 'move', target });
  for (const play of ['migrate', 'against-strict', 'against-priority', 'group'] as const) {
    const stayed = guestIn(stateAt(play, -1)).node === 'pve2';
    assert.equal(why(stateAt(play, 0), guestIn(stateAt(play, 0)).vmid) === null, stayed, play);
  }
  const ruled = stateAt('against-strict', 0);
  assert.equal(why(ruled, 107), 'The HA rule "licence" restricts the guest to pve1, pve3.');
  assert.equal(why(ruled, 100, 'pve3'), null);
  assert.match(why(ruled, 101) ?? '', /"near" prefers pve1, so HA would migrate the guest back/);
  assert.equal(
    why(ruled, 105),
    'The HA rule "spread" does not allow the guest on the same node as vm:106, which is on pve2.',
  );
  assert.match(why(stateAt('maintenance', 8), 100) ?? '', /pve2 is in maintenance mode/);
  assert.match(why(stateAt('pause', 4), 100) ?? '', /HA is disarmed/);
  // Proxmox VE 8 has groups only. The format is that of src/test/test-group-migrate1/groups in pve-ha-manager.
  const grouped = (options: string) =>
    stateAt('group', 0, { rules: '', groups: `group: fast\n\tnodes pve1,pve3\n${options}` });
  assert.equal(why(grouped('\trestricted 1\n'), 100), 'The HA group "fast" restricts the guest to pve1, pve3.');
  assert.match(why(grouped(''), 100) ?? '', /prefers pve1, pve3/);
  assert.equal(why(grouped('\tnofailback 1\n'), 100), null);
});

test('rules and groups are shown, each once, and those that HA drops say why', () => {
  const shown = (state: ProxmoxState): string[] =>
    proxmoxHaView(state).rules.map((rule) => `${rule.origin}: ${ruleWords(rule, String)}; ${rule.unused ?? 'used'}`);
  assert.deepEqual(shown(stateAt('against-strict', 0)), [
    'Rule "licence": vm:100 runs on pve1, pve3 only; used',
    'Rule "near": vm:101 prefers pve1 (priority 2), pve2 (priority 1); used',
    'Rule "spread": vm:105 and vm:106 run on different nodes; used',
    'Rule "pair": vm:100 and vm:107 run on the same node; used',
    'Rule "alone": vm:106; rule is ineffective as there are less than two resources',
  ]);
  assert.deepEqual(shown(stateAt('group', 0, { groups: 'group: fast\n\tnodes pve1,pve3\n\trestricted 1\n' })), [
    'Group "fast": vm:100 runs on pve1, pve3 only; used',
  ]);
});

const labels = (state: ProxmoxState): string => {
  const { nodes, resources } = proxmoxHaView(state);
  return [...nodes.map((one) => one.state), ...resources.map((one) => resourceWords(one).label)].join(', ');
};

test('HA in maintenance mode leaves its nodes alone, and a frozen guest is as the list of guests says', () => {
  assert.equal(labels(stateAt('pause', 4)), 'maintenance, maintenance, maintenance, Running, Blocked, Stopped');
  assert.equal(labels(stateAt('start', 1)), 'online, online, online, Queued');
});

test('what a node without power reported last is shown as old', () => {
  const state = stateAt('power-off', 0, { silent: ['pve3'] });
  assert.equal(labels(state), 'online, online, offline, Unknown');
  assert.equal(stateOf(guestIn(state)).words, 'pve3 is not responding. Last known: running.');
  assert.equal(guestIn(state).cpu, null);
  assert.equal(labels(stateAt('power-off', 3)), 'online, online, offline, Failed');
});

test('an I/O error and an error of HA are problems', () => {
  const [halted] = readResources(JSON.stringify([listedGuest('vm:100', 'pve1', 'io-error')]), new Set());
  assert.ok(halted);
  assert.deepEqual([halted.state, stateOf(halted).label, stateOf(halted).tone], ['paused', 'Halted', 'bad']);
  const { label, tone } = stateOf(guestIn(stateAt('start-fails', -1)));
  assert.deepEqual([label, tone], ['HA error', 'bad']);
});

test('standby has begun when the guests run elsewhere, and names one that must stay', () => {
  const states = statesOf('maintenance');
  assert.equal(course(states, proxmoxBegins('pve2')), `queued queued ${'working '.repeat(6)}seen`);
  assert.equal(
    course(states.slice(8), (state) => proxmoxEnds(state, 'pve2')),
    'queued queued seen',
  );
  assert.match(
    course(statesOf('maintenance-strict'), proxmoxBegins('pve2')),
    /pve2 is still running vm:100: the HA rules allow no other/,
  );
});

test('a lock, a device and a rule keep a guest from being offered for a migration', () => {
  const state = stateAt('against-strict', 0);
  const limits = (vmid: number, conf: string, lock: string | null = null) =>
    limitsOf(
      state,
      { ...guestIn(state, vmid), lock },
      new Map([[confOf(guestIn(state, vmid)), conf]]),
      ['pve2', 'pve3'],
      [],
      new Map([['pve3', { bridges: ['vmbr0'] }]]),
    );
  const free = 'serial0: socket\nusb1: spice\n\n[before]\nusb0: host=1-2\n';
  assert.deepEqual(limits(100, free), { unmovable: null, barred: ['pve2'] });
  assert.deepEqual(limits(100, 'net0: virtio,bridge=vmbr0\n').barred, ['pve2']);
  assert.match(limits(100, 'net0: virtio,bridge=vmbr1\n').unmovable ?? '', /On pve3, the bridge vmbr1 is missing\.$/);
  assert.equal(limits(100, '', 'backup').unmovable, 'It is locked: backup.');
  const { unmovable } = limits(100, 'usb0: host=046d:c52b\nhostpci0: mapping=gpu\n');
  assert.equal(unmovable, 'It uses usb0, hostpci0 on its node.');
  const guests = [
    { vmid: 100, memory: 1, runs: true, barred: ['pve2'] },
    { vmid: 101, memory: 1, runs: true, unmovable: 'It is locked: backup.' },
  ];
  const rooms = [
    { node: 'pve2', free: 9 },
    { node: 'pve3', free: 2 },
  ];
  assert.deepEqual(spread(guests, rooms), { moves: [{ vmid: 100, target: 'pve3' }], left: [] });
});

test('a wait outlasts a node that fails to answer, and ends with the reason when nothing comes', async () => {
  let now = 0;
  const clock: Clock = { now: () => now, sleep: async (ms) => void (now += ms) };
  const wait = (look: () => Promise<Progress>): Promise<void> => untilSeen(look, () => undefined, clock);
  await wait(() => (now < 60_000 ? Promise.reject(new Error('silent')) : Promise.resolve(SEEN)));
  await assert.rejects(
    wait(async () => queued('Queued.')),
    /No result after 3 minutes\. Queued\./,
  );
  await assert.rejects(
    wait(() => Promise.reject(new Error('silent'))),
    /its result is unknown\. silent/,
  );
});

test('the next member is asked when one fails, has nothing to tell, or talks nonsense', async () => {
  const member = (name: string, code: number, stdout: string): Member => ({
    name,
    ssh: { exec: async () => ({ code, stdout, stderr: '' }) },
  });
  const read = (printed: string): unknown => (printed === '' ? null : JSON.parse(printed));
  const fails = member('a', 1, 'refused');
  const empty = member('b', 0, '');
  assert.equal(await askMembers([fails, empty, member('c', 0, '{'), member('d', 0, '7')], '', read), 7);
  assert.equal(await askMembers([empty], '', read), null);
  await assert.rejects(askMembers([fails, empty], '', read), /a: refused\./);
});

test('a failed migration gives the reason that stands above its last line', () => {
  // The forms of the lines are those of PVE/AbstractMigrate.pm in pve-guest-common.
  const printed = (last: string, ...lines: string[]): string =>
    `${lines.map((line) => `2026-01-05 10:00:00 ${line}\n`).join('')}${last}\n`;
  const aborted = ['ERROR: no space', 'aborting phase 1', 'ERROR: migration aborted (duration 00:00:01): no space'];
  assert.equal(reasonIn(printed('migration aborted', ...aborted)), 'migration aborted: no space');
  const problems = [
    'ERROR: online migrate failure - no CPU',
    'ERROR: migration finished with problems (duration 00:00:04)',
  ];
  assert.equal(
    reasonIn(printed('migration problems', ...problems)),
    'migration problems: online migrate failure - no CPU',
  );
  assert.equal(reasonIn('VM is locked (backup)\n'), 'VM is locked (backup)');
});
