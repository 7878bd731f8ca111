/** The record of a build locks no cluster, and must still outlast the app until the build is finished. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Operations } from '../../../electron/host/operations.ts';
import { OperationStore } from '../../../electron/host/operations/store.ts';

const PLAN = { kind: 'create', title: 'Build', result: '', cancellable: true, locks: ['a'], hostIds: ['a'] } as const;

test('every later start of the app lists an interrupted build, and none lists a finished one', async (t) => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-operations-'));
  const open = () => new Operations({ changed: () => undefined, resumes: true, store: new OperationStore(settings) });
  let operations = open();
  t.after(() => {
    operations.close();
    rmSync(settings, { recursive: true });
  });
  async function restart(): Promise<(string | null)[]> {
    operations.close();
    operations = open();
    await operations.advanceAll();
    return operations.views().map(({ error }) => error);
  }

  await operations.wait(operations.start(PLAN, async () => undefined));
  assert.deepEqual(await restart(), []);

  operations.start(PLAN, () => new Promise(() => undefined));
  const errors = await restart();
  assert.match(errors.join(), /^The app exited .* "Build cluster…" again\.$/);
  assert.deepEqual(await restart(), errors);
});
