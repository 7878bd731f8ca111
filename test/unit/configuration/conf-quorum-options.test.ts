/** The options that votequorum disables at its start (exec/votequorum.c) take no part in a prediction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyEdits,
  diagnose,
  fitVotes,
  model,
  parse,
  quorumWithout,
  withDevice,
} from '../../../agent/core/conf/index.ts';
import { withNodeVotes, withoutNode, withProposedNode } from '../../../agent/core/conf/node-edits.ts';
import { votingOf } from '../../../agent/core/conf/voting.ts';
import { confOf, withQuorum } from './sample-designs.ts';

const BOTH = { two_node: '1', auto_tie_breaker: '1' };
const READER = { dialect: 'corosync3', hasTree: false } as const;

for (const [name, votes, options, flags, survivors] of [
  ['the tie-breaker disables two_node', [1, 1], BOTH, ['AutoTieBreaker'], [1]],
  ['an odd cluster that does not wait loses both', [1, 1, 1], { ...BOTH, wait_for_all: '0' }, [], []],
  ['so do two nodes with an odd sum', [1, 2], { ...BOTH, wait_for_all: '0' }, [], [2]],
  ['an odd cluster loses the tie-breaker', [1, 1, 1], { auto_tie_breaker: '1' }, [], []],
  ['a tie-breaker without a node leaves two_node', [1, 1], { ...BOTH, auto_tie_breaker_node: 'n1' }, ['2Node'], [1, 2]],
  ['a node is no tie-breaker by itself', [1, 1], { auto_tie_breaker_node: '1' }, [], []],
] as const)
  test(name, () => {
    const text = withQuorum(confOf([...votes]), options);
    const ids = votes.map((_, index) => index + 1);
    assert.deepEqual(votingOf(model(parse(text)), READER).quorum.flags, flags);
    const isQuorateAlone = (id: number): boolean =>
      quorumWithout(
        text,
        ids.filter((other) => other !== id),
        READER,
      ).quorate;
    assert.deepEqual(ids.filter(isQuorateAlone), survivors);
  });

test('no finding warns of an option that is disabled', () => {
  const reasons = (text: string): string => JSON.stringify(diagnose(text, { hasTree: true }));
  assert.doesNotMatch(reasons(withQuorum(confOf([1, 1, 1]), BOTH)), /a single vote can be enough|tree-needs-majority/);
  const odd = withQuorum(withDevice(confOf([1, 1, 1]), 'qnetd'), { auto_tie_breaker: '1' });
  assert.doesNotMatch(reasons(odd), /device-excludes/);
});

test('a tie-breaker that is ignored beside a QDevice is removed before the votes become even', () => {
  const plain = withDevice(confOf([1, 1, 1]), 'qnetd');
  const odd = withQuorum(plain, { auto_tie_breaker: '1' });
  const { fix } = diagnose(odd).find(({ rule }) => rule === 'tie-breaker-off') ?? assert.fail();
  assert.equal(applyEdits(odd, fix?.edits ?? []), plain);
  const facts = { ...READER, running: null };
  const edited = [withProposedNode(odd, facts), withoutNode(odd, 0, facts), withNodeVotes(odd, 0, '2')];
  const joined = fitVotes(withQuorum(withDevice(confOf([1, 1, 1, 1]), 'qnetd'), { auto_tie_breaker: '1' }));
  for (const text of [joined, ...edited.map((made) => (made.ok ? made.value : assert.fail(made.error)))]) {
    assert.doesNotMatch(text, /auto_tie_breaker/);
    assert.doesNotMatch(JSON.stringify(diagnose(text)), /device-excludes/);
  }
});
