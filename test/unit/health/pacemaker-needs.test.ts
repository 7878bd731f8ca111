/** What a node needs to take over a resource, and whether it can be fenced now. The answers are invented, in the tools' formats. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkTarget } from '../../../agent/core/health/forecast/pacemaker-needs.ts';
import { formatGuestSupport } from '../../../agent/core/guests/reports/guest-support.ts';
import { findCoverage } from '../../../agent/core/health/checks/fence-coverage.ts';
import { findPacemaker } from '../../../agent/core/health/cluster/pacemaker.ts';
import type { GuestSupport } from '../../../agent/core/health/observation/node-needs.ts';
import { assessAnswers, listFaults, load } from './pacemaker-answers.ts';
import { formatCib, formatMonitor, type Invented } from './invented-pacemaker.ts';

const clusterOf = (answers: Record<string, string>) =>
  findPacemaker(assessAnswers(answers).facts) ?? assert.fail('no Pacemaker');

/** Checks db2 for the first resource, as if all of them moved there. */
function check(resources: readonly Invented[], answers: Record<string, string>): string {
  const cluster = clusterOf({ monitor: formatMonitor(resources), cib: formatCib(resources), ...answers });
  const lack = checkTarget(cluster, cluster.workloads[0] ?? assert.fail(), 'db2', cluster.workloads);
  return lack === null ? 'yes' : `${lack.isKnown ? 'no' : 'unknown'} ${lack.kind}: ${lack.reason}`;
}

test('a unit must be present and not masked, and no answer is unknown', () => {
  const checkUnit = (shown: string): string =>
    check([{ id: 'shop', agent: 'systemd:shop' }], {
      'resource-support': `unit systemd:shop shop.service\nunits\n${shown}`,
    });
  assert.equal(checkUnit('LoadState=loaded\nUnitFileState=disabled\n'), 'yes');
  assert.equal(checkUnit('LoadState=not-found\n'), 'no unit: db2 does not have the service shop.service.');
  assert.equal(checkUnit('LoadState=masked\nUnitFileState=masked\n'), 'no unit: shop.service is masked on db2.');
  assert.equal(checkUnit('LoadState=bad-setting\n'), 'no unit: systemd cannot load shop.service on db2.');
  assert.equal(
    checkUnit('Missing=/etc/shop.env\nLoadState=loaded\n'),
    'no unit: db2 does not have /etc/shop.env, which shop.service needs.',
  );
  assert.equal(checkUnit(''), 'unknown unit: It is unknown whether db2 has systemd:shop.');
  assert.match(check([{ id: 'shop', agent: 'systemd:shop' }], {}), /^unknown unit/);
});

test('a resource agent that was not read is unknown', () => {
  const web = [{ id: 'web', agent: 'ocf:heartbeat:apache' }];
  assert.equal(check(web, {}), 'yes');
  assert.equal(
    check(web, { 'resource-support': '' }),
    'unknown agent: It is unknown whether db2 has ocf:heartbeat:apache.',
  );
});

test('a file system needs its device, unless a resource before it may provide that', () => {
  const agent = 'ocf:heartbeat:Filesystem';
  const data = { id: 'data', agent };
  const answer = (line: string) => ({ 'resource-support': `script ${agent} /Filesystem installed\n${line}\nunits\n` });
  const missing = answer('named data device missing /dev/sdb1');
  assert.equal(check([data], answer('named data device present /dev/sdb1')), 'yes');
  assert.equal(check([data], missing), 'no device: db2 does not have the device /dev/sdb1.');
  assert.equal(check([data], answer('')), 'unknown device: It is unknown whether db2 has the device of data.');
  const both = [data, { id: 'group', agent: 'ocf:heartbeat:LVM-activate' }];
  const order = '<constraints><rsc_order id="order" first="group" then="data"/></constraints></configuration>';
  assert.equal(check(both, { ...missing, cib: formatCib(both).replace('</configuration>', order) }), 'yes');
});

test('a VM needs the files and bridges of its definition', () => {
  const agent = 'ocf:heartbeat:VirtualDomain';
  const checkVm = (source: string): string =>
    check([{ id: 'vm', agent }], {
      'resource-support': `script ${agent} /VirtualDomain installed\nsource vm ${source}\nnamed vm definition present /vm.xml\nunits\n`,
    });
  assert.equal(checkVm('file present /a.iso'), 'yes');
  assert.equal(checkVm('file missing /a.iso'), 'no file: db2 does not have /a.iso.');
  assert.equal(checkVm('bridge missing br1'), 'no bridge: db2 does not have the bridge br1.');
});

test('a container without its image may be unable to pull it', () => {
  const agent = 'ocf:heartbeat:podman';
  const support = `script ${agent} /podman installed\nnamed web image missing nginx:latest\nunits\n`;
  assert.match(
    check([{ id: 'web', agent }], { 'resource-support': support }),
    /^unknown image: db2 does not have the image/,
  );
});

test('the class "service" takes an init script or a unit', () => {
  const checkService = (script: string, unit: string): string =>
    check([{ id: 'shop', agent: 'service:shop' }], {
      'resource-support': `script service:shop /etc/init.d/shop ${script}\nunit service:shop shop.service\nunits\nLoadState=${unit}\n`,
    });
  assert.equal(checkService('installed', 'not-found'), 'yes');
  assert.equal(checkService('missing', 'loaded'), 'yes');
  assert.match(checkService('missing', 'not-found'), /^no unit/);
});

test('a floating address needs its agent, and its subnet or its interface', () => {
  const agent = 'ocf:heartbeat:IPaddr2';
  const checkAddress = (parameters: Record<string, string>, state = 'installed'): string =>
    check([{ id: 'vip', agent, parameters }], {
      'resource-support': `script ${agent} /IPaddr2 ${state}\ninterface eth0\nroute 10.0.0.0/24 dev eth0 proto kernel src 10.0.0.2\nroute fd00::/64 dev eth0\nunits\n`,
    });
  assert.equal(checkAddress({ ip: '10.0.0.9' }), 'yes');
  assert.equal(checkAddress({ ip: '10.0.0.9', cidr_netmask: '32' }), 'yes');
  assert.equal(checkAddress({ ip: 'fd00::9' }), 'yes');
  assert.equal(checkAddress({ ip: '10.1.0.9', nic: 'eth0', cidr_netmask: '24' }), 'yes');
  assert.equal(checkAddress({ ip: '10.1.0.9' }), 'no network: db2 has no network for the address 10.1.0.9.');
  assert.match(checkAddress({ ip: '10.0.0.9', cidr_netmask: '16' }), /^no network/);
  assert.match(checkAddress({ ip: '10.0.0.9', nic: 'eth1', cidr_netmask: '24' }), /^no network: .* no interface eth1/);
  assert.match(checkAddress({ ip: 'fd01::9' }), /^unknown network/);
  assert.equal(checkAddress({ ip: '10.0.0.9' }, 'missing'), 'no agent: db2 does not have the resource agent /IPaddr2.');
});

test('a guest needs a recent check by its target, and memory together with the other guests', () => {
  const GIB = 2 ** 30;
  const agent = 'ocf:ringmaster:guest';
  const checkGuests = (guests: GuestSupport, uptimeS = 1000): string =>
    check(
      Object.keys(guests).map((id) => ({ id: id.replace(':', '-'), agent })),
      {
        'resource-support': `script ${agent} /guest installed\nunits\n`,
        'guest-support': `1010.5 1\n${formatGuestSupport(guests, uptimeS)}`,
        load: `cpu 1 1 1 1 1 1 1 1\nMemTotal: ${8 * 2 ** 20} kB\nMemFree: 1 kB\nMemAvailable: ${5 * 2 ** 20} kB\n`,
        installation: 'program\ncorosync\n',
        now: '1700000000\n1010.5 1\n',
      },
    );
  const sized = (gib: number) => ({ lack: null, memory: gib * GIB });
  assert.equal(checkGuests({ 'vm:100': sized(3) }), 'yes');
  assert.match(checkGuests({ 'vm:100': sized(3) }, 700), /^unknown storage/);
  assert.match(checkGuests({ 'vm:100': sized(3), 'vm:101': sized(3) }), /^unknown memory: .* 6 GiB/);
  assert.equal(checkGuests({ 'vm:100': sized(9) }), 'no memory: vm:100 needs 9 GiB of memory, and db2 has only 8 GiB.');
  const lack = { kind: 'image', reason: 'ide2: /a.iso does not exist' } as const;
  assert.equal(
    checkGuests({ 'vm:100': { lack, memory: GIB } }),
    'no image: db2 cannot start vm:100: ide2: /a.iso does not exist.',
  );
});

test('a node cannot be fenced by a device that has failed on all other nodes, unless it has a watchdog', () => {
  const listGaps = (device: Partial<Invented>, answers: Record<string, string> = {}, properties = {}): string => {
    const resources = [{ id: 'power', agent: 'stonith:fence_x', ...device }];
    const cluster = clusterOf({ monitor: formatMonitor(resources), cib: formatCib(resources, properties), ...answers });
    return ['db1', 'db2', 'db3']
      .map((node) => findCoverage(cluster, node))
      .map((coverage) => (coverage.kind === 'missing' ? coverage.gap : coverage.kind))
      .join(' ');
  };
  const dead = { node: null, failedStarts: ['db1', 'db2', 'db3'] };
  assert.equal(listGaps({}), 'covered covered covered');
  assert.equal(listGaps({ failedStarts: ['db2'] }), 'covered covered covered');
  assert.equal(listGaps({ failedStarts: ['db2', 'db3'] }), 'failed covered covered');
  assert.equal(listGaps(dead), 'failed failed failed');
  const watchdog = { 'stonith-watchdog-timeout': '10' };
  assert.equal(listGaps(dead, { sbd: 'sbd-runs\n' }, watchdog), 'covered covered covered');
  assert.equal(listGaps(dead, { sbd: 'sbd-file\n' }, watchdog), 'failed failed failed');
});

test('a device that only an offline node may use is a finding', () => {
  const resources = [
    { id: 'power', agent: 'stonith:fence_x' },
    { id: 'shop', agent: 'systemd:shop' },
  ];
  const monitor = formatMonitor(resources)
    .replace('id="3" online="true"', 'id="3" online="false"')
    .replace('<failures>', '<bans><ban id="b" resource="power" node="db2"/></bans>$&');
  assert.deepEqual(
    listFaults(assessAnswers({ monitor, cib: formatCib(resources) })).filter((line) => line.includes('fence')),
    ['warning node-unfenceable: Pacemaker cannot fence db1 while other nodes are offline.'],
  );
});

test('a unit that is enabled at boot is a warning, unless it is unmanaged or a clone', () => {
  const resources = [{ id: 'shop', agent: 'systemd:shop' }];
  const listBootFaults = (boot: string, edit = (monitor: string) => monitor): string[] =>
    assessAnswers({
      monitor: edit(formatMonitor(resources)),
      cib: formatCib(resources),
      'resource-support': `unit systemd:shop shop.service\nunits\nLoadState=loaded\nUnitFileState=${boot}\n`,
    }).findings.flatMap(({ fault, severity }) => (fault === 'unit-enabled-at-boot' ? severity : []));
  assert.deepEqual(listBootFaults('enabled'), ['warning']);
  assert.deepEqual(listBootFaults('disabled'), []);
  assert.deepEqual(listBootFaults('static'), []);
  assert.deepEqual(
    listBootFaults('enabled', (text) => text.replace('managed="true"', 'managed="false"')),
    [],
  );
  assert.deepEqual(
    listBootFaults('enabled', (text) => text.replace(/<resource .*<\/resource>/, '<clone id="c">$&</clone>')),
    ['info'],
  );
});

test('the recorded device that refuses the login fences no node', () => {
  const cluster = clusterOf(load('fence-device-dead'));
  assert.deepEqual(
    new Set(cluster.status.nodes.map(({ name }) => findCoverage(cluster, name).kind)),
    new Set(['missing']),
  );
});

test('a fence device that is disabled is named', () => {
  const resources = [
    { id: 'power', agent: 'stonith:fence_ipmilan', node: null },
    { id: 'web', agent: 'ocf:heartbeat:apache' },
  ];
  const monitor = formatMonitor(resources).replace('id="power"', 'id="power" target_role="Stopped"');
  const faults = listFaults(assessAnswers({ monitor, cib: formatCib(resources) }));
  assert.match(faults.join(), /cannot fence db1, db2 and db3, .* The fence device power is disabled\./);
});
