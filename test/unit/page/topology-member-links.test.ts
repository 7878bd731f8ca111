/** The screen's words on links: from both sides, and only for links that matter. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { LinkStatus } from '../../../agent/core/engine/engine.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { ClusterMember } from '../../../electron/host/api.ts';
import { memberLinks } from '../../../electron/host/fleet/member-links.ts';
import { brokenPairs, linkNames, linkWords } from '../../../renderer/shared/words/member-links.ts';

interface Seen {
  readonly from: number;
  readonly status: LinkStatus;
}

const seen = (from: number, to: number, link: number, change: Partial<LinkStatus> = {}): Seen => ({
  from,
  status: {
    link,
    peer: nodeId(to),
    address: `10.0.${link}.${to}`,
    connected: true,
    state: 'up' as const,
    since: null,
    latencyUs: 240,
    mtu: 1500,
    failures: 0,
    ...change,
  },
});

/** The members 1 to `count` as the page gets them, when their engines report these links. */
function members(count: number, reported: readonly Seen[], absent?: number): readonly ClusterMember[] {
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const engines = [...Map.groupBy(reported, ({ from }) => from)].map(([from, links]) => ({
    state: { kind: 'operational' as const },
    localNode: nodeId(from),
    links: links.map(({ status }) => status),
  }));
  const links = memberLinks(
    engines,
    ids.filter((id) => id !== absent),
  );
  return ids.map((id) => ({
    nodeId: id,
    name: `pve${id}`,
    votes: 1,
    hostId: null,
    runningVersion: 1,
    diskVersion: 1,
    state: id === absent ? 'absent' : 'member',
    addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${id}` })),
    links: links.get(id) ?? [],
    trouble: null,
    maintenanceMs: null,
    status: { state: 'online' },
    load: null,
    guests: null,
    ifItFailed: null,
  }));
}

/** The lines about one link in the details of a member. */
const wordsFor = (self: number, link: number, all: readonly ClusterMember[]): ReturnType<typeof linkWords> =>
  all[self - 1]?.links.filter((one) => one.link === link).flatMap((one) => linkWords(one, all)) ?? [];

const DOWN = { connected: false, state: 'down' as const };

describe('broken links', () => {
  test('one side that finds a link down is enough, and each pair is told once', () => {
    const reported = [seen(1, 2, 0), seen(2, 1, 1, DOWN), seen(1, 2, 1, DOWN), seen(2, 3, 0), seen(3, 2, 0, DOWN)];
    const pairs = brokenPairs(members(3, reported));
    assert.deepEqual(pairs, [
      { nodes: [1, 2], links: [1] },
      { nodes: [2, 3], links: [0] },
    ]);
    assert.deepEqual([linkNames([1]), linkNames([0, 1])], ['link 1', 'links 0 and 1']);
  });

  test('of a node that is not in the ring nothing is said, nor of a link that was not tried yet', () => {
    const untested = seen(1, 3, 0, { connected: false, state: 'untested' });
    assert.deepEqual(brokenPairs(members(3, [seen(1, 2, 0, DOWN), untested], 2)), []);
  });
});

describe('a link in words', () => {
  test('each other member has a line with its round trip and path MTU', () => {
    const all = members(3, [seen(1, 2, 0), seen(1, 3, 0, { failures: 2, mtu: 1400 })]);
    assert.deepEqual(wordsFor(1, 0, all), [
      { peer: 'pve2', words: '240 µs · MTU 1500', broken: false },
      { peer: 'pve3', words: '240 µs · MTU 1400 · failed 2 times', broken: false },
    ]);
    assert.deepEqual(wordsFor(2, 0, all), [{ peer: 'pve1', words: '240 µs · MTU 1500', broken: false }]);
  });

  test('of two sides that differ the worse one is shown', () => {
    const all = members(3, [seen(1, 2, 1), seen(2, 1, 1, DOWN)]);
    assert.deepEqual(wordsFor(1, 1, all), [{ peer: 'pve2', words: 'no response', broken: true }]);
  });

  test('in a large cluster the sum is shown, and what is broken', () => {
    const to = [2, 3, 4, 5, 6, 7, 8, 9];
    const all = members(
      9,
      to.map((id) => seen(1, id, 0, id === 4 ? DOWN : { latencyUs: 100 * id })),
    );
    assert.deepEqual(wordsFor(1, 0, all), [
      { peer: '7 of 8 nodes', words: '200 µs to 900 µs · MTU 1500', broken: false },
      { peer: 'pve4', words: 'no response', broken: true },
    ]);
  });
});
