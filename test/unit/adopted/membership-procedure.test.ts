/** The runner of membership changes: its order, rollback, cancel and handling of passwords. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { messageOf } from '../../../agent/core/result.ts';
import type { PlanAnswers } from '../../../electron/host/api.ts';
import { NO_ANSWERS, prepareProcedure } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import type { HostStep, ProcedureParts } from '../../../electron/host/drivers/adopted/membership/procedure.ts';
import { compareTolerance } from '../../../electron/host/drivers/adopted/membership/tolerance.ts';

/** Each step is `ID`, with `!` if it fails, `.` if it commits, `+` if it has a release and `~` if the administrator cancels during it. */
async function play(script: string, parts: Partial<ProcedureParts> = {}, answers: PlanAnswers = NO_ANSWERS) {
  const ran: string[] = [];
  const shown: unknown[] = [];
  const abort = new AbortController();
  const toStep = (word: string): HostStep => {
    const id = word.replace(/\W/g, '');
    const step = { id, title: id, where: 'n1', command: null };
    return {
      ...step,
      commits: word.includes('.'),
      undo: { ...step, id: `undo-${id}`, run: async () => ran.push(`undo-${id}`) },
      ...(word.includes('+') && {
        release: { ...step, id: `release-${id}`, run: async () => ran.push(`release-${id}`) },
      }),
      async run({ log, passwords }) {
        ran.push(id);
        log(`echo ${passwords['root'] ?? ''}`);
        if (word.includes('~')) abort.abort();
        if (word.includes('!')) throw new Error(`${id} failed ${passwords['root'] ?? ''}`.trim());
      },
    };
  };
  const { undo: _record, ...record } = toStep('record');
  const { undo: _compare, ...compare } = toStep('compare');
  const health = { record, compare, describeAfterUndo: async () => 'As before.' };
  const { run } = prepareProcedure({ tool: null, steps: script.split(' ').map(toStep), health, ...parts });
  const watch = { onStep: (step: unknown) => shown.push(structuredClone(step)), signal: abort.signal, author: 'test' };
  const error = await run(watch, answers).then(() => null, messageOf);
  return { ran: ran.join(' '), error, shown: JSON.stringify(shown) };
}

describe('a membership procedure', () => {
  test('undoes a failed step and those before it in reverse order, and compares the health', async () => {
    const { error, ran } = await play('a b! c');
    assert.deepEqual([ran, error], ['record a b undo-b undo-a', 'b failed. As before.']);
  });

  test('releases once at the end, whether it succeeds, fails or is canceled', async () => {
    const ran = await Promise.all(
      ['a+ b', 'a+ b!', 'a+!', 'a! b+', 'a+~ b c', 'a+ b. c!'].map(async (script) => (await play(script)).ran),
    );
    assert.deepEqual(ran, [
      'record a b release-a compare',
      'record a b undo-b undo-a release-a',
      'record a undo-a release-a',
      'record a undo-a',
      'record a undo-a release-a',
      'record a b c undo-c release-a',
    ]);
  });

  test('undoes nothing before a commit', async () => {
    assert.equal((await play('a b. c!')).ran, 'record a b c undo-c');
  });

  test('rolls back a cancel that comes in time, and finishes after one that comes too late', async () => {
    assert.equal((await play('a~ b. c')).ran, 'record a undo-a');
    for (const script of ['a b.~ c', 'a b c~']) {
      const { error, ran } = await play(script);
      assert.deepEqual([ran, error], ['record a b c compare', null]);
    }
    assert.equal((await play('a.~ b.')).error, 'It was canceled. The completed steps remain in effect.');
  });

  test('runs no step without its checks, confirmations and passwords', async () => {
    for (const parts of [
      { checks: [{ id: 'port', title: 'Port', state: 'fail', detail: 'It is closed.' }] },
      { confirmations: [{ id: 'install', text: 'Install pcs' }] },
      { passwords: [{ id: 'root', label: 'Password', hint: '' }] },
    ] as const) {
      const { error, ran } = await play('a', parts);
      assert.equal(ran, '');
      assert.match(error ?? '', /^(Port: It is closed|Confirm this first: Install pcs|Enter this first: Password)\.$/);
    }
  });

  test('keeps a password out of the output and the error', async () => {
    const { error, shown } = await play('a b!', {}, { confirmed: [], passwords: { root: 'only-for-tests' } });
    assert.match(shown, /echo \*\*\*/);
    assert.doesNotMatch(`${shown} ${error}`, /only-for-tests/);
  });
});

test('fault tolerance counts two_node, a QDevice and the nodes that are offline', () => {
  const conf = (count: number, quorum = ''): string => {
    const nodes = Array.from(
      { length: count },
      (_, id) => `node {\nnodeid: ${id + 1}\nring0_addr: 192.0.2.${id + 1}\n}\n`,
    );
    return `totem {\ncluster_name: c\n}\nnodelist {\n${nodes.join('')}}\nquorum {\nprovider: corosync_votequorum\n${quorum}\n}\n`;
  };
  const faults = (offline: readonly number[] = [], qdeviceAway = false) => ({
    status: { members: offline.map((nodeId) => ({ nodeId, state: 'absent' })) },
    view: { facts: { qdeviceAway } },
  });
  assert.deepEqual(compareTolerance(faults(), conf(3), conf(2)), { before: 1, after: 0 });
  assert.deepEqual(compareTolerance(faults(), conf(3), conf(2, 'two_node: 1')), { before: 1, after: 1 });
  assert.deepEqual(
    compareTolerance(faults(), conf(2), conf(2, 'device {\nmodel: net\nvotes: 1\nnet {\nhost: q\n}\n}')),
    {
      before: 0,
      after: 1,
    },
  );
  assert.deepEqual(compareTolerance(faults([4, 5]), conf(5), conf(3)), { before: 0, after: 1 });
  // A QDevice that does not vote protects nothing, before its removal or after another change.
  const device = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: q\n}\n}';
  const removal = [conf(2, device), conf(2, 'two_node: 1')] as const;
  assert.deepEqual(compareTolerance(faults(), ...removal), { before: 1, after: 1 });
  assert.deepEqual(compareTolerance(faults([], true), ...removal), { before: 0, after: 1 });
  assert.deepEqual(compareTolerance(faults([], true), conf(4, device), conf(2, device)), { before: 1, after: 0 });
});
