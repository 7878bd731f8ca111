/** Tests the facts of a rolling update on Proxmox VE. The states of HA were recorded from its real manager. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { predictDrain } from '../../../agent/core/health/forecast/proxmox.ts';
import type { SeenNode } from '../../../agent/core/rolling/facts.ts';
import * as checks from '../../../electron/host/drivers/proxmox/rolling-checks.ts';
import * as facts from '../../../electron/host/drivers/proxmox/rolling-facts.ts';
import { World } from '../../sim/rolling/world.ts';
import { confOf } from '../../../agent/core/guests/storages/proxmox-volumes.ts';
import { stateAt, type Play } from './recorded-proxmox.ts';

const idle = new World({ nodes: 1 }).look().nodes.get('pve1');
const IDLE: SeenNode = idle?.ok === true ? idle.value : assert.fail();

/** The format is that of print_status in src/PVE/CLI/pvesm.pm. */
const storages = (
  zfs: string,
): string => `Name         Type     Status     Total (KiB)      Used (KiB) Available (KiB)        %
local         dir     active        98497780        12000000        81448424   12.18%
nas           nfs     active       524288000        10000000       514288000    1.91%
zfs       zfspool ${zfs.padStart(10)}               0               0               0      N/A
`;

/** All guests of the play run, and have this file. pve3 has neither the storage zfs nor the bridge vmbr1. */
function lookAt(play: Play, conf: string, replication = '') {
  const state = stateAt(play, 0);
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => {
    const own = state.guests.filter(({ node }) => node === name);
    const files = [
      ['./storage.cfg', 'nfs: nas\n\tserver a\n\texport /b\n\nzfspool: zfs\n\tpool tank\n'],
      ['./replication.cfg', replication.replace('ID', String(state.guests[0]?.vmid))],
      ...own.map((guest) => [confOf(guest), conf]),
    ];
    const said = {
      guests: own.map(({ vmid }) => `${vmid}\n`).join(''),
      files: files.map(([path, text]) => `\f${path}\n${text}`).join(''),
      storages: storages(name === 'pve3' ? 'disabled' : 'active'),
      bridges: name === 'pve3' ? 'lo\nvmbr0\n' : 'lo\nvmbr0\nvmbr1\n',
    };
    const answers = new Map(Object.entries(said).map(([key, text]) => [key, { kind: 'said', code: 0, text } as const]));
    return [name, facts.readProxmoxNode({ answers, node: IDLE })] as const;
  });
  const look = { state, nodes: new Map(nodes) };
  const guest = state.guests[0] ?? assert.fail('the play has no guest');
  return {
    look,
    seen: facts.workloadsIn(look).guests[0] ?? assert.fail(),
    whyNot: (target: string) => checks.whyNoTarget(look, guest, target),
  };
}

test('a guest has the memory, the lock and the processor of its file', () => {
  const { seen } = lookAt('migrate', 'memory: current=4096\ncpu: host,flags=+aes\nlock: backup\nonboot: 1\n');
  assert.deepEqual(
    [seen.state, seen.memory, seen.needsSameProcessor, seen.busyWith, seen.onBoot],
    ['running', 2 ** 32, true, 'backup', true],
  );
  assert.equal(lookAt('migrate', 'lock: suspended\n').seen.busyWith, null);
});

test('a target needs the storages and the bridges of the guest', () => {
  const reasons = (conf: string) => ['pve2', 'pve3'].map(lookAt('migrate', conf).whyNot);
  assert.deepEqual(reasons('scsi0: zfs:vm-100-disk-0\n'), [null, 'On pve3, the storage zfs is not active.']);
  assert.deepEqual(reasons('net0: virtio=BC:24:11:00:00:01,bridge=vmbr1\n'), [
    null,
    'On pve3, the bridge vmbr1 is missing.',
  ]);
  assert.equal(reasons('scsi1: /dev/disk/by-id/ata-1\n')[0], 'Its scsi1 is /dev/disk/by-id/ata-1 of pve1.');
  assert.deepEqual(reasons('scsi1: /dev/mapper/lun,shared=1\nide2: none,media=cdrom\n'), [null, null]);
});

test('a replicated guest needs no choice, and goes to its replica only', () => {
  const disk = 'scsi0: zfs:vm-100-disk-0';
  const job = 'local: ID-0\n\ttarget pve2\n';
  assert.deepEqual(lookAt('migrate', `${disk}\n`).seen.ownStorages, ['zfs']);
  assert.deepEqual(lookAt('migrate', `${disk},replicate=0\n`, job).seen.ownStorages, ['zfs']);
  const { seen, whyNot } = lookAt('migrate', `${disk}\n`, job);
  assert.deepEqual(
    [seen.ownStorages, whyNot('pve2'), whyNot('pve3')],
    [[], null, 'On pve3, the storage zfs is not active.'],
  );
  assert.equal(
    lookAt('migrate', `${disk}\n`, job.replace('pve2', 'pve3')).whyNot('pve2'),
    'It is replicated to pve3 only.',
  );
});

test('HA itself moves a guest whose migration it would undo, and a strict rule keeps one where it is', () => {
  const free = lookAt('migrate', '').seen.ha;
  assert.deepEqual([free?.isRuled, free?.prefers], [false, null]);
  const { seen } = lookAt('against-priority', '');
  assert.deepEqual([seen.ha?.isRuled, seen.ha?.prefers], [true, seen.node]);
  const { look } = lookAt('maintenance-strict', '');
  const tied = look.state.ha.rules.find(({ kind }) => kind === 'only') ?? assert.fail('the play has no strict rule');
  const choices = predictDrain(look.state.ha, tied.nodes[0]?.name ?? '');
  assert.deepEqual(
    choices.flatMap(({ nodes, resources }) => (nodes.length === 0 ? resources : [])),
    tied.sids,
  );
});

test('a guest that no node has told of is unknown, and not off', () => {
  const { look } = lookAt('migrate', '');
  assert.equal(facts.workloadsIn({ ...look, nodes: new Map() }).guests[0]?.state, 'unknown');
});

test('the preconditions of a live migration name devices, local images and missing mappings', () => {
  const why = (answer: object) => checks.whyNotLive(JSON.stringify(answer), 'pve2');
  const mapped = (more: object) => ({ 'mapped-resources': ['hostpci0'], 'mapped-resource-info': { hostpci0: more } });
  assert.equal(why({ running: 1, local_disks: [{ volid: 'local:100/vm-100-cloudinit.qcow2', cdrom: 1 }] }), null);
  assert.match(
    why({ local_disks: [{ volid: 'local:iso/debian.iso', cdrom: 1 }] }) ?? '',
    /debian\.iso\. Eject the image/,
  );
  assert.equal(why({ local_resources: ['usb0'], ...mapped({ name: 'gpu' }) }), 'It uses usb0, hostpci0 on its node.');
  const live = mapped({ name: 'gpu', 'live-migration': 1 });
  assert.equal(why(live), null);
  assert.equal(
    why({ ...live, not_allowed_nodes: { pve2: { 'unavailable-resources': ['hostpci0'] } } }),
    'pve2 has no mapping for hostpci0.',
  );
});
