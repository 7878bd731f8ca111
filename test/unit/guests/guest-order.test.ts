/** Tests the rules by which guests start after a power cut and stop with their node, on many random clusters. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import type { PublishedGuests } from '../../../agent/guests/reports/published-guests.ts';
import { begunMs } from '../../../agent/guests/service/start-at-boot.ts';
import { ABSENT_MS, nextToStart, stopGroups, type BootGuest } from '../../../agent/guests/power/start-order.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;

const guests = fc
  .array(
    fc.record({
      node: fc.constantFrom(...NODES),
      order: fc.option(fc.integer({ min: 0, max: 3 })),
      up: fc.integer({ min: 0, max: 5 }),
    }),
    { minLength: 1, maxLength: 12 },
  )
  .map((all) =>
    all.map(({ node, order, up }, at): BootGuest => ({ vmid: 100 + at, node, startup: { order, up, down: null } })),
  );

const rank = ({ startup }: BootGuest): number => startup.order ?? Infinity;

/**
 * Lets each node look once a second, and returns when each guest has started. `away`: a node that reports nothing during all
 * that time.
 */
function boot(all: readonly BootGuest[], away: string | null): ReadonlyMap<BootGuest, number> {
  const begun = new Map<BootGuest, number>();
  const present = new Set(NODES.filter((node) => node !== away));
  for (let nowMs = 0; nowMs < 2 * ABSENT_MS; nowMs += 1000)
    for (const self of present) {
      const view = { self, guests: all, present, quorateMs: nowMs, nowMs };
      for (const guest of nextToStart({ ...view, begunMs: (one) => begun.get(one) ?? null }).start)
        begun.set(guest, nowMs);
    }
  return begun;
}

void describe('the order of the start', () => {
  void test('every guest starts, after those with a lower order on any node and their time', async () => {
    await fc.assert(
      fc.property(guests, (all) => {
        const begun = boot(all, null);
        assert.equal(begun.size, all.length);
        for (const one of all)
          for (const other of all) {
            const isBefore =
              one.node === other.node
                ? rank(one) < rank(other) || (rank(one) === rank(other) && one.vmid < other.vmid)
                : rank(one) < rank(other);
            if (isBefore) assert.ok((begun.get(other) ?? 0) >= (begun.get(one) ?? 0) + one.startup.up * 1000);
          }
      }),
    );
  });

  void test('the guests of a node that is away hold the others up for a limited time', async () => {
    await fc.assert(
      fc.property(guests, (all) => {
        const begun = boot(all, 'pve3');
        const here = all.filter(({ node }) => node !== 'pve3');
        assert.deepEqual([...begun.keys()].map(({ vmid }) => vmid).sort(), here.map(({ vmid }) => vmid).sort());
        const first = Math.min(...all.filter(({ node }) => node === 'pve3').map(rank));
        for (const guest of here)
          if (rank(guest) > first) assert.ok((begun.get(guest) ?? 0) >= ABSENT_MS, `${guest.vmid}`);
      }),
    );
  });

  void test('they stop in the reverse order', async () => {
    await fc.assert(
      fc.property(guests, (all) => {
        const groups = stopGroups(all);
        assert.equal(groups.flat().length, all.length);
        const ranks = groups.map((group) => new Set(group.map(rank)));
        assert.ok(ranks.every((one) => one.size === 1));
        const order = ranks.flatMap((one) => [...one]);
        assert.deepEqual(
          order,
          [...order].sort((a, b) => (a === b ? 0 : b > a ? 1 : -1)),
        );
      }),
    );
  });
});

void test('a guest that was stopped by a person does not hold up those of other nodes', () => {
  const published = (more: Partial<PublishedGuests>): ReadonlyMap<string, PublishedGuests> =>
    new Map([['pve1', { format: 1, epoch: 7, guests: {}, ...more }]]);
  const guest: BootGuest = { vmid: 100, node: 'pve1', startup: { order: 1, up: 30, down: null } };
  assert.equal(begunMs(new Map(), guest), null);
  assert.equal(begunMs(published({ starting: [100] }), guest), null);
  assert.equal(begunMs(published({ starting: [100], guests: { 100: { state: 'failed', sinceMs: 5 } } }), guest), 5);
  assert.equal(begunMs(published({ starting: [] }), guest), -Infinity);
});
