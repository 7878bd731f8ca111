/** What the back end sends to a page that nobody sees. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { BackendApi, Snapshot } from '../../../electron/host/api.ts';
import { Renderers } from '../../../electron/host/renderers.ts';

test('measurements reach only a visible page, and late; news reach every page at once', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  const snapshot = { hosts: [] } as Partial<Snapshot> as Snapshot;
  let snapshots = 0;
  let shown = 0;
  let receive = (_line: string): void => undefined;
  const renderers = new Renderers(
    () => snapshot,
    () => (shown += 1),
  );
  renderers.connect(
    { post: (line) => (snapshots += Number(line.includes('"m":"snapshot"'))), on: (listener) => (receive = listener) },
    { watch: () => Promise.resolve(snapshot) } as BackendApi,
  );
  const watch = async (visibility: string): Promise<void> => {
    receive(JSON.stringify({ t: 'q', i: visibility, m: 'watch', a: [visibility] }));
    await turn();
  };
  const sentWithin = async (ms: number): Promise<number> => {
    snapshots = 0;
    mock.timers.tick(ms);
    await turn();
    return snapshots;
  };

  await watch('visible');
  renderers.measured();
  assert.deepEqual([await sentWithin(1000), await sentWithin(10_000)], [0, 1]);
  await watch('hidden');
  assert.ok(renderers.areHidden);
  renderers.measured();
  assert.equal(await sentWithin(60_000), 0);
  renderers.changed();
  assert.equal(await sentWithin(100), 1);
  await watch('visible');
  assert.equal(shown, 1);
  renderers.close();
});
