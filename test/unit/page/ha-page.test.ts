/** Tests high availability on the page: its words, and the rules that can be removed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaRule } from '../../../electron/host/api.ts';
import { fieldsOf, offeredAgents, USUAL_PARAMETERS } from '../../../renderer/features/ha/fence-fields.ts';
import { faultsOf, fencingOf, formFor, withoutSecrets } from '../../../renderer/features/ha/fencing-form.ts';
import { haVerdict } from '../../../renderer/features/ha/ha-verdict.ts';
import { removalOf, resourceWords, ruleWords, titleOf, worstFirst } from '../../../renderer/features/ha/ha-words.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';
import { inventedHa, inventedResource as resource } from '../../e2e/invented-ha.ts';

test('a resource that needs a person comes first, and says why', () => {
  const failures = [{ node: 'pve2', operation: 'start', reason: 'no disk', atMs: null }];
  const all = [
    resource('vm:101', 'pve1', { failures }),
    resource('vm:102', null, { isWanted: false }),
    resource('vm:103', null, { state: 'blocked', failures, onlyOn: ['pve1', 'pve2'] }),
    resource('vm:104', null, { state: 'failed' }),
  ];
  assert.deepEqual(
    worstFirst(all).map((one) => `${one.id}: ${resourceWords(one).label}. ${resourceWords(one).words}`),
    [
      'vm-103: Blocked. start failed on pve2: no disk · can run on pve1, pve2 only',
      'vm-104: Failed. ',
      'vm-101: Running. 1 failure recorded',
      'vm-102: Stopped. stopped by an administrator',
    ],
  );
});

test('guests have their own names, and only rules of ours can be taken back', () => {
  const ip = resource('ocf:heartbeat:IPaddr2', 'pve1', { id: 'ip' });
  const all = [resource('vm:101', 'pve1'), resource('service:nginx', 'pve2'), ip];
  const titles = all.map((one) => titleOf(one, [inventedGuest(101, { name: 'web' })]));
  assert.deepEqual(titles, ['web', 'nginx', 'ip']);
  const rule = (kind: HaRule['kind'], resources: readonly string[], nodes: readonly string[] = []): HaRule => ({
    id: 'r',
    kind,
    resources,
    nodes,
  });
  const nameOf = (id: string): string => titles[all.findIndex((one) => one.id === id)] ?? id;
  const apart = rule('apart', ['vm-101', 'service-nginx']);
  assert.equal(ruleWords(apart, nameOf), 'web and nginx run on different nodes');
  assert.deepEqual(removalOf(apart, all), { kind: 'apart', names: ['vm:101', 'service:nginx'] });
  const prefer = rule('prefer', ['vm-101'], ['pve2']);
  assert.equal(ruleWords(prefer, nameOf), 'web prefers pve2');
  assert.deepEqual(removalOf(prefer, all), { kind: 'prefer', names: ['vm:101'], node: 'pve2' });
  assert.equal(removalOf(rule('together', ['vm-101', 'ip']), all), null);
  assert.equal(ruleWords(rule('only', ['vm-101'], ['pve1']), nameOf), null);
});

test('the fields of fencing name what is missing, and become a request', () => {
  const nodes = ['pve1', 'pve2'];
  const watchdog = (timeout: string) => ({ ...formFor('watchdog'), values: { timeout } });
  assert.deepEqual(fencingOf(formFor('watchdog'), [], nodes), { kind: 'watchdog' });
  assert.deepEqual(fencingOf(watchdog('35'), [], nodes), { kind: 'watchdog', timeoutS: 35 });
  assert.deepEqual(Object.keys(faultsOf(watchdog('0'), [], nodes)), ['timeout']);
  assert.equal(fencingOf(formFor('keep'), [], nodes), null);

  const fields = fieldsOf(USUAL_PARAMETERS['fence_ipmilan'] ?? [], false);
  const empty = formFor('fence_ipmilan');
  const values = { ...empty.values, username: 'admin', password: ' x', 'pve1:ip': '10.0.0.1 ' };
  const wrong = { ...empty, values: { ...values, ipport: 'x' } };
  assert.deepEqual(Object.keys(faultsOf(wrong, fields, nodes)), ['pve2:ip', 'ipport']);
  const whole = { ...empty, values: { ...values, 'pve2:ip': '10.0.0.2' } };
  assert.deepEqual(faultsOf(whole, fields, nodes), {});
  assert.deepEqual(fencingOf(whole, fields, nodes), {
    kind: 'agent',
    agent: 'fence_ipmilan',
    options: { username: 'admin', password: ' x', lanplus: '1' },
    nodeOptions: { pve1: { ip: '10.0.0.1' }, pve2: { ip: '10.0.0.2' } },
  });
  assert.deepEqual(Object.keys(withoutSecrets(whole, fields).values), ['lanplus', 'username', 'pve1:ip', 'pve2:ip']);
});

test("the lab's device comes first, and an agent that cuts no power is not offered", () => {
  assert.deepEqual(offeredAgents(['fence_dummy', 'fence_ipmilan', 'fence_lab', 'fence_wti']), [
    'fence_lab',
    'fence_ipmilan',
    'fence_redfish',
    'fence_apc_snmp',
    'fence_wti',
  ]);
});

test('the verdict on HA is red only for what is wrong now', () => {
  const tone = (...given: Parameters<typeof inventedHa>) => haVerdict(inventedHa(...given))?.tone;
  const running = [
    resource('vm:101', 'pve1', { failures: [{ node: 'pve2', operation: 'start', reason: '', atMs: 1 }] }),
  ];
  assert.equal(tone(running), 'good');
  assert.equal(tone([resource('vm:101', 'pve1', { onlyOn: ['pve1'] })]), 'quiet');
  assert.equal(tone(running, { nodes: [{ name: 'pve2', state: 'offline' }] }), 'warn');
  assert.equal(tone(running, { fencing: { kind: 'none', devices: [], resets: [] } }), 'warn');
  const devices = [{ id: 'ipmi', agent: 'fence_ipmilan', targets: ['pve1'], runsOn: null }];
  const stopped = haVerdict(inventedHa(running, { fencing: { kind: 'devices', devices, resets: [] } }));
  assert.match(stopped?.text ?? '', /^A fence device is stopped/);
  assert.equal(tone(running, { nodes: [{ name: 'pve2', state: 'unclean' }] }), 'bad');
  assert.equal(tone(running, { isQuorate: false }), 'bad');
  assert.equal(tone([resource('vm:101', null, { state: 'failed' })], { isPaused: true }), 'bad');
});
