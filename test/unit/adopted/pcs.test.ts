/** Tests the planners for clusters that pcs manages. The hosts are mocks that record what they are sent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { model, parse, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import {
  checkConf,
  checkVersions,
  describeRewrite,
  skipOffline,
} from '../../../electron/host/drivers/pacemaker/pcs/checks.ts';
import {
  readPcsFacts,
  type PcsFacts,
  type PcsHost,
  type PcsdStatus,
} from '../../../electron/host/drivers/pacemaker/pcs/facts.ts';
import * as qdevice from '../../../electron/host/drivers/pacemaker/pcs/qdevice-checks.ts';
import { formatRemoval } from '../../../electron/host/drivers/pacemaker/pcs/remove.ts';
import { planTrust, type Trust } from '../../../electron/host/drivers/pacemaker/pcs/trust.ts';
import { TrialHost } from '../../../electron/host/drivers/adopted/trial/trial-host.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { confOf, nodeOf } from '../configuration/numbered-nodes.ts';
import { observe } from './recorded-cluster.ts';

const HEALTHY = readPcsFacts('version 0.12.0.2\nsystemd yes\npcsd-active yes\nport 2224\naccount has-password');
const STOPPED = { ...HEALTHY.pcsd, isActive: false };

type Sent = { host: string; script: string; stdin: string }[];

function hostOf(name: string, facts: Partial<PcsFacts> = {}, sent: Sent = []): PcsHost {
  const unused = (): Promise<never> => Promise.reject(new Error('not used'));
  const ssh: SshConnection = {
    async exec(script, stdin) {
      sent.push({ host: name, script, stdin: Buffer.isBuffer(stdin) ? stdin.toString() : '' });
      return { code: 0, stdout: '', stderr: '' };
    },
    open: unused,
    terminal: unused,
    usesSudo: false,
    close: () => undefined,
    closed: Promise.resolve(''),
  };
  return { name, address: `${name}.example.com`, host: new TrialHost(name, 1, ssh), facts: { ...HEALTHY, ...facts } };
}

const seeing = (peers: Record<string, PcsdStatus> = {}): Pick<PcsFacts, 'peers'> => ({
  peers: new Map(Object.entries({ n1: 'online', n2: 'online', ...peers } as const)),
});
const listSteps = (steps: Trust['steps']): string[] => steps.map(({ command, where }) => `${where}: ${command ?? ''}`);
const run = ({ steps }: Trust, passwords = {}): Promise<void> =>
  prepareProcedure({ tool: 'pcs', steps }).run(
    { onStep: () => undefined, signal: new AbortController().signal, author: 'test' },
    { ...NO_ANSWERS, passwords },
  );
const summarize = (checks: Trust['checks']): string =>
  checks.map(({ detail, state }) => `${state}: ${detail}`).join('\n');

test('the status lines of pcs are read, and a known host without one counts as offline', () => {
  // The three texts after the names are those of "pcs status pcsd" in pcs 0.12.0.
  const known = ['n1', 'n10', 'fd00::4', 'n5'].map((name) => `known ${name}`);
  const status = ['status n10: Online', 'status n1: Offline', 'status fd00::4: Unable to authenticate'];
  const facts = readPcsFacts([...known, ...status, 'SBD_DEVICE /dev/a;/dev/b;', 'SBD_WATCHDOG_DEV '].join('\n'));
  assert.deepEqual([...facts.peers.values()], ['offline', 'online', 'rejected', 'offline']);
  assert.deepEqual([facts.version, facts.sbd], [null, { devices: ['/dev/a', '/dev/b'], watchdog: null }]);
});

test('pcs 0.10 to 0.12 is supported, and an older one is refused with the reason', () => {
  const check = (version: string): string => summarize(checkVersions([hostOf('n1', { version })]));
  for (const version of ['0.10.1', '0.10.18', '0.11.5', '0.12.0.2']) assert.match(check(version), /^pass/);
  assert.match(check('0.9.169'), /^fail: n1 has pcs 0.9.169, which manages Corosync 2/);
  assert.match(check('ImportError: lxml'), /^fail: "pcs --version" fails on n1: ImportError/);
  assert.match(check('0.13.0'), /^warn/);
});

test('members that trust each other need no step', () => {
  assert.deepEqual(planTrust({ members: [hostOf('n1', seeing()), hostOf('n2', seeing())] }).steps, []);
});

test('a new host gets a token that every member receives, on standard input only', async () => {
  const sent: Sent = [];
  const members = [hostOf('n1', seeing(), sent), hostOf('n2', { ...seeing(), version: '0.10.8' }, sent)] as const;
  const trust = planTrust({ members, joining: [hostOf('n3', { account: 'no-password', pcsd: STOPPED }, sent)] });
  assert.deepEqual(listSteps(trust.steps), [
    'n3: systemctl enable --now pcsd',
    'n3: pcs pcsd accept_token /dev/stdin',
    'n1, n2: pcs host auth n3 addr=n3.example.com --token /dev/stdin',
    'n1: pcs status pcsd n1 n2 n3 --request-timeout=20',
  ]);
  assert.deepEqual(trust.passwords, []);
  assert.match(trust.losses.join(), /^No password is set for hacluster on n3/);
  await run(trust);
  const fed = sent.filter(({ stdin }) => stdin !== '');
  const token = fed[0]?.stdin ?? '';
  assert.match(token, /^[0-9a-f]{48}$/);
  assert.deepEqual(
    fed.map(({ host, stdin }) => [host, stdin]),
    [
      ['n3', token],
      ['n1', token],
      ['n2', token],
    ],
  );
  assert.ok(sent.every(({ script }) => !script.includes(token)));
});

test('a host is authenticated by its name if that leads to it from every member', () => {
  const authenticate = (...answers: string[]): string | undefined => {
    const [n1, n2] = answers.map((address) => ({
      ...seeing(),
      resolved: readPcsFacts(`resolves n3 ${address}`).resolved,
    }));
    const joining = [hostOf('n3', { addresses: readPcsFacts('address 10.0.0.3').addresses })];
    return listSteps(planTrust({ members: [hostOf('n1', n1), hostOf('n2', n2)], joining }).steps)[1];
  };
  assert.equal(authenticate('10.0.0.3', '10.0.0.3'), 'n1, n2: pcs host auth n3 --token /dev/stdin');
  for (const wrong of ['', '10.0.0.9']) assert.match(authenticate('10.0.0.3', wrong) ?? '', / addr=n3.example.com /);
});

test('a member that pcs does not know is authenticated, and one whose pcsd is stopped is only started', () => {
  const unknown = planTrust({ members: [hostOf('n1', seeing()), hostOf('n2', seeing()), hostOf('n3', seeing())] });
  assert.ok(listSteps(unknown.steps).includes('n1, n2, n3: pcs host auth n3 addr=n3.example.com --token /dev/stdin'));
  const offline = seeing({ n2: 'offline' });
  const stopped = planTrust({ members: [hostOf('n1', offline), hostOf('n2', { ...offline, pcsd: STOPPED })] });
  assert.deepEqual([stopped.checks, listSteps(stopped.steps).slice(0, -1)], [[], ['n2: systemctl start pcsd']]);
  const blocked = planTrust({ members: [hostOf('n1', offline), hostOf('n2', seeing())] });
  assert.match(summarize(blocked.checks), /^fail: pcsd is running on n2, but n1 cannot reach it.*TCP port 2224/);
});

test('hosts that join together get tokens for each other and for the QDevice host, at their own ports', () => {
  const server = { ...hostOf('fd00::9', { pcsd: { ...HEALTHY.pcsd, port: 2300 } }), address: 'fd00::9' };
  const members = [hostOf('n1', seeing({ 'fd00::9': 'online' }))] as const;
  const { stepsOnJoining } = planTrust({ members, joining: [hostOf('n3'), hostOf('n4')], others: [server] });
  assert.deepEqual(listSteps(stepsOnJoining), [
    'n4: pcs host auth n3 addr=n3.example.com --token /dev/stdin',
    'n3: pcs host auth n4 addr=n4.example.com --token /dev/stdin',
    "n3, n4: pcs host auth fd00::9 'addr=[fd00::9]:2300' --token /dev/stdin",
  ]);
});

test('an old pcs needs the password, which is set only where there is none', async () => {
  const sent: Sent = [];
  const plan = (account: PcsFacts['account']): Trust =>
    planTrust({
      members: [hostOf('n1', { ...seeing(), version: '0.10.7' }, sent)],
      joining: [hostOf('n3', { account }, sent)],
    });
  assert.deepEqual(listSteps(plan('has-password').steps).slice(0, -1), [
    'n1: pcs host auth n3 addr=n3.example.com -u hacluster',
  ]);
  assert.match(summarize(plan('locked').checks), /^fail: The account is locked on n3/);
  await assert.rejects(run(plan('no-password'), { 'hacluster-n3': 'x\nroot:y' }), /contains a line break/);
  assert.ok(sent.every(({ stdin }) => stdin === ''));
  await run(plan('no-password'), { 'hacluster-n3': 's3cret' });
  assert.deepEqual(
    sent.flatMap(({ stdin }) => stdin || []),
    ['hacluster:s3cret\n', 's3cret\n'],
  );
  assert.ok(sent.every(({ script }) => !script.includes('s3cret')));
});

test('pcs must not spread or load a file that the administrator has not applied', () => {
  const conf = confOf(3);
  const edited = setValue(conf, 'totem', 'token', '9000');
  const check = (present: string, running = present, other = present): string =>
    summarize(checkConf({ present, running, nodes: [{ name: 'n2', facts: observe({ conf: other }) }] }));
  assert.equal(check(conf, conf, `# A comment\n${conf}`), '');
  assert.match(check(conf, conf, edited), /^fail: corosync.conf differs on n2/);
  assert.match(check(edited, conf), /^fail: corosync.conf has changes that Corosync has not loaded/);
  assert.match(check(setValue(conf, 'quorum', 'expected_votes', '3')), /^fail: pcs does not adjust "expected_votes"/);
  assert.match(check(conf.replace(/ *name: n2\n/, '')), /^fail: pcs needs a "name" for every node/);
});

test('the plan names lost comments, and an offline node whose old file has the same config_version', () => {
  assert.deepEqual(describeRewrite('totem {\n}\n'), []);
  assert.match(describeRewrite('# a\ntotem {\n  # b\n}\n').join(), /without its 2 comment lines/);
  const { confirmations, flags, losses } = skipOffline(setValue(confOf(5), 'totem', 'config_version', '7'), [
    nodeOf(5),
  ]);
  assert.deepEqual([flags, confirmations.length], [['--skip-offline'], 1]);
  assert.match(losses.join(), /^n5 is offline.*does not raise config_version.*pcs cluster sync/);
});

test('only the removal of a dead node uses --force', () => {
  assert.equal(formatRemoval([{ name: 'a b', state: 'member' }], []), "pcs cluster node remove 'a b'");
  const dead = formatRemoval([{ name: 'n3', state: 'absent' }], ['--skip-offline']);
  assert.equal(dead, 'pcs cluster node remove n3 --skip-offline --force');
});

test('a QDevice is refused where Corosync could not use it', () => {
  const check = (present: string): string => summarize(qdevice.checkAddition(present));
  assert.match(check(confOf(2)), /^pass: .*ffsplit/);
  assert.match(check(confOf(3)), /^warn: .*lms and has 2 votes/);
  assert.match(check(confOf(1)), /^fail: A single node/);
  assert.match(
    check(setValue(confOf(4), 'quorum', 'auto_tie_breaker', '1')),
    /^fail: A QDevice cannot be combined with auto_tie_breaker/,
  );
  assert.match(check(confOf(2).replace('quorum_votes: 1', 'quorum_votes: 2')), /^fail: .*one vote per node/);
});

test('a QDevice is removed only when the nodes have quorum without it', () => {
  const pair = withDevice(confOf(2), 'q');
  assert.deepEqual(
    [pair, withDevice(confOf(3), 'q')].flatMap((conf) => qdevice.checkDeviceRemoval(conf, [])),
    [],
  );
  assert.match(
    summarize(qdevice.checkDeviceRemoval(pair, [nodeOf(2)])),
    /^fail: .*1 of the 2 votes.*n2 must be online first\. The Health panel/,
  );
  assert.match(
    summarize(qdevice.checkDeviceRemoval(withDevice(confOf(3), 'q'), [nodeOf(2)])),
    /^fail: .*2 of the 3 votes/,
  );
  assert.equal(model(parse(qdevice.predictDeviceRemoval(pair))).quorum.twoNode, true);
});

test('joins and removals check the QDevice that is configured', () => {
  const odd = setValue(withDevice(confOf(3), 'q'), 'quorum.device.net', 'algorithm', 'ffsplit');
  assert.deepEqual(
    [odd, withDevice(confOf(3), 'q'), withDevice(confOf(4), 'q')].map((conf) => qdevice.checkAlgorithm(conf).length),
    [1, 0, 0],
  );
  const tied = setValue(odd, 'quorum.device.net', 'tie_breaker', '2');
  assert.deepEqual(
    [2, 3].map((id) => qdevice.checkTieBreakerNode(tied, [nodeOf(id)]).length),
    [1, 0],
  );
});
