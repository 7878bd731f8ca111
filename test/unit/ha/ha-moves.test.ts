/** Tests which moves an order causes, when one has failed, and when the hold of another node may end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayEndForeign } from '../../../agent/guests/ha/look-after-holds.ts';
import { movesOf, whyNotMoved } from '../../../agent/guests/ha/moves.ts';
import { readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import type { FencingEvent, HaNode, HaResource } from '../../../agent/core/pacemaker/ha-state.ts';
import { holdsIn, holdXml, type Hold } from '../../../agent/pacemaker/holds.ts';
import type { SeenPacemaker } from '../../../agent/pacemaker/pacemaker.ts';

const resource = (vmid: number, more: Partial<HaResource> = {}): HaResource => ({
  id: `vm-${vmid}`,
  name: `vm:${vmid}`,
  vmid,
  group: null,
  state: 'running',
  nodes: ['pve1'],
  isWanted: true,
  isManaged: true,
  onlyOn: null,
  failures: [],
  ...more,
});

const HOLD: Hold = {
  format: 1,
  resource: 'vm-100',
  vmid: 100,
  kind: 'failed-move',
  node: 'pve1',
  process: null,
  target: 'pve2',
  reason: 'ssh: <refused> & "gone"\nagain',
  fencedMs: 1_000,
};

const configurationWith = (...holds: readonly Hold[]) =>
  readConfiguration(
    `<cib><configuration><resources><primitive id="vm-100">${holds.map(holdXml).join('')}</primitive></resources></configuration></cib>`,
  );

const seen = (one: HaResource, source: HaNode['state'] = 'online', ...holds: readonly Hold[]): SeenPacemaker => ({
  isPaused: false,
  isQuorate: true,
  rules: [],
  fencing: { kind: 'devices', devices: [], resets: [] },
  nodes: [{ name: 'pve1', state: source }],
  resources: [one],
  configuration: configurationWith(...holds),
});

test('a hold is read as it was written, whatever its reason contains', () =>
  assert.deepEqual(holdsIn(configurationWith(HOLD)), [HOLD]));

test('an order has the moves that it causes or is about, and not those that Pacemaker wants anyway', () => {
  const now = [100, 101, 102, 103].map((vmid) => resource(vmid));
  const places = (...nodes: readonly string[]) =>
    new Map(now.map(({ id }, index) => [id, nodes[index] === '' ? [] : [nodes[index] ?? '']]));
  const without = places('pve1', 'pve3', 'pve1', 'pve1');
  const after = places('pve2', 'pve3', '', 'pve1');
  const moves = (concerns: boolean) =>
    movesOf(now, without, after, () => concerns).map(({ to, vmid }) => `${vmid} ${to}`);
  assert.deepEqual(moves(false), ['100 pve2', '102 null']);
  assert.deepEqual(moves(true), ['100 pve2', '101 pve3', '102 null']);
});

test('a move has failed by a hold, a new failure, a stop or the death of its node, and not by an old failure', () => {
  const move = { id: 'vm-100', name: 'vm:100', vmid: 100, from: 'pve1', to: 'pve2' };
  const old = { node: 'pve1', operation: 'migrate_to', reason: 'old', atMs: 1 };
  const before = seen(resource(100, { failures: [old] }));
  const why = (now: SeenPacemaker, idleMs = 0): string => whyNotMoved(before, now, move, idleMs) ?? 'goes on';
  assert.equal(why(before), 'goes on');
  assert.equal(why(seen(resource(100, { nodes: ['pve2'] })), 3_600_000), 'goes on');
  assert.match(why(before, 3_600_000), /has not moved to pve2: see pvecm ha status/);
  assert.match(why(seen(resource(100), 'online', HOLD)), /did not migrate to pve2: ssh/);
  const restarted = resource(100, { nodes: ['pve2'], failures: [{ ...old, reason: 'new', atMs: 2 }] });
  assert.match(why(seen(restarted)), /did not migrate to pve2: new/);
  assert.match(why(seen(resource(100, { isWanted: false }))), /was stopped in the meantime/);
  assert.match(why(seen(resource(100, { nodes: ['pve2'] }), 'offline')), /pve1 failed while/);
});

test('an unmanaged guest of a node that has left is recovered only after a fencing, or when it is off', () => {
  const may = (state: HaNode['state'], isRunning: boolean, ...resets: readonly FencingEvent[]): boolean =>
    mayEndForeign(
      HOLD,
      { nodes: [{ name: 'pve1', state }], fencing: { kind: 'devices', devices: [], resets } },
      isRunning,
    );
  const fenced = { node: 'pve1', state: 'done', atMs: 2_000 } as const;
  assert.deepEqual([may('offline', true, fenced), may('offline', false)], [true, true]);
  for (const reset of [{ atMs: 1_000 }, { state: 'failed' }, { node: 'pve2' }] as const)
    assert.equal(may('offline', true, { ...fenced, ...reset }), false, JSON.stringify(reset));
  assert.equal(may('unclean', false), false);
});
