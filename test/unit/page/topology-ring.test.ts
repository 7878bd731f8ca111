/** The partitions on the topology, and simulated failures, which count like real ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterView } from '../../../electron/host/api.ts';
import { partsOf } from '../../../renderer/features/topology/islands.ts';
import { nodeFacts } from '../../../renderer/features/diagram/node-facts.ts';
import { brokenIn } from '../../../renderer/shared/words/member-links.ts';
import { outcomeOf, survivals } from '../../../renderer/features/topology/outcome.ts';
import { inventedSnapshot, type InventedCluster } from '../../e2e/invented-clusters.ts';

function shown(cluster: Omit<InventedCluster, 'name'>): ClusterView {
  const [view] = inventedSnapshot([{ name: 'prod', ...cluster }]).clusters;
  assert.ok(view !== undefined);
  return view;
}

test('each part of a divided cluster has its votes and its quorum', () => {
  const parts = partsOf(shown({ nodes: 5, apart: [4, 5] }));
  assert.deepEqual(
    parts.map(({ nodeIds, votes, quorate }) => ({ nodeIds, votes, quorate })),
    [
      { nodeIds: [1, 2, 3], votes: 3, quorate: true },
      { nodeIds: [4, 5], votes: 2, quorate: false },
    ],
  );
});

test('a card names the peer when a link is down towards some nodes only', () => {
  const briefsOf = (cluster: ClusterView): string[] =>
    nodeFacts(cluster, brokenIn(cluster), () => null).map(({ brief }) => brief);
  assert.deepEqual(briefsOf(shown({ nodes: 4, detour: { between: [2, 4], through: 1 } })), [
    'Online',
    'Links 0 and 1 to pve4 are down.',
    'Online',
    'Links 0 and 1 to pve2 are down.',
  ]);
  assert.equal(briefsOf(shown({ nodes: 3, brokenLink: [1, 2] })).at(-1), 'Link 1 to 2 nodes is down.');
  assert.deepEqual(briefsOf(shown({ nodes: 4, brokenLink: [4] })), ['Online', 'Online', 'Online', 'Link 1 is down.']);
});

test('nodes and links that fail in thought: votes, quorum, and what stops', () => {
  const cluster = shown({ nodes: 4 });
  const one = outcomeOf(cluster, { nodeIds: [1], link: null, parts: [] });
  assert.deepEqual([one.votes, one.quorate], [3, true]);
  const two = outcomeOf(cluster, { nodeIds: [1, 2], link: null, parts: [] });
  assert.deepEqual([two.votes, two.quorate, two.stops.length], [2, false, 1]);
  assert.equal(outcomeOf(cluster, { nodeIds: [], link: 0, parts: [] }).quorate, true);
  // The other link of node 4 is down already.
  const weakened = shown({ nodes: 4, brokenLink: [4] });
  const cut = outcomeOf(weakened, { nodeIds: [], link: 0, parts: [] });
  assert.deepEqual([cut.votes, cut.quorate], [3, true]);
  // The others keep quorum, but a node would be isolated.
  assert.deepEqual(survivals(weakened, brokenIn(weakened)).slice(1), [
    { text: 'Link 0', answer: 'no' },
    { text: 'Link 1', answer: 'down now' },
  ]);
});

test('a second link over the same interface is no redundancy', () => {
  const cluster = shown({ nodes: 4 });
  const on = (names: readonly string[]): ClusterView => ({
    ...cluster,
    members: cluster.members.map((member) => ({
      ...member,
      addresses: member.addresses.map((one, at) => ({ ...one, interface: names[at] ?? '' })),
    })),
  });
  assert.equal(outcomeOf(on(['eth0', 'eth1']), { nodeIds: [], link: 0, parts: [] }).quorate, true);
  assert.equal(outcomeOf(on(['eth0', 'eth0']), { nodeIds: [], link: 0, parts: [] }).quorate, false);
});

test('a partial capture promises only quorum, and says nothing of its links', () => {
  const cluster = shown({ nodes: 3 });
  const rows = survivals({ ...cluster, facts: { ...cluster.facts, isPartial: true } }, []);
  assert.deepEqual(
    rows.map(({ answer, text }) => `${text}: ${answer}`),
    ['Any one node: quorum only'],
  );
});
