/** Tests the order in which another node's addresses are tried, the greeting, and `migration:` of datacenter.cfg. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { datacenterValue, isInNetwork, readMigration } from '../../../agent/core/conf/datacenter.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import type { EngineStatus, LinkStatus } from '../../../agent/core/engine/engine.ts';
import { findIncompatible, ownGreeting, readGreeting } from '../../../agent/node/peers/greeting.ts';
import { waysTo } from '../../../agent/node/peers/peers.ts';

const addresses = [0, 1, 2].map((link) => ({ link, address: `10.0.${link}.2` }));
const CONF = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [{ nodeId: 2, name: 'n2', votes: 1, addresses }],
});

const status = (name: string | null, ...states: LinkStatus['state'][]): EngineStatus =>
  ({
    members: [{ nodeId: 2, name, addresses: addresses.slice(0, states.length) }],
    links: states.map((state, link) => ({ ...addresses[link], state })),
  }) as unknown as EngineStatus;

test('links that work come first, and those that are down last', () => {
  const order = (...states: LinkStatus['state'][]) => waysTo('n2', status('n2', ...states), null)?.addresses;
  assert.deepEqual(order('up', 'up'), ['10.0.0.2', '10.0.1.2']);
  assert.deepEqual(order('down', 'untested', 'up'), ['10.0.2.2', '10.0.1.2', '10.0.0.2']);
});

test('corosync.conf gives the addresses that the engine does not know', () => {
  assert.deepEqual(waysTo('n2', null, CONF), { name: 'n2', addresses: ['10.0.0.2', '10.0.1.2', '10.0.2.2'] });
  assert.deepEqual(waysTo('n2', status('n2', 'down'), CONF)?.addresses, ['10.0.1.2', '10.0.2.2', '10.0.0.2']);
  assert.equal(waysTo('n3', status('n2', 'up'), CONF), null);
});

test('a node without a name is found by its id or its first address', () => {
  for (const word of ['node 2', '10.0.0.2'])
    assert.deepEqual(waysTo(word, status(null, 'up'), null), { name: null, addresses: ['10.0.0.2'] });
});

test('the greeting of every release tells whether the two agents can work together', () => {
  const gapTo = (line: string) => findIncompatible('pve2', readGreeting(line) ?? assert.fail(line), '0.6.0-a')?.gap;
  assert.equal(gapTo(ownGreeting('0.6.0-b')), undefined);
  assert.equal(gapTo('{"version":"0.5.0-b","abilities":[]}'), undefined);
  assert.equal(gapTo('{"version":"0.4.0-b","abilities":[]}'), 'too-old');
  assert.equal(gapTo('0.1.0-9c1eee81'), 'too-old');
  assert.equal(gapTo('{"version":"0.7.0-b","oldestCompatible":"0.6.0"}'), undefined);
  assert.equal(gapTo('{"version":"0.8.0-b","oldestCompatible":"0.7.0"}'), 'newer');
  for (const line of ['', 'sh: 1: ringmaster-agent: not found', '{}']) assert.equal(readGreeting(line), null);
});

// The forms are those of $migration_format in PVE/DataCenterConfig.pm.
test('the migration setting is read in all its forms', () => {
  const cases = [
    ['keyboard: de\n#migration: insecure\n', null, false],
    ['migration: secure,network=10.1.2.0/24\r\n', '10.1.2.0/24', false],
    ['migration: network=fd00::1/64,type=insecure', 'fd00::1/64', true],
    ['migration: insecure\nmigration: network=10.1.2.7/24', '10.1.2.7/24', false],
    ['migration_unsecure: 1\nmigration: network=10.1.2.0/24', '10.1.2.0/24', true],
    ['migration_unsecure: 1\nmigration: secure', null, false],
    ['keyboard: de\n  migration: secure,network=10.1.2.0/24\n', '10.1.2.0/24', false],
    ['\uFEFFmigration: network=10.1.2.0/24', '10.1.2.0/24', false],
    ['keyboard: de\r\tmigration : insecure, network = 10.1.2.0/24 # the fast one\r', '10.1.2.0/24', true],
    ['  # migration: insecure\n', null, false],
  ] as const;
  for (const [text, network, isInsecure] of cases)
    assert.deepEqual(readMigration(text), { ok: true, value: { network, isInsecure } }, text);
});

test('every key of datacenter.cfg may be indented, and have a comment behind it', () => {
  const text = 'keyboard: de\r\n\tnext-id: lower=200 # ours\r\n#next-id: lower=300\r\nnext-idea: 1\r\n';
  assert.equal(datacenterValue(text, 'next-id'), 'lower=200');
});

test('a wrong migration setting is refused, and never taken for none', () => {
  const networks = ['10.1.2.0', '10.1/16', '010.1.2.0/24', '10.1.2.0/33', 'fd00::/129', 'storage', ''];
  for (const value of [...networks.map((one) => `network=${one}`), 'fast', 'net=10.1.2.0/24', 'secure,insecure']) {
    const read = readMigration(`migration: ${value}`);
    assert.match(
      read.ok ? 'accepted' : read.error,
      /^invalid setting "migration: .*" in \/etc\/pve\/datacenter\.cfg: /,
      value,
    );
  }
});

test('an address is in a network of its own family only', () => {
  const found = ['10.1.2.9', '10.1.3.9', 'fd00::9', '::1'].map((address) =>
    ['10.1.2.7/24', 'fd00::1/64', '0.0.0.0/0'].filter((cidr) => isInNetwork(address, cidr)),
  );
  assert.deepEqual(found, [['10.1.2.7/24', '0.0.0.0/0'], ['0.0.0.0/0'], ['fd00::1/64'], []]);
});
