/** Tests the page Guests: its words, order and groups, and the options of new guests. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { checkOptions } from '../../../agent/guests/options/check-options.ts';
import { newGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { typedOptions } from '../../../agent/core/guests/conf/typed-options.ts';
import type { ClusterMember, GuestView, OperationView } from '../../../electron/host/api.ts';
import { changedOptions, formOf } from '../../../renderer/features/guests/changed-options.ts';
import { creation, SIZES, usualSize, type GuestChoice } from '../../../renderer/features/guests/create/new-guest.ts';
import { byNode, doingNow, keepSame, matching, sorted, stateOf } from '../../../renderer/shared/words/guest-facts.ts';
import { volumesOf } from '../../../renderer/features/guests/images.ts';
import { nodesByRoom } from '../../../renderer/features/guests/node-room.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';

const shown = (...guests: readonly GuestView[]) => guests.map((guest) => ({ guest, state: stateOf(guest) }));
const numbers = (guests: readonly { readonly guest: GuestView }[]): number[] => guests.map(({ guest }) => guest.vmid);

test('problems come first, unknown values last, and names are in the order of people', () => {
  const guests = shown(
    inventedGuest(101, { name: 'web10', cpu: 0.2 }),
    inventedGuest(102, { name: 'web9', state: 'off', cpu: null }),
    inventedGuest(103, { name: 'db', state: 'failed', detail: 'no disk', cpu: null, node: 'pve2' }),
    inventedGuest(104, { name: 'web2', cpu: 0.9 }),
  );
  assert.deepEqual(numbers(sorted(guests, 'name', false)), [103, 104, 102, 101]);
  assert.deepEqual(numbers(sorted(guests, 'state', false)), [103, 104, 101, 102]);
  assert.deepEqual(numbers(sorted(guests, 'cpu', true)), [104, 101, 103, 102]);
  assert.deepEqual(numbers(matching(guests, 'pve2 fail', 'all')), [103]);
  assert.deepEqual(numbers(matching(guests, '', 'problems')), [103]);
  assert.deepEqual(
    byNode(guests).map(({ guests: own, node }) => `${node} ${own.length}`),
    ['pve1 3', 'pve2 1'],
  );
});

test('a guest says what happens to it, and why it waits', () => {
  const off = inventedGuest(101, { state: 'off' });
  assert.equal(stateOf(off).label, 'Stopped');
  assert.equal(stateOf(off, null, true).label, 'Waiting');
  assert.equal(stateOf({ ...off, onBoot: false }, null, true).label, 'Stopped');
  const migration = {
    state: 'running',
    clusterId: 'prod',
    steps: [{ queuedGuest: 102 }],
    guests: { doing: 'move', vmids: [101, 102] },
  } as const;
  const operations = [migration, { ...migration, state: 'done', guests: { doing: 'start', vmids: [103] } }] as const;
  const doing = doingNow(operations as unknown as readonly OperationView[], 'prod');
  assert.deepEqual(
    [...doing],
    [
      [101, 'move'],
      [102, 'queued'],
    ],
  );
  assert.equal(stateOf(off, doing.get(101) ?? null).label, 'Migrating');
  assert.equal(stateOf(off, doing.get(102) ?? null).label, 'Queued');
});

test('a guest that has not changed stays the same object', () => {
  const [one, two] = keepSame([], [inventedGuest(101), inventedGuest(102)]);
  const again = keepSame([one, two] as GuestView[], [
    inventedGuest(101, { upMs: 101 * 977_000 + 900 }),
    inventedGuest(102, { cpu: 0.99 }),
  ]);
  assert.equal(again[0], one);
  assert.notEqual(again[1], two);
});

const choice: GuestChoice = {
  name: 'web2',
  node: 'pve1',
  storage: 'local',
  bridge: 'vmbr0',
  onBoot: true,
  start: true,
  size: SIZES.medium,
  image: { kind: 'iso', volume: 'local:iso/debian.iso' },
};

test('the agent accepts the options of every new guest, and none is without effect', () => {
  for (const image of [
    choice.image,
    { kind: 'disk', volume: 'local:iso/cloud.img' },
    { kind: 'template', volume: 'local:vztmpl/debian.tar.zst' },
  ] as const)
    for (const bridge of ['vmbr0', null]) {
      const { guest, options } = creation({ ...choice, image, bridge });
      const { ostemplate: _, ...rest } = options;
      const typed = typedOptions(guest, rest, new Map(), randomBytes);
      assert.ok(typed.ok, typed.ok ? '' : typed.error);
      assert.deepEqual(
        checkOptions(guest, newGuest(typed.value), Object.keys(rest), { memory: Infinity, whyNoBridge: () => null }),
        [],
        image.kind,
      );
    }
});

test('only the options that a person has changed are sent', () => {
  const guest = inventedGuest(101, { startup: 'order=2,up=30', isProtected: true });
  const form = formOf(guest);
  assert.deepEqual(changedOptions(guest, form), { set: {}, remove: [] });
  assert.deepEqual(changedOptions(guest, { ...form, memory: '8192', order: '', isProtected: false }), {
    set: { memory: '8192', protection: '0', startup: 'up=30' },
    remove: [],
  });
  // Two sockets of two cores are shown as four processors.
  const processors = (sockets: number | undefined, cores: string) => {
    const machine = inventedGuest(101, { cores: 4, sockets });
    return changedOptions(machine, { ...formOf(machine), cores }).set;
  };
  assert.deepEqual(
    [processors(2, '6'), processors(2, '3'), processors(undefined, '6')],
    [{ cores: '3' }, { cores: '3', sockets: '1' }, { cores: '6', sockets: '1' }],
  );
  const plain = inventedGuest(101, { startup: 'order=2' });
  assert.deepEqual(changedOptions(plain, { ...formOf(plain), order: '' }), { set: {}, remove: ['startup'] });
});

test('a new guest goes where memory is free, and leaves out nodes in standby', () => {
  const member = { status: { state: 'online' }, maintenanceMs: null } as const;
  const members = [
    { ...member, name: 'pve1', hostId: '1' },
    { ...member, name: 'pve2', hostId: '2' },
    { ...member, name: 'pve3', hostId: '3', maintenanceMs: 5 },
  ] as unknown as readonly ClusterMember[];
  const load = (memoryUsed: number) => ({ load: { cpu: 0, memoryUsed, memoryTotal: 10 } });
  const rooms = nodesByRoom({ members }, (hostId) => load(hostId === '1' ? 8 : 3));
  assert.deepEqual(rooms, [
    { node: 'pve2', free: 7 },
    { node: 'pve1', free: 2 },
  ]);
  assert.equal(usualSize(2 * 1024 ** 3), 'small');
  assert.equal(usualSize(null), 'medium');
});

test('an image on a shared storage is listed once, with all nodes that have it', () => {
  const volume = { volume: 'nas:iso/a.iso', kind: 'iso', size: 5, changedMs: 1 } as const;
  const material = { storages: [], bridges: [], missing: [] };
  const found = volumesOf(
    [
      { ...material, node: 'pve1', volumes: [volume, { ...volume, volume: 'local:iso/b.iso', changedMs: 2 }] },
      { ...material, node: 'pve2', volumes: [volume] },
    ],
    ['iso'],
  );
  assert.deepEqual(
    found.map(({ nodes, volume: name }) => `${name} ${nodes.join()}`),
    ['local:iso/b.iso pve1', 'nas:iso/a.iso pve1,pve2'],
  );
});
