/** Tests the rules that all joins and removals of Pacemaker clusters share. The CIBs are written by hand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { model, parse, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { judgeFenceability, type FenceTarget } from '../../../agent/core/pacemaker/fencing/can-fence.ts';
import { readSbd } from '../../../agent/core/pacemaker/fencing/sbd.ts';
import { describeNodeReferences } from '../../../agent/core/pacemaker/node-references.ts';
import type { Result } from '../../../agent/core/result.ts';
import { findBootUnits } from '../../../electron/host/drivers/pacemaker/membership/member-facts.ts';
import { predictJoin, predictRemoval } from '../../../agent/core/conf/predicted-conf.ts';
import {
  checkJoinQuorum,
  checkRemovalQuorum,
  checkTwoNode,
} from '../../../electron/host/drivers/pacemaker/membership/quorum-checks.ts';
import { checkHostSbd, checkTieBreaker } from '../../../electron/host/drivers/pacemaker/membership/sbd-checks.ts';
import { describeStandby } from '../../../electron/host/drivers/pacemaker/membership/standby-steps.ts';
import { chooseTool } from '../../../electron/host/read-host/cluster-tool.ts';
import { confOf, made, nodeOf, statusOf } from '../configuration/numbered-nodes.ts';

const withOption = (text: string, name: string): string => setValue(text, 'quorum', name, '1');
const hasTwoNode = (result: Result<string, string>): boolean => model(parse(made(result))).quorum.twoNode;

const pairs = (values: Record<string, string>): string =>
  Object.entries(values)
    .map(([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`)
    .join('');
const device = (id: string, type: string, options: Record<string, string> = {}): string =>
  `<primitive id="${id}" class="stonith" type="${type}"><instance_attributes id="${id}-options">${pairs(options)}</instance_attributes></primitive>`;
const cibOf = (resources: string, properties: Record<string, string> = {}, rest = ''): string =>
  `<cib><configuration><crm_config><cluster_property_set id="options">${pairs(properties)}</cluster_property_set></crm_config><resources>${resources}</resources>${rest}</configuration></cib>`;

test('the tool in use wins over one that is only installed', () => {
  const both = ['pcs', 'crm'];
  assert.equal(chooseTool('pacemaker', [both, [...both, 'crm-csync2']]), 'crm');
  assert.equal(chooseTool('pacemaker', [[...both, 'pcs-known-hosts'], both]), 'pcs');
  assert.equal(
    chooseTool('pacemaker', [
      ['crm', 'crm-hosts'],
      ['crm', 'pcs-uuid'],
    ]),
    'crm',
  );
  assert.equal(chooseTool('pacemaker', [['pcs'], []]), null);
  assert.equal(chooseTool('pacemaker', [['pcs', 'pcs-known-hosts'], []]), 'pcs');
  assert.deepEqual([chooseTool('plain', [both]), chooseTool('proxmox', [both])], [null, 'pvecm']);
});

test('two_node is set at two nodes without a QDevice or auto_tie_breaker, and nowhere else', () => {
  assert.equal(hasTwoNode(predictRemoval(confOf(3), [3])), true);
  assert.equal(hasTwoNode(predictJoin(confOf(1), [nodeOf(2)])), true);
  assert.equal(hasTwoNode(predictJoin(confOf(1), [nodeOf(2)], { setsTwoNode: false })), false);
  assert.equal(hasTwoNode(predictRemoval(withDevice(confOf(3), 'q'), [3])), false);
  assert.equal(hasTwoNode(predictRemoval(withOption(confOf(3), 'auto_tie_breaker'), [3])), false);
  assert.equal(hasTwoNode(predictRemoval(confOf(3).replace('quorum_votes: 1', 'quorum_votes: 2'), [3])), false);
  const pair = withOption(confOf(2), 'two_node');
  assert.deepEqual([predictJoin(pair, [nodeOf(3)]), predictRemoval(pair, [2])].map(hasTwoNode), [false, false]);
  assert.match(
    checkTwoNode(confOf(3), pair, cibOf('', { 'stonith-enabled': 'false' }))[0]?.detail ?? '',
    /split brain/,
  );
  assert.equal(checkTwoNode(confOf(3), pair, cibOf(device('power', 'fence_ipmilan')))[0]?.state, 'pass');
});

test('a pause of quorum is refused where Pacemaker would stop the resources', () => {
  const join = (away: number[], runsPacemaker: boolean) =>
    checkJoinQuorum({ status: statusOf(confOf(3), away) }, [nodeOf(4)], confOf(4), runsPacemaker).map(
      ({ state }) => state,
    );
  assert.deepEqual([join([], true), join([3], true), join([3], false)], [[], ['fail'], ['warn']]);
  const remove = (away: number[], ids: number[], runsPacemaker = true) => {
    const survey = { status: statusOf(confOf(3), away), running: confOf(3) };
    return checkRemovalQuorum(survey, ids.map(nodeOf), made(predictRemoval(confOf(3), ids)), runsPacemaker).state;
  };
  assert.deepEqual(
    [remove([], [3]), remove([3], [3]), remove([2], [3]), remove([], [2, 3])],
    ['pass', 'pass', 'fail', 'fail'],
  );
  assert.equal(remove([], [2, 3], false), 'warn');
});

const judge = (cib: string, target: Partial<FenceTarget> = {}) =>
  judgeFenceability(cib, { name: 'n3', fencerOutput: '', sbd: null, ...target });

test('a node can be fenced when the fencer lists a device, and one of its fencing levels is complete', () => {
  const devices = device('ipmi', 'fence_ipmilan', { pcmk_host_map: 'n1:1;n2:2' }) + device('pdu', 'fence_apc');
  const none = judge(cibOf(devices), { fencerOutput: '0 fence devices found' });
  assert.match(
    describeStandby('n3', none, 'pcs') ?? '',
    /pcmk_host_map of ipmi, if .* Then run: pcs node unstandby n3$/,
  );
  assert.match(describeStandby('n3', none, 'crm') ?? '', /crm node online n3$/);
  const fencerOutput = 'pdu\n1 fence device found';
  assert.deepEqual(judge(cibOf(devices), { fencerOutput }), { kind: 'fenceable', devices: ['pdu'] });
  const level = (ids: string): string =>
    `<fencing-topology><fencing-level id="l" index="1" target-pattern="^n" devices="${ids}"/></fencing-topology>`;
  assert.equal(judge(cibOf(devices, {}, level('ipmi,pdu')), { fencerOutput }).kind, 'no-level');
  assert.equal(judge(cibOf(devices, {}, level('pdu')), { fencerOutput }).kind, 'fenceable');
  assert.equal(describeStandby('n3', judge(cibOf('', { 'stonith-enabled': 'false' })), null), null);
});

test('a new node is not sent to the management controller of another node', () => {
  const nodes = '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>';
  const own = ['n1', 'n2'].map((name) => device(`bmc-${name}`, 'fence_ipmilan', { pcmk_host_list: name })).join('');
  assert.deepEqual(judge(cibOf(own, {}, nodes)), { kind: 'no-device', staticDevices: [] });
  const shared = own + device('pdu', 'fence_apc', { pcmk_host_map: 'n1:1;n2:2' });
  assert.deepEqual(judge(cibOf(shared, {}, nodes)), { kind: 'no-device', staticDevices: ['pdu'] });
});

test('sbd fences a node only when it runs there', () => {
  const disk = { sbd: { hasDisk: true } };
  const diskless = { sbd: { hasDisk: false } };
  const shared = cibOf(device('sbd', 'fence_sbd'));
  assert.deepEqual(
    [disk, diskless, { fencerOutput: 'sbd' }].map((target) => judge(shared, target).kind),
    ['fenceable', 'no-device', 'no-device'],
  );
  const timeout = { 'stonith-watchdog-timeout': '10s' };
  assert.deepEqual(
    [diskless, {}].map((target) => judge(cibOf('', timeout), target).kind),
    ['fenceable', 'no-device'],
  );
  assert.equal(judge(cibOf(''), diskless).kind, 'no-device');
  assert.equal(
    judge(cibOf(device('watchdog', 'fence_watchdog', { pcmk_host_list: 'n1 n2' }), timeout), diskless).kind,
    'no-device',
  );
});

const DISKLESS = 'sbd-runs\nsbd-enabled\nsbd-file\nSBD_WATCHDOG_TIMEOUT=70';
const WITH_DISK = `${DISKLESS}\nSBD_DEVICE=/dev/sdx`;

test('a host without the sbd disk cannot join a cluster that fences through it', () => {
  const cluster = { cluster: readSbd(WITH_DISK), after: confOf(3), waitS: 0, startsPacemaker: true };
  for (const own of ['', DISKLESS, WITH_DISK.replace('sbd-enabled\n', '')])
    assert.match(
      checkHostSbd('n3', readSbd(own), cluster)[0]?.detail ?? '',
      /shared sbd disk, but n3 is not set up to use it/,
    );
  assert.deepEqual(checkHostSbd('n3', readSbd(WITH_DISK), cluster), []);
});

test('diskless sbd needs a tie breaker at an even number of nodes', () => {
  const count = (sbd: string, conf: string): number => checkTieBreaker(readSbd(sbd), conf, 'fail').length;
  assert.equal(count(DISKLESS, confOf(4)), 1);
  for (const conf of [confOf(3), withOption(confOf(4), 'auto_tie_breaker'), withDevice(confOf(4), 'q')])
    assert.equal(count(DISKLESS, conf), 0);
  assert.equal(count(WITH_DISK, confOf(4)), 0);
});

test('a new node starts at boot what most members do', () => {
  const both = { enabled: ['corosync', 'pacemaker'] };
  assert.deepEqual(findBootUnits([both, both, { enabled: [] }]), ['corosync', 'pacemaker']);
  assert.deepEqual(findBootUnits([both, { enabled: ['corosync'] }, { enabled: [] }]), ['corosync']);
});

test('a removal names everything that mentions the node, and nothing of a node with a similar name', () => {
  const rest = `<nodes><node id="3" uname="n3"><instance_attributes id="a">${pairs({ rack: '7' })}</instance_attributes></node></nodes>
<constraints><rsc_location id="prefers" rsc="db" node="n3" score="5"/><rsc_location id="other" rsc="db" node="n30" score="5"/>
<rsc_location id="ruled" rsc="db"><rule id="not-there" score="-INFINITY"><expression id="e" attribute="#uname" operation="eq" value="n3"/></rule></rsc_location></constraints>
<fencing-topology><fencing-level id="level-1" index="1" target="n3" devices="ipmi"/></fencing-topology>`;
  const resources = [
    device('ipmi', 'fence_ipmilan', { pcmk_host_list: 'n1,n3', password: 'secret' }),
    device('pdu', 'fence_apc', { pcmk_host_list: 'n1', pcmk_host_map: 'n1:1;n3:2' }),
    device('far', 'fence_apc', { pcmk_host_list: 'n30' }),
    `<primitive id="db" class="ocf" provider="heartbeat" type="pgsql"><instance_attributes id="i">${pairs({ node_list: 'n1 n3' })}</instance_attributes></primitive>`,
  ].join('');
  assert.deepEqual(describeNodeReferences(cibOf(resources, {}, rest), 3, 'node 3'), [
    'Location constraints that refer to n3 remain in the CIB: prefers.',
    'Rules that refer to n3 remain in the CIB: not-there.',
    'Fence devices (pcmk_host_list, pcmk_host_map) that refer to n3 remain in the CIB: ipmi and pdu.',
    'Fencing levels that refer to n3 remain in the CIB: level-1.',
    'Resource parameters that refer to n3 remain in the CIB: node_list of db.',
    'The node attributes of n3 are deleted: rack.',
  ]);
});
