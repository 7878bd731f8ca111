/** The session that watches a host: what it asks and when, and what it leaves behind. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempDisposableSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { hasLocalPmxcfs, runsPacemaker, isQuorateHost } from '../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { NO_FILE } from '../../../agent/core/tool-output/sections.ts';
import { until } from '../../../agent/os/wait.ts';
import { diskTextOf, type HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { HostWatcher } from '../../../electron/host/read-host/host-watcher.ts';
import { SESSION_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { ShellSession } from '../../../electron/host/read-host/shell-session.ts';
import type { OpenedCommand } from '../../../electron/host/ssh/command.ts';
import { conf, partition, recorded } from './recorded-cluster.ts';
import { openScriptedShell, type ScriptedAnswer } from './scripted-shell.ts';

const TIMED_OUT = 124;

/** A host whose shell gives these answers. A number is an exit code, and a list has one answer for each time. */
function watchedHost(answers: Record<string, number | string | (number | string)[]>, isAgentReporting = () => false) {
  const host = {
    answers,
    asked: [] as string[],
    shown: [] as (readonly [HostReading, string[]])[],
    script: '',
    sessions: 0,
    wake: (): void => undefined,
  };
  const answer = (name: string): ScriptedAnswer => {
    host.asked.push(name);
    const given = answers[name] ?? '';
    const next = Array.isArray(given) ? (given.shift() ?? '') : given;
    return typeof next === 'number' ? { text: '', code: next } : { text: next, code: 0 };
  };
  const open = (): Promise<OpenedCommand> => {
    host.sessions += 1;
    const { command, wake } = openScriptedShell(answer, (script) => (host.script += script));
    host.wake = wake;
    return Promise.resolve(command);
  };
  const watcher = new HostWatcher(
    { open },
    {
      observed: (reading) => void host.shown.push([reading, [...host.asked]]),
      softwareChanged: () => undefined,
      isAgentReporting,
    },
  );
  return { host, watcher };
}

const member = () => ({
  system: 'db1 systemd',
  running: 'corosync',
  conf,
  cmap: recorded('knet.cmap'),
  stats: recorded('knet.stats'),
  quorum: recorded('knet.quorum-s'),
  'corosync-version': "Corosync Cluster Engine, version '3.1.7'",
  'tree-mount': 1,
  trial: NO_FILE,
  cib: NO_FILE,
});

test('an idle host is only checked for signs of a change, in one session', async (t) => {
  const { host, watcher } = watchedHost(member());
  t.after(() => watcher.close());
  for (const _ of [1, 2]) await watcher.poll();
  host.asked.length = 0;
  assert.equal(isQuorateHost((await watcher.poll()).observation), true);
  assert.deepEqual(
    [host.sessions, host.asked.filter((name) => !name.endsWith('-signs'))],
    [1, ['uptime', 'load', 'ha-node', 'operation-mark', 'trial-timer']],
  );
});

test('a reading takes three round trips, with and without /etc/pve', async (t) => {
  const countRequests = async (mount: number | string): Promise<number> => {
    const { host, watcher } = watchedHost({ ...member(), 'tree-mount': mount });
    t.after(() => watcher.close());
    await watcher.inspect();
    assert.ok(host.asked.includes('tree-guest-locks'));
    return host.script.split("= done'").length - 1;
  };
  assert.deepEqual([await countRequests(1), await countRequests('/dev/fuse')], [3, 3]);
});

/** Polls an idle host for a minute, and resolves to the questions that started a program of Corosync or read /etc/pve. */
async function listCostlyQuestions(
  t: TestContext,
  { host, watcher }: ReturnType<typeof watchedHost>,
): Promise<string[]> {
  t.after(() => watcher.close());
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  for (const _ of [1, 2]) await watcher.poll();
  host.asked.length = 0;
  for (let second = 3; second < 60; second += 3) {
    t.mock.timers.tick(3000);
    await watcher.poll();
  }
  return host.asked.filter((name) => /^(quorum|cmap|stats|links|ring-signs|pmxcfs-signs|tree-.*)$/.test(name));
}

test('an idle Corosync 2 is only asked for its counters', async (t) => {
  // The names of the keys are those of corosync_totem_stats_updater in exec/main.c of Corosync 2.
  const counters = ['srp.operational_entered (u64) = 2', 'srp.mcast_retx (u64) = 0', 'rrp.0.faulty (u8) = 0'];
  const cmap = `${recorded('knet.cmap')}\n${counters.map((line) => `runtime.totem.pg.mrp.${line}\n`).join('')}`;
  const old = watchedHost({
    ...member(),
    cmap,
    stats: 1,
    'corosync-version': "Corosync Cluster Engine, version '2.4.6'",
  });
  assert.deepEqual(
    await listCostlyQuestions(t, old),
    Array.from({ length: 4 }, () => 'ring-signs'),
  );
  assert.match(old.host.script, /corosync-cmapctl -g runtime\S+operational_entered .*rrp\.0\.faulty\n/);
  assert.doesNotMatch(old.host.script, /-m stats -g/);
});

test('beside an agent that reports, neither the ring nor /etc/pve is polled', async (t) => {
  const ours = watchedHost({ ...member(), installation: 'program\ncorosync', 'tree-mount': 'ringmaster' }, () => true);
  assert.deepEqual(await listCostlyQuestions(t, ours), []);
  assert.doesNotMatch(ours.host.script, /^follow_quorum /m);
});

test('a file that was missing is read as soon as it appears', async (t) => {
  const { host, watcher } = watchedHost({ ...member(), conf: NO_FILE });
  t.after(() => watcher.close());
  assert.equal((await watcher.poll()).observation.diskConf.state, 'absent');
  Object.assign(host.answers, { conf, 'file-signs': '/etc/corosync/corosync.conf 7 1 500 2027-01-01' });
  assert.equal(diskTextOf(await watcher.poll()), conf);
});

test('HA that was armed again is seen with the next sign of /etc/pve', async (t) => {
  const status = (text: string) => ({ 'ha-manager': text, 'pmxcfs-signs': text });
  const mounted = { running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse', 'ha-node': 'watchdog closed' };
  const { host, watcher } = watchedHost({ ...member(), ...mounted, ...status('{"disarm":{"state":"disarmed"}}') });
  t.after(() => watcher.close());
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  await watcher.poll();
  assert.equal(valueOf((await watcher.poll()).observation.proxmoxHa)?.manager?.disarm, 'disarmed');
  Object.assign(host.answers, status('{}'));
  t.mock.timers.tick(9000);
  assert.equal(valueOf((await watcher.poll()).observation.proxmoxHa)?.manager?.disarm, null);
});

test('a pmxcfs that begins to hang after its sign is found with one read', async (t) => {
  const { host, watcher } = watchedHost({ ...member(), running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse' });
  t.after(() => watcher.close());
  await watcher.poll();
  const reads = ['tree-conf', 'tree-members', 'ha-files', 'ha-manager'];
  Object.assign(host.answers, Object.fromEntries(reads.map((name) => [name, TIMED_OUT])), {
    'tree-hangs': ['', 'yes'],
  });
  host.asked.length = 0;
  const { pmxcfs, sharedConf } = (await watcher.inspect()).observation;
  assert.deepEqual(
    [host.asked.filter((name) => reads.includes(name)), valueOf(pmxcfs)?.hangs, sharedConf.state],
    [['tree-conf', 'tree-conf'], true, 'unreadable'],
  );
});

test('a pmxcfs that begins to hang between two reads is found with one more', async (t) => {
  const { host, watcher } = watchedHost({ ...member(), running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse' });
  t.after(() => watcher.close());
  await watcher.poll();
  const reads = ['tree-conf', 'tree-members', 'ha-files', 'ha-manager'];
  Object.assign(host.answers, Object.fromEntries(reads.map((name) => [name, TIMED_OUT])), {
    'tree-conf': [conf, TIMED_OUT],
    'tree-hangs': ['', 'yes'],
  });
  host.asked.length = 0;
  const { pmxcfs, sharedConf } = (await watcher.inspect()).observation;
  assert.deepEqual(
    [host.asked.filter((name) => reads.includes(name)), valueOf(pmxcfs)?.hangs, sharedConf.state],
    [['tree-conf', 'tree-members', 'tree-conf'], true, 'unreadable'],
  );
});

test('a pmxcfs that begins to hang is shown before the questions that may wait for it', async (t) => {
  const { host, watcher } = watchedHost({ ...member(), running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse' });
  t.after(() => watcher.close());
  await watcher.poll();
  Object.assign(host.answers, { 'pmxcfs-signs': TIMED_OUT, 'tree-hangs': 'yes' });
  Object.assign(host, { asked: [], shown: [] });
  await watcher.inspectAll();
  const [reading, asked] = host.shown[0] ?? assert.fail();
  assert.deepEqual([valueOf(reading.observation.pmxcfs)?.hangs, asked.includes('unit-log')], [true, false]);
});

test('a write that hangs is shown before a read that it blocks has timed out twice', async (t) => {
  for (const [probes, reads] of [
    [['yes'], 0],
    [['', 'yes'], 1],
  ] as const) {
    const { host, watcher } = watchedHost({ ...member(), running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse' });
    t.after(() => watcher.close());
    await watcher.poll();
    Object.assign(host.answers, { 'ha-files': TIMED_OUT, 'tree-hangs': [...probes] });
    Object.assign(host, { asked: [], shown: [] });
    await watcher.inspect();
    const [reading, asked] = host.shown[0] ?? assert.fail();
    assert.deepEqual(
      [valueOf(reading.observation.pmxcfs)?.hangs, asked.filter((name) => name === 'ha-files').length],
      [true, reads],
    );
  }
});

test('a pmxcfs that is known to hang gets one short question in each contact', async (t) => {
  const { host, watcher } = watchedHost({ ...member(), running: 'corosync pmxcfs', 'tree-mount': '/dev/fuse' });
  t.after(() => watcher.close());
  await watcher.poll();
  host.answers['pmxcfs-signs'] = TIMED_OUT;
  await watcher.inspect();
  host.script = '';
  await watcher.inspect();
  assert.deepEqual(host.script.match(/\S+ \S+ \S+ head -c 1M/g), ['-k 1 2} head -c 1M']);
});

test('a failed service that was reset gives no sign, and is seen by a procedure at once and by a poll within a minute', async (t) => {
  const units = (state: string): string => `Id=corosync-qdevice.service\nLoadState=loaded\nActiveState=${state}\n`;
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  for (const [contact, afterMs] of [
    ['inspect', 0],
    ['poll', 60_000],
  ] as const) {
    const { host, watcher } = watchedHost({ ...member(), units: units('failed') });
    t.after(() => watcher.close());
    for (const _ of [1, 2, 3]) await watcher.poll();
    Object.assign(host.answers, { units: units('inactive') });
    t.mock.timers.tick(afterMs);
    const { observation } = await watcher[contact]();
    assert.equal(valueOf(observation.units)?.['corosync-qdevice']?.state, 'inactive', contact);
  }
});

test('the votes are read again after a reload, which brings no new membership', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  const { host, watcher } = watchedHost(member());
  t.after(() => watcher.close());
  const countQuorumReadings = async (): Promise<number> => {
    host.asked.length = 0;
    for (const _ of [1, 2, 3]) {
      t.mock.timers.tick(3000);
      await watcher.poll();
    }
    return host.asked.filter((name) => name === 'quorum').length;
  };
  await countQuorumReadings();
  assert.equal(await countQuorumReadings(), 0);
  Object.assign(host.answers, {
    'file-signs': '/etc/corosync/corosync.conf 2',
    cmap: recorded('knet.cmap').replace(/(quorum_votes \(u32\) =) 1/, '$1 2'),
  });
  assert.equal(await countQuorumReadings(), 1);
});

test('a forced quorum, which Corosync does not announce, is seen within two contacts', async (t) => {
  const votesOf = (expected: number): string => {
    const answer = partition([1], expected);
    return answer.kind === 'said' ? answer.text : assert.fail();
  };
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  const { host, watcher } = watchedHost({ ...member(), quorum: votesOf(3) });
  t.after(() => watcher.close());
  for (const _ of [1, 2, 3]) await watcher.poll();
  host.answers['quorum'] = votesOf(1);
  t.mock.timers.tick(6000);
  assert.equal(isQuorateHost((await watcher.poll()).observation), true);
});

test('a pmxcfs that is started by hand in local mode is seen at the next contact', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  for (const sign of [{ 'file-signs': '/run/pve-cluster.pid 7' }, { 'pmxcfs-signs': 'mounted' }]) {
    const { host, watcher } = watchedHost({ ...member(), 'pve-version': 'pve-manager/9.0.3/abc' });
    t.after(() => watcher.close());
    for (const _ of [1, 2, 3]) await watcher.poll();
    Object.assign(host.answers, sign, { running: 'corosync pmxcfs pmxcfs-local', 'tree-mount': '/dev/fuse' });
    t.mock.timers.tick(3000);
    const { observation } = await watcher.poll();
    assert.deepEqual([hasLocalPmxcfs(observation), valueOf(observation.processes)], [true, ['corosync', 'pmxcfs']]);
  }
});

test('a notification of Corosync reads the membership without a poll', async (t) => {
  const { host, watcher } = watchedHost(member());
  t.after(() => watcher.close());
  await watcher.poll();
  host.asked.length = 0;
  host.wake();
  assert.ok(await until(() => host.asked.includes('quorum'), 10_000, 5));
});

test('a question that times out is repeated once, and its fact is unreadable after that', async (t) => {
  const slow = watchedHost({ ...member(), running: [TIMED_OUT, 'corosync pacemakerd'] });
  const hung = watchedHost({ ...member(), running: TIMED_OUT });
  t.after(() => [slow, hung].forEach(({ watcher }) => watcher.close()));
  assert.equal(runsPacemaker((await slow.watcher.poll()).observation), true);
  assert.equal((await hung.watcher.poll()).observation.processes.state, 'unreadable');
  assert.equal(hung.host.asked.filter((name) => name === 'running').length, 2);
});

test('a real shell answers while a job runs, passes notifications on, and ends its follower with the connection', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-session-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const tool = `#!/bin/sh\necho $$ > ${folder}/pid\necho 'Quorate: Yes'\nexec sleep 60\n`;
  writeFileSync(join(folder, 'corosync-quorumtool'), tool, { mode: 0o755 });
  const shell = spawn('sh', [], { env: { PATH: `${folder}:/usr/bin:/bin` } });
  const closed = once(shell, 'exit').then(() => 0);
  const { stderr, stdin, stdout } = shell;
  const open = (): Promise<OpenedCommand> => Promise.resolve({ stdin, stdout, stderr, closed, close: () => undefined });
  const woken = Promise.withResolvers<void>();
  const session = await ShellSession.open({ open }, woken.resolve);
  t.after(() => session.close());

  const job = session.exec(`until [ -e ${folder}/go ]; do sleep 0.05; done; echo out; echo error >&2; exit 3`);
  const answers = await session.ask([{ name: 'start', command: `: > ${folder}/go; printf done` }]);
  assert.deepEqual(answers.get('start'), { kind: 'said', code: 0, text: 'done' });
  assert.deepEqual(await job, { stdout: 'out\n', stderr: 'error\n', code: 3 });

  const series = [
    { name: 'fails', command: 'exit 1' },
    { name: 'limited', command: 'true', seconds: 9 },
    { name: 'late', command: `exit ${TIMED_OUT}`, seconds: 9 },
    { name: 'skipped', command: 'true' },
  ];
  assert.deepEqual([...(await session.askUntilLate(series)).keys()], ['fails', 'limited', 'late']);

  session.followQuorum(5);
  await woken.promise;
  const status = `/proc/${readFileSync(join(folder, 'pid'), 'utf8').trim()}/cmdline`;
  const hasEnded = (): boolean => {
    try {
      return readFileSync(status, 'utf8') === '';
    } catch {
      return !existsSync(status);
    }
  };
  session.close();
  await closed;
  assert.ok(await until(hasEnded, 10_000, 20));
});

test('the follower of the quorum passes over the ring that the app has read, and over no other', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-session-'));
  const countWakes = (...rings: string[]): number => {
    const lines = rings.map((ring) => `echo 'Ring ID:          ${ring}'; echo 'Quorate:          Yes'\n`).join('');
    writeFileSync(join(folder.path, 'corosync-quorumtool'), `#!/bin/sh\n${lines}`, { mode: 0o755 });
    const input = `mark=M\n${SESSION_SHELL}\nfollow_quorum 2d; wait\n`;
    const output = execFileSync('sh', [], { input, env: { PATH: `${folder.path}:/usr/bin:/bin` }, encoding: 'utf8' });
    // The end of the tool is a notification too.
    return output.split('M wake').length - 2;
  };
  assert.deepEqual(
    [countWakes('1.2d'), countWakes('1.12d'), countWakes('1.2d', '1.2d'), countWakes('1/45')],
    [0, 1, 1, 1],
  );
});

test('a refused login is tried at most four times in ten minutes, and a check of another fault does not try it', async (t) => {
  const { host, watcher } = watchedHost({
    ...member(),
    'peer-logins': 'db2 10.0.0.2 255 Permission denied (publickey).',
  });
  t.after(() => watcher.close());
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  const countLogins = (): number => host.asked.filter((name) => name === 'peer-logins').length;
  for (const _ of [1, 2, 3]) await watcher.inspectAll();
  assert.equal(countLogins(), 1);
  for (let second = 0; second < 590; second += 30) {
    await watcher.inspectAll(true);
    t.mock.timers.tick(30_000);
  }
  assert.equal(countLogins(), 4);
  await watcher.inspectAll(true);
  assert.equal(countLogins(), 5);
});

/** /etc/pve/.members on db1, with this many nodes online. */
const listMembers = (count: number): string =>
  JSON.stringify({
    nodename: 'db1',
    version: count,
    nodelist: Object.fromEntries(
      [1, 2, 3].slice(0, count).map((id) => [`db${id}`, { id, online: 1, ip: `10.0.0.${id}` }]),
    ),
  });

/** db1 has our agent, and its logins were tested while it was the only member. Then db2 and db3 have joined. */
async function watchJoin(t: TestContext, logins: string) {
  const answers = { ...member(), installation: 'program', 'tree-mount': 'ringmaster', 'tree-members': listMembers(1) };
  const { host, watcher } = watchedHost(answers, () => true);
  t.after(() => watcher.close());
  t.mock.timers.enable({ apis: ['Date'], now: 1_000_000 });
  await watcher.poll();
  t.mock.timers.tick(2000);
  Object.assign(host.answers, { 'tree-members': listMembers(3), 'peer-logins': logins });
  host.asked.length = 0;
  await watcher.inspect();
  return { host, watcher, countLogins: (): number => host.asked.filter((name) => name === 'peer-logins').length };
}

test('a health check tests the logins to new members at once, and only once', async (t) => {
  const { countLogins, host, watcher } = await watchJoin(t, 'db2 10.0.0.2 0\ndb3 10.0.0.3 0');
  assert.equal(countLogins(), 0);
  for (const _ of [1, 2]) await watcher.renewLogins();
  assert.equal(valueOf(host.shown.at(-1)?.[0].observation.peerLogins)?.length, 2);
  t.mock.timers.tick(60_000);
  await watcher.poll();
  assert.equal(countLogins(), 1);
});

test('a health check does not repeat a refused login after the members have changed', async (t) => {
  const { countLogins, host, watcher } = await watchJoin(t, 'db2 10.0.0.2 255 Permission denied (publickey).');
  await watcher.renewLogins();
  t.mock.timers.tick(2000);
  host.answers['tree-members'] = listMembers(2);
  await watcher.inspect();
  await watcher.renewLogins();
  assert.equal(countLogins(), 1);
});

test('a login that was too slow has no result, and is tested again within a minute', async (t) => {
  const slow = 'db2 10.0.0.2 0\ndb3 10.0.0.3 255 Connection timed out during banner exchange';
  const { countLogins, watcher } = await watchJoin(t, slow);
  await watcher.renewLogins();
  assert.equal(valueOf((await watcher.poll()).observation.peerLogins)?.length, 1);
  t.mock.timers.tick(50_000);
  await watcher.poll();
  assert.equal(countLogins(), 2);
});

test('"Check again" asks pcsd, which the first contact leaves out', async (t) => {
  const { host, watcher } = watchedHost(member());
  t.after(() => watcher.close());
  await watcher.poll();
  assert.ok(!host.asked.includes('pcsd'));
  await watcher.inspectAll();
  assert.ok(host.asked.includes('pcsd'));
});

test('a frozen pmxcfs of our agent is asked only for its sign', async (t) => {
  const answers = { ...member(), 'pve-version': 'pve-manager/9.0.3/abc', 'pmxcfs-signs': TIMED_OUT };
  const { host, watcher } = watchedHost(answers, () => true);
  t.after(() => watcher.close());
  await watcher.poll();
  host.asked.length = 0;
  await watcher.inspectAll();
  assert.deepEqual(
    host.asked.filter((name) => /^(pmxcfs-signs|tree-conf|tree-members|ha-files)$/.test(name)),
    ['pmxcfs-signs', 'pmxcfs-signs'],
  );
});
