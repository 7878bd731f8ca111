/** The steps of an apply are done when every node runs the file. Its operation gets its outcome when the trial has ended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApplyCheck } from '../../../electron/host/api.ts';
import { putOnTrial } from '../../../electron/host/drivers/follow-trial.ts';
import { followTrials, type TrialPorts } from '../../../electron/host/drivers/trial-end.ts';
import { Operations } from '../../../electron/host/operations.ts';

type History = Awaited<ReturnType<TrialPorts['readHistory']>>;

const entry = (id: string, outcome: History[number]['outcome']) => ({
  id,
  version: 8,
  outcome,
  reason: 'nobody confirmed it in time.',
  by: 'anna',
});

const EARLIER = entry('earlier', 'reverted');

interface Scene {
  /** The entries after the earlier one, the newest first. */
  readonly later: History;
  readonly check?: ApplyCheck;
  readonly state?: 'member' | 'absent';
  readonly trial?: { readonly id: string };
  readonly failure?: string;
  /** The cluster has reported no trial for long enough. */
  readonly isSettled?: true;
}

/** Returns the operation after one round of the loop. */
async function follow({ check, failure, isSettled, later, state = 'member', trial }: Scene) {
  const operations = new Operations({ changed: () => undefined });
  const cluster = { id: 'c', reportedBy: 'a', apply: null, members: [{ name: 'b', state }], ...(trial && { trial }) };
  const ports: TrialPorts = {
    findCluster: () => cluster,
    readHistory: async () => [...later, EARLIER],
    verifyRollback: async () => check ?? null,
    readFirewallEnd: async () => null,
  };
  operations.setFollower('trial', followTrials(ports, isSettled ? 0 : Infinity));
  const plan = { kind: 'apply-conf', title: 'Apply', result: 'On trial.', cancellable: true, locks: [] } as const;
  const apply = (): Promise<void> => (failure === undefined ? Promise.resolve() : Promise.reject(new Error(failure)));
  operations.start(plan, ({ id }) => putOnTrial({ operations }, id, [EARLIER], apply));
  await new Promise(setImmediate);
  await operations.advanceAll();
  operations.close();
  return operations.views()[0] ?? assert.fail();
}

test('an earlier rollback of the same version does not end the operation, and its own does', async () => {
  const open = await follow({ later: [] });
  assert.deepEqual([open.state, open.isOpen, open.outcome], ['done', true, undefined]);
  const { error, outcome, state } = await follow({ later: [entry('next', 'confirmed'), entry('own', 'reverted')] });
  assert.deepEqual([state, outcome], ['cancelled', 'rolled-back']);
  assert.equal(error, 'Version 8 was rolled back: nobody confirmed it in time.');
});

test('it says "rolled back" only when the comparison holds', async () => {
  const later = [entry('own', 'reverted')];
  const losses = [{ key: 'member:b', text: 'b has left the cluster.', canOverride: true }];
  for (const [comparison, error] of [
    [{ rows: [], losses }, 'Version 8 was not confirmed, and its rollback is incomplete: b has left the cluster.'],
    [null, 'Version 8 was not confirmed, and its rollback could not be verified.'],
  ] as const) {
    const check = { version: 8, stage: 'rollback', comparison, error: null } as const;
    const early = await follow({ later, check });
    assert.deepEqual([early.error, early.isOpen], [error, true]);
    const settled = await follow({ later, check, isSettled: true });
    assert.deepEqual([settled.doubt, settled.outcome], [error, 'unknown']);
  }
  assert.equal((await follow({ later, trial: { id: 'own' }, isSettled: true })).isOpen, true);
});

test('a change is not called rolled back when somebody has edited its file', async () => {
  const later = [{ ...entry('own', 'reverted'), incomplete: 'a: corosync.conf was edited.' }];
  const { error, outcome } = await follow({ later });
  assert.equal(outcome, 'unknown');
  assert.equal(error, 'Version 8 was not confirmed, and was not fully rolled back on a: corosync.conf was edited.');
});

test('it says who kept the change, and does not claim that an offline node has it', async () => {
  const later = [entry('own', 'confirmed')];
  const { outcome, result, state } = await follow({ later });
  assert.deepEqual([state, outcome, result], ['done', 'kept', 'Version 8 is kept on every node. Confirmed by anna.']);
  assert.match((await follow({ later, state: 'absent' })).result, /kept on all nodes except b, which is offline\./);
});

test('steps that have failed keep their error, and the history decides the outcome', async () => {
  for (const [later, outcome] of [
    [[entry('own', 'reverted')], 'rolled-back'],
    [[entry('own', 'refused')], 'refused'],
    [[entry('of a colleague', 'confirmed')], 'unknown'],
    [[], 'unknown'],
  ] as const) {
    const view = await follow({ later, failure: 'It broke.', isSettled: true });
    assert.deepEqual([view.state, view.error, view.outcome], ['failed', 'It broke.', outcome]);
  }
});
