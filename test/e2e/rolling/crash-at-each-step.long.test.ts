/**
 * Kills and restarts a node at each step of a rolling reboot. The victim is either the node that is being rebooted, or the node to which
 * its guest migrates. The hash of the commit selects one victim for each step, and CRASHES=all tests both.
 * sim/rolling/faults crashes the nodes at many more moments, in virtual time.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { before, test } from 'node:test';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText } from '../../../agent/core/rolling/words.ts';
import { COMMIT } from '../../../build/test-run/environment.ts';
import { lotOf } from '../../../build/test-run/turns.ts';
import { inTurn } from '../../turns.ts';
import { useFastClock } from '../fast-clock.ts';
import {
  begin,
  demo,
  isBack,
  migrates,
  restart,
  rests,
  run,
  startDemo,
  untilRun,
  web,
  WITHIN_MS,
} from './crashing-demo.ts';

const NO_CHOICE = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };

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
  return member.status.isOut === true && member.changing === undefined && isWorse(health.level, 'notice');
}

const lot = lotOf(process.env[COMMIT] ?? '', 'victims');
const cases = Object.entries(STEPS).flatMap(([step, isDue], index) => {
  // The node in turn is expected to be away during its reboot.
  const victims = step === 'the reboot' ? ['the target'] : ['the node in turn', 'the target'];
  return victims
    .filter((_, at) => process.env['CRASHES'] === 'all' || at === (lot + index) % victims.length)
    .map((victim) => ({ isDue, step, victim }));
});

useFastClock();
before(startDemo);

for (const { isDue, step, victim } of inTurn('steps at which a node dies', cases, 0))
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
