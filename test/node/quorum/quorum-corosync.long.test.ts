/**
 * Compares the bundled engine's vote counting with real Corosync 3.1.7 in the same histories. After every step, all
 * numbers and flags of corosync-quorumtool must be equal on every running node, except for intended differences, which are
 * listed with their reasons.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { HISTORIES } from './quorum-corosync-histories.ts';
import { Twins, type History } from './quorum-corosync-history.ts';
import { missing } from './quorum-corosync-lab.ts';

const skip = missing();

/** Waiting for a window takes longer than any other step. */
const windows = ({ steps }: History): number => steps.filter(({ then }) => 'window' in then).length;
// The longest start first, so that none runs alone at the end.
const longFirst = HISTORIES.toSorted((a, b) => windows(b) - windows(a) || b.steps.length - a.steps.length);

// A ring mostly waits for a lost token, so several histories can run at once.
describe('votes as Corosync counts them', { skip, concurrency: 4, timeout: 900_000 }, () => {
  for (const history of longFirst) {
    test(history.name, async (context) => {
      const twins = new Twins(history);
      try {
        for (const [index, step] of history.steps.entries()) {
          const at = `step ${index + 1}, ${JSON.stringify(step.then)}`;
          await twins.happen(step.then);
          for (const { node, corosync, awaited, ours } of await twins.compare(step)) {
            assert.deepEqual(corosync, awaited, `${at}: node ${node} of Corosync`);
            if (step.corosync?.[node] !== undefined)
              assert.notDeepEqual(ours, corosync, `${at}: node ${node} does not differ any more`);
          }
          if (step.why !== undefined) context.diagnostic(`${at} differs: ${step.why}`);
        }
      } finally {
        await twins.close();
      }
    });
  }
});
