/** The simulation works: it finds each deliberate defect of the QDevice within some seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '../../../agent/core/result.ts';
import { mutatedCopy, removeCopy, type Mutation } from '../defects/mutant.ts';
import type * as HalvesModule from './halves.ts';

const MAX_SEEDS = 100;

const file = 'agent/core/quorum/qdevice.ts';
const defects: readonly (Mutation & { readonly name: string })[] = [
  {
    name: 'every half gets the vote',
    file,
    find: "if (part === 'majority' ||",
    replace: 'if (members.length > 0 ||',
  },
  {
    name: 'a QDevice without memory votes at once',
    file,
    find: 'current: null, last: null, halves: [] }',
    replace: 'current: nodes, last: null, halves: [] }',
  },
];

for (const { name, ...change } of defects) {
  test(`${name}: caught`, async (context) => {
    const { directory, load } = mutatedCopy(change);
    try {
      const { qdevicePlanOf, qdeviceWeather } = (await load('qdevice/halves.ts')) as typeof HalvesModule;
      for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
        const breach = breachOf(() => qdeviceWeather(qdevicePlanOf(seed, 2)).breach?.invariant ?? null);
        if (breach === null) continue;
        assert.match(breach, /quorum-unique|acknowledged-kept|one-/);
        return context.diagnostic(`${breach}, seed ${seed}`);
      }
      assert.fail(`not caught in ${MAX_SEEDS} seeds`);
    } finally {
      removeCopy(directory);
    }
  });
}

/** A breach of the ring's own invariants is thrown. */
function breachOf(run: () => string | null): string | null {
  try {
    return run();
  } catch (error) {
    return messageOf(error);
  }
}
