/** The agent asks systemd for its services only when one may have changed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createUnitReader } from '../../../agent/os/unit-states.ts';

test('an answer is repeated until a unit starts or stops, but not to a procedure, or for a unit in transition', async () => {
  const systemd = { calls: 0, sign: 1, state: 'active' };
  const show = async (): Promise<string> => {
    systemd.calls += 1;
    return `ActiveState=${systemd.state}\n\nActiveState=inactive\n`;
  };
  const read = createUnitReader(show, () => systemd.sign);
  const poll = async (maxAgeMs = 60_000) => [(await read(['a', 'b'], maxAgeMs))[0]?.get('ActiveState'), systemd.calls];
  assert.deepEqual(
    [await poll(), await poll(), await poll(0)],
    [
      ['active', 1],
      ['active', 1],
      ['active', 2],
    ],
  );
  Object.assign(systemd, { sign: 2, state: 'activating' });
  assert.deepEqual(await poll(), ['activating', 3]);
  systemd.state = 'active';
  assert.deepEqual(
    [await poll(), await poll()],
    [
      ['active', 4],
      ['active', 4],
    ],
  );
});
