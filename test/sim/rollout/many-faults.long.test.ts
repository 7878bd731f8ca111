/** One thing fails while a rollout is under way: it is done on every node or rolled back on every node. */
import { describe, test } from 'node:test';
import { nameOthers, shareInTurn } from '../../turns.ts';
import { BY_HAND } from './by-hand.ts';
import { carryOut, faultsOf, SCENARIOS, someOf, underEach } from './rollouts.ts';

/**
 * Each scenario has 30 to 1 245 faults, and this many of them are tried. All of them take half an hour: set this to Infinity
 * after a change of the rollouts.
 */
const TRIED = 24;

nameOthers('most faults of each rollout');
describe('whatever fails at whichever step, a rollout is done or rolled back on every node', () => {
  for (const [name, scenario] of Object.entries({ ...SCENARIOS, ...BY_HAND })) {
    test(`of ${name}`, async () => {
      const { changes } = await carryOut(scenario, 1, null);
      await underEach(scenario, shareInTurn(name, someOf(faultsOf(changes), TRIED), 0));
    });
  }
});
