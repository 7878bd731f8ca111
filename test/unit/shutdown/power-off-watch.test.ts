/** A node counts as off only when it no longer answers on the network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConnectionState } from '../../../electron/host/api.ts';
import { advanceSeen, PowerOffWatch } from '../../../electron/host/drivers/shutdown/power-off-watch.ts';
import { describeProgress } from '../../../electron/host/drivers/shutdown/progress.ts';
import { recordOf, seenOf } from './facts.ts';

const SILENT = { kind: 'unreachable', reason: '', sinceMs: 0 } as const;

/** Each step has the seconds since the last one, and a report, `refused` or `silent`. Resolves to the phase after each. */
async function play(...steps: [number, string][]): Promise<string[]> {
  let nowMs = 0;
  let record = recordOf(1);
  const host = { connection: SILENT as ConnectionState, reconnect: () => undefined, simulated: false, ssh: null };
  const watch = new PowerOffWatch(() => nowMs);
  return Array.fromAsync(
    steps.values().map(async ([seconds, answer]) => {
      nowMs += seconds * 1000;
      host.connection = answer === 'refused' ? { ...SILENT, refused: true } : SILENT;
      const { reports } = seenOf(['refused', 'silent'].includes(answer) ? [] : [answer]);
      const { isRefusing, lingering } = await watch.check([{ name: 'pve1', host }], reports);
      record = { ...record, seen: advanceSeen(record, reports, lingering, isRefusing) };
      const { phase } = describeProgress(record, seenOf([], { reports, lingering }));
      return phase === 'off' && record.seen !== 'off' ? 'unknown' : phase;
    }),
  );
}

test('a closed SSH port is a node that is still on', async () => {
  assert.deepEqual(
    await play([0, 'powering-off'], [2, 'silent'], [2, 'refused'], [90, 'refused'], [5, 'silent'], [11, 'silent']),
    ['stopping', 'stopping', 'stopping', 'stopping', 'stopping', 'off'],
  );
});

test('silence while the guests are still stopping is no power-off', async () => {
  assert.deepEqual(await play([0, 'stopping'], [20, 'silent']), ['stopping', 'unknown']);
});

test('a firewall that refuses for a node that is off does not hold the app for ever', async () => {
  assert.deepEqual((await play([0, 'powering-off'], [2, 'refused'], [1800, 'refused'])).at(-1), 'unknown');
});
