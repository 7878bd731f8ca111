/**
 * Tests how virtual machines are fitted to all nodes. The fixtures are the output of the script on Debian 12 and 13 with libvirt, QEMU
 * and ovmf, and without KVM.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { vmSettings } from '../../../agent/core/guests/conf/vm-settings.ts';
import { domainXml } from '../../../agent/guests/vm/domain-xml.ts';
import {
  checkSupport,
  fitNewMachine,
  machineForAll,
  withKeptMachine,
  type ClusterSupport,
} from '../../../agent/guests/vm/node-support.ts';
import { freshSystem, readVmSupport, type VmSupport } from '../../../agent/core/tool-output/vm-support.ts';

const debian = (release: number, more = ''): VmSupport =>
  readVmSupport(
    readFileSync(new URL(`../../fixtures/vm-support-debian-${release}.txt`, import.meta.url), 'utf8') + more,
  ) ?? assert.fail();
const cluster = (own: VmSupport, ...others: (VmSupport | null)[]): ClusterSupport => ({
  node: 'pve1',
  own,
  others: new Map(others.map((one, index) => [`pve${index + 2}`, one])),
});
const options = (typed: Record<string, string>): Map<string, string> => new Map(Object.entries(typed));
const V2 = 'features cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3';

test('a machine gets the newest type that all nodes have, or will have with their first machine', () => {
  const typeBeside = (...others: (VmSupport | null)[]) => machineForAll(cluster(debian(13), ...others), false);
  assert.equal(typeBeside(debian(13), freshSystem('debian 13')), 'pc-i440fx-10.0');
  for (const other of [debian(12), freshSystem('debian 12'), null])
    assert.equal(typeBeside(debian(13), other), 'pc-i440fx-7.2');
  assert.equal(typeBeside(debian(12), freshSystem('ubuntu 22.04')), 'pc-i440fx-6.2');
  assert.equal(machineForAll(cluster(debian(12), debian(13)), true), 'pc-q35-7.2');
  assert.equal(machineForAll(cluster({ ...debian(12), machines: [] }), true), null);
});

test('a new machine gets the better level that all processors have, unless it names a model', () => {
  const fitted = (typed: Record<string, string>, ...others: (VmSupport | null)[]) =>
    fitNewMachine(cluster(debian(13, `${V2} aes`), ...others), options(typed));
  assert.equal(fitted({}, debian(12)).options.get('cpu'), 'x86-64-v2-AES');
  assert.equal(fitted({ cpu: 'hidden=1' }, debian(12, V2)).options.get('cpu'), 'x86-64-v2,hidden=1');
  for (const cpu of ['kvm64', 'custom-own']) assert.equal(fitted({ cpu }).options.get('cpu'), cpu);
  const old = fitted({}, debian(12, 'features cx16 pni'));
  assert.deepEqual([old.options.get('cpu'), old.notes.length], [undefined, 1]);
  assert.match(fitted({}, null).notes.join(), /Support on pve2 could not be verified/);
  assert.match(fitted({ cpu: 'x86-64-v2-AES' }, debian(12, V2)).notes.join(), /CPU of pve2 lacks aes/);
});

test('Windows gets a version of its type, and keeps it when a script names the type again', () => {
  const typed = options({ ostype: 'win11', machine: 'q35,viommu=intel' });
  const made = fitNewMachine(cluster(debian(13), debian(12)), typed).options;
  assert.equal(made.get('machine'), 'pc-q35-7.2,viommu=intel');
  const after = (machine: string, present = made) =>
    withKeptMachine(present, options({ machine })).options.get('machine');
  assert.deepEqual([after('q35'), after('pc'), after('pc-q35-10.0')], ['pc-q35-7.2', 'pc', 'pc-q35-10.0']);
  assert.equal(after('q35', new Map(made).set('ostype', 'l26')), 'q35');
  assert.equal(fitNewMachine(cluster(debian(13)), options({ ostype: 'l26' })).options.get('machine'), undefined);
});

test('an option is refused when this node lacks what it asks for, and named when another one does', () => {
  const cpu = 'EPYC-Rome-v2';
  const efidisk0 = 'local:1,efitype=2m';
  assert.throws(
    () => checkSupport(cluster(debian(12)), options({ cpu })),
    /do not support the CPU model EPYC-Rome-v2.*EPYC-Rome,/,
  );
  assert.match(
    checkSupport(cluster(debian(13), debian(12)), options({ cpu })).join(),
    /on pve2 do not support the CPU model/,
  );
  assert.throws(() => checkSupport(cluster(debian(13)), options({ efidisk0 })), /no firmware for efitype=2m/);
  assert.match(checkSupport(cluster(debian(12)), options({ efidisk0 })).join(), /Debian 13 has no firmware/);
  assert.deepEqual(checkSupport(cluster(debian(13), debian(12)), options({ cpu: 'host', efidisk0: 'local:1' })), []);
});

const xmlOf = (text: string, hasKvm = true): string => {
  const read = vmSettings(readGuest(text));
  const place = { vmid: 100, cluster: 'lab', hasKvm, sockets: '/run', paths: new Map(), bridges: new Map() };
  return read.ok ? domainXml(read.value, place) : assert.fail(read.error);
};

test('a file without a processor keeps kvm64, with lahf_lm, and an emulated machine gets x86-64-v2', () => {
  assert.match(xmlOf(''), />kvm64<.*require' name='lahf_lm'/);
  assert.doesNotMatch(xmlOf('', false), /<feature /);
  assert.match(xmlOf('cpu: x86-64-v2,flags=+pcid\n', false), />qemu64<.*require' name='sse4.2'(?!.*pcid)/);
});

test('UEFI gets random numbers where it may boot from the network', () => {
  const has = (more: string): boolean => xmlOf(`net0: virtio\nscsi0: none,media=cdrom\n${more}\n`).includes('<rng');
  const windows = 'bios: ovmf\nostype: win11';
  const cases = ['bios: ovmf', `${windows}\nboot: order=net0`, 'bios: ovmf\nboot: order=scsi0', windows, ''];
  assert.deepEqual(cases.map(has), [true, true, false, false, false]);
});
