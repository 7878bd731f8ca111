/** The rules that hold for every entry of the catalogue of faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { SAME_FAULTS } from '../../../agent/core/health/faults/reported-by-nodes.ts';

const ids = CATALOGUE.map(({ id }) => id);

test('each fault has one entry, with an explanation in whole sentences', () => {
  assert.deepEqual(ids, [...new Set(ids)]);
  assert.deepEqual(
    CATALOGUE.filter(({ explanation }) => !/^\S.{15,}\.$/.test(explanation)).map(({ id }) => id),
    [],
  );
});

test('each fault that a node reports has an entry', () => {
  assert.deepEqual(
    Object.values(SAME_FAULTS).filter(([id]) => !ids.includes(id)),
    [],
  );
});

test('a fault explains only faults of the catalogue, and never itself through others', () => {
  const effectsOf = (id: string): readonly string[] => CATALOGUE.find((fault) => fault.id === id)?.explains ?? [];
  const follow = (path: readonly string[]): void => {
    for (const effect of effectsOf(path.at(-1) ?? '')) {
      assert.ok(ids.includes(effect), `${path.join(' > ')} explains the unknown fault ${effect}`);
      assert.ok(!path.includes(effect), `${[...path, effect].join(' > ')} is a circle, so none of them would be shown`);
      follow([...path, effect]);
    }
  };
  for (const id of ids) follow([id]);
});
