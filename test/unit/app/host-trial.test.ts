/** An apply of corosync.conf is done when every node runs the file; its operation also says how the trial ended. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { ApplyCheck } from '../../../electron/host/api.ts';
import { Operations } from '../../../electron/host/operations.ts';
import { followTrial } from '../../../electron/host/drivers/follow-trial.ts';

const entry = (id: string, outcome: 'confirmed' | 'reverted') => ({
  id,
  version: 8,
  outcome,
  reason: 'nobody confirmed it in time.',
  by: 'anna',
});

async function appliedOperation(): Promise<{ operations: Operations; id: string }> {
  const operations = new Operations(() => undefined);
  const plan = { kind: 'apply-conf', title: 'Apply', result: 'On trial.', cancellable: true, locks: [] } as const;
  const id = operations.start(plan, () => Promise.resolve());
  await new Promise(setImmediate);
  return { operations, id };
}

const contextOf = (operations: Operations, check: ApplyCheck | null = null, state: 'member' | 'absent' = 'member') => ({
  fleet: { cluster: () => ({ members: [{ name: 'b', state }] }) },
  operations,
  applyChecks: { verifyRollback: () => Promise.resolve(check) },
});

describe('the operation of an apply', () => {
  // The timers of a trial keep no process alive, and Node 22 ends a test that waits for nothing else.
  const alive = setInterval(() => undefined, 1000);
  after(() => clearInterval(alive));

  test('is cancelled by a rollback, and not by an earlier rollback of the same version', async () => {
    const { operations, id } = await appliedOperation();
    const earlier = entry('first', 'reverted');
    const answers = [[earlier], [entry('second', 'reverted'), earlier]];
    let asked = 0;
    await followTrial(contextOf(operations), 'c', id, () => Promise.resolve(answers[asked++] ?? []), 'first', 1);
    assert.equal(asked, 2);
    const [view] = operations.views();
    assert.equal(view?.state, 'cancelled');
    assert.equal(view?.error, 'Version 8 was rolled back: nobody confirmed it in time.');
  });

  test('says "rolled back" only when the comparison holds', async () => {
    const errorWith = async (comparison: ApplyCheck['comparison']) => {
      const { operations, id } = await appliedOperation();
      const context = contextOf(operations, { version: 8, stage: 'rollback', comparison, error: null });
      await followTrial(context, 'c', id, () => Promise.resolve([entry('only', 'reverted')]), null, 1);
      return operations.views()[0]?.error;
    };
    assert.equal(
      await errorWith({ rows: [], losses: [{ key: 'member:b', text: 'b has left the cluster.', canOverride: true }] }),
      'Version 8 was not confirmed, and its rollback is incomplete: b has left the cluster.',
    );
    assert.equal(await errorWith(null), 'Version 8 was not confirmed, and its rollback could not be verified.');
  });

  test('does not call a change rolled back when somebody has edited its file', async () => {
    const { operations, id } = await appliedOperation();
    const ended = { ...entry('only', 'reverted'), incomplete: 'a: corosync.conf was edited.' };
    await followTrial(contextOf(operations), 'c', id, () => Promise.resolve([ended]), null, 1);
    assert.equal(
      operations.views()[0]?.error,
      'Version 8 was not confirmed, and was not fully rolled back on a: corosync.conf was edited.',
    );
  });

  test('does not claim that an offline node has the change', async () => {
    const { operations, id } = await appliedOperation();
    const history = () => Promise.resolve([entry('only', 'confirmed')]);
    await followTrial(contextOf(operations, null, 'absent'), 'c', id, history, null, 1);
    assert.match(operations.views()[0]?.result ?? '', /^Version 8 is kept on all nodes except b, which is offline\./);
  });

  test('says who kept the changes', async () => {
    const { operations, id } = await appliedOperation();
    await followTrial(contextOf(operations), 'c', id, () => Promise.resolve([entry('only', 'confirmed')]), null, 1);
    const [view] = operations.views();
    assert.equal(view?.state, 'done');
    assert.equal(view?.result, 'Version 8 is kept on every node. Confirmed by anna.');
  });
});
