import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Votes } from '../../../agent/engine/bundled/votes.ts';
import { quorumSettingsOf, type QuorumKeys } from '../../../agent/core/quorum/quorum.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { evenVotes } from './quorum-cluster.ts';

/** The votes of node 2 after a view of all nodes, with its later log messages. */
function inWholeRing(nodes: number, keys: Partial<QuorumKeys> = {}): { votes: Votes; log: string[] } {
  const log: string[] = [];
  const settings = quorumSettingsOf(evenVotes(nodes), keys);
  const memory = { incomplete: false, highestExpected: 0 };
  const votes = new Votes(
    settings,
    { memory, persist: () => undefined },
    { now: () => 0, quorate: () => undefined, log: (severity, message) => log.push(`${severity}: ${message}`) },
  );
  const members = [...settings.votes.keys()];
  const ring = { representative: nodeId(1), sequence: 4 };
  const word = votes.view({ ring, members, from: [nodeId(2)], left: [] });
  assert.ok(word !== null);
  for (const member of members) votes.deliver(member, word, String);
  assert.ok(votes.status.quorate);
  log.length = 0;
  return { votes, log };
}

describe('the log of the votes', () => {
  test('an orderly stop is logged without advice', () => {
    for (const nodes of [2, 3, 4]) {
      const { votes, log } = inWholeRing(nodes, nodes === 2 ? { twoNode: true } : {});
      votes.leave();
      assert.deepEqual(log, ['notice: this node is leaving the membership'], `${nodes} nodes`);
    }
  });

  test('"pvecm expected 1" is suggested only with two_node', () => {
    const alone = {
      ring: { representative: nodeId(2), sequence: 8 },
      members: [nodeId(2)],
      from: [nodeId(2)],
      left: [],
    };
    const two = inWholeRing(2, { twoNode: true });
    two.votes.view(alone);
    assert.match(two.log.join(), /^warning: quorum is lost: the other node may be running alone.* "pvecm expected 1"$/);
    const four = inWholeRing(4);
    four.votes.view(alone);
    assert.deepEqual(four.log, ['warning: quorum is lost: this partition has 1 vote, but needs 3']);
  });
});
