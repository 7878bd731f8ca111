/** Starts the demo for the importing test, and kills and restarts its real agents in the middle of a rolling reboot. */
import assert from 'node:assert/strict';
import { after } from 'node:test';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText } from '../../../agent/core/rolling/words.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { DemoApp } from '../serve-demo.ts';

export const WITHIN_MS = 120_000;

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
    return writability === 'writable' && members.every(({ status, trouble }) => !status.isOut && trouble === null);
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
