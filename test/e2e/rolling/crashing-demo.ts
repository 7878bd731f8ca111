/** Starts the demo for the importing test, and kills and restarts its real agents in the middle of a rolling reboot. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, before, test } from 'node:test';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText } from '../../../agent/core/rolling/words.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { inTurn } from '../../turns.ts';
import { DemoApp } from '../serve-demo.ts';

export const WITHIN_MS = 120_000;
const NO_CHOICE = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };

export let demo: DemoApp;

export const run = (): Run => demo.cluster().rolling?.run ?? assert.fail('there is no run');
export const web = async (): Promise<string> => {
  const guest = (await demo.api.guests(demo.cluster().id)).guests.find(({ vmid }) => vmid === 100);
  return `${guest?.state} on ${guest?.node}`;
};
export const untilRun = (what: string, holds: (run: Run) => boolean): Promise<void> =>
  demo.waitFor(what, () => holds(run()), WITHIN_MS).catch(() => assert.fail(`not seen: ${what}\n${runText(run())}`));
export const rests = ({ outcome, pause }: Run): boolean => (outcome ?? pause) !== null;

/** Begins the turn of demo1, whose guest is web, and returns the target of that guest. */
export async function begin(): Promise<string> {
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

export async function restart(node: string): Promise<void> {
  await demo.api.labStart(node);
  await untilBack(node);
}

export async function untilBack(node: string): Promise<void> {
  const isWhole = (): boolean => {
    const { members, writability } = demo.cluster();
    return writability === 'writable' && members.every(({ down, trouble }) => down === null && trouble === null);
  };
  await demo.waitFor(`the return of ${node}`, isWhole, WITHIN_MS);
}

export const migrates = ({ doing }: Run): boolean => doing?.startsWith('Migrate') === true;

/** Without Ceph the phase `return` may be over before the app has read it. */
export const isBack = ({ ledger, turn }: Run): boolean =>
  /^(return|home)$/.test(turn?.phase ?? '') && ledger?.boots['demo1'] !== undefined;

export async function startDemo(): Promise<void> {
  demo = await DemoApp.start();
}
after(() => demo?.close());

/** The check-up ends too quickly to kill a node in it. This faulty guest file makes the run wait in that step. */
const FAULTY = { path: 'nodes/demo3/qemu-server/900.conf', text: 'this is no option\n' };

/** Resolves to the function that removes the file. */
async function holdCheckup(): Promise<() => Promise<unknown>> {
  const host = demo.hostId('demo3');
  await demo.api.writeFile(host, FAULTY.path, btoa(FAULTY.text), null);
  return () => demo.api.removeFile(host, FAULTY.path, hash('sha256', FAULTY.text));
}

const STEPS: Readonly<Record<string, (run: Run) => boolean>> = {
  'the check': ({ ledger, turn }) => ledger !== undefined && turn !== null,
  'the migration': migrates,
  'the standby': ({ doing }) => doing?.startsWith('Put') === true,
  'the reboot': ({ turn }) => turn?.phase === 'reboot' && turn.isOrdered === true,
  'the return': isBack,
  'the way home': (now) => now.turn?.phase === 'home' && migrates(now),
  'the check-up': ({ waitsFor }) => waitsFor?.includes(FAULTY.path) === true,
};

/** The page mutes the alarm of a node that is `changing`. */
function hasAlarm(node: string): boolean {
  const { health, members } = demo.cluster();
  const member = members.find(({ name }) => name === node) ?? assert.fail(node);
  return member.down !== null && member.changing === undefined && isWorse(health.level, 'notice');
}

/** In a landing the steps go by turns. */
export function testEachStep(victim: 'the node in turn' | 'the target'): void {
  before(startDemo);
  // The node in turn is expected to be away during its reboot.
  const steps = Object.entries(STEPS).filter(([step]) => victim === 'the target' || step !== 'the reboot');
  for (const [step, isDue] of inTurn(`steps at which ${victim} dies`, steps, 0))
    test(`${victim} dies at ${step}, and the run goes on to its end`, async () => {
      const target = await begin();
      const node = victim === 'the target' ? target : 'demo1';
      const release = step === 'the check-up' ? await holdCheckup() : null;
      await untilRun(step, isDue);
      await demo.api.labKill(node);
      await untilRun('the pause', rests);
      assert.equal(run().pause?.reason, `${node} went offline unexpectedly.`);
      await demo.waitFor(`the alarm of ${node}`, () => hasAlarm(node), WITHIN_MS);
      await restart(node);
      await release?.();
      await demo.api.resumeRolling(demo.cluster().id, NO_CHOICE);
      await untilRun('the end', rests);
      assert.equal(run().pause, null, runText(run()));
      assert.deepEqual([run().outcome?.kind, run().notes, await web()], ['done', [], 'running on demo1']);
    });
}
