import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { runInGroup } from '../../../build/test-run/process-group.ts';

test('a program that is past its deadline may clean up', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-deadline-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const lab = join(directory, 'lab');
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const ended = runInGroup(
    ['sh', '-c', `trap 'rm "$0"; exit' TERM; : > "$0"; for _ in $(seq 300); do sleep 0.1; done`, lab],
    { deadlineMs: 1000 },
  );
  for (const end = Date.now() + 30_000; !existsSync(lab); await nextTurn()) assert.ok(Date.now() < end);
  context.mock.timers.tick(1000);
  assert.deepEqual([(await ended).isLate, existsSync(lab)], [true, false]);
});
