/** Which guests of a joining Proxmox VE host are stale copies. The files are written for these tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkStaleHa, planStaleFiles } from '../../../electron/host/drivers/proxmox/join-stale-files.ts';
import { checkGuests, classifyGuests } from '../../../electron/host/drivers/proxmox/join-stale-guests.ts';
import { listGuestPaths } from '../../../electron/host/drivers/proxmox/pve-contents.ts';

type Files = Readonly<Record<string, string>>;

const COMMON = {
  'pve-root-ca.pem': 'the CA of the cluster',
  'storage.cfg': 'nfs: nas\n\tserver a\n\texport /b\n\nzfspool: zfs\n\tpool tank\n',
};

function contentsOf(files: Files) {
  const texts = new Map(Object.entries({ ...COMMON, ...files }));
  const paths = [...texts.keys()];
  const guests = listGuestPaths({ paths }).map((guest) => ({
    ...guest,
    text: texts.get(guest.path) ?? '',
    digest: '',
  }));
  return { isMounted: true, paths, texts, guests };
}

const classify = (host: Files, cluster: Files, runningGuests: readonly number[] = []) =>
  classifyGuests(
    { ...contentsOf(host), name: 'pve3', runningGuests },
    { ...contentsOf(cluster), members: ['pve1', 'pve2'] },
  );

function kindOf(host: Files, cluster: Files, running: readonly number[] = []): string {
  const guests = classify(host, cluster, running);
  const kinds = (['stale', 'runningTwice', 'doubtful', 'own'] as const).filter((kind) => guests[kind].length > 0);
  const { detail, state } = checkGuests('pve3', guests);
  assert.equal(state, { stale: 'warn', own: 'pass' }[kinds.join()] ?? 'fail');
  assert.doesNotMatch(detail, /(?<!not )destroy|remove/i);
  if (kinds.join() !== 'own') assert.match(detail, /do not destroy/i);
  return kinds.join();
}

const vm = (node: string, { disk = 'nas:100/vm-100-disk-0.raw', mac = '01', memory = 512 } = {}): Files => ({
  [`nodes/${node}/qemu-server/100.conf`]: `memory: ${memory}\nnet0: virtio=BC:24:11:00:00:${mac}\nscsi0: ${disk},size=1G\nide2: local:iso/a.iso,media=cdrom\n`,
});
const LOCAL = { disk: 'zfs:vm-100-disk-0' };

test("a file in a member's directory is stale, also after the cluster has moved, changed or destroyed the guest", () => {
  assert.equal(kindOf(vm('pve1', LOCAL), vm('pve1', LOCAL)), 'stale');
  assert.equal(kindOf(vm('pve1'), vm('pve2', { memory: 1024 })), 'stale');
  assert.equal(kindOf(vm('pve1'), {}), 'stale');
});

test("a file from another cluster, or under the host's former name, is not stale", () => {
  assert.equal(kindOf({ ...vm('pve1'), 'pve-root-ca.pem': 'another CA' }, vm('pve1', { mac: '02' })), 'doubtful');
  assert.equal(kindOf(vm('former-name'), {}), 'doubtful');
});

test("a file in the host's directory is stale once the cluster has recovered the guest", () => {
  assert.equal(kindOf(vm('pve3'), vm('pve2', { memory: 1024 })), 'stale');
  const job = { 'replication.cfg': 'local: 100-0\n\ttarget pve2\n' };
  assert.equal(kindOf({ ...vm('pve3', LOCAL), ...job }, vm('pve2', LOCAL)), 'stale');
});

test('a local guest that only shares the VMID, or has disks of its own, is not stale', () => {
  assert.equal(kindOf(vm('pve3', { mac: '02' }), vm('pve2')), 'doubtful');
  assert.equal(kindOf(vm('pve3', LOCAL), vm('pve2', LOCAL)), 'doubtful');
  assert.equal(kindOf(vm('pve3', { disk: 'nas:100/vm-100-disk-1.raw' }), vm('pve2')), 'doubtful');
  assert.equal(kindOf(vm('pve3'), {}), 'own');
});

test('a guest that the host has kept is stale only while the cluster has the identical file', () => {
  assert.equal(kindOf(vm('pve3', LOCAL), vm('pve3', LOCAL)), 'stale');
  assert.equal(kindOf(vm('pve3', { memory: 1024 }), vm('pve3')), 'doubtful');
});

test('a guest that runs on the host is never stale, and is named even without its file', () => {
  assert.equal(kindOf(vm('pve3'), vm('pve1'), [100]), 'runningTwice');
  assert.equal(kindOf({}, vm('pve1'), [100]), 'runningTwice');
  assert.equal(kindOf(vm('pve3'), vm('pve3'), [100]), 'doubtful');
});

test('the plan warns of a stale HA configuration, and deletes it before the guest files', () => {
  const files = { ...vm('pve1'), 'ha/resources.cfg': 'vm: 100\n\tstate started\n' };
  const host = { name: 'pve3', shell: () => assert.fail('planning runs nothing') };
  const { confirmations, steps } = planStaleFiles(host, contentsOf(files), classify(files, files).stale);
  assert.deepEqual(
    steps.map(({ id }) => id),
    ['reset-ha-pve3', 'stale-guests-pve3'],
  );
  assert.match(confirmations[0]?.text ?? '', /files of guest 100 on pve3/);
  assert.match(checkStaleHa('pve3', contentsOf(files), contentsOf(files))[0]?.detail ?? '', /a second time/);
  assert.deepEqual(checkStaleHa('pve3', contentsOf({}), contentsOf(files)), []);
  assert.deepEqual(planStaleFiles(host, contentsOf({}), []).steps, []);
});
