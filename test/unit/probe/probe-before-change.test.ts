/** The repeated network test before a join or a change of addresses, on networks in memory. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { networkChecks, testedBeforeChange } from '../../../agent/core/probe/checks.ts';
import { runTest, type VirtualNetwork } from './probe-network.ts';

const blockedTo = (...hosts: number[]): VirtualNetwork => ({
  way: (from, to) => ({ loses: () => from === 1 && hosts.includes(to) }),
});
const without = (absent: number): VirtualNetwork => ({ startsMs: (host) => (host === absent ? null : 0) });

const GOOD = runTest({});
const BLOCKED = runTest(blockedTo(2));
const ABSENT = runTest(without(2));

/** Runs the check with prepared results: its first network test gets the first one, and so on. Also counts how many it used. */
async function checked(results: readonly (typeof GOOD)[], inRing: readonly number[] = []) {
  let tests = 0;
  const next = () => Promise.resolve(results[tests++] ?? assert.fail('one test too many'));
  const { result, findings } = await testedBeforeChange(next, inRing);
  const checks = networkChecks(result, findings);
  return { tests, states: checks.map(({ id, state }) => `${id} ${state}`), details: checks.map((one) => one.detail) };
}

describe('the network test before a change', () => {
  test('runs once on a good network', async () => {
    assert.deepEqual((await checked([GOOD], [2, 3])).states, ['network pass']);
  });

  test('stops the change for a fault that two tests find', async () => {
    assert.deepEqual((await checked([BLOCKED, BLOCKED])).states, ['network-no-packets0 fail']);
  });

  test('forgets a fault that the second test refutes', async () => {
    assert.deepEqual((await checked([BLOCKED, GOOD])).states, ['network pass']);
  });

  test('does not take a host that misses the second test for a way that works', async () => {
    assert.deepEqual((await checked([BLOCKED, ABSENT, BLOCKED])).states, ['network-no-packets0 fail']);
  });

  test('confirms a fault although one of the hosts that have it misses the second test', async () => {
    const results = [runTest(blockedTo(2, 3)), runTest({ ...blockedTo(2, 3), ...without(3) })];
    assert.ok((await checked(results)).states.includes('network-no-packets0 fail'));
  });

  test('tests again when a member of the ring was absent', async () => {
    assert.deepEqual((await checked([ABSENT, BLOCKED, BLOCKED], [2, 3])).states, ['network-no-packets0 fail']);
  });

  test('waits once for a node that is off, and twice for a member of the ring', async () => {
    const off = await checked([ABSENT], [3]);
    const member = await checked([ABSENT, ABSENT], [2, 3]);
    assert.deepEqual([off.tests, off.states], [1, ['network-absent warn']]);
    assert.deepEqual([member.tests, member.states], [2, ['network-absent warn']]);
  });

  test('warns of a fault that no second test could check', async () => {
    const early = await checked([BLOCKED, ABSENT, ABSENT]);
    assert.deepEqual(early.states, ['network-absent warn', 'network-no-packets0 warn']);
    const last = await checked([BLOCKED, ABSENT, runTest(blockedTo(3))]);
    assert.deepEqual(last.states, ['network-no-packets0 warn']);
    assert.match(last.details[0] ?? '', /^No packets arrive from pve1 to pve3.* could not be confirmed by a second\./);
  });
});
