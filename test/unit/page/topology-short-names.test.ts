/** Long names of nodes stay different when they are shortened. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shortNames } from '../../../renderer/features/diagram/short-names.ts';

const short = (names: readonly string[], most: number): string[] => [...shortNames(names, most).values()];

test('names lose only what they have in common, and only as much as is needed', () => {
  const racks = ['hv-frankfurt-rack3-01', 'hv-frankfurt-rack3-02', 'hv-frankfurt-rack4-01'];
  assert.deepEqual(short(racks, 30), racks);
  assert.deepEqual(short(racks, 12), ['rack3-01', 'rack3-02', 'rack4-01']);
  assert.deepEqual(short(racks.slice(0, 2), 3), ['01', '02']);
  assert.deepEqual(short(['pve1', 'pve2', 'pve10'], 12), ['pve1', 'pve2', 'pve10']);
  assert.deepEqual(short(['pve1', 'pve2', 'pve10'], 3), ['1', '2', '10']);
});

test('a common domain goes first', () => {
  assert.deepEqual(short(['alpha.example.com', 'beta.example.com'], 12), ['alpha', 'beta']);
});

test('names without anything in common show both ends, and no two become the same', () => {
  assert.deepEqual(short(['database-of-the-north-7', 'web'], 11), ['datab…rth-7', 'web']);
  assert.deepEqual(short(['pve1', 'pve2', 'spare1'], 5), ['pve1', 'pve2', 'sp…e1']);
  assert.deepEqual(short(['north-a-0001-x', 'north-a-0002-x', 'south'], 8), ['nor…01-x', 'nor…02-x', 'south']);
  assert.deepEqual(short(['web-alpha-1x', 'web-bravo-1x', 'db'], 6), ['…ha-1x', '…vo-1x', 'db']);
  const alike = ['hypervisorAxxxx', 'hypervisorBxxxx'];
  assert.deepEqual(short(alike, 5), alike);
  assert.deepEqual(short(['only-one-node-with-a-long-name'], 40), ['only-one-node-with-a-long-name']);
});
