/** The physical path under the links: its findings, the failures that it tolerates, and its drawing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCabling } from '../../../agent/core/read-host/observation/read-cabling.ts';
import { findCablingFaults } from '../../../agent/core/health/faults/cabling.ts';
import type { Cabling } from '../../../agent/core/health/topology/cabling.ts';
import { layOutCabling } from '../../../renderer/features/topology/cabling-layout.ts';
import { NO_FAILURE, outcomeOf, survivals } from '../../../renderer/features/topology/outcome.ts';
import { bond, cablingOf, nic, routedMesh, vlan, wellCabled } from '../../e2e/invented-cabling.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const viewOf = (cabling: (node: number) => Cabling, nodes = 3) =>
  inventedSnapshot([{ name: 'prod', nodes, cabling }]).clusters[0] ?? assert.fail();
const listFindings = (...request: Parameters<typeof viewOf>): string[] =>
  viewOf(...request).findings.map(({ id, nodes }) => `${id} ${nodes.join()}`);
const listTolerance = (cabling: (node: number) => Cabling): string[] =>
  survivals(viewOf(cabling), [])
    .slice(3)
    .map(({ answer, text }) => `${text}: ${answer}`);

const separate = (node: number): Cabling => cablingOf(node, nic('eno1', 'a'), nic('eno2', 'b'));
const oneSwitch = (node: number): Cabling => cablingOf(node, nic('eno1', 'a'), nic('eno2', 'a'));
const oneNic = (node: number): Cabling => cablingOf(node, vlan(10, nic('eno1', null)), vlan(20, nic('eno1', null)));
const withoutLldp = (node: number): Cabling => cablingOf(node, nic('eno1', null), nic('eno2', null));

test('good or unknown cabling gives no finding', () => {
  for (const cabling of [separate, wellCabled, withoutLldp]) assert.deepEqual(listFindings(cabling), []);
});

test('two links on one switch or one NIC are not redundant, and an unknown switch is not tolerated', () => {
  assert.deepEqual(listFindings(oneSwitch), ['shared-switch pve1,pve2,pve3']);
  assert.deepEqual(listTolerance(wellCabled), ['Any one NIC: yes', 'Any one switch: yes']);
  assert.deepEqual(listTolerance(oneSwitch), ['Any one NIC: yes', 'Any one switch: no']);
  assert.deepEqual(listTolerance(oneNic), ['Any one NIC: no', 'Any one switch: unknown']);
  assert.deepEqual(listTolerance(withoutLldp), ['Any one NIC: yes', 'Any one switch: unknown']);
});

test('direct cables between two nodes are no switch', () => {
  const direct = (node: number): Cabling => {
    const neighbor = { id: `chassis ${3 - node}`, name: `pve${3 - node}.example.org`, port: 'eno1' };
    return cablingOf(node, nic('eno1', null, 1, { neighbor }), nic('eno2', null, 1, { neighbor }));
  };
  assert.deepEqual(
    listFindings(direct, 2).filter((found) => found.includes('switch')),
    [],
  );
});

test('a routed full mesh shows the NIC to each node, and neither replaces the other', () => {
  const cluster = viewOf(routedMesh);
  const { boxes, ports } = layOutCabling(cluster);
  const ofFirst = boxes
    .filter(({ key }) => key.startsWith('nic 1 '))
    .map(({ links, name }) => `${name} ${links.join()}`);
  assert.deepEqual(ofFirst.toSorted(), ['eno1 1', 'ens18 + ens19 0', 'ens18 0', 'ens19 0']);
  assert.deepEqual(
    ports.slice(0, 2).map(({ label }) => label),
    ['direct to pve2', 'direct to pve3'],
  );
  const { cutOff } = outcomeOf(cluster, { ...NO_FAILURE, link: 1, parts: ['nic 1 ens19'] });
  assert.deepEqual(cutOff, [1]);
});

test('an address that a cloud leases to a NIC cannot change', () => {
  const listed = JSON.stringify([
    { ifname: 'eth0', addr_info: [{ local: '10.0.0.5', scope: 'global', dynamic: true }] },
  ]);
  const isDynamic = (sign: string) => readCabling(`${listed}\n#speed\n${sign}#lldp\n#route\n`).addresses[0]?.isDynamic;
  assert.deepEqual([isDynamic(''), isDynamic('in a cloud\n')], [true, false]);
});

test('swapped cables name the odd node, and the loss of one switch cuts it off', () => {
  const swapped = (node: number): Cabling =>
    node === 2 ? cablingOf(node, nic('eno1', 'b'), nic('eno2', 'a')) : separate(node);
  assert.deepEqual(listFindings(swapped), ['swapped-cables pve2']);
  assert.deepEqual(listFindings(swapped, 2), ['swapped-cables pve1,pve2']);
  assert.deepEqual(outcomeOf(viewOf(swapped), { ...NO_FAILURE, parts: ['switch a'] }).cutOff, [2]);
});

test('a bond fails only with its last working member', () => {
  const cutOff = (...parts: string[]) => outcomeOf(viewOf(wellCabled), { ...NO_FAILURE, parts }).cutOff;
  assert.deepEqual(cutOff('nic 1 eno1', 'nic 1 ens1f0'), []);
  assert.deepEqual(cutOff('switch tor-a', 'nic 1 ens1f0'), [1]);
});

test('the mode, the LACP rate and the members of a bond are checked, and so is a leased address', () => {
  const members = [nic('eno2', 'a'), nic('eno3', 'b')];
  const onFirst = (faulty: Cabling) => listFindings((node) => (node === 1 ? faulty : withoutLldp(node)));
  const withBond = (...request: Parameters<typeof bond>) => onFirst(cablingOf(1, nic('eno1', null), bond(...request)));
  for (const mode of ['rr', 'xor', 'tlb', 'alb'])
    assert.deepEqual(withBond(`balance-${mode}`, members), ['bond-mode pve1']);
  assert.deepEqual(withBond('802.3ad', members, 'slow'), ['bond-lacp-slow pve1']);
  assert.deepEqual(withBond('802.3ad', members, 'fast'), []);
  assert.deepEqual(withBond('active-backup', members.slice(1)), ['bond-members pve1']);
  assert.deepEqual(withBond('active-backup', [nic('eno2', 'a'), nic('eno3', 'b', 1, { hasCarrier: false })]), [
    'bond-members pve1',
  ]);
  const { addresses, ...rest } = withoutLldp(1);
  assert.deepEqual(onFirst({ ...rest, addresses: addresses.map((own) => ({ ...own, isDynamic: true })) }), [
    'address-dynamic pve1',
  ]);
});

test('a bond is no second link, and the QDevice should not be reached through a link', () => {
  const device = bond('active-backup', [nic('eno1', null), nic('eno2', null)]);
  const node = {
    nodeId: 1,
    name: 'pve1',
    linkCount: 1,
    hasLldp: false,
    links: [{ link: 0, isDynamic: false, device }],
  };
  const listIds = (route: typeof device) =>
    findCablingFaults([{ ...node, qdevice: { gateway: null, device: route } }]).map(({ id }) => id);
  assert.deepEqual(listIds(nic('eno3', null)), ['bond-only-link']);
  assert.deepEqual(listIds(vlan(5, device)), ['bond-only-link', 'qdevice-route']);
});

test('a shared device is drawn once, a node without a report is drawn as unknown, and no boxes overlap', () => {
  assert.equal(layOutCabling(viewOf(oneNic)).boxes.filter(({ kind }) => kind === 'nic').length, 3);
  for (const cabling of [wellCabled, oneNic, separate]) {
    const { boxes } = layOutCabling(
      inventedSnapshot([{ name: 'prod', nodes: 3, off: [2], cabling }]).clusters[0] ?? assert.fail(),
    );
    assert.equal(boxes.filter(({ kind }) => kind === 'unknown').length, 2);
    for (const a of boxes)
      assert.deepEqual(
        boxes.filter((b) => a !== b && a.x === b.x && Math.abs(a.y - b.y) < 40),
        [],
      );
  }
});

test('an ip without JSON output is unreadable, and not a host without devices', () => {
  assert.throws(() => readCabling('Option "-j" is unknown, try "ip -help".'), /printed no list/);
});
