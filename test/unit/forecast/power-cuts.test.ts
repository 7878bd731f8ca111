/** The choice of cuts, and the judge of the promises. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRuns } from '../../hosts/run-log.ts';
import { chooseCuts, formatCut, parseCut, WHOLE } from '../../power-cuts/cuts.ts';
import { findFate, judge, listDoubleStarts, type Said, type Subject, type Truth } from '../../power-cuts/judge.ts';

const CHOICES = { degradedStates: ['node-down', 'disarmed'], flaws: ['local-iso', 'bridge-missing'] };

test('a seed has every state and flaw, half of its cuts start degraded, and each name repeats its cut', () => {
  const cuts = chooseCuts(7, 20, CHOICES);
  assert.equal(cuts.filter(({ state }) => state === WHOLE).length, 10);
  assert.deepEqual(new Set(cuts.map(({ state }) => state)), new Set([WHOLE, ...CHOICES.degradedStates]));
  assert.deepEqual(new Set(cuts.flatMap(({ flaws }) => flaws)), new Set(CHOICES.flaws));
  for (const cut of cuts) assert.deepEqual(parseCut(formatCut(cut), CHOICES), cut);
  assert.throws(() => parseCut('whole/no-such-flaw/shutdown/hp1', CHOICES), /"no-such-flaw" instead of local-iso/);
});

test('a promise is graded by the run log', () => {
  const runs = parseRuns(`10 start moved hp1
10 start lost hp1
10 start kept hp2
20 off - hp1
30 start moved hp3
40 start moved hp1`);
  const fates = new Map(['moved', 'lost', 'kept'].map((id) => [id, findFate(runs.slice(0, -1), id, 15)]));
  const truth: Truth = { isQuorate: true, resets: [], fates, doubleStarts: [] };
  const grade = (said: Said, subject: Subject, changes: Partial<Truth> = {}): string =>
    judge({ source: 'What if', said, subject, words: '' }, { ...truth, ...changes }).grade;
  assert.equal(grade('yes', { kind: 'runs', name: 'moved', on: ['hp2', 'hp3'] }), 'right');
  assert.equal(grade('yes', { kind: 'runs', name: 'moved', on: ['hp2'] }), 'false yes');
  assert.equal(grade('yes', { kind: 'runs', name: 'lost' }), 'false yes');
  assert.equal(grade('no', { kind: 'runs', name: 'lost' }), 'right');
  assert.equal(grade('no', { kind: 'runs', name: 'moved' }), 'false no');
  assert.equal(grade('unknown', { kind: 'runs', name: 'lost' }), 'unknown');
  assert.equal(grade('yes', { kind: 'uninterrupted', name: 'kept' }), 'right');
  assert.equal(grade('yes', { kind: 'uninterrupted', name: 'moved' }), 'false yes');
  assert.equal(grade('yes', { kind: 'quorum' }, { isQuorate: false }), 'false yes');
  assert.equal(grade('yes', { kind: 'no-reset' }, { resets: ['hp2'] }), 'false yes');

  const sound = { kind: 'sound', wasFlawed: false } as const;
  const unharmed = { fates: new Map([...fates].filter(([id]) => id !== 'lost')) };
  assert.equal(grade('yes', sound), 'false yes');
  assert.equal(grade('yes', { ...sound, announced: ['lost'] }), 'right');
  assert.equal(grade('yes', { ...sound, announced: ['moved'] }), 'false yes');
  assert.equal(grade('yes', sound, unharmed), 'right');
  assert.equal(grade('yes', sound, { ...unharmed, doubleStarts: listDoubleStarts(runs, 15) }), 'false yes');
  assert.equal(grade('no', sound, unharmed), 'false no');
  assert.equal(grade('no', { ...sound, wasFlawed: true }, unharmed), 'right');
});
