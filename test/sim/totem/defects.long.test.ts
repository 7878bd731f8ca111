/** Tests the checkers: each deliberate defect must break the invariant that is named beside it, in one of MAX_SEEDS runs. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { inTurn } from '../../turns.ts';
import { defects } from '../defects/defects.ts';
import { mutant } from '../defects/mutant.ts';

const MAX_SEEDS = 3000;
const table: string[] = [];

for (const { name, nodes, caughtBy, incidents, ...change } of inTurn('defects', defects, 1)) {
  test(`${name}: caught`, async () => {
    using mutated = await mutant(change);
    for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
      const plan = mutated.planOf(seed, nodes);
      const faults = { ...plan.faults, incidents: incidents ?? plan.faults.incidents };
      const breach = mutated.weather({ ...plan, faults });
      // With other seeds another checker may find it first.
      if (breach?.invariant !== caughtBy) continue;
      table.push(`${name.padEnd(76)} ${breach.invariant.padEnd(20)} ${seed}`);
      return;
    }
    assert.fail(`not caught in ${MAX_SEEDS} seeds`);
  });
}

after(() => console.log(['defect -> invariant -> seeds needed', ...table].join('\n')));
