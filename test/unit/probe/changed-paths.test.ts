/** The loss of quorum that the network test of an apply predicts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KnownMember } from '../../../agent/core/conf/facts.ts';
import {
  dependsOnChangedPaths,
  evaluateLinkTest,
  type LinkChange,
  type PathKey,
} from '../../../agent/core/probe/changed-paths.ts';

interface Shape {
  readonly nodes?: number;
  /** The port of each link, before and after. */
  readonly before: readonly number[];
  readonly after: readonly number[];
  readonly quorum?: string;
  readonly offline?: number;
  /** Node 1 reports this link to node 3 as down. */
  readonly downLink?: number;
}

function createChange({ after, before, downLink, nodes = 3, offline, quorum = '' }: Shape): LinkChange {
  const ids = Array.from({ length: nodes }, (_, index) => index + 1);
  const format = (ports: readonly number[]): string => {
    const interfaces = ports.map((port, link) => `interface {\nlinknumber: ${link}\nmcastport: ${port}\n}\n`);
    const addressesOf = (id: number): string =>
      ports.map((_, link) => `ring${link}_addr: 10.0.${link}.${id}\n`).join('');
    const nodelist = ids.map((id) => `node {\nname: n${id}\nnodeid: ${id}\n${addressesOf(id)}}\n`);
    return `totem {\nversion: 2\ncluster_name: c\n${interfaces.join('')}}\nnodelist {\n${nodelist.join('')}}\nquorum {\nprovider: corosync_votequorum\n${quorum}\n}\n`;
  };
  const members = ids.map((nodeId): KnownMember => ({
    nodeId,
    name: `n${nodeId}`,
    votes: 1,
    state: nodeId === offline ? 'absent' : 'member',
    links: nodeId === 1 && downLink !== undefined ? [{ link: downLink, peers: [{ peer: 3, state: 'down' }] }] : [],
  }));
  const votes = { quorate: true, expectedVotes: nodes, totalVotes: nodes, quorum: 2, flags: [] };
  return {
    running: format(before),
    conf: format(after),
    ring: { members, quorum: votes, localNode: 1 },
    reader: { dialect: 'corosync3', hasTree: false },
  };
}

const NEW_PORT = { before: [5405], after: [6000] };
const ONE_OF_TWO = { before: [5405, 5406], after: [6000, 5406] };
const QDEVICE = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.9\nalgorithm: ffsplit\n}\n}';
const all = (): boolean => true;

const CASES: readonly (readonly [string, Shape, (path: PathKey) => boolean, RegExp | null])[] = [
  ['the only link is blocked', NEW_PORT, all, /the cluster would lose quorum/],
  ['one node takes no packets', NEW_PORT, ({ to }) => to === 3, /n3 would be cut off and lose quorum/],
  [
    'one direction of one pair is blocked',
    NEW_PORT,
    ({ from, to }) => from === 3 && to === 2,
    /n2 and n3 would have no working link/,
  ],
  [
    'the two nodes that are online lose each other',
    { ...NEW_PORT, offline: 3 },
    ({ to }) => to === 2,
    /the cluster would lose quorum/,
  ],
  ['both nodes of two_node keep quorum', { ...NEW_PORT, nodes: 2, quorum: 'two_node: 1' }, all, /would split/],
  ['a QDevice has to choose', { ...NEW_PORT, nodes: 2, quorum: QDEVICE }, all, /would split/],
  ['the link that stays is down', { ...ONE_OF_TWO, downLink: 1 }, all, /n1 and n3 would have no working link/],
  ['the working link is dropped', { before: [5405, 5406], after: [6000] }, all, /lose quorum/],
  ['nothing is blocked', NEW_PORT, () => false, null],
  ['only an offline node is unreachable', { ...NEW_PORT, offline: 3 }, ({ to }) => to === 3, null],
  ['another link stays', ONE_OF_TWO, all, null],
  ['one of two new ports is open', { before: [5405, 5406], after: [6000, 6001] }, ({ link }) => link === 0, null],
  ['an added link is blocked', { before: [5405], after: [5405, 5406] }, all, null],
];

for (const [name, shape, isBlocked, expected] of CASES)
  test(`a loss of quorum is ${expected === null ? 'not ' : ''}predicted when ${name}`, () => {
    const { quorumLoss } = evaluateLinkTest(createChange(shape), [], isBlocked);
    if (expected === null) assert.equal(quorumLoss, undefined);
    else assert.match(quorumLoss ?? '', expected);
  });

test('quorum depends on the changed paths only when no working link stays', () => {
  const shapes = [NEW_PORT, ONE_OF_TWO, { ...ONE_OF_TWO, downLink: 1 }, { before: [5405], after: [5405] }];
  assert.deepEqual(shapes.map(createChange).map(dependsOnChangedPaths), [true, false, true, false]);
});
