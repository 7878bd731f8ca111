/** Tests that the consequences count what is down on the running cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KnownRing } from '../../../agent/core/conf/facts.ts';
import { consequencesOf, model, parse, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { knownFactsOf } from '../../../renderer/features/apply/known-facts.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';
import { confOf, factsOf } from './sample-designs.ts';

interface Faults {
  readonly offline?: readonly number[];
  readonly isDeviceDown?: boolean;
  readonly expected?: number;
  /** As node 1 reports them. */
  readonly links?: KnownRing['links'];
}

function ringOf(running: string, { offline = [], isDeviceDown = false, expected, links = [] }: Faults): KnownRing {
  const {
    nodelist,
    quorum: { device },
  } = model(parse(running));
  const members = nodelist.map(({ name, votes }, index) => ({
    nodeId: index + 1,
    name,
    votes,
    state: offline.includes(index + 1) ? ('absent' as const) : ('member' as const),
  }));
  const online = members.filter(({ state }) => state === 'member');
  const expectedVotes = expected ?? members.reduce((sum, { votes }) => sum + votes, device?.votes ?? 0);
  const totalVotes = online.reduce((sum, { votes }) => sum + votes, isDeviceDown ? 0 : (device?.votes ?? 0));
  const quorum = Math.floor(expectedVotes / 2) + 1;
  const qdevice = device && { ...device, members: online.map(({ nodeId }) => ({ nodeId, votes: !isDeviceDown })) };
  return {
    members,
    links,
    localNode: 1,
    quorum: {
      quorate: totalVotes >= quorum,
      expectedVotes,
      totalVotes,
      quorum,
      flags: [],
      ...(qdevice && { witness: qdevice }),
    },
  };
}

function evaluate(topic: 'nodes' | 'links', running: string, faults: Faults, draft = running) {
  const { rows, warnings } = consequencesOf(draft, factsOf(running, { ring: ringOf(running, faults) }));
  const row = rows.find((found) => found.topic === topic) ?? assert.fail(topic);
  return { ...row, warning: warnings.find(({ rule }) => rule === `worse-${topic}`)?.message ?? null };
}

const nodes = (count: number, links = 2): string =>
  confOf(
    Array.from({ length: count }, () => 1),
    links,
  );
const THREE = nodes(3);
const down = (link: number, peer: number) => ({ link, peer, state: 'down' });

test('offline nodes and a QDevice that does not vote lower the failures tolerated', () => {
  const cases = [
    [THREE, {}, '1'],
    [THREE, { offline: [3] }, '1 (0 now: n3 is offline)'],
    [THREE, { offline: [2, 3] }, '1 (no quorum now: n2 and n3 are offline)'],
    [THREE, { offline: [2, 3], expected: 1 }, '1 (0 now: n2 and n3 are offline)'],
    [nodes(5), { offline: [2] }, '2 (1 now: n2 is offline)'],
    [confOf([1, 1, 1, 0], 2), { offline: [4] }, '1'],
    [withDevice(nodes(2), 'q'), { isDeviceDown: true }, '1 (0 now: the QDevice is not voting)'],
    [withDevice(nodes(4), 'q'), { offline: [4] }, '2 (1 now: n4 is offline)'],
    [
      withDevice(nodes(4), 'q'),
      { offline: [4], isDeviceDown: true },
      '2 (0 now: n4 is offline, and the QDevice is not voting)',
    ],
  ] as const;
  for (const [running, faults, expected] of cases)
    for (const draft of [running, setValue(running, 'totem', 'join', '60')]) {
      const {
        after,
        before,
        isSinglePointOfFailure = false,
        trend,
        warning,
      } = evaluate('nodes', running, faults, draft);
      assert.deepEqual([after, before, trend, warning], [expected, expected, 'same', null]);
      assert.equal(isSinglePointOfFailure, /\((0|no quorum) now/.test(expected), expected);
    }
});

test('the same draft is evaluated again when a node that seemed cut off turns out to be offline', () => {
  const ring = ringOf(THREE, { offline: [3] });
  const describe = (isCutOff: boolean): string | undefined => {
    const members = ring.members.map((member) => ({ ...member, isCutOff }));
    return consequencesOf(THREE, factsOf(THREE, { ring: { ...ring, members } })).rows[0]?.after;
  };
  assert.deepEqual([describe(true), describe(false)], ['1 (0 now: n3 is cut off)', '1 (0 now: n3 is offline)']);
});

test('a change that is harmless by design is worse while a node is offline', () => {
  const draft = confOf([1, 1, 1, 2], 2);
  const running = confOf([2, 1, 1, 1], 2);
  assert.equal(evaluate('nodes', running, {}, draft).warning, null);
  const { after, before, trend, warning } = evaluate('nodes', running, { offline: [3, 4] }, draft);
  assert.deepEqual([before, after, trend], ['1 (0 now)', '1 (no quorum now: n3 and n4 are offline)', 'worse']);
  assert.equal(warning, 'The cluster would have no quorum, because n3 and n4 are offline.');
});

test('removing the offline node of four is better, and a new QDevice is not assumed to be down', () => {
  const { after, trend } = evaluate('nodes', nodes(4), { offline: [4] }, THREE);
  assert.deepEqual([after, trend], ['1', 'better']);
  assert.equal(
    evaluate('nodes', withDevice(nodes(2), 'q'), { isDeviceDown: true }, withDevice(nodes(2), 'other')).after,
    '1',
  );
});

test('the worst connected pair of nodes decides the link failures tolerated', () => {
  const cases = [
    [THREE, { links: [down(1, 3)] }, '1 (0 now: link 1 is down)'],
    [nodes(3, 3), { links: [down(1, 2), down(2, 3)] }, '2 (1 now: links 1 and 2 are down)'],
    [THREE, { links: [down(0, 3), down(1, 3)], offline: [3] }, '1'],
    [THREE, { links: [{ link: 1, peer: 3, state: 'untested' }] }, '1'],
  ] as const;
  for (const [running, faults, expected] of cases) {
    const { after, trend } = evaluate('links', running, faults);
    assert.deepEqual([after, trend], [expected, 'same']);
  }
});

test('removing or moving the only link that works is worse than touching the one that is down', () => {
  const faults = { links: [down(0, 2), down(0, 3)] };
  const without = (link: number): string => THREE.replaceAll(new RegExp(` *ring${link}_addr.*\\n`, 'g'), '');
  const moved = (link: number): string => THREE.replaceAll(`10.0.${link}.`, '10.9.9.');
  for (const draft of [without(1), moved(1)]) {
    const { trend, warning } = evaluate('links', THREE, faults, draft);
    assert.deepEqual([trend, warning], ['worse', 'Some nodes would have no working link, because link 0 is down.']);
  }
  assert.equal(evaluate('links', THREE, faults, without(0)).warning, 'The cluster would depend on one link.');
  const { after, trend } = evaluate('links', THREE, faults, moved(0));
  assert.deepEqual([after, trend], ['1, if link 0 connects', 'changed']);
});

test('a snapshot that only has new latencies gives the editor the same facts', () => {
  const [cluster = assert.fail()] = inventedSnapshot([{ name: 'prod', nodes: 3 }]).clusters;
  const members = cluster.members.map((member) => ({
    ...member,
    links: member.links.map((link) => ({ ...link, peers: link.peers.map((peer) => ({ ...peer, latencyUs: 12_345 })) })),
  }));
  assert.notDeepEqual(members, cluster.members);
  assert.notEqual(knownFactsOf(cluster).ring, undefined);
  assert.deepEqual(knownFactsOf({ ...cluster, members }), knownFactsOf(cluster));
});
