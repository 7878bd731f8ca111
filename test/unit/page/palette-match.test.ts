import assert from 'node:assert/strict';
import { test } from 'node:test';
import { find } from '../../../renderer/features/palette/match.ts';
import type { Findable } from '../../../renderer/features/palette/match.ts';

const nodes = [1, 2, 3, 10, 30].map((node) => ({ text: `pve${node}`, also: `10.10.10.${node} 10.10.20.${node}` }));
const settings = [
  { text: 'Token retransmits', also: 'totem.token_retransmits_before_loss_const' },
  { text: 'Token timeout', also: 'totem.token milliseconds of silence' },
  { text: 'Consensus timeout', also: 'totem.consensus 1.2 * token' },
];
const files = ['nodes/pve3/qemu-server/103.conf', 'nodes/pve3/lxc/203.conf', 'storage.cfg', 'user.cfg'].map((text) => ({
  text,
}));
const all: Findable[] = [...files, ...settings, ...nodes];
const texts = (query: string, items = all): string[] => find(query, items).map(({ item }) => item.text);

test('a name comes before what only contains it', () => {
  assert.equal(texts('pve3')[0], 'pve3');
  assert.equal(texts('pve1')[0], 'pve1');
  assert.equal(texts('storage')[0], 'storage.cfg');
});

test('an address finds its node, not those whose addresses begin alike', () => {
  assert.equal(texts('10.10.10.3')[0], 'pve3');
  assert.equal(texts('20.1')[0], 'pve1');
});

test('a plain name, a key and first letters find a setting', () => {
  for (const query of ['token timeout', 'timeout token', 'totem.token', 'toti', 'tt']) {
    assert.equal(texts(query, settings)[0], 'Token timeout', query);
  }
});

test('a wrong letter is forgiven when nothing else is found', () => {
  assert.equal(texts('tokne timeout')[0], 'Token timeout');
  assert.equal(texts('storrage')[0], 'storage.cfg');
  assert.deepEqual(texts('xyzzy'), []);
});

test('without a word everything is found in its order', () => {
  assert.deepEqual(
    texts(' '),
    all.map(({ text }) => text),
  );
});

test('the matching places of the text are known', () => {
  assert.deepEqual(find('pve3 103', files)[0]?.ranges, [
    [6, 10],
    [23, 26],
  ]);
});
