/** Tests the rules that hold a corosync.conf against the machines of its cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heldAgainstMachines } from '../../../agent/core/changes/edit-conf/plan.ts';
import {
  applyEdits,
  completions,
  diagnoseMachines,
  newConf,
  readMachine,
  setValue,
  type Machine,
} from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';

const IDS = [1, 2, 3];
const confOn = (address: (id: number) => string): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: IDS.map((id) => ({ nodeId: id, name: `n${id}`, votes: 1, addresses: [{ link: 0, address: address(id) }] })),
  });
const CONF = confOn((id) => `10.0.0.${id}`);
const machines = (more: (id: number) => Partial<Machine> = () => ({})): Machine[] =>
  IDS.map((id) => ({
    nodeId: id,
    name: `n${id}`,
    hostname: `n${id}.example.org`,
    isCurrent: true,
    addresses: [
      { address: `192.168.5.${id}`, prefix: 24, interface: 'vmbr0' },
      { address: `10.0.0.${id}`, prefix: 24, interface: 'eth1' },
      { address: `fd00::${id}`, prefix: 64, interface: 'eth1' },
    ],
    ...more(id),
  }));
const found = (text: string, known = machines(), running = CONF) =>
  diagnoseMachines(text, { running, dialect: 'corosync3', machines: known });
const said = (...given: Parameters<typeof found>): string[] =>
  found(...given).map(({ severity, message }) => `${severity}: ${message}`);
const fixed = (...given: Parameters<typeof found>): string =>
  applyEdits(given[0], found(...given)[0]?.fix?.edits ?? []);
const third = (address: string): string => CONF.replace('10.0.0.3', address);

test('a mistyped address is an error with the right one as its fix, and the plan says the same', () => {
  assert.deepEqual(said(CONF), []);
  for (const typo of ['10.0.0.33', '192.168.5.33', '11.0.0.3']) {
    assert.deepEqual(said(third(typo)), [`error: ring0_addr ${typo} is not assigned to any interface of n3.`]);
    assert.equal(fixed(third(typo)), CONF);
  }
  const cluster = { running: CONF, dialect: 'corosync3', machines: machines() } as const;
  const plan = heldAgainstMachines({ text: third('10.0.0.33'), method: 'reload', warnings: [] }, cluster);
  assert.match(
    plan.ok ? '' : plan.error,
    /^ring0_addr 10\.0\.0\.33 is not assigned to any interface of n3\. n3 has .*\(line \d+\)$/,
  );
});

test('IPv6 addresses are compared whatever their spelling', () => {
  const running = confOn((id) => `fd00::${id}`);
  assert.deepEqual(said(running.replace('fd00::3', 'FD00:0::0003'), machines(), running), []);
  assert.equal(fixed(running.replace('fd00::3', 'fd00::33'), machines(), running), running);
});

test('nodes that were not asked, old facts, and a mistake that runs already give no error', () => {
  const typo = third('10.0.0.33');
  assert.deepEqual(said(typo, machines().slice(0, 2)), []);
  assert.deepEqual(
    said(
      typo,
      machines(() => ({ addresses: [] })),
    ),
    [],
  );
  assert.deepEqual(said(third('n3')), []);
  const warning = ['warning: ring0_addr 10.0.0.33 is not assigned to any interface of n3.'];
  assert.deepEqual(
    said(
      typo,
      machines(() => ({ isCurrent: false })),
    ),
    warning,
  );
  assert.deepEqual(said(typo, machines(), typo), warning);
});

test('an address outside the subnet of its link is a warning, unless the whole link moves', () => {
  const outside = (address: string) => [`warning: ring0_addr ${address} is outside 10.0.0.0/24, the subnet of link 0.`];
  assert.deepEqual(said(third('192.168.5.3')), outside('192.168.5.3'));
  assert.equal(fixed(third('192.168.5.3')), CONF);
  assert.deepEqual(said(third('10.0.1.3'), machines().slice(0, 2)), outside('10.0.1.3'));
  assert.deepEqual(said(confOn((id) => `192.168.5.${id}`)), []);
});

test('a name must give an address of its node, on every node', () => {
  const resolving = (...all: string[][]) =>
    said(
      third('ring3'),
      machines((id) => ({ resolved: [{ name: 'ring3', addresses: all[id - 1] ?? [] }] })),
    ).join();
  const right = ['10.0.0.3'];
  assert.equal(resolving(right, ['fd00::3', '10.0.0.3'], right), '');
  assert.equal(resolving(right, [], right), 'error: ring0_addr ring3 cannot be resolved on n2.');
  assert.equal(
    resolving(['10.0.0.9'], right, right),
    'error: ring0_addr ring3 resolves to 10.0.0.3 on n3, but to 10.0.0.9 on n1.',
  );
  assert.match(resolving(right, right, ['127.0.1.1']), /^error: ring0_addr ring3 resolves to 127\.0\.1\.1 on n3/);
  assert.match(
    resolving(['10.0.0.9'], ['10.0.0.9'], ['10.0.0.9']),
    /ring3 \(10\.0\.0\.9\) is not assigned to any interface of n3/,
  );
});

test('the name of a node is held against its host name', () => {
  const renamed = CONF.replace('name: n3', 'name: n33');
  assert.deepEqual(said(renamed), ["warning: This node's host name is n3.example.org, not n33."]);
  assert.equal(fixed(renamed), CONF);
});

test('a port that another program has on the address of the link is an error', () => {
  // The lines have the form of `ss -H -uanp` of iproute2 6.1.
  const { ports } = readMachine(
    'udp UNCONN 0 0 0.0.0.0:5500 0.0.0.0:* users:(("ntpd",pid=7,fd=3))\nudp UNCONN 0 0 192.168.5.2%vmbr0:5502 0.0.0.0:*\n',
  );
  const known = machines((id) => (id === 2 ? { ports } : {}));
  const on = (port: number): string =>
    CONF.replace('totem {', `totem {\n  interface {\n    linknumber: 0\n    mcastport: ${port}\n  }`);
  assert.deepEqual(said(on(5500), known), ['error: UDP port 5500 of link 0 is in use on n2 (ntpd).']);
  assert.equal(fixed(on(5500), known), on(5502));
  assert.deepEqual(said(on(5500), known, on(5500)), []);
});

test('a timeout is held against the measured round trips', () => {
  const far = machines((id) => (id === 1 ? { roundTrips: [{ link: 0, peer: 3, latencyUs: 80_000 }] } : {}));
  const short = setValue(setValue(CONF, 'totem', 'token', '200'), 'totem', 'token_coefficient', '0');
  assert.deepEqual(said(short, far), [
    'warning: token 200 is too short for the measured round trip of 80 ms between n1 and n3 on link 0.',
  ]);
  assert.deepEqual([said(fixed(short, far), far), said(CONF, far), said(short)], [[], [], []]);
});

test('completion offers the addresses of the node, that of the link first, and replaces the whole value', () => {
  const text = third('');
  const line = text.split('\n').findIndex((one) => one.endsWith('ring0_addr: ')) + 1;
  const offered = completions(text, line, 17, machines());
  assert.deepEqual(offered[0], { label: '10.0.0.3', detail: 'eth1 of n3, 10.0.0.0/24', insert: '10.0.0.3', from: 17 });
  assert.equal(offered.length, 3);
});

test('a nodeid that is there twice gets one verdict', () => {
  for (const dialect of ['corosync3', 'bundled'] as const) {
    const twice = CONF.replace('nodeid: 3', 'nodeid: 2');
    const problems = editProblems(twice, { running: CONF, dialect, hasTree: true, machines: machines() });
    assert.deepEqual(
      problems.map(({ rule, timeBomb }) => [rule, timeBomb]),
      [['nodeid-twice', false]],
    );
  }
});

test('a new address that the next boot may lack gets a warning', () => {
  const told = (output: string) => machines((id) => (id === 3 ? readMachine(output) : {}));
  const moved = confOn((id) => `192.168.5.${id}`);
  const filed = 'origin 10.0.0.3 file\n';
  const unfiled = 'origin 192.168.5.3 none\n';
  assert.match(
    said(moved, told(filed + unfiled)).join(),
    /^warning: .*192\.168\.5\.3 is not in the network configuration files on n3/,
  );
  assert.match(said(moved, told('origin 192.168.5.3 lease\n')).join(), /^warning: .*assigned to n3 by DHCP/);
  assert.deepEqual(said(moved, told(unfiled)), [], 'something else configures that machine');
  assert.deepEqual(said(moved, told(filed + unfiled), moved), []);
  assert.match(said(third('n3'), told('name n3 10.0.0.3\ndns n3\n')).join(), /^warning: .*not in \/etc\/hosts on n3/);
});
