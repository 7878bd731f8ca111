/** The names of the rules are part of the interface, because scripts filter by them. Each has a file that triggers it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { applyEdits, diagnose, newConf, type Environment } from '../../../agent/core/conf/index.ts';

/** The rules that the corpus triggers. Adding or removing a name changes the interface. */
const IN_THE_CORPUS = [
  'address address-missing address-odd address-on-two-links address-twice address-unreachable authkey-missing choice choice-ignored',
  'cipher-needs-hash cluster-name-missing config-version-missing config-version-number',
  'config-version-positive consensus-below-join consensus-below-token crypto-needs-knet device-excludes',
  'device-majority device-votes dotted-number expected-votes families-mixed family-not-allowed first-node-empty',
  'interface-without-link key-length key-outside-section knet-mtu line-too-long link-missing link-number',
  'line-ends links-need-knet links-need-names local-address-absent local-address-missing local-missing member-key',
  'missing-closing-brace multicast-address multicast-missing name-not-stored name-twice no-crypto',
  'no-quorum node-empty node-name-missing nodeid-knet nodeid-missing nodeid-twice nodelist-missing',
  'not-a-line nul-byte number ping-timeout poll-period priority priority-needs-knet quorum-provider quotes',
  'repeated-key ringnumber-ignored rrp-ignored sctp secauth-word second-nodelist section-needs-key',
  'section-open-at-end section-without-name stray-closing-brace strange-character subsection-ignored text-after-brace',
  'text-after-closing-brace tie-breaker-node tie-breaker-odd tie-breaker-off timer-too-short timer-very-long token-too-short',
  'token-very-short totem-missing totem-version tree-needs-majority',
  'trailing-comment ttl-needs-udp two-node-count two-node-device two-node-tie-breaker two-node-wait uidgid-key unknown-key unknown-section',
  'unresolvable qdevice-ffsplit-node-votes qdevice-ffsplit-votes qdevice-host qdevice-model',
  'address-outlier cluster-name-long ping-interval ping-timers-unpaired transport-not-knet',
].flatMap((line) => line.split(' '));

interface Case {
  readonly text: string;
  readonly env: Environment;
}
const cases = readFileSync(join(import.meta.dirname, '../../fixtures/corosync-conf.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Case);

const GOOD = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [1, 2, 3].map((nodeId) => ({
    nodeId,
    name: `n${nodeId}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
  })),
});
const rules = (text: string, dialect: 'corosync3' | 'bundled' = 'corosync3'): string[] =>
  diagnose(text, { dialect }).map(({ rule }) => rule);

describe('rules', () => {
  test('keep their names, and each one is triggered', () => {
    const met = new Set(
      cases.flatMap(({ text, env }) => diagnose(text, { environment: env, hasTree: true }).map(({ rule }) => rule)),
    );
    assert.deepEqual([...met].sort(), [...IN_THE_CORPUS].sort());
  });

  test('find nothing in a good file', () => {
    assert.deepEqual(rules(GOOD), []);
  });

  test('a node finds out why it could not start with a file, or would stay alone', () => {
    const key = '/etc/corosync/authkey';
    const machine: Environment = { hostname: 'n1', ips: ['10.0.0.1/24', '127.0.0.1/8'], hosts: {}, authkey: true };
    const says = (text: string, facts: Partial<Environment> = {}): string[] =>
      diagnose(text, { environment: { ...machine, ...facts } }).map(({ line, message }) => `${line}: ${message}`);
    assert.deepEqual(says(GOOD), []);
    assert.deepEqual(says(GOOD.replace('10.0.0.3', 'nosuchhost')), [
      '23: ring0_addr nosuchhost cannot be resolved on this host.',
    ]);
    const swapped = GOOD.replace('10.0.0.1', 'x').replace('10.0.0.2', '10.0.0.1').replace('x', '10.0.0.2');
    assert.deepEqual(says(swapped), ['11: ring0_addr 10.0.0.2 is not assigned to any interface of this host (n1).']);
    // Debian's installer writes the host's name into /etc/hosts like this.
    assert.deepEqual(says(GOOD.replace('10.0.0.1', 'n1'), { hosts: { n1: '127.0.1.1' } }), [
      '11: ring0_addr n1 resolves to 127.0.1.1 on this host, which no other node can reach.',
    ]);
    assert.deepEqual(says(GOOD.replace('10.0.0.3', '10.0.0.255')).slice(-1), [
      '23: 10.0.0.255 is the broadcast address of a subnet of this host (10.0.0.1/24).',
    ]);
    const named = GOOD.replace('secauth: on', `secauth: on\n  keyfile: ${key}.d`);
    assert.match(says(named, { paths: { [`${key}.d`]: { kind: 'folder' } } }).join(), /is a directory, not a file/);
    assert.match(says(GOOD, { paths: { [key]: { kind: 'file', bytes: 64 } } }).join(), /has 64 bytes/);
  });

  test('state-dir: the full path of a directory is needed', () => {
    assert.deepEqual(rules(`${GOOD}system {\n  state_dir: lib\n}\n`), ['state-dir']);
    assert.deepEqual(rules(`${GOOD}system {\n  state_dir: /var/lib/corosync\n}\n`), []);
  });

  test('the bundled engine encrypts with every transport', () => {
    for (const transport of ['knet', 'udpu', 'udp']) {
      assert.deepEqual(rules(GOOD.replace('knet', transport), 'bundled'), []);
    }
  });

  test('a number with separators is read as a whole', () => {
    for (const [given, right] of [
      ['1,000', '1000'],
      ["1'250'000", '1250000'],
      ['3.000', '3000'],
      ['800 ms', '800'],
      ['10,5 s', '10500'],
    ] as const) {
      const text = GOOD.replace('version: 2\n', `version: 2\n  token: ${given}\n`);
      const [found] = diagnose(text).filter(({ rule }) => rule === 'number');
      assert.equal(found?.fix?.title, `Change to ${right}`);
    }
  });

  test('a token timeout that ends the ring at every hiccup, or long after a failure, is named for both engines', () => {
    const withToken = (ms: number): string =>
      GOOD.replace('version: 2\n', `version: 2\n  token: ${ms}\n  token_coefficient: 0\n`);
    for (const dialect of ['corosync3', 'bundled'] as const) {
      assert.ok(rules(withToken(140), dialect).includes('token-very-short'), dialect);
      assert.ok(rules(withToken(1_000_000), dialect).includes('timer-very-long'), dialect);
      assert.deepEqual(rules(withToken(1_000), dialect), []);
    }
  });

  test('the fix for yes or no is the word that the key accepts', () => {
    for (const [key, word, right] of [
      ['debug', 'yes', 'on'],
      ['debug', 'False', 'off'],
      ['to_logfile', '1', 'yes'],
    ] as const) {
      const text = `${GOOD}logging {\n  ${key}: ${word}\n}\n`;
      const [found] = diagnose(text).filter(({ rule }) => rule === 'choice');
      const mended = applyEdits(text, found?.fix?.edits ?? []);
      assert.match(mended, new RegExp(`${key}: (${right}|on)\\n`));
      assert.ok(!rules(mended).includes('choice'));
    }
  });
});
