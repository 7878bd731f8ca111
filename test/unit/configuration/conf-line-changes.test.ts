/** The lines in which two texts differ, and the edits that lead from one to the other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { addInterface, addNode, applyEdits, removeNode, setValue, TEMPLATES } from '../../../agent/core/conf/index.ts';
import { editsBetween, lineChanges } from '../../../agent/core/conf/line-changes.ts';

const THREE = TEMPLATES[1]?.text ?? '';
const firstLines = (after: string): string[] =>
  lineChanges(THREE, after).map(({ mark, before, after: now }) => `${mark} ${(now[0] ?? before[0] ?? '').trim()}`);

test('the edits between any two texts make the second from the first, and keep its line ends', async () => {
  const lines = fc.array(fc.constantFrom('', 'node {', '}', '  name: a', '  name: b', 'name:', '# é😀'), {
    maxLength: 12,
  });
  await fc.assert(
    fc.property(lines, lines, fc.constantFrom('\n', '\r\n'), (one, other, end) => {
      const before = one.join(end);
      const made = applyEdits(before, editsBetween(before, other.join('\n')));
      assert.equal(made, other.join(one.length > 1 ? end : '\n'));
    }),
    { seed: 83, numRuns: 3000 },
  );
});

test('a changed value is one edit of that value', () => {
  assert.deepEqual(editsBetween(THREE, setValue(THREE, 'logging', 'debug', 'on')), [
    { line: 2, column: 10, endLine: 2, endColumn: 13, text: 'on' },
  ]);
});

test('a node that is added or removed is marked from its first line', () => {
  for (const nodeId of [1, 2, 3]) {
    const without = removeNode(THREE, nodeId);
    assert.ok(without.ok);
    assert.deepEqual(firstLines(without.value), ['removed node {'], `node ${nodeId}`);
  }
  const more = addNode(THREE, {
    nodeId: 4,
    name: 'quattro',
    votes: 1,
    addresses: [{ link: 0, address: '10.10.10.4' }],
  });
  assert.ok(more.ok);
  assert.deepEqual(firstLines(more.value), ['added node {']);
  const withLink = addInterface(THREE, 1, {});
  assert.deepEqual(firstLines(withLink), ['added interface {']);
  assert.deepEqual(firstLines(withLink.replace('debug: off', 'debug: on')), ['changed debug: on', 'added interface {']);
});

test('two long texts with nothing but repeated lines are one change', () => {
  assert.equal(lineChanges(`a${'\n}\n'.repeat(100_000)}a`, `b${'\n\n}'.repeat(100_000)}b`).length, 1);
});
