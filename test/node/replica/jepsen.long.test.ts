/**
 * Five nodes under concurrent clients for three minutes, with kills, pauses, power cuts, partitions, one-way cuts, jumping
 * clocks and a full disk; then the results that the clients got are checked (test/jepsen/README.md). Each run has another
 * seed, which it prints for `npm run jepsen -- --seed`. The longest test file: four and a half minutes.
 */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { ALTERATIONS } from '../../jepsen/alterations.ts';
import { campaign, type Campaign } from '../../jepsen/campaign.ts';
import { CHECKERS, tooFew } from '../../jepsen/judge.ts';
import { NETWORK_FAULTS, NODE_FAULTS } from '../../jepsen/plan.ts';
import { report } from '../../jepsen/report.ts';
import { whyNoLab } from '../lab-nodes.ts';

const MINUTES = 3;
/** After repeated crashes the supervisor waits up to 15 s before it restarts a process. */
const HEALED_MS = 60_000;

describe('three minutes of faults', { skip: whyNoLab }, () => {
  let run: Campaign;

  before(async () => {
    const seed = Date.now() % 1_000_000;
    const file = 'artefacts/jepsen.jsonl';
    const options = { minutes: MINUTES, seed, nodes: 5, engine: 'totem', processes: 3, file } as const;
    run = await campaign({ ...options, say: (line) => console.log(line) });
    console.log(report(run, MINUTES).lines.join('\n'));
    console.log(`npm run jepsen -- --seed ${seed}; the history is in ${file}`);
  });

  for (const [name, check] of Object.entries(CHECKERS)) test(name, () => assert.deepEqual(check(run.history), []));

  test('the clients did enough operations for the checks to mean something', () =>
    assert.deepEqual(tooFew(run.history, MINUTES), []));

  test('every kind of fault occurred', () => {
    const came = new Set(run.history.faults.map(({ fault }) => fault));
    const missing = [...NODE_FAULTS, ...NETWORK_FAULTS].filter((kind) => !came.has(kind));
    assert.deepEqual(missing, []);
    assert.ok(came.has('disk-full'));
  });

  test('after the last fault all nodes form one cluster again by themselves', () => {
    assert.equal(run.history.finals.length, 5);
    assert.ok(run.healedMs < HEALED_MS, `it took ${(run.healedMs / 1000).toFixed(1)} s`);
  });

  // The checkers must find a violation that is put into the same history.
  for (const { name, caughtBy, alter } of ALTERATIONS) {
    test(`the checkers notice: ${name}`, () => {
      const altered = alter(run.history);
      assert.notEqual(altered, null, 'the history has no operation to alter for it');
      if (altered !== null) assert.notDeepEqual(CHECKERS[caughtBy](altered), []);
    });
  }
});
