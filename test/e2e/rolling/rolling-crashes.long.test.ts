/**
 * Kills and restarts the demo's real agents in the middle of a rolling reboot. `CRASHES=all` also kills a node at each other step.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Run } from '../../../agent/rolling/run.ts';
import { runText } from '../../../agent/rolling/words.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

const WITHIN_MS = 120_000;
const NO_CHOICE = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };

let demo: DemoApp;
let view: OpenPage;
let page: Page;

const shown = (id: string) => page.getByTestId(id);
const run = (): Run => demo.cluster().rolling?.run ?? assert.fail('there is no run');
const web = async (): Promise<string> => {
  const guest = (await demo.api.guests(demo.cluster().id)).guests.find(({ vmid }) => vmid === 100);
  return `${guest?.state} on ${guest?.node}`;
};
const untilRun = (what: string, holds: (run: Run) => boolean): Promise<void> =>
  demo.waitFor(what, () => holds(run()), WITHIN_MS).catch(() => assert.fail(`not seen: ${what}\n${runText(run())}`));
const rests = ({ outcome, pause }: Run): boolean => (outcome ?? pause) !== null;

async function pictures(name: string): Promise<void> {
  await page.setViewportSize({ width: 1100, height: 700 });
  await page.emulateMedia({ colorScheme: 'light' });
  await view.screenshot(`rolling-crash-${name}-small`);
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await view.screenshot(`rolling-crash-${name}`);
}

/** Begins the turn of demo1, whose guest is web, and returns the target of that guest. */
async function begin(): Promise<string> {
  const request = { ...REQUEST, nodes: ['demo1'], patienceS: 40 };
  const { id } = demo.cluster();
  await demo.waitFor(
    'a possible plan',
    () =>
      demo.api.planRolling(id, request).then(
        ({ isPossible }) => isPossible,
        () => false,
      ),
    WITHIN_MS,
  );
  const { isPossible, nodes, obstacles } = await demo.api.beginRolling(id, request);
  assert.ok(isPossible, obstacles.join(' '));
  return nodes[0]?.guests[0]?.target ?? assert.fail('no guest moves');
}

async function restart(node: string): Promise<void> {
  await demo.api.labStart(node);
  const isWhole = (): boolean => {
    const { members, writability } = demo.cluster();
    return writability === 'writable' && members.every(({ down, trouble }) => down === null && trouble === null);
  };
  await demo.waitFor(`the return of ${node}`, isWhole, WITHIN_MS);
}

const migrates = ({ doing }: Run): boolean => doing?.startsWith('Migrate') === true;

before(async () => {
  demo = await DemoApp.start();
  view = await openPage(await demo.address());
  page = view.page;
  page.setDefaultTimeout(WITHIN_MS);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

test('the node in turn dies in a migration: it raises its alarm, and the run can be aborted when it is back', async () => {
  await begin();
  await untilRun('the migration', migrates);
  await demo.api.labKill('demo1');
  await shown('run-pause').getByText('demo1 has left the ring').waitFor();
  await shown('cluster-trouble').waitFor();
  await shown('node-demo1').getByText('Down for').waitFor();
  await pictures('1-pause');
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
  await page.getByRole('dialog').getByText('instead of a migration').waitFor();
  await pictures('2-question');
  await page.getByRole('button', { name: 'Cancel' }).click();
  await pictures('3-choices');
  assert.deepEqual(run().shutDown, []);
  await demo.api.abortRolling(id);
  await untilRun('the end of the abort', rests);
});

test('an abort while the target is dead warns of the stranded guest, and a button brings it home', async () => {
  const target = await begin();
  await untilRun('the return', ({ turn }) => turn?.phase === 'return');
  await demo.api.labKill(target);
  await shown('run-pause').getByText(`${target} has left the ring`).waitFor();
  await shown('run-abort').click();
  assert.doesNotMatch(await page.getByRole('dialog').innerText(), /Ceph/);
  await shown('abort-confirm').click();
  await shown('run-end').getByText(`VM 100 (web) stays on ${target}.`).waitFor();
  await shown('run-of-demo1').getByText('lacks a guest').waitFor();
  await shown('mend-100').getByText(`Start ${target} first.`).waitFor();
  await pictures('4-result');
  assert.deepEqual(await accessibilityProblems(page), []);
  await shown('plan-rolling').click();
  await shown('plan-obstacles').getByText('Start each absent node').waitFor();
  await pictures('5-no-plan');
  await page.getByRole('button', { name: 'Close the plan' }).click();
  await restart(target);
  await demo.waitFor('the boot of web', async () => (await web()) === `running on ${target}`);
  await shown('mend-100').getByRole('button', { name: 'Migrate web to demo1' }).click();
  await shown('mend-100').getByText('web runs on demo1 again.').waitFor();
  assert.deepEqual(view.complaints, []);
});

const STEPS: Readonly<Record<string, (run: Run) => boolean>> = {
  'the check': ({ ledger, turn }) => ledger !== undefined && turn !== null,
  'the migration': migrates,
  'the standby': ({ doing }) => doing?.startsWith('Put') === true,
  'the return': ({ ledger, turn }) => /^(return|home)$/.test(turn?.phase ?? '') && ledger?.boots['demo1'] !== undefined,
  'the way home': (now) => now.turn?.phase === 'home' && migrates(now),
  'the check-up': ({ turn }) => turn?.phase === 'settle',
};

for (const [step, isDue] of process.env['CRASHES'] === 'all' ? Object.entries(STEPS) : [])
  for (const victim of ['the node in turn', 'the target'])
    test(`${victim} dies at ${step}, and the run goes on to its end`, async () => {
      const target = await begin();
      const node = victim === 'the target' ? target : 'demo1';
      await untilRun(step, isDue);
      await demo.api.labKill(node);
      await untilRun('the pause', rests);
      assert.equal(run().outcome, null);
      await shown(`node-${node}`).getByText('Down for').waitFor();
      await restart(node);
      // The check-up reports the crash, and a busy machine's stalls.
      for (let pauses = 0; run().outcome === null; pauses++) {
        console.log(run().pause?.reason);
        assert.ok(pauses < 4, runText(run()));
        const accepts = run().turn?.phase === 'settle' && run().pause?.choices.includes('accept') === true;
        await demo.api.resumeRolling(demo.cluster().id, { ...NO_CHOICE, accepts });
        await untilRun('the end', rests);
      }
      assert.deepEqual([run().outcome?.kind, run().notes, await web()], ['done', [], 'running on demo1']);
    });
