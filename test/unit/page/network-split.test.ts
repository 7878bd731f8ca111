/** Tests the simulation of a network split. The cases marked "measured" ran on Corosync 3.1.7 with corosync-qnetd 3.0.3, in network namespaces. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import type { Reader } from '../../../agent/core/conf/voting.ts';
import { draftRing } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import { describeSplit } from '../../../renderer/features/configuration/canvas/split-verdict.ts';
import { splitNetwork, votesWithout } from '../../../renderer/features/configuration/canvas/what-if.ts';

const COROSYNC: Reader = { dialect: 'corosync3', hasTree: false };
const AGENT: Reader = { dialect: 'corosync3', hasTree: true };
const BUNDLED: Reader = { dialect: 'bundled', hasTree: true };

function createConf(votes: readonly number[], quorum = ''): string {
  const nodes = votes.map((count, index) => ({
    nodeId: index + 1,
    name: `n${index + 1}`,
    votes: count,
    addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${index + 1}` })),
  }));
  const text = newConf({ clusterName: 'c', transport: 'knet', secauth: 'on', nodes });
  return text.replace(/^quorum \{[^}]*\}/m, `quorum {\nprovider: corosync_votequorum\n${quorum}\n}`);
}

const device = (algorithm: string, net = '', votes = algorithm === 'ffsplit' ? 'votes: 1' : ''): string =>
  `device {\nmodel: net\n${votes}\nnet {\nhost: qnetd\nalgorithm: ${algorithm}\n${net}\n}\n}`;

/** `sides`: node ids, such as `12|34`. A side with `!` does not reach the QDevice. */
function split(text: string, sides: string, reader = COROSYNC) {
  const ring = draftRing(text, text);
  const groups = sides.split('|').map((side) => ({
    keys: (side.match(/\d/g) ?? []).map((id) => `node ${Number(id) - 1}`),
    reachesDevice: !side.includes('!'),
  }));
  const outcome = splitNetwork(ring, reader, groups);
  const verdict = describeSplit(ring, outcome);
  const votes = outcome.partitions.map((partition) => partition.votes).join(':');
  return { ...verdict, summary: `${verdict.text}, ${votes} of ${outcome.expectedVotes}` };
}

const FOUR = [1, 1, 1, 1];
const HIGHEST = 'auto_tie_breaker: 1\nauto_tie_breaker_node: highest';

for (const [name, text, sides, expected] of [
  ['a majority', createConf([1, 1, 1]), '1|23', 'Side B keeps quorum, 1:2 of 3'],
  ['equal halves', createConf(FOUR), '12|34', 'Neither side has quorum, 2:2 of 4'],
  ['weighted votes', createConf([3, 1, 1]), '1|23', 'Side A keeps quorum, 3:2 of 5'],
  ['a higher expected_votes', createConf([1, 1, 1], 'expected_votes: 5'), '12|3', 'Neither side has quorum, 2:1 of 5'],
  ['two_node, measured', createConf([1, 1], 'two_node: 1'), '1|2', 'Split brain: both sides have quorum, 1:1 of 2'],
  [
    'auto_tie_breaker overrides two_node',
    createConf([1, 1], `two_node: 1\n${HIGHEST}`),
    '1|2',
    'Side B keeps quorum, 1:1 of 2',
  ],
  ['auto_tie_breaker highest, measured', createConf(FOUR, HIGHEST), '12|34', 'Side B keeps quorum, 2:2 of 4'],
  [
    'auto_tie_breaker with weights, measured',
    createConf([2, 1, 1], 'auto_tie_breaker: 1'),
    '1|23',
    'Side A keeps quorum, 2:2 of 4',
  ],
  ['the tie-breaker node is offline', createConf(FOUR, 'auto_tie_breaker: 1'), '23|4', 'Side A keeps quorum, 2:1 of 4'],
  ['ffsplit', createConf(FOUR, device('ffsplit')), '34|12', 'Side B keeps quorum, 2:3 of 5'],
  [
    'ffsplit with a node id, measured',
    createConf(FOUR, device('ffsplit', 'tie_breaker: 3')),
    '12|34',
    'Side B keeps quorum, 2:3 of 5',
  ],
  [
    'ffsplit reached by one half, measured',
    createConf([1, 1], device('ffsplit')),
    '1!|2',
    'Side B keeps quorum, 1:2 of 3',
  ],
  ['ffsplit reached by a minority', createConf(FOUR, device('ffsplit')), '123!|4', 'Side A keeps quorum, 3:1 of 5'],
  ['ffsplit reached by nobody', createConf([1, 1], device('ffsplit')), '1!|2!', 'Neither side has quorum, 1:1 of 3'],
  [
    'ffsplit refuses weights, measured',
    createConf([3, 1, 1, 1], device('ffsplit')),
    '1|234',
    'Neither side has quorum, 3:3 of 7',
  ],
  [
    'lms highest, measured',
    createConf(FOUR, device('lms', 'tie_breaker: highest')),
    '12|34',
    'Side B keeps quorum, 2:5 of 7',
  ],
  [
    'lms with a node id, measured',
    createConf(FOUR, device('lms', 'tie_breaker: 3')),
    '12|34',
    'Only n3 keeps quorum, 2:5 of 7',
  ],
  [
    'lms counts nodes, measured',
    createConf([3, 1, 1, 1], device('lms', '', 'votes: 3')),
    '1|234',
    'Side B keeps quorum, 3:6 of 9',
  ],
  [
    'lms reached by a minority, measured',
    createConf([1, 1, 1], device('lms')),
    '12!|3',
    'Side B keeps quorum, 2:3 of 5',
  ],
  [
    'no provider',
    createConf([1, 1, 1]).replace('provider: corosync_votequorum', ''),
    '12|3',
    'Split brain: both sides have quorum, 2:1 of 3',
  ],
  ['an empty side', createConf([1, 1, 1]), '123|', 'The network is not split, 3:0 of 3'],
] as const)
  test(`network split: ${name}`, () => assert.equal(split(text, sides).summary, expected));

test('the reason names the rule that decides', () => {
  assert.match(
    split(createConf(FOUR, device('ffsplit', 'tie_breaker: highest')), '12|34').reason,
    /the tie_breaker node, n4/,
  );
  assert.match(split(createConf(FOUR, HIGHEST), '12|34').reason, /auto_tie_breaker node \(highest\)/);
  assert.match(split(createConf([1, 1], device('ffsplit')), '1!|2').reason, /only side that can reach/);
  const heuristics = device('ffsplit', '', 'votes: 1\nheuristics {\nmode: on\nexec_ping: /bin/true\n}');
  assert.match(split(createConf([1, 1], heuristics), '1|2').reason, /if the heuristics fail on one side/);
});

test('with our agent and two_node, only the lower node id can write', () => {
  const pair = createConf([1, 1], 'two_node: 1');
  const onCorosync = split(pair, '2|1', AGENT);
  assert.match(`${onCorosync.text} ${onCorosync.reason}`, /^Split brain.*writes only on side B/);
  assert.equal(onCorosync.sides[0]?.text, 'Read-only');
  assert.equal(split(pair, '2|1', BUNDLED).text, 'Side B keeps quorum');
});

test('the QDevice of the bundled engine votes for one half, which cannot be predicted', () => {
  const pair = createConf([1, 1], device('ffsplit'));
  assert.equal(split(pair, '1|2', BUNDLED).text, 'One side keeps quorum');
  assert.equal(split(pair, '1!|2', BUNDLED).text, 'Side B keeps quorum');
});

test('failures follow the same rules: lost links cause split brain, and ffsplit ignores a minority', () => {
  const fail = (text: string, ...keys: string[]) => votesWithout(draftRing(text, text), COROSYNC, keys);
  const pair = createConf([1, 1], 'two_node: 1');
  assert.equal(fail(createConf(FOUR, device('ffsplit', '', ''))).deviceVotes, 0);
  assert.equal(fail(pair, 'link 0').isSplitBrain, false);
  assert.equal(fail(pair, 'link 0', 'link 1').isSplitBrain, true);
  assert.equal(fail(createConf(FOUR, device('ffsplit')), 'node 0', 'node 1', 'node 2').totalVotes, 1);
});

test('a link that is down already does not take over', () => {
  const text = createConf([1, 1]);
  const broken = [{ nodes: [0, 1], links: [1] }] as const;
  assert.equal(votesWithout(draftRing(text, text), COROSYNC, ['link 0'], broken).quorate, false);
});
