/** The checkers work: each deliberate defect breaks its invariant within some seeds. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { inTurn } from '../../../turns.ts';
import { mutatedCopy, removeCopy } from '../../defects/mutant.ts';
import type * as ForcedModule from '../forced.ts';
import type * as RulesModule from '../rules.ts';
import type * as StormModule from '../replica-storm.ts';
import { defects } from './defects.ts';

const MAX_SEEDS = 240;
const table: string[] = [];

for (const { name, nodes, caughtBy, forced, rules, ...change } of inTurn('defects', defects, 1)) {
  test(`${name}: caught`, async () => {
    const { directory, load } = mutatedCopy(change);
    const others = new Set<string>();
    try {
      const { replicaPlanOf, replicaWeather } = (await load('replica/replica-storm.ts')) as typeof StormModule;
      const { rulesPlanOf } = (await load('replica/rules.ts')) as typeof RulesModule;
      const { forcedWeather } = (await load('replica/forced.ts')) as typeof ForcedModule;
      const weather = forced === true ? forcedWeather : replicaWeather;
      const planOf = rules === true ? rulesPlanOf : replicaPlanOf;
      for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
        const { breach } = weather(planOf(seed, nodes));
        // With other seeds another checker may notice the defect first; the expected one must notice it too.
        if (breach?.invariant !== caughtBy) {
          if (breach !== null) others.add(`${breach.invariant} (seed ${seed})`);
          continue;
        }
        table.push(`${name.padEnd(76)} ${breach.invariant.padEnd(20)} ${seed}`);
        return;
      }
      assert.fail(`not caught in ${MAX_SEEDS} seeds; other invariants: ${[...others].join(', ') || 'none'}`);
    } finally {
      removeCopy(directory);
    }
  });
}

after(() => console.log(['defect -> invariant -> seeds needed', ...table].join('\n')));
