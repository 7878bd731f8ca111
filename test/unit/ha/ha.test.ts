/** Tests high availability: the missing parts, the plan, the fence devices, and when a guest may be taken over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaRequest } from '../../../agent/changes/ha/ha-requests.ts';
import { readNames } from '../../../agent/changes/ha/names.ts';
import type { HaNodeFacts } from '../../../agent/changes/ha/node-part.ts';
import { checkMembers, planFrom, type HaKnown } from '../../../agent/changes/ha/plan.ts';
import { formerOptions } from '../../../agent/core/pacemaker/fencing/store-devices.ts';
import { readFencing } from '../../../agent/changes/ha/typed-fencing.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../../agent/core/guests/conf/guest-file.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { stopHaGuest, type HaPorts } from '../../../agent/guests/ha/resource-actions.ts';
import { formerNodes, type TakeOverView } from '../../../agent/guests/ha/take-over.ts';
import { readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import { prepareWatchdogs } from '../../../agent/changes/ha/set-up-watchdogs.ts';
import { withDevice } from '../../../agent/core/conf/index.ts';
import { layered, storedOptions } from '../../../agent/core/pacemaker/fencing/device-options.ts';
import { watchdogSettings, type Sbd } from '../../../agent/core/pacemaker/fencing/sbd.ts';
import { ensureWatchdog, type Watchdog } from '../../../agent/pacemaker/fencing/softdog.ts';
import { checkSoftdogs } from '../../../agent/changes/ha/ask-members.ts';
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { plugsIn } from '../../../agent/core/pacemaker/fencing/device-status.ts';
import { judgeDevice, sharedDevice, type TriedDevice } from '../../../agent/core/pacemaker/fencing/judge-device.ts';
import { deviceXml, guestXml } from '../../../agent/core/pacemaker/written.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { withoutSecrets } from '../../../agent/core/pacemaker/fencing/agent-parameters.ts';
import { forTheWindow } from '../../../electron/host/drivers/agent/ha.ts';
import { confOf, sbd } from './sbd-cluster.ts';

const THREE = confOf(3);
const NODES = ['pve1', 'pve2', 'pve3'];

const status = (engine: EngineStatus['engine'], names: readonly string[] = NODES): EngineStatus => ({
  engine,
  state: { kind: 'operational' },
  clusterName: 'c',
  configVersion: 1,
  transport: 'knet',
  localNode: nodeId(1),
  ringId: null,
  links: [],
  members: names.map((name, index) => ({
    nodeId: nodeId(index + 1),
    name,
    votes: 1,
    addresses: [],
    state: 'member',
    local: index === 0,
  })),
  quorum: { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 3, quorum: 2, flags: [] },
});

const facts = (node: string, more: Partial<HaNodeFacts> = {}): HaNodeFacts => ({
  node,
  hasPacemaker: true,
  whyByHand: null,
  hasWatchdog: false,
  supervision: 'systemd',
  fenceAgents: [],
  missingServices: [],
  watchdog: 'none',
  cannotStart: {},
  sbd: null,
  sbdStart: null,
  ...more,
});

const guest = (vmid: number, node: string, disk: string): GuestFile => {
  const text = `name: x\nscsi0: ${disk}\n`;
  return { vmid, node, kind: 'vm', path: `nodes/${node}/qemu-server/${vmid}.conf`, text, conf: readGuest(text) };
};

const empty = '<cib><configuration><crm_config/><resources/></configuration></cib>';
const known = (more: Partial<HaKnown> = {}): HaKnown => ({
  status: status('corosync'),
  whyNoMove: null,
  nodes: NODES.map((node) => facts(node)),
  unreached: [],
  conf: THREE,
  configuration: readConfiguration(empty),
  guests: [guest(100, 'pve1', 'nas:100/a.qcow2'), guest(101, 'pve2', 'local:101/a.qcow2')],
  storages: readStorages('nfs: nas\n\tserver s\n\texport /e\n'),
  ...more,
});

const plan = (more: Partial<HaKnown>, names: readonly string[], fencing: HaRequest['fencing'] = null) => {
  const read = readNames(names);
  assert.ok(read.ok);
  const found = planFrom(known(more), read.value, { names, fencing });
  return { ...found, states: Object.fromEntries(found.checks.map(({ id, state }) => [id, state])) };
};
const DEVICES: HaRequest['fencing'] = { kind: 'agent', agent: 'fence_ipmilan', options: {}, nodeOptions: {} };

void test('names of guests and services', () => {
  assert.deepEqual(readNames(['100', 'ct:101', 'service:nginx.service']), {
    ok: true,
    value: [
      { kind: 'guest', vmid: 100, type: null },
      { kind: 'guest', vmid: 101, type: 'ct' },
      { kind: 'service', unit: 'nginx' },
    ],
  });
  for (const wrong of [['nginx'], ['vm:7'], ['service:a b'], ['100', 'vm:100'], []])
    assert.equal(readNames(wrong).ok, false, wrong.join());
});

void test('a bare cluster gets all steps, and one without fencing is refused', () => {
  const bare = { status: status('totem'), nodes: NODES.map((node) => facts(node, { hasPacemaker: false })) };
  const without = plan({ ...bare, configuration: null }, ['100']);
  assert.deepEqual(without.states, { engine: 'warn', votes: 'pass', nodes: 'warn', fencing: 'fail', 'vm-100': 'pass' });
  assert.equal(without.isPossible, false);
  const whole = plan({ ...bare, configuration: null }, ['100'], DEVICES);
  assert.ok(whole.isPossible);
  assert.deepEqual(
    whole.steps.map(({ id }) => id),
    ['ha-devices', 'ha-engine', 'ha-install', 'ha-fencing', 'ha-resources'],
  );
});

void test('two nodes need a QDevice, and nodes that are away or unknown stop the plan', () => {
  const two = status('corosync', ['pve1', 'pve2']);
  assert.equal(plan({ status: two }, ['100'], DEVICES).states['votes'], 'fail');
  const qdevice = { host: '10.0.0.9', votes: 1, members: [] };
  const withQDeviceVote = { ...two, quorum: { ...two.quorum, witness: qdevice } };
  assert.equal(plan({ status: withQDeviceVote }, ['100'], DEVICES).states['votes'], 'pass');
  const unreached = [{ node: 'pve2', why: 'pve2 cannot be reached by SSH' }];
  assert.equal(plan({ unreached }, ['100'], DEVICES).states['nodes'], 'fail');
  const nodeOptions = { pve9: { ip: '10.0.0.1' } };
  assert.equal(plan({}, ['100'], { ...DEVICES, nodeOptions }).states['fencing'], 'fail');
});

void test('a watchdog is offered only where every node has one', () => {
  const some = { nodes: [facts('pve1', { hasWatchdog: true }), facts('pve2'), facts('pve3')] };
  assert.equal(plan(some, ['100'], { kind: 'watchdog' }).states['fencing'], 'fail');
  assert.doesNotMatch(plan(some, ['100']).checks.find(({ id }) => id === 'fencing')?.detail ?? '', /--fence watchdog/);
  const all = { nodes: NODES.map((node) => facts(node, { hasWatchdog: true })) };
  assert.equal(plan(all, ['100'], { kind: 'watchdog' }).states['fencing'], 'warn');
  assert.match(plan(all, ['100']).checks.find(({ id }) => id === 'fencing')?.detail ?? '', /--fence watchdog/);
});

void test('the plan names the nodes that lack Pacemaker, and what all nodes offer', () => {
  const nodes = NODES.map((node) =>
    facts(node, { hasPacemaker: node !== 'pve2', fenceAgents: ['fence_wti', `fence_${node}`] }),
  );
  const { checks, offer, steps } = plan({ nodes }, ['100']);
  assert.match(checks.find(({ id }) => id === 'nodes')?.detail ?? '', /^Pacemaker is missing on pve2 and /);
  assert.match(steps.find(({ id }) => id === 'ha-install')?.title ?? '', /^Install Pacemaker on pve2,/);
  assert.deepEqual(offer, { agents: ['fence_wti'], hasWatchdogs: false, hasSoftdog: false });
});

void test('the window gets the checks without flags, and an answer of a device without its password', () => {
  const two = status('corosync', ['pve1', 'pve2']);
  for (const fencing of [null, { kind: 'watchdog' }] as const) {
    const { checks } = plan({ status: two }, ['100'], fencing);
    assert.match(JSON.stringify(checks), /--fence/);
    for (const { detail } of forTheWindow(checks)) assert.match(detail, /^(?!.*(--|pvecm)).*\.$/);
  }
  assert.equal(withoutSecrets('-U admin -P s3$&', { username: 'admin', password: 's3$&' }), '-U admin -P ***');
});

void test('every node needs a device', () => {
  const device = (node: string): string => deviceXml({ node, agent: 'fence_ipmilan', options: {} });
  const fencing = (devices: string): string | undefined =>
    plan({ configuration: readConfiguration(empty.replace('<resources/>', `<resources>${devices}</resources>`)) }, [
      '100',
    ]).states['fencing'];
  assert.equal(fencing(device('pve1') + device('pve2')), 'fail');
  assert.equal(fencing(NODES.map(device).join('')), 'pass');
  const pair = (name: string, value: string): string =>
    `<primitive id="a" class="stonith" type="x"><instance_attributes id="b"><nvpair id="c" name="${name}" value="${value}"/></instance_attributes></primitive>`;
  assert.equal(fencing(pair('pcmk_host_map', 'pve1:1;pve2:2,3;pve3:4')), 'pass');
  assert.equal(fencing(pair('pcmk_host_map', 'pve1:1;pve2:2')), 'fail');
  assert.equal(fencing(pair('ip', '10.0.0.1')), 'pass', 'it may know its nodes itself');
});

void test('a device keeps the options that it has, unless another agent is chosen', () => {
  const device = deviceXml({ node: 'pve1', agent: 'fence_ipmilan', options: { ip: '10.0.0.1', password: 'x' } });
  const configuration = readConfiguration(empty.replace('<resources/>', `<resources>${device}</resources>`));
  assert.deepEqual(formerOptions(configuration, 'pve1', 'fence_ipmilan'), { ip: '10.0.0.1', password: 'x' });
  assert.deepEqual(formerOptions(configuration, 'pve1', 'fence_apc'), {});
  assert.deepEqual(formerOptions(configuration, 'pve2', 'fence_ipmilan'), {});
});

void test('a guest on a local disk stays on its node, and one that HA manages already is left alone', () => {
  const local = plan({}, ['101'], DEVICES);
  assert.equal(local.states['vm-101'], 'warn');
  assert.deepEqual(
    local.items.map((item) => item.kind === 'guest' && item.nodes),
    [['pve2']],
  );
  const kept = guestXml({ kind: 'vm', vmid: 100, downS: 180 });
  const configuration = readConfiguration(empty.replace('<resources/>', `<resources>${kept}</resources>`));
  assert.deepEqual(plan({ configuration }, ['100'], DEVICES).items, []);
  assert.equal(plan({}, ['102'], DEVICES).isPossible, false);
  assert.equal(plan({}, ['ct:100'], DEVICES).isPossible, false);
  const nodes = [facts('pve1', { missingServices: ['nginx'] }), facts('pve2'), facts('pve3')];
  assert.equal(plan({ nodes }, ['service:nginx'], DEVICES).isPossible, false);
});

void test('the ways of fencing, as they are typed', () => {
  assert.deepEqual(readFencing(['watchdog', 'timeout=35']), { ok: true, value: { kind: 'watchdog', timeoutS: 35 } });
  assert.deepEqual(readFencing(['watchdog']), { ok: true, value: { kind: 'watchdog' } });
  assert.deepEqual(readFencing(['fence_ipmilan', 'username=a', 'password=x=y', 'pve1:ip=10.0.0.1']), {
    ok: true,
    value: {
      kind: 'agent',
      agent: 'fence_ipmilan',
      options: { username: 'a', password: 'x=y' },
      nodeOptions: { pve1: { ip: '10.0.0.1' } },
    },
  });
  for (const wrong of [
    ['ipmi'],
    ['watchdog', 'a=b'],
    ['watchdog', 'timeout=0'],
    ['watchdog', 'timeout=35', 'timeout=40'],
    ['fence_x', 'ip'],
    ['fence_x', 'a=1', 'a=2'],
    ['fence_x', 'action=off'],
  ])
    assert.equal(readFencing(wrong).ok, false, wrong.join(' '));
});

const device = (
  node: string,
  answer: Partial<TriedDevice['answer']>,
  more: Partial<TriedDevice> = {},
): TriedDevice => ({
  node,
  options: { ip: '10.0.0.1' },
  ownController: null,
  answer: { power: 'on', trouble: '', plug: null, plugs: [], ...answer },
  ...more,
});

void test('a device that would fence another machine is refused', () => {
  const plugs = plugsIn('1,pve1\n2,PVE2.example.org\n3,\n');
  const refused = (one: TriedDevice): string => {
    const verdict = judgeDevice(one, NODES);
    return verdict.ok ? 'accepted' : verdict.error;
  };
  assert.match(refused(device('pve1', { power: 'off' })), /pve1 as off although it is running/);
  assert.match(refused(device('pve1', { power: null, trouble: 'timeout' })), /is not responding: timeout/);
  assert.match(refused(device('pve1', { plug: '2', plugs })), /controls pve2/);
  assert.match(refused(device('pve1', { plug: '9', plugs })), /does not list the plug "9"/);
  assert.match(refused(device('pve1', {}, { ownController: '10.0.0.2' })), /not the management controller of pve1/);
  assert.equal(refused(device('pve1', {}, { ownController: '10.0.0.1' })), 'accepted');
  assert.equal(refused(device('pve2', { plug: '2', plugs })), 'accepted');
  assert.equal(refused(device('pve3', { plug: '3', plugs })), 'accepted');
});

void test('two nodes cannot have the same device', () => {
  assert.match(
    sharedDevice([device('pve1', {}), device('pve2', {})]) ?? '',
    /the fence devices of pve1 and pve2 control the same machine/,
  );
  assert.equal(sharedDevice([device('pve1', { plug: '1' }), device('pve2', { plug: '2' })]), null);
});

void test('a guest is taken over only from a node that was fenced', () => {
  const running = { format: 1, epoch: 1, guests: { 100: { state: 'running', sinceMs: 0 } } } as const;
  const view = (more: Partial<TakeOverView>): TakeOverView => ({
    self: 'pve2',
    vmid: 100,
    owner: 'pve1',
    published: new Map([['pve1', running]]),
    present: new Set(['pve2', 'pve3']),
    pacemaker: {
      nodes: [{ name: 'pve1', state: 'offline' }],
      fencing: { kind: 'devices', devices: [], resets: [] },
    },
    ...more,
  });
  assert.deepEqual(formerNodes(view({})), { ok: true, value: ['pve1'] });
  const { fencing, nodes } = view({}).pacemaker;
  const unclean = [{ name: 'pve1', state: 'unclean' } as const];
  assert.equal(formerNodes(view({ pacemaker: { fencing, nodes: unclean } })).ok, false);
  assert.equal(formerNodes(view({ pacemaker: { fencing, nodes: [] } })).ok, false);
  assert.equal(formerNodes(view({ pacemaker: { fencing: { ...fencing, kind: 'none' }, nodes } })).ok, false);
  assert.equal(formerNodes(view({ present: new Set(NODES) })).ok, false, 'it still runs there');
  assert.deepEqual(formerNodes(view({ present: new Set(NODES), published: new Map() })), { ok: true, value: [] });
});

void test('a guest that somebody ends at the same moment has stopped; one that runs on has not', async () => {
  const stopped = (endsBySomebody: boolean): Promise<void> => {
    let runs = true;
    let nowMs = 0;
    const runner = {
      list: () => Promise.resolve(runs ? [{ vmid: 100, state: 'running', pid: 1 }] : []),
      shutdown: () => {
        runs = !endsBySomebody;
        return Promise.reject(new Error('domain is not running'));
      },
      stop: () => Promise.reject(new Error('libvirt does not answer')),
    };
    const ports = {
      clock: { now: () => nowMs, monotonic: () => nowMs, sleep: (ms: number) => Promise.resolve(void (nowMs += ms)) },
      node: 'pve1',
      runners: { vm: runner },
      log: () => undefined,
      deadlineMs: 60_000,
      tree: { list: () => Promise.reject(new Error('no quorum')), read: () => Promise.reject(new Error('no quorum')) },
    };
    return stopHaGuest(ports as unknown as HaPorts, { kind: 'vm', vmid: 100 });
  };
  await stopped(true);
  await assert.rejects(stopped(false), /libvirt does not answer/);
});

void test('the settings of sbd keep what the administrator wrote', () => {
  const before = '# mine\nSBD_PACEMAKER=no\nSBD_WATCHDOG_DEV=/dev/watchdog1\n';
  const after = watchdogSettings(before, 5);
  assert.equal(after, '# mine\nSBD_PACEMAKER=yes\nSBD_WATCHDOG_DEV=/dev/watchdog1\nSBD_WATCHDOG_TIMEOUT=5\n');
  assert.equal(watchdogSettings(after, 5), after);
  const twice =
    'SBD_PACEMAKER=yes\nSBD_WATCHDOG_DEV=/dev/watchdog\nSBD_WATCHDOG_TIMEOUT=5\n SBD_WATCHDOG_TIMEOUT="7"\n';
  assert.equal(watchdogSettings(twice, 35), twice.replace(' SBD_WATCHDOG_TIMEOUT="7"', 'SBD_WATCHDOG_TIMEOUT=35'));
});

const WATCHDOG = { kind: 'watchdog' } as const;
const withSbd = (...all: readonly (Sbd | null)[]): HaNodeFacts[] =>
  NODES.map((node, index) => facts(node, { hasWatchdog: true, sbd: all[index] ?? null }));
const waiting = (seconds: string) =>
  readConfiguration(
    empty.replace(
      '<crm_config/>',
      `<crm_config><cluster_property_set><nvpair name="have-watchdog" value="true"/><nvpair name="stonith-watchdog-timeout" value="${seconds}"/></cluster_property_set></crm_config>`,
    ),
  );

void test('the timeouts of the watchdogs follow from the QDevice, and from what the nodes have', () => {
  const times = (more: Partial<HaKnown>, request: HaRequest['fencing'] = WATCHDOG): string => {
    const { checks, isPossible, watchdogs } = plan({ nodes: withSbd(), ...more }, ['100'], request);
    if (!isPossible) return checks.find(({ state }) => state === 'fail')?.detail ?? '';
    return `${watchdogs?.times.watchdogS} ${watchdogs?.times.waitS}`;
  };
  const conf = withDevice(confOf(2), '10.0.0.9');
  assert.equal(times({}), '14 28');
  assert.equal(times({ conf }), '35 70');
  assert.equal(times({ nodes: withSbd(null, sbd({ runs: false, timeoutS: 60 })) }), '60 120');
  assert.equal(times({}, { ...WATCHDOG, timeoutS: 35 }), '35 70');
  assert.equal(times({ nodes: withSbd(sbd({ timeoutS: 60 })) }, { ...WATCHDOG, timeoutS: 20 }), '20 120');
  assert.match(times({ conf }, { ...WATCHDOG, timeoutS: 20 }), /too short: choose 35 s/);
  const delayed = (timeoutS: number) =>
    withSbd().map((node) => ({ ...node, sbdStart: { delay: 'auto', timeoutS } as const }));
  assert.match(times({ nodes: delayed(90) }, { ...WATCHDOG, timeoutS: 45 }), /would not start.*TimeoutStartSec=108 /);
  assert.equal(times({ nodes: delayed(108) }, { ...WATCHDOG, timeoutS: 45 }), '45 90');
  assert.match(times({ nodes: withSbd(sbd({ hasDisk: true })) }), /uses a disk/);
  assert.match(times({ nodes: withSbd(sbd({ hasTimeoutOption: true })) }), /SBD_OPTS/);
});

void test('a node that joined later gets sbd before Pacemaker, also when nobody asks for it', () => {
  const nodes = withSbd(sbd({ timeoutS: 35 }), sbd({ timeoutS: 35 })).map((one) => ({
    ...one,
    hasPacemaker: one.sbd !== null,
  }));
  const configuration = waiting('70s');
  const { steps, watchdogs } = plan({ nodes, configuration }, ['100']);
  assert.deepEqual(
    steps.map(({ id }) => id),
    ['ha-watchdog', 'ha-install', 'ha-fencing', 'ha-resources'],
  );
  assert.deepEqual([watchdogs?.nodes, watchdogs?.times.watchdogS], [['pve3'], 35]);
  assert.deepEqual(plan({ nodes, configuration: null }, ['100'], DEVICES).watchdogs?.nodes, ['pve3'], 'asked on pve3');
  const bare = nodes.map((one) => ({ ...one, hasWatchdog: one.hasPacemaker }));
  assert.equal(plan({ nodes: bare, configuration }, ['100']).states['watchdog'], 'fail');
  const whole = plan({ nodes: withSbd(sbd(), sbd(), sbd()), configuration }, ['100']);
  assert.deepEqual([whole.states['watchdog'], whole.watchdogs], ['pass', null]);
});

const SOFTDOG = { kind: 'watchdog', softdog: true } as const;
const withWatchdogs = (...all: readonly Watchdog[]): HaNodeFacts[] =>
  all.map((watchdog, index) => facts(`pve${index + 1}`, { watchdog, hasWatchdog: /^(card|softdog)/.test(watchdog) }));

void test('softdog is offered with its limit, and is loaded only on request', () => {
  const nodes = withWatchdogs('card', 'loadable', 'loadable');
  for (const fencing of [null, WATCHDOG]) {
    const { checks, isPossible, offer } = plan({ nodes }, ['100'], fencing);
    assert.deepEqual([isPossible, offer.hasSoftdog], [false, true]);
    assert.match(checks.find(({ id }) => id === 'fencing')?.detail ?? '', /--fence softdog.*kernel has frozen/);
  }
  assert.deepEqual(readFencing(['softdog', 'timeout=35']), ok({ ...SOFTDOG, timeoutS: 35 }));
  const { checks, isPossible, watchdogs } = plan({ nodes }, ['100'], SOFTDOG);
  assert.deepEqual([isPossible, watchdogs?.softdog], [true, true]);
  assert.match(checks.find(({ id }) => id === 'watchdog')?.detail ?? '', /on pve2, pve3 at every boot\. .*has frozen/);
  assert.equal(plan({ nodes: withWatchdogs('card', 'card', 'card') }, ['100'], SOFTDOG).watchdogs?.softdog, false);
});

void test('softdog is refused in a container, and without the module', () => {
  const able = withWatchdogs('loadable', 'loadable');
  for (const [more, why] of [
    [{ watchdog: 'container' }, /pve3 is a container/],
    [{ watchdog: 'none' }, /pve3 has no softdog module/],
  ] as const) {
    const { checks, isPossible, offer } = plan({ nodes: [...able, facts('pve3', more)] }, ['100'], SOFTDOG);
    assert.deepEqual([isPossible, offer.hasSoftdog], [false, false]);
    assert.match(checks.find(({ id }) => id === 'fencing')?.detail ?? '', why);
  }
});

void test('a node that joins loads softdog only where the cluster relies on it already', () => {
  const joined = (others: Watchdog) => {
    const nodes = withWatchdogs(others, others, 'loadable').map((one) => ({
      ...one,
      sbd: one.hasWatchdog ? sbd({ timeoutS: 35 }) : null,
    }));
    return plan({ nodes, configuration: waiting('70s') }, ['100']);
  };
  assert.deepEqual([joined('softdog').watchdogs?.nodes, joined('softdog').watchdogs?.softdog], [['pve3'], true]);
  assert.match(joined('card').checks.find(({ state }) => state === 'fail')?.detail ?? '', /--fence softdog/);
});

void test('a node loads softdog into its own kernel only, and from then on before each start of sbd', async () => {
  const done = async (first: Watchdog, mayLoad: boolean): Promise<string> => {
    const calls: string[] = [];
    const machine = {
      look: () => Promise.resolve<Watchdog>(calls.includes('load') ? 'softdog until reboot' : first),
      load: () => Promise.resolve(calls.push('load')),
      write: (path: string, text: string) =>
        Promise.resolve(calls.push(/sbd\.service\.d/.test(path) && /modprobe softdog/.test(text) ? 'at boot' : path)),
    };
    await ensureWatchdog(machine, 'pve1', mayLoad).catch(() => calls.push('refused'));
    return calls.join(', ');
  };
  assert.equal(await done('loadable', true), 'load, at boot');
  assert.equal(await done('softdog until reboot', false), 'at boot');
  assert.equal(await done('card', true), '');
  assert.equal(await done('loadable', false), 'refused');
  for (const watchdog of ['container', 'none'] as const) assert.equal(await done(watchdog, true), 'refused');
});

void test('the status says why a node of the ring is not in HA, and which softdog would not return', () => {
  const why = (answer: Result<string, string>): string => {
    const nodes = NODES.map((name) => ({ name, state: name === 'pve3' ? 'pending' : 'online' }) as const);
    const seen = { configuration: waiting('28s'), nodes };
    return checkMembers(status('corosync'), seen, new Map([['pve3', answer]])).at(-1)?.detail ?? '';
  };
  assert.match(
    why(ok('watchdog loadable\n')),
    /^pve3 is not available for HA: \/dev\/watchdog is missing.*--fence softdog/,
  );
  assert.match(why(ok('watchdog card\n')), /^pve3 is not available for HA: Pacemaker is not installed/);
  assert.match(why(ok('watchdog card\npacemaker installed\n')), /^pve3 is not available for HA: Pacemaker is stopped/);
  assert.match(why(ok('watchdog card\npacemaker runs\n')), /has not joined the others yet/);
  assert.match(why(err('timed out')), /could not be queried: timed out/);
  const answers = new Map(Object.entries({ a: ok('watchdog softdog\n'), b: ok('watchdog softdog until reboot\n') }));
  assert.match(checkSoftdogs(answers)[0]?.detail ?? '', /^softdog is not loaded at boot on b/);
});

void test('Pacemaker waits longer before any node has the longer timeout', async () => {
  const calls: string[] = [];
  const reached = NODES.map((name) => ({
    name,
    part: {
      lengthenWait: ({ waitS }: { waitS: number }) => Promise.resolve(calls.push(`wait ${waitS}`) > 1),
      useWatchdog: (seconds: number) => Promise.resolve(void calls.push(`sbd ${seconds}`)),
    },
  }));
  const { watchdogs } = plan({ nodes: withSbd(null, sbd(), sbd()) }, ['100'], { ...WATCHDOG, timeoutS: 35 });
  assert.ok(watchdogs);
  assert.deepEqual(await prepareWatchdogs(reached, watchdogs), ['pve2', 'pve3']);
  assert.deepEqual(calls, ['wait 70', 'wait 70', 'wait 70', 'sbd 35', 'sbd 35', 'sbd 35']);
});

void test('a plug is stored in pcmk_host_map, and survives the next order', () => {
  const targets = { pcmk_host_list: 'pve1', pcmk_host_check: 'static-list' };
  assert.deepEqual(storedOptions('pve1', { ip: 'a', port: '7' }), { ip: 'a', pcmk_host_map: 'pve1:7', ...targets });
  assert.deepEqual(storedOptions('pve1', { port: 'my vm' }), { plug: 'my vm', port: 'my vm', ...targets });
  const written = deviceXml({ node: 'pve1', agent: 'fence_apc', options: { port: '7' } });
  const configuration = readConfiguration(empty.replace('<resources/>', `<resources>${written}</resources>`));
  const former = formerOptions(configuration, 'pve1', 'fence_apc');
  assert.deepEqual(former, { plug: '7' });
  assert.deepEqual(layered(former, { port: '8' }), { port: '8' });
});

void test('an option that Pacemaker would change is refused, without showing it', () => {
  for (const password of ['se\tcret', 'se\ncret', 'se\rcret']) {
    const { checks } = plan({}, ['100'], { ...DEVICES, nodeOptions: { pve2: { password } } });
    const failed = checks.find(({ state }) => state === 'fail')?.detail ?? '';
    assert.match(failed, /^The option password has a tab/);
    assert.doesNotMatch(failed, /cret/);
  }
});
