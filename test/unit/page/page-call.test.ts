import assert from 'node:assert/strict';
import { test } from 'node:test';
import { useCall } from '../../../renderer/shared/connection/call.ts';

test('after a call ends, the newest of the choices made meanwhile runs, and the others never do', async () => {
  const call = useCall();
  const ran: string[] = [];
  let answer = (): void => undefined;
  const first = call.runLatest(
    () =>
      new Promise((resolve) => {
        ran.push('first');
        answer = resolve;
      }),
  );
  const choose = (name: string): Promise<void> =>
    call.runLatest(async () => {
      ran.push(name);
    });
  await choose('second');
  await choose('third');
  answer();
  await first;
  assert.deepEqual(ran, ['first', 'third']);
});
