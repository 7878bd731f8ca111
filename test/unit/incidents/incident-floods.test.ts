import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explained, Logs, verdicts } from './incident-logs.ts';

const PAUSE = '  [MAIN  ] Corosync main process was not scheduled (@1) for 10399.6670 ms (threshold is 2920.0000 ms).';

test('an early incident outlasts more events than a file may keep', async () => {
  const texts = new Logs().lose(100, [3], false).say(3, 110.4, 'corosync', PAUSE).rejoin(114, [3]).texts();
  texts['pve3.log'] += (new Logs().say(3, 200, 'systemd', 'Time has been changed').texts()['pve3.log'] ?? '').repeat(
    42_000,
  );
  // Eight files share the memory, so each keeps the least.
  const others = Object.fromEntries(['a', 'b', 'c', 'd', 'e'].map((name) => [`${name}.txt`, 'a note']));
  const explanation = await explained({ ...texts, ...others });
  assert.deepEqual(verdicts(explanation), ['pve3: stall']);
  assert.equal(
    explanation.notes[0],
    'pve3.log has too many events: the first 49 % were skipped. Save a shorter time range.',
  );
});

test('a node that gives up asking for a large message is part of that incident', async () => {
  const logs = new Logs().say(3, 100, 'corosync', '  [TOTEM ] FAILED TO RECEIVE');
  for (let at = 70; at < 100; at += 0.2) logs.say(1, at, 'corosync', '  [TOTEM ] Retransmit List: 5a 5b');
  logs.ring(104, [1, 2], 'left: 3').ring(104, [3], 'left: 1 2').rejoin(105, [3]);
  assert.deepEqual(verdicts(await explained(logs.texts())), ['pve3: mtu']);
});
