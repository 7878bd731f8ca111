/** Tests that the palette lists the most likely command first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { find } from '../../../renderer/features/palette/match.ts';
import { type Group, inGroups } from '../../../renderer/features/palette/order.ts';

const entry = (group: Group, text: string, also = ''): { group: Group; text: string; also: string } => ({
  group,
  text,
  also,
});
const names = ['pve1', 'pve2', 'prod', 'spare1', '10.0.0.1'];
const all = [
  entry('Settings', 'Join delay'),
  entry('Settings', 'Token timeout'),
  entry('Operations', 'Join spare1 to prod'),
  entry('Actions', 'Join prod…', 'spare1'),
  entry('Actions', 'Remove pve1 from prod…', '10.0.0.1'),
  entry('Actions', 'Copy 10.0.0.1', 'pve1'),
  entry('Actions', 'Test the network', 'prod'),
  entry('Pages', 'Network'),
  entry('Nodes', 'pve1', '10.0.0.1'),
  entry('Nodes', 'pve2', '10.0.0.2'),
  entry('Clusters', 'prod'),
  entry('Hosts', 'spare1'),
];
const groups = (query: string): string[] => inGroups(query, find(query, all), names).map(({ group }) => group);

test('an action comes before settings and past operations', () => {
  assert.deepEqual(groups('join'), ['Actions', 'Settings', 'Operations']);
  assert.deepEqual(groups('joi'), ['Actions', 'Settings', 'Operations']);
  assert.deepEqual(groups('remove pve1'), ['Actions']);
});

test('a name finds its thing before the actions for it, also while it is being typed', () => {
  for (const query of ['pve', 'pve1', 'pro', 'prod', '10.0.0.1']) assert.notEqual(groups(query)[0], 'Actions', query);
  assert.equal(groups('spare')[0], 'Hosts');
  assert.equal(groups('network')[0], 'Pages');
  assert.equal(groups('token')[0], 'Settings');
});
