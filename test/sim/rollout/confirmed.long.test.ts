/** Tests every way in which the cluster confirms a file, with every failure in the seconds after it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { nameOthers, shareInTurn } from '../../turns.ts';
import { CONFIRMED, DISASTERS, surviveAfter } from './confirmed.ts';

nameOthers('most failures after each confirmation');
describe('a confirmed corosync.conf stays under every failure', () => {
  for (const [name, scenario] of Object.entries(CONFIRMED)) {
    test(`after ${name}`, async () => {
      const failed: string[] = [];
      for (const disaster of shareInTurn(name, DISASTERS, 0)) {
        const wrong = await surviveAfter(scenario, disaster);
        if (wrong !== '') failed.push(`${JSON.stringify(disaster)}: ${wrong}`);
      }
      assert.deepEqual(failed, []);
    });
  }
});
