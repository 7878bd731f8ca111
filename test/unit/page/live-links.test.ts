/** Links that are down, on Topology and in the editor's diagram. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { draftRing } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import { findLinkFaults } from '../../../renderer/features/configuration/canvas/live-links.ts';
import { describeLinkFault } from '../../../renderer/shared/words/member-links.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const membersOf = (nodes: number, brokenLink: number[]) =>
  inventedSnapshot([{ name: 'prod', nodes, brokenLink }]).clusters[0]?.members ?? assert.fail();

test('a link is down when it connects no pair, also in a cluster whose links are summarized', () => {
  for (const nodes of [3, 12]) {
    const faults = [[], [2], range(nodes)].map((broken) => describeLinkFault(membersOf(nodes, broken), 1));
    assert.deepEqual(faults, [null, 'partly down', 'down']);
  }
  assert.equal(describeLinkFault(membersOf(3, range(3)), 0), null);
});

test('the diagram has the faults of the links that the draft leaves unchanged', () => {
  const nodes = range(3).map((nodeId) => ({
    name: `pve${nodeId}`,
    nodeId,
    votes: 1,
    addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${nodeId}` })),
  }));
  const running = newConf({ clusterName: 'prod', transport: 'knet', nodes, secauth: 'on' });
  assert.deepEqual(findLinkFaults(draftRing(running, running), membersOf(3, [3])), {
    pairs: [
      { nodes: [0, 2], links: [1] },
      { nodes: [1, 2], links: [1] },
    ],
    links: [{ link: 1, fault: 'partly down' }],
  });
  const moved = draftRing(running, running.replace('10.0.1.3', '10.0.1.33'));
  assert.deepEqual(findLinkFaults(moved, membersOf(3, [3])), { pairs: [], links: [] });
});
