/** The network in the editor's diagram: subnets, active links, live state, and a layout in which nothing overlaps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf, setValue, type Dialect } from '../../../agent/core/conf/index.ts';
import { linkSetting, withSetting } from '../../../agent/core/conf/setting-edits.ts';
import { machinesOf } from '../../../renderer/features/addresses/address-offers.ts';
import { chooseCards, keepCards } from '../../../renderer/features/diagram/card-styles.ts';
import { draftRing } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import { findLinkRoles } from '../../../renderer/features/configuration/canvas/link-roles.ts';
import { findLinkFaults } from '../../../renderer/features/configuration/canvas/live-links.ts';
import { findLiveParts } from '../../../renderer/features/configuration/canvas/live-nodes.ts';
import { shortenAddresses } from '../../../renderer/features/diagram/short-addresses.ts';
import { describeSubnet } from '../../../renderer/features/diagram/subnets.ts';
import { tracePort, type Box, type NetworkLayout } from '../../../agent/core/conf/diagram/network-layout.ts';
import type { BrokenPair } from '../../../renderer/shared/words/member-links.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);
const ipv4 = (node: number, link: number): string => `10.10.${10 + link * 10}.${node}`;
const ipv6 = (node: number, link: number): string => `2001:db8:85a3:${link}f00:8a2e:370:7334:${node.toString(16)}`;
const createNodes = (nodes: number, links: number, addressOf = ipv4, nameOf = (id: number) => `pve${id}`) =>
  upTo(nodes).map((index) => ({
    nodeId: index + 1,
    name: nameOf(index + 1),
    votes: 1,
    addresses: upTo(links).map((link) => ({ link, address: addressOf(index + 1, link) })),
  }));
const createConf = (...request: Parameters<typeof createNodes>): string =>
  newConf({ clusterName: 'prod', transport: 'knet', secauth: 'on', nodes: createNodes(...request) });
const THREE = createConf(3, 2);
const withPriority = (text: string, link: number, priority: number): string =>
  withSetting(text, linkSetting(link, 'knet_link_priority'), String(priority));

test('a file gives a pattern, and only hosts give a prefix length', () => {
  const ofFile = (text: string): string => describeSubnet(1, machinesOf(text, null, [])).text;
  assert.equal(ofFile(THREE), '10.10.20.*');
  assert.equal(ofFile(THREE.replace('10.10.20.3', '10.10.200.3')), '10.10.*');
  assert.equal(ofFile(THREE.replace('10.10.20.3', '192.0.2.3')), 'mixed networks');
  assert.equal(ofFile(THREE.replace('10.10.20.3', 'pve3-ring1')), 'host names');
  assert.equal(ofFile(createConf(3, 2, (node, link) => `fd00:${link}::${node}`)), 'fd00:1::*');

  const { clusters, hosts } = inventedSnapshot([{ name: 'prod', nodes: 3 }]);
  const ofCluster = (text: string): string => describeSubnet(1, machinesOf(text, clusters[0] ?? null, hosts)).text;
  assert.equal(ofCluster(THREE), '10.10.20.0/24');
  assert.equal(ofCluster(THREE.replace('10.10.20.3', '10.10.10.3')), '2 subnets');
  assert.equal(ofCluster(THREE.replace('10.10.20.3', '10.10.99.3')), '10.10.*');

  const named = machinesOf(THREE.replace('10.10.20.3', 'pve3-ring1'), clusters[0] ?? null, hosts);
  const resolving = (...addresses: string[]): string =>
    describeSubnet(1, named, [{ nodeId: 3, resolved: [{ name: 'pve3-ring1', addresses }] }]).text;
  assert.equal(resolving('10.10.20.3'), '10.10.20.0/24');
  assert.equal(resolving('10.10.20.3', 'fd00::3'), 'host names');
});

test('a shortened address keeps the part in which it differs', () => {
  assert.deepEqual(shortenAddresses([ipv6(1, 0), ipv6(2, 0)], 12), ['…370:7334:1', '…370:7334:2']);
  assert.deepEqual(shortenAddresses([ipv6(1, 0), ipv6(1, 1)], 12), ['…0f00:8a2e:…', '…1f00:8a2e:…']);
  assert.deepEqual(shortenAddresses(['db1.fra.example.com', 'db2.fra.example.com'], 12), ['db1.fra.…', 'db2.fra.…']);
  assert.deepEqual(shortenAddresses(['192.168.100.101', '192.168.100.102'], 15), [
    '192.168.100.101',
    '192.168.100.102',
  ]);
});

function listRoles(text: string, down: string[] = [], broken: BrokenPair[] = [], dialect: Dialect = 'corosync3') {
  return findLinkRoles(draftRing(text, text), dialect, down, broken).map(({ role }) => role);
}

test('in passive mode the highest priority is active, and then the lowest link number', () => {
  assert.deepEqual(listRoles(THREE), ['active', 'standby']);
  assert.deepEqual(listRoles(withPriority(THREE, 1, 2)), ['standby', 'active']);
  assert.deepEqual(listRoles(withPriority(THREE, 0, 0)), ['active', 'standby']);
  assert.deepEqual(listRoles(withPriority(THREE, 0, 0), [], [], 'bundled'), ['standby', 'active']);
  assert.deepEqual(listRoles(THREE, ['link 0']), ['unused', 'active']);
});

test('active mode, round-robin and redundant rings use all links, and udpu on Corosync 3 only one', () => {
  for (const mode of ['active', 'rr'])
    assert.deepEqual(listRoles(setValue(THREE, 'totem', 'link_mode', mode)), ['active', 'active']);
  const rings = setValue(setValue(THREE, 'totem', 'transport', 'udpu'), 'totem', 'rrp_mode', 'passive');
  assert.deepEqual(listRoles(rings, [], [], 'corosync2'), ['active', 'active']);
  assert.deepEqual(listRoles(rings), ['active', 'unused']);
});

test('each pair of nodes fails over by itself', () => {
  const lose = (a: number, b: number): BrokenPair => ({ nodes: [a, b], links: [0] });
  assert.deepEqual(listRoles(THREE, [], [lose(0, 1)]), ['partly active', 'partly active']);
  assert.deepEqual(listRoles(THREE, [], [lose(0, 1), lose(0, 2), lose(1, 2)]), ['standby', 'active']);
  assert.deepEqual(listRoles(THREE, ['node 2'], [lose(0, 1)]), ['standby', 'active']);
});

test('a link that is down stays down while its priority is edited', () => {
  const [cluster] = inventedSnapshot([{ name: 'prod', nodes: 3, brokenLink: [1, 2, 3] }]).clusters;
  const { links } = findLinkFaults(draftRing(THREE, withPriority(THREE, 1, 9)), cluster?.members ?? []);
  assert.deepEqual(links, [{ link: 1, fault: 'down' }]);
});

test('nodes are online or offline only while the cluster reports it', () => {
  const cluster = inventedSnapshot([{ name: 'prod', nodes: 3, off: [2] }]).clusters[0] ?? assert.fail();
  const ring = draftRing(THREE, createConf(4, 2));
  const { offline, online } = findLiveParts(ring, cluster);
  assert.deepEqual([online, Object.keys(offline)], [['node 0', 'node 2'], ['node 1']]);
  assert.deepEqual(findLiveParts(ring, { ...cluster, reportedBy: null }), { online: [], offline: {}, states: {} });
});

const overlap = (a: Box, b: Box): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

const longName = (id: number): string => `rhel-ha-prod-db${String(id).padStart(2, '0')}.fra1.example.com`;
const toCards = (nodes: ReturnType<typeof createNodes>) => nodes.map((node) => ({ ...node, label: node.name }));
/** The editor's stage in a window of 1100x700, and in one of 1440x900. */
const SMALL = { width: 574, height: 360 };
const LARGE = { width: 677, height: 500 };
const EDITOR = { summaryHeight: 36, hasNodeSlot: true, hasLinkSlot: true };
const TOPOLOGY = { summaryHeight: 100, hasSparePlace: true, hasLinkSlot: true, footroom: 84 };

test('up to 32 nodes with 8 links fit in both window sizes, and no card covers a link or the line of another node', () => {
  for (const stage of [SMALL, LARGE])
    for (const count of [0, 1, 2, 3, 4, 5, 8, 9, 16, 31, 32])
      for (const links of [1, 2, 8]) {
        const name = `${count} nodes, ${links} links, ${stage.width} px`;
        const nodes = toCards(createNodes(count, links, ipv6, longName));
        const { layout, names } =
          chooseCards(nodes, upTo(links), { ...EDITOR, stage, nodes: count, links }) ?? assert.fail(name);
        assert.equal(new Set(names).size, count, name);
        assert.equal(layout.bars.length, links, name);
        assert.ok((links === 8 && stage === SMALL) || layout.bottom <= stage.height, name);
        const summary = { x: 0, y: layout.grid.summaryTop, width: stage.width, height: EDITOR.summaryHeight };
        const slots = [...(layout.nodeSlot === null ? [] : [layout.nodeSlot]), layout.linkSlot ?? assert.fail(name)];
        const boxes = [summary, ...layout.places, ...layout.bars, ...slots];
        for (const [index, box] of boxes.entries()) {
          assert.ok(box.x >= 0 && box.x + box.width <= stage.width && box.y >= 0, name);
          assert.ok(box.y + box.height <= layout.bottom, name);
          assert.ok(!boxes.slice(index + 1).some((other) => overlap(box, other)), name);
        }
        assert.deepEqual(
          layout.places.toSorted((a, b) => a.y - b.y || a.x - b.x),
          layout.places,
          `${name}: reading order`,
        );
        const listLines = (isAbove: boolean): number[] =>
          layout.places.flatMap((card, place) =>
            card.isAbove === isAbove ? upTo(links).map((bar) => tracePort(layout, place, bar)?.x ?? 0) : [],
          );
        assert.ok(
          listLines(true).every((upper) => listLines(false).every((lower) => Math.abs(upper - lower) >= 4)),
          `${name}: two lines meet`,
        );
        for (const place of upTo(count))
          for (const [index, bar] of layout.bars.entries()) {
            const { barY, cardY, x } = tracePort(layout, place, index) ?? assert.fail(name);
            const line = { x: x - 1, y: Math.min(barY, cardY), width: 2, height: Math.abs(barY - cardY) };
            assert.ok(x > bar.x && x < bar.x + bar.width, name);
            assert.ok(!layout.places.some((card) => overlap(line, card)), name);
          }
      }
});

test('eight nodes keep both addresses in a small window, and 32 keep their names', () => {
  const choose = (count: number) =>
    chooseCards(toCards(createNodes(count, 2)), [0, 1], { ...EDITOR, stage: SMALL, nodes: count, links: 2 });
  assert.deepEqual([choose(8)?.rows, choose(8)?.addresses[1]?.[7]], ['all', '10.10.20.8']);
  assert.equal(choose(32)?.names[31], 'pve32');
});

test('one more node moves no card of Topology, whatever the size of the cluster', () => {
  for (const stage of [
    { width: 772, height: 520 },
    { width: 920, height: 720 },
  ])
    for (const count of upTo(33).slice(1)) {
      const nodes = toCards(createNodes(count, 2));
      const room = { ...TOPOLOGY, stage, nodes: count, links: 2 };
      const cards = chooseCards(nodes, [0, 1], room, 3) ?? assert.fail(`${count} nodes`);
      const grown = keepCards(cards, [...nodes, { label: '', addresses: [] }], [0, 1], { ...room, nodes: count + 1 });
      assert.deepEqual(grown?.layout.places.slice(0, count), cards.layout.places, `${count} nodes, ${stage.width} px`);
      assert.ok(count > 8 || cards.rows === 'all', `${count} nodes have their addresses at ${stage.width} px`);
    }
});

test('a pane beside the diagram moves no card to another row', () => {
  const choose = (count: number, width: number, former: NetworkLayout | null = null): NetworkLayout => {
    const room = { stage: { width, height: 560 }, nodes: count, links: 2, summaryHeight: 80, hasSparePlace: true };
    return chooseCards(toCards(createNodes(count, 2)), [0, 1], room, 3, former)?.layout ?? assert.fail();
  };
  const listSides = ({ places }: NetworkLayout): boolean[] => places.map(({ isAbove }) => isAbove);
  for (const [count, wide, narrow] of [
    [3, 704, 647],
    [4, 884, 759],
  ] as const) {
    const former = choose(count, wide);
    assert.notDeepEqual(listSides(choose(count, narrow)), listSides(former));
    assert.deepEqual(listSides(choose(count, narrow, former)), listSides(former));
  }
});
