/** Tests how the output of Pacemaker's tools is read. The fixtures are from Pacemaker 2.1.5 of Debian 12. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fencingKind, readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import { readMonitor } from '../../../agent/core/pacemaker/monitor.ts';
import {
  deviceXml,
  groupXml,
  guestXml,
  notOnItsOwnNode,
  onlyOnXml,
  pairXml,
  preferXml,
  serviceXml,
} from '../../../agent/core/pacemaker/written.ts';

const fixture = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../fixtures/pacemaker', name), 'utf8');

const configured = (resources: string, constraints = '', properties = ''): string =>
  `<cib><configuration><crm_config><cluster_property_set id="p">${properties}</cluster_property_set></crm_config>` +
  `<nodes/><resources>${resources}</resources><constraints>${constraints}</constraints></configuration><status/></cib>`;

void test('resources of any kind are read, whatever made them', () => {
  const seen = readMonitor(fixture('mixed-monitor.xml'), readConfiguration(fixture('mixed-cib.xml')));
  assert.deepEqual(seen.nodes, [{ name: 'pve1', state: 'online' }]);
  assert.ok(seen.isQuorate && !seen.isPaused);
  assert.deepEqual(
    seen.resources.map(({ group, id, isWanted, name, nodes, state }) => [id, name, group, state, nodes, isWanted]),
    [
      ['ip', 'ocf:heartbeat:IPaddr2', null, 'failed', [], true],
      ['d1', 'ocf:pacemaker:Dummy', 'web', 'running', ['pve1'], true],
      ['d2', 'ocf:pacemaker:Dummy', 'web', 'stopped', [], false],
      ['d3', 'ocf:pacemaker:Dummy', null, 'running', ['pve1'], true],
    ],
  );
  assert.deepEqual(seen.resources[0]?.failures, [
    { node: 'pve1', operation: 'start', reason: '[findif] failed', atMs: Date.UTC(2026, 11, 24, 12, 3, 12) },
  ]);
  assert.deepEqual(seen.rules, [{ id: 'l1', kind: 'prefer', resources: ['d3'], nodes: ['pve1'] }]);
  assert.deepEqual(seen.fencing, {
    kind: 'none',
    devices: [{ id: 'f1', agent: 'fence_legacy', targets: ['pve1'], runsOn: null }],
    resets: [],
  });
});

void test('a guest that starts does not run yet', () => {
  const configuration = readConfiguration(configured(guestXml({ kind: 'vm', vmid: 100, downS: 180 })));
  const seen = (attributes: string): string | undefined =>
    readMonitor(
      `<r><summary/><resources><resource id="vm-100" active="true" managed="true" ${attributes}><node name="pve1"/></resource></resources></r>`,
      configuration,
    ).resources[0]?.state;
  assert.equal(seen('role="Starting"'), 'starting');
  assert.equal(seen('role="Started" pending="Migrating"'), 'moving');
  assert.equal(seen('role="Started"'), 'running');
});

void test('fencing events are told, the newest first', () => {
  const event = (target: string, status: string, completed: string): string =>
    `<fence_event action="reboot" target="${target}" status="${status}" ${completed}/>`;
  const { fencing, nodes } = readMonitor(
    `<r><summary/><nodes><node name="pve1" online="false" unclean="true"/><node name="pve2" online="true" standby="true"/></nodes>` +
      `<fence_history>${event('pve3', 'success', 'completed="2026-12-24 12:46:00Z"')}${event('pve2', 'failed', 'completed="2026-12-24 12:47:00Z"')}` +
      `${event('pve1', 'pending', '')}</fence_history></r>`,
    readConfiguration(configured('')),
  );
  assert.deepEqual(
    fencing.resets.map(({ node, state }) => [node, state]),
    [
      ['pve1', 'running'],
      ['pve2', 'failed'],
      ['pve3', 'done'],
    ],
  );
  assert.deepEqual(
    nodes.map(({ state }) => state),
    ['unclean', 'standby'],
  );
});

void test('a text that is no XML is refused with a sentence', () => {
  assert.throws(
    () => readConfiguration('Connection refused'),
    /Pacemaker's configuration is not valid XML: Connection refused/,
  );
  assert.throws(() => readConfiguration('<cib><configuration>'), /is not valid XML/);
});

void test('a watchdog counts only where every part of it is set', () => {
  const kind = (...properties: readonly string[]): string =>
    fencingKind(
      readConfiguration(
        configured(
          '',
          '',
          properties.map((one) => `<nvpair id="${one}" ${one.replace(/(.*)=(.*)/, 'name="$1" value="$2"')}/>`).join(''),
        ),
      ),
    );
  assert.equal(kind('have-watchdog=true', 'stonith-watchdog-timeout=10s'), 'watchdog');
  assert.equal(kind('have-watchdog=true'), 'none');
  assert.equal(kind('have-watchdog=false', 'stonith-watchdog-timeout=10s'), 'none');
  assert.equal(kind('have-watchdog=true', 'stonith-watchdog-timeout=10s', 'stonith-enabled=off'), 'none');
});

void test('the XML that Ringmaster writes is read back with the same meaning', () => {
  const kept = guestXml({ kind: 'vm', vmid: 100, downS: 180 });
  const password = `a"b<c>&'`;
  const configuration = readConfiguration(
    configured(
      groupXml('group-vm-100', [kept, serviceXml('nginx')]) +
        guestXml({ kind: 'ct', vmid: 101, downS: 20 }) +
        deviceXml({ node: 'pve1', agent: 'fence_ipmilan', options: { password } }),
      onlyOnXml('ct-101', ['pve1', 'pve2']) +
        notOnItsOwnNode('pve1') +
        pairXml('apart', 'vm-100', 'ct-101') +
        pairXml('together', 'vm-100', 'ct-101') +
        preferXml('vm-100', 'pve3'),
    ),
  );
  const [vm, service, container, device] = configuration.primitives;
  assert.deepEqual(
    [vm?.agent, vm?.group, vm?.options.get('guest')],
    ['ocf:ringmaster:guest', 'group-vm-100', 'vm:100'],
  );
  assert.deepEqual([vm?.meta.get('allow-migrate'), container?.meta.get('allow-migrate')], ['true', undefined]);
  assert.equal(service?.agent, 'systemd:nginx');
  assert.equal(device?.options.get('password'), password);
  assert.deepEqual(configuration.rules, [
    { id: 'only-ct-101', kind: 'only', resources: ['ct-101'], nodes: ['pve1', 'pve2'] },
    { id: 'apart-vm-100-ct-101', kind: 'apart', resources: ['ct-101', 'vm-100'], nodes: [] },
    { id: 'together-vm-100-ct-101', kind: 'together', resources: ['ct-101', 'vm-100'], nodes: [] },
    { id: 'prefer-vm-100', kind: 'prefer', resources: ['vm-100'], nodes: ['pve3'] },
  ]);
  assert.equal(fencingKind(configuration), 'devices');
});
