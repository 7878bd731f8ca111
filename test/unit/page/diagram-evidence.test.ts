/** The diagram draws only what the nodes report: the state of each path, the active link, and what runs where. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LINK_COLORS } from '../../../agent/core/conf/diagram/link-colors.ts';
import { known } from '../../../agent/core/health/observation/observation.ts';
import type { KnetLink } from '../../../agent/core/tool-output/read-cmap.ts';
import { findLinksInUse } from '../../../agent/core/read-host/observation/link-traffic.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { nodeFacts } from '../../../renderer/features/diagram/node-facts.ts';
import { listLiveLinks, listLiveNodes, listLivePorts } from '../../../renderer/features/topology/live-parts.ts';
import { brokenIn } from '../../../renderer/shared/words/member-links.ts';
import { findHealthyView, listRecordings, viewOfPhase } from '../../broken-states/recorded-views.ts';
import { wellCabled } from '../../e2e/invented-cabling.ts';
import { inventedSnapshot, type InventedCluster } from '../../e2e/invented-clusters.ts';

const invent = (cluster: Omit<InventedCluster, 'name'>): ClusterView =>
  inventedSnapshot([{ name: 'prod', cabling: wellCabled, ...cluster }]).clusters[0] ?? assert.fail();

function draw(cluster: ClusterView) {
  const broken = brokenIn(cluster);
  const nodes = listLiveNodes(
    cluster,
    nodeFacts(cluster, broken, () => null),
    [],
    null,
  );
  const links = listLiveLinks(cluster, [], broken, null);
  const ports = listLivePorts(cluster, nodes, links, null);
  const list = (...states: string[]): string[] =>
    ports.filter(({ state }) => states.includes(state)).map(({ link, place }) => `${place + 1}/${link}`);
  return { nodes, ports, list, roles: links.map(({ role }) => role) };
}

test('no line is live at a dead node, at a node that is alone, or while no node answers', () => {
  assert.deepEqual(draw(invent({ nodes: 4, off: [2, 4] })).list('active', 'up'), ['1/0', '1/1', '3/0', '3/1']);
  assert.deepEqual(draw(invent({ nodes: 3, apart: [3] })).list('active'), ['1/0', '2/0']);
  const silent = draw({ ...invent({ nodes: 3 }), reportedBy: null });
  assert.deepEqual([silent.list('active', 'up'), silent.roles], [[], ['unknown', 'unknown']]);
});

test('a node that has lost a link is the only one whose line is broken', () => {
  assert.deepEqual(draw(invent({ nodes: 5, brokenLink: [2] })).list('down', 'partial'), ['2/1']);
  // Between two nodes, nothing says at which end.
  assert.deepEqual(draw(invent({ nodes: 2, brokenLink: [2] })).list('partial'), ['1/1', '2/1']);
});

test('a broken path between two nodes marks both of them, also in a large cluster', () => {
  for (const nodes of [8, 32]) {
    const cluster = invent({ nodes, engine: 'totem', detour: { between: [2, 6], through: 1 } });
    assert.deepEqual(draw(cluster).list('down', 'partial'), ['2/0', '2/1', '6/0', '6/1']);
    assert.equal(draw(cluster).list('active', 'up').length, 2 * nodes - 4);
  }
});

test('the counters of knet overrule the priorities, and without either no link is called active', () => {
  const cluster = invent({ nodes: 3 });
  assert.deepEqual(draw(cluster).roles, ['active', 'standby']);
  assert.deepEqual(draw({ ...cluster, topology: { ...cluster.topology, linksInUse: [1] } }).roles, [
    'standby',
    'active',
  ]);
  assert.deepEqual(draw({ ...cluster, topology: { ...cluster.topology, policy: null } }).roles, ['up', 'up']);
});

test('two readings of the counters tell the active link only if nothing has changed between them', () => {
  const read = (sent: readonly number[], downs = 0) =>
    sent.map((dataSent, link) => ({ peer: 2, link, connected: true, downs, dataSent }) as KnetLink);
  const previous = {
    runningConf: known({ a: '1' }, 0),
    statistics: known({ links: read([10, 5]), ring: null, pauses: [], retransmits: [] }, 100),
  };
  assert.deepEqual(findLinksInUse(previous, { a: '1' }, read([10, 9]), 200), [1]);
  assert.equal(findLinksInUse(previous, { a: '1' }, read([12, 9], 1), 200), undefined);
  assert.equal(findLinksInUse(previous, { a: '2' }, read([12, 9]), 200), undefined);
  assert.equal(
    findLinksInUse({ ...previous, runningConf: known({ a: '1' }, 150) }, { a: '1' }, read([12, 9]), 200),
    undefined,
  );
});

test('a real Pacemaker cluster shows its DC, its promoted role and its active link', () => {
  const cluster = findHealthyView('pcs');
  const { nodes, stopped } = cluster.topology;
  assert.equal(nodes.filter(({ role }) => role === 'DC').length, 1);
  assert.equal(nodes.flatMap(({ resources }) => resources).filter(({ note }) => note === 'promoted').length, 1);
  assert.deepEqual(stopped, []);
  assert.equal(draw(cluster).roles[0], 'active');
});

test('in every recorded broken state, only an online node has a live line', () => {
  let idle = 0;
  for (const { broken, description } of [...listRecordings('pcs'), ...listRecordings('proxmox')]) {
    const cluster = broken && viewOfPhase({ ...broken, frames: broken.frames.slice(-1) });
    if (!cluster) continue;
    const { nodes, ports } = draw(cluster);
    for (const { place, state } of ports) {
      if (state === 'idle') idle += 1;
      else if (state !== 'missing') assert.equal(nodes[place]?.status, 'online', description);
    }
  }
  assert.ok(idle > 50);
});

test('a link has the same color in the app and in an export', () => {
  const css = readFileSync(join(import.meta.dirname, '../../../renderer/shared/design/tokens.css'), 'utf8');
  const read = (name: string): string =>
    (new RegExp(`${name}: (.*);`).exec(css)?.[1] ?? '').replace(/^var\((.*)\)$/, (_, other: string) => read(other));
  assert.deepEqual(
    LINK_COLORS.map((_, link) => read(`--link-${link}`)),
    LINK_COLORS.map(([light, dark]) => `light-dark(${light}, ${dark})`),
  );
});

test('no link is green, amber or red, because those colors mean health', () => {
  for (const color of LINK_COLORS.flat()) {
    const [red = 0, green = 0, blue = 0] = Buffer.from(color.slice(1), 'hex');
    assert.ok(blue > red && blue > green, color);
  }
});
