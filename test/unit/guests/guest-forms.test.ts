/** Tests the forms for disks, cards and backup jobs against the agent's rules, and the reasons of what is disabled. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { editJob, shownJobs } from '../../../agent/core/guests/conf/edit-jobs.ts';
import { changeGuest, readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../../agent/core/guests/conf/guest-file.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { typedOptions } from '../../../agent/core/guests/conf/typed-options.ts';
import { describeGuest } from '../../../agent/core/guests/details/describe-guest.ts';
import { obstaclesOf } from '../../../agent/guests/gate/obstacles.ts';
import { checkOptions } from '../../../agent/guests/options/check-options.ts';
import { mergeGuests, withHaState } from '../../../electron/host/drivers/agent/list-guests.ts';
import * as devices from '../../../renderer/features/guests/hardware/devices.ts';
import {
  jobChange,
  jobForm,
  jobProblems,
  newJobForm,
  retentionWords,
} from '../../../renderer/features/guests/jobs/job-form.ts';
import { findObstacle } from '../../../renderer/features/guests/guest-obstacles.ts';
import { stateOf } from '../../../renderer/shared/words/guest-facts.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';
import { inventedResource } from '../../e2e/invented-ha.ts';

const STORAGES = 'dir: local\n\tpath /var/lib/vz\n\ndir: fast\n\tpath /fast\n\tcontent images\n\tnodes pve1,pve2\n';
const RAW = 'scsi0: local:100/vm-100-disk-0.raw,cache=none,size=1G\n';
const QCOW2 = 'scsi0: local:100/vm-100-disk-0.qcow2,size=1G\n';
const ROOT = 'rootfs: local:100/vm-100-disk-0.raw,size=1G\n';
const MAC = '02:00:00:00:00:01';

function obstacles(
  text: string,
  { kind = 'vm', isOff = false, isInHa = false }: { kind?: GuestKind; isOff?: boolean; isInHa?: boolean } = {},
) {
  const guest = { kind, isOff, isInHa, vmid: 100, node: 'pve1', path: '100.conf', conf: readGuest(text) };
  return obstaclesOf(guest, { storages: readStorages(STORAGES), targets: ['pve2', 'pve3'], noRunner: null });
}

test('a node reports what it would refuse, each with a remedy, and nothing else', () => {
  assert.deepEqual(obstacles(QCOW2, { isOff: true }), {});
  assert.deepEqual(Object.keys(obstacles(QCOW2)), ['template', 'destroy']);
  assert.match(obstacles(RAW)['snapshot'] ?? '', /scsi0 is a raw disk.*Convert it to qcow2/);
  assert.deepEqual(
    [obstacles(RAW)['convert scsi0'], obstacles(RAW, { isOff: true })['convert scsi0']],
    ['The guest is running. Shut it down first.', undefined],
  );
  assert.match(obstacles(`${QCOW2}[old]\nsnaptime: 1\n`)['migrate'] ?? '', /Shut it down, or delete the snapshots/);
  assert.equal(obstacles(`${QCOW2}[old]\nsnaptime: 1\n`, { isOff: true })['migrate'], undefined);
  assert.deepEqual(Object.keys(obstacles(QCOW2.replace('local', 'fast'), { isOff: true })), ['migrate pve3']);
  assert.deepEqual(Object.keys(obstacles(QCOW2, { isOff: true, isInHa: true })), ['template', 'destroy']);
  assert.deepEqual(Object.keys(obstacles(`${QCOW2}protection: 1\n`, { isOff: true })), ['destroy', 'remove scsi0']);
  assert.match(obstacles(`${QCOW2}memory: much\n`)['reboot'] ?? '', /memory: "much".*Correct 100.conf/);
  const locked = obstacles(`${QCOW2}lock: backup\n`);
  assert.match(locked['shutdown'] ?? '', /locked \(backup\).*"qm unlock 100" on pve1/);
  assert.equal(locked['resume'], undefined);
  const container = obstacles(`${ROOT}mp0: /srv,mp=/srv\nunused0: local:100/vm-100-disk-1.raw\n`, {
    kind: 'container',
  });
  for (const key of ['snapshot', 'clone', 'migrate', 'resize rootfs', 'remove unused0'])
    assert.ok(key in container, key);
  assert.equal(container['remove mp0'], undefined);
});

test('the page adds linked clones and HA', () => {
  const guest = inventedGuest(100, { obstacles: obstacles(RAW) });
  assert.deepEqual(
    [findObstacle(guest, 'reboot'), findObstacle(guest, 'convert', 'scsi0')],
    [null, 'The guest is running. Shut it down first.'],
  );
  const guests = [inventedGuest(900, { isTemplate: true }), inventedGuest(101, { node: 'pve2', linkedTo: [900] })];
  assert.match(
    mergeGuests([{ ok: true, guests }]).guests[1]?.obstacles?.['destroy'] ?? '',
    /Linked clones depend on its disks: 101/,
  );
  const inHa = { ...guest, isInHa: true };
  const failures = [{ node: 'pve2', operation: 'start', reason: 'no disk', atMs: 1 }];
  const { label, words } = stateOf(
    withHaState(inHa, [inventedResource('vm:100', null, { state: 'failed', failures })]),
  );
  assert.deepEqual([label, words], ['HA error', 'Its start failed on pve2: no disk']);
  assert.equal(
    stateOf(withHaState(inHa, [inventedResource('vm:100', 'pve1', { awayStorages: ['nas'] })])).label,
    'Storage offline',
  );
  assert.equal(withHaState(inHa, []).haState, 'unknown');
});

/** Returns the options that the form sets, after the agent's checks have accepted them. */
function accepted(
  kind: GuestKind,
  text: string,
  slot: string | null,
  make: (device: devices.Device) => devices.Change,
) {
  const facts = {
    kind,
    text,
    vmid: 100,
    node: 'pve1',
    started: null,
    files: new Map(),
    reported: [],
    neighbours: [],
    nowMs: 0,
  };
  const { hardware = {} } = describeGuest(facts);
  const { expected, set } = make({ guest: { kind, vmid: 100 }, hardware, slot });
  const { options } = readGuest(text);
  for (const key of Object.keys(set)) assert.equal(expected?.[key], options.get(key) ?? null, key);
  const typed = typedOptions(kind, set, options, randomBytes);
  assert.ok(typed.ok, typed.ok ? '' : typed.error);
  checkOptions(kind, changeGuest(text, typed.value), Object.keys(set), { memory: Infinity, whyNoBridge: () => null });
  return set;
}

test('a disk gets a free slot, and a change keeps the parts that the form does not show', () => {
  const disk = (kind: GuestKind, text: string, slot: string | null, typed: Partial<devices.DiskForm>) =>
    accepted(kind, text, slot, (device) => devices.diskChange(device, { ...devices.diskForm(device), ...typed }));
  assert.deepEqual(disk('vm', `${RAW}scsi1: none,media=cdrom\n`, null, { storage: 'local', size: '8' }), {
    scsi2: 'local:8',
  });
  assert.deepEqual(disk('vm', RAW, 'scsi0', {}), {});
  assert.deepEqual(disk('vm', RAW, 'scsi0', { isBackedUp: false }), {
    scsi0: 'local:100/vm-100-disk-0.raw,cache=none,size=1G,backup=0',
  });
  assert.deepEqual(disk('vm', `${RAW}unused0: local:100/vm-100-disk-1.raw\n`, 'unused0', { bus: 'sata' }), {
    sata0: 'local:100/vm-100-disk-1.raw',
  });
  assert.deepEqual(disk('container', ROOT, null, { storage: 'local', size: '2', path: '/srv' }), {
    mp0: 'local:2,mp=/srv,backup=1',
  });
  assert.deepEqual(accepted('vm', RAW, 'scsi0', devices.conversion), {
    scsi0: 'local:0,cache=none,import-from=local:100/vm-100-disk-0.raw,format=qcow2',
  });
  const device = { guest: { kind: 'container', vmid: 100 }, hardware: { mp0: 'local:x,mp=/srv' }, slot: null } as const;
  for (const path of ['srv', '/', '/a,ro=1', '/a/../b', '/srv/'])
    assert.notEqual(devices.diskProblems(device, { ...devices.diskForm(device), path }).path, null, path);
});

test('a card keeps its MAC address and its other parts, and a second one leaves the first on DHCP', () => {
  const card = (kind: GuestKind, text: string, slot: string | null, typed: Partial<devices.CardForm>) =>
    accepted(kind, text, slot, (device) => devices.cardChange(device, { ...devices.cardForm(device), ...typed }));
  const machine = `net0: virtio=${MAC},bridge=vmbr0,mtu=1400\n`;
  assert.deepEqual(card('vm', machine, 'net0', {}), {});
  assert.deepEqual(card('vm', machine, 'net0', { model: 'e1000', vlan: '7' }), {
    net0: `e1000=${MAC},bridge=vmbr0,mtu=1400,tag=7`,
  });
  assert.deepEqual(card('vm', machine, null, {}), { net1: 'virtio,bridge=vmbr0' });
  assert.deepEqual(
    card('vm', `${machine}ide2: local:100/vm-100-cloudinit.qcow2,media=cdrom\n`, null, { address: '192.0.2.4/24' }),
    {
      net1: 'virtio,bridge=vmbr0',
      ipconfig0: 'ip=dhcp',
      ipconfig1: 'ip=192.0.2.4/24',
    },
  );
  const container = `${ROOT}net0: name=eth1,bridge=vmbr0,hwaddr=${MAC},ip=192.0.2.4/24,gw=192.0.2.1,ip6=auto\n`;
  assert.deepEqual(card('container', container, 'net0', { address: 'dhcp' }), {
    net0: `name=eth1,bridge=vmbr0,hwaddr=${MAC},ip=dhcp,ip6=auto`,
  });
  assert.deepEqual(card('container', container, null, {}), { net1: 'name=eth0,bridge=vmbr0,ip=dhcp' });
});

const JOBS =
  '# ours\nvzdump: old\n\tschedule mon,thu 1:00 # quiet hours\n\tvmid 100\n\tmaxfiles 3\n\tmailto ops\n\nrealm-sync: ldap\n\tschedule daily\n';

test('a job is added, changed and removed, and every other line stays', () => {
  const edited = (text: string, change: Parameters<typeof editJob>[1]): string => {
    const next = editJob(Buffer.from(text), change, STORAGES);
    return next.ok ? next.value.toString() : next.error;
  };
  const old = shownJobs(JOBS).jobs[0] ?? assert.fail('no job');
  assert.deepEqual(
    [retentionWords(old), old.ignored, jobChange(old, jobForm(old)).options],
    ['Last 3', ['mailto'], {}],
  );
  const form = { ...jobForm(old), guests: 'except', keep: { last: '3', daily: '7', weekly: '', monthly: '' } } as const;
  assert.equal(
    edited(JOBS, jobChange(old, form)),
    JOBS.replace(
      '\tvmid 100\n\tmaxfiles 3\n\tmailto ops\n',
      '\tmailto ops\n\tall 1\n\texclude 100\n\tprune-backups keep-last=3,keep-daily=7\n',
    ),
  );
  const fresh = { ...newJobForm('new', [101, 100]), days: 'sat', comment: 'Für #1' };
  const added = edited(JOBS, jobChange(null, fresh));
  assert.equal(
    added,
    `${JOBS}\nvzdump: new\n\tschedule sat 02:00\n\tvmid 100,101\n\tstorage local\n\tmode snapshot\n\tcompress zstd\n\tcomment Für #1\n`,
  );
  assert.equal(edited(added, { id: 'new', seen: shownJobs(added).jobs[1]?.options ?? {}, options: null }), JOBS);

  assert.match(edited(JOBS, jobChange(null, { ...fresh, id: 'ldap' })), /The job ldap already exists/);
  assert.match(edited(JOBS, jobChange(null, { ...fresh, storage: 'fast' })), /fast does not allow backups/);
  assert.match(edited(JOBS.replace('vmid 100', 'vmid 105'), jobChange(old, form)), /changed or removed the job old/);
  assert.match(edited(JOBS, { id: 'old', seen: old.options, options: { schedule: '02-30 1:00' } }), /never occurs/);
  for (const typed of [{ time: '25:00' }, { time: '2' }, { days: 'other', schedule: '' }])
    assert.notEqual(jobProblems({ ...fresh, ...typed }, true).schedule, null);
});
