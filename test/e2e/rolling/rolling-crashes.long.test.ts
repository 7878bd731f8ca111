/** Tests what the page shows and offers when a node dies in a rolling reboot, and when the record of a run is damaged. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { toBase64 } from '../../../agent/node/tree/tree-files.ts';
import { RUN_FILE } from '../../../agent/core/rolling/run-task.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import {
  begin,
  demo,
  isBack,
  migrates,
  rests,
  restart,
  run,
  startDemo,
  untilBack,
  untilRun,
  web,
  WITHIN_MS,
} from './crashing-demo.ts';
import { pictures } from './pictures.ts';

let view: OpenPage;
let page: Page;
const shown = (id: string) => page.getByTestId(id);

before(async () => {
  await startDemo();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(WITHIN_MS);
});
after(() => view?.close());

test('the node in turn dies in a migration: it raises its alarm, and the run can be aborted when it is back', async () => {
  await begin();
  await untilRun('the migration', migrates);
  await demo.api.labKill('demo1');
  await shown('run-pause').getByText('demo1 went offline').waitFor();
  await shown('cluster-trouble').waitFor();
  await shown('node-demo1').getByText('Offline for').waitFor();
  await pictures(view, 'crash-1-pause');
  await restart('demo1');
  await demo.api.abortRolling(demo.cluster().id);
  await untilRun('the end of the abort', rests);
  assert.equal(run().outcome?.kind, 'aborted');
  await demo.waitFor('web at home', async () => (await web()) === 'running on demo1');
});

test('the button that stops a guest names it, and asks', async () => {
  const { id } = demo.cluster();
  // The disk of mail is local, and the plan does not know that it will run.
  await demo.done(demo.api.changeGuests(id, { kind: 'shut-down', vmids: [102] }));
  await demo.api.beginRolling(id, { ...REQUEST, nodes: ['demo3', 'demo2'], holds: true, patienceS: 300 });
  await untilRun('the empty node', rests);
  await demo.done(demo.api.changeGuests(id, { kind: 'start', vmids: [102] }));
  await shown('run-skip-node').click();
  await shown('run-shut-down').getByText('Shut down VM 102 (mail)…').click();
  await page.getByRole('dialog').getByText('instead of being migrated').waitFor();
  await pictures(view, 'crash-2-question');
  await page.getByRole('button', { name: 'Cancel' }).click();
  await pictures(view, 'crash-3-choices');
  assert.deepEqual(run().shutDown, []);
  await demo.api.abortRolling(id);
  await untilRun('the end of the abort', rests);
});

test('an abort while the target is dead warns of the stranded guest, and a button brings it home', async () => {
  const target = await begin();
  await untilRun('the return', isBack);
  await demo.api.labKill(target);
  await shown('run-pause').getByText(`${target} went offline`).waitFor();
  await shown('run-abort').click();
  assert.doesNotMatch(await page.getByRole('dialog').innerText(), /Ceph/);
  await shown('abort-confirm').click();
  await shown('run-end').getByText(`VM 100 (web) stays on ${target}.`).waitFor();
  await shown('run-of-demo1').getByText('is missing a guest').waitFor();
  await shown('mend-100').getByText(`Start ${target} first.`).waitFor();
  await pictures(view, 'crash-4-result');
  assert.deepEqual(await accessibilityProblems(page), []);
  await shown('plan-rolling').click();
  await shown('plan-obstacles').getByText('Start each offline node').waitFor();
  await pictures(view, 'crash-5-no-plan');
  await page.getByRole('button', { name: 'Close the plan' }).click();
  await restart(target);
  await demo.waitFor('the boot of web', async () => (await web()) === `running on ${target}`);
  const earlier = new Set(demo.app.snapshot().operations.map(({ id }) => id));
  await shown('mend-100').getByRole('button', { name: 'Migrate web to demo1' }).click();
  const move = () => demo.app.snapshot().operations.find(({ id }) => !earlier.has(id));
  await demo.waitFor('the end of the migration', () => (move()?.state ?? 'running') !== 'running', WITHIN_MS);
  assert.equal(move()?.state, 'done', JSON.stringify(move()));
  await shown('mend-100').getByText('web is running on demo1 again.').waitFor();
  assert.deepEqual(view.complaints, []);
});

test('a guest that stays off after a crash is never shown as running, and migrates before its storage was used', async () => {
  const { id } = demo.cluster();
  await demo.done(demo.api.changeGuests(id, { kind: 'change', vmid: 100, set: { onboot: '0' }, remove: [] }));
  await demo.api.labKill('demo1');
  await demo.waitFor('the crash', async () => (await web()) === 'unknown on demo1');
  await demo.api.labStart('demo1');
  const states = new Set<string>();
  await demo.waitFor('the report of demo1', async () => states.add(await web()).has('off on demo1'), WITHIN_MS);
  assert.ok(!states.has('running on demo1'));
  await untilBack('demo1');
  await demo.done(demo.api.changeGuests(id, { kind: 'move', vmids: [100], target: 'demo2' }));
});

test('a record that is cut off has a bar on the page, and holds a new run off, until it is whole again', async () => {
  const whole = await demo.read('demo1', RUN_FILE);
  const replace = (seen: string, text: string) =>
    demo.api.writeFile(demo.hostId('demo1'), RUN_FILE, toBase64(text), hash('sha256', seen));
  await replace(whole, whole.slice(0, 100));
  await shown('rolling-fault').getByText('rolling.json is damaged').waitFor();
  await assert.rejects(demo.api.planRolling(demo.cluster().id, REQUEST), /is damaged/);
  await pictures(view, 'crash-6-record');
  await replace(whole.slice(0, 100), whole);
  await shown('rolling-fault').waitFor({ state: 'detached' });
});
