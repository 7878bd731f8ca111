/** The rules that hold for every entry of the catalogue of faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { SAME_FAULTS } from '../../../agent/core/health/faults/reported-by-nodes.ts';
import { FAULT_IDS, type FaultId } from '../../../agent/core/health/finding-ids.ts';

const ids = CATALOGUE.map(({ id }) => id);

test('each fault has one entry, with an explanation in whole sentences', () => {
  assert.deepEqual(ids, [...new Set(ids)]);
  assert.deepEqual(
    CATALOGUE.filter(({ explanation }) => !/^\S.{15,}\.$/.test(explanation)).map(({ id }) => id),
    [],
  );
});

test('the type of the ids has exactly those of the catalogue, in alphabetical order', () => {
  assert.deepEqual(FAULT_IDS, ids.toSorted());
});

test('each fault that a node reports has an entry', () => {
  assert.deepEqual(
    Object.values(SAME_FAULTS).filter(([id]) => !ids.includes(id)),
    [],
  );
});

test('a fault never explains itself through others', () => {
  const effectsOf = (id: string): readonly FaultId[] => CATALOGUE.find((fault) => fault.id === id)?.explains ?? [];
  const follow = (path: readonly string[]): void => {
    for (const effect of effectsOf(path.at(-1) ?? '')) {
      assert.ok(!path.includes(effect), `${[...path, effect].join(' > ')} is a circle, so none of them would be shown`);
      follow([...path, effect]);
    }
  };
  for (const id of ids) follow([id]);
});
