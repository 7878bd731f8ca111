/** Tests how a node looks after its guests, and how it reports them. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { LocalGuest } from '../../../agent/guests/guest-runner.ts';
import { republished, START_MS } from '../../../agent/guests/service/look-after-guests.ts';
import { waitingForQuorum } from '../../../agent/guests/power/boot-starts.ts';
import { guestSteps } from '../../../agent/guests/service/end-strays.ts';
import type { PublishedGuests } from '../../../agent/guests/reports/published-guests.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const local = (vmid: number, state: LocalGuest['state']) => ({ vmid, state, pid: null, kind: 'vm' }) as const;

void describe('guests run only where the tree has their file', () => {
  const seen = {
    isCurrent: true,
    others: new Set(['pve2']),
    migrating: new Set([104]),
    owners: new Map([
      [100, 'pve1'],
      [101, 'pve2'],
      [102, 'pve2'],
      [104, 'pve2'],
    ]),
    local: [
      local(100, 'running'),
      local(101, 'running'),
      local(102, 'off'),
      local(103, 'paused'),
      local(104, 'running'),
    ],
  };

  void test('others are ended here', () => {
    const steps = guestSteps(seen).map(({ guest, kind, owner }) => `${guest.vmid} ${kind} ${owner}`);
    assert.deepEqual(steps, ['101 stop pve2', '102 forget pve2', '103 shut-down null']);
  });

  void test('a guest goes on while its file moves to the new name of this node', () => {
    const renamed = { ...seen, owners: new Map([[100, 'pve9']]), local: [local(100, 'running')] };
    assert.deepEqual(guestSteps(renamed), []);
  });

  void test('nothing is ended without quorum', () => assert.deepEqual(guestSteps({ ...seen, isCurrent: false }), []));
});

void describe('the report of a node about its guests', () => {
  const nowMs = 1_000_000;
  const present = { epoch: 8, own: new Set([100, 101, 102]), migrating: new Set<number>(), starting: [102], nowMs };
  const before = (guests: PublishedGuests['guests']): PublishedGuests => ({ format: 1, epoch: 7, guests });
  const running = (sinceMs: number) => ({ state: 'running', sinceMs }) as const;

  void test('guests that have ended are left out, and those that somebody has started are told', () => {
    const published = republished(before({ 100: running(5), 101: running(5) }), {
      ...present,
      local: [local(100, 'running'), local(102, 'paused')],
    });
    assert.deepEqual(published, {
      format: 1,
      epoch: 8,
      starting: [102],
      guests: { 100: running(5), 102: running(nowMs) },
    });
  });

  void test('a guest that is about to start is told before it runs', () => {
    const isTold = (sinceMs: number): boolean =>
      100 in republished(before({ 100: running(sinceMs) }), { ...present, local: [] }).guests;
    assert.ok(isTold(nowMs - START_MS + 1));
    assert.ok(!isTold(nowMs - START_MS));
  });

  void test('a failure is told until the guest runs or is gone', () => {
    const failed = before({ 100: { state: 'failed', sinceMs: 5 }, 109: { state: 'failed', sinceMs: 5 } });
    assert.deepEqual(Object.keys(republished(failed, { ...present, local: [] }).guests), ['100']);
    assert.deepEqual(republished(failed, { ...present, local: [local(100, 'running')] }).guests, {
      100: running(nowMs),
    });
  });
});

void describe('why guests have not started', () => {
  const member = (name: string, state: 'member' | 'absent', votes = 1) => ({
    name,
    state,
    votes,
    nodeId: nodeId(Number(name.slice(3))),
  });
  const status = (totalVotes: number, quorum: number, members: readonly ReturnType<typeof member>[]) => ({
    members,
    quorum: { quorate: totalVotes >= quorum, totalVotes, quorum },
  });

  void test('the sentence', () => {
    const five = [
      member('pve1', 'member'),
      member('pve2', 'member'),
      member('pve3', 'absent'),
      member('pve4', 'absent', 0),
    ];
    assert.equal(
      waitingForQuorum(status(2, 3, five), 4, 40_000),
      '2 of 3 votes; 4 guests are waiting for pve3 or one more vote, since 40 s',
    );
    assert.equal(
      waitingForQuorum(status(1, 3, five), 1, 200_000),
      '1 of 3 votes; 1 guest is waiting for 2 more votes, since 3 min',
    );
  });

  void test('none with quorum, without guests, and before the engine knows its cluster', () => {
    assert.equal(waitingForQuorum(status(3, 3, []), 4, 0), null);
    assert.equal(waitingForQuorum(status(1, 3, []), 0, 0), null);
    assert.equal(
      waitingForQuorum({ ...status(0, 0, []), quorum: { ...status(0, 0, []).quorum, quorate: false } }, 4, 0),
      null,
    );
  });
});
