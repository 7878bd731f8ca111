/** The diagnostics for the section `quorum`: contradictions, and options without effect. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { diagnose, newConf } from '../../../agent/core/conf/index.ts';

const conf = (votes: readonly number[], ...lines: string[]): string =>
  newConf({
    clusterName: 'c',
    transport: 'udpu',
    secauth: 'off',
    nodes: votes.map((count, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: count,
      addresses: [{ link: 0, address: `10.0.0.${index + 1}` }],
    })),
  }).replace(/( *)provider: corosync_votequorum/, (line, indent: string) =>
    [line, ...lines.map((one) => indent + one)].join('\n'),
  );

const found = (text: string, dialect: 'corosync3' | 'bundled' = 'bundled'): string[] =>
  diagnose(text, { dialect, hasTree: true })
    .filter(({ severity }) => severity !== 'info')
    .map(({ rule, severity }) => `${severity} ${rule}`)
    .filter((text) => !/(no-crypto|transport-not-knet)$/.test(text));

describe('diagnostics about votes', () => {
  test('valid combinations have no diagnostics', () => {
    assert.deepEqual(found(conf([1, 1], 'two_node: 1')), []);
    const all = ['wait_for_all: 1', 'auto_tie_breaker: 1', 'auto_tie_breaker_node: 3 1', 'last_man_standing: 1'];
    assert.deepEqual(found(conf([1, 1, 1], ...all, 'last_man_standing_window: 500', 'allow_downscale: 1')), []);
  });

  test('two_node with three nodes, or with other votes, is an error for the bundled engine and a warning for Corosync', () => {
    for (const votes of [
      [1, 1, 1],
      [2, 1],
    ]) {
      assert.deepEqual(found(conf(votes, 'two_node: 1')), ['error two-node-count']);
      assert.deepEqual(found(conf(votes, 'two_node: 1'), 'corosync3'), ['warning two-node-count']);
    }
  });

  test('two_node with one node is allowed: the second may join later', () => {
    assert.deepEqual(found(conf([1], 'two_node: 1')), ['warning two-node-count']);
  });

  test('a quorum device of the bundled engine needs a host', () => {
    const device = conf([1, 1, 1, 1], 'device {', '  model: net', '  votes: 1', '}');
    assert.deepEqual(found(device), ['error device-not-bundled']);
    assert.deepEqual(found(device.replace('  votes: 1\n', '  votes: 1\n  net {\n    host: w\n  }\n')), []);
    assert.deepEqual(found(device, 'corosync3'), ['error qdevice-host']);
  });

  test('auto_tie_breaker and last_man_standing with an odd number of votes need wait_for_all', () => {
    const lines = ['auto_tie_breaker: 1', 'last_man_standing: 1'];
    assert.deepEqual(found(conf([1, 1, 1], ...lines)), ['error tie-breaker-odd']);
    assert.deepEqual(found(conf([1, 1, 1, 1], ...lines)), []);
  });

  test('Corosync: rules with which a part goes on and cannot write to /etc/pve are reported before they apply', () => {
    for (const line of ['last_man_standing: 1', 'allow_downscale: 1'])
      assert.deepEqual(found(conf([1, 1, 1], line), 'corosync3'), ['warning tree-needs-majority']);
    const [two] = diagnose(conf([1, 1], 'two_node: 1'), { hasTree: true }).filter(
      ({ rule }) => rule === 'tree-needs-majority',
    );
    assert.match(two?.message ?? '', /only the one with the lower nodeid can write/);
    assert.deepEqual(found(conf([1, 1, 1, 1], 'auto_tie_breaker: 1'), 'corosync3'), []);
  });

  test('an option without effect is reported', () => {
    assert.deepEqual(found(conf([1, 1], 'two_node: 1', 'auto_tie_breaker: 1')), ['warning two-node-tie-breaker']);
    assert.deepEqual(found(conf([1, 1], 'two_node: 1', 'wait_for_all: 0')), ['warning two-node-wait']);
    assert.deepEqual(found(conf([1, 1, 1], 'auto_tie_breaker: 1')), ['warning tie-breaker-off']);
    assert.deepEqual(found(conf([2, 1, 1], 'last_man_standing: 1')), ['warning last-man-votes']);
    assert.deepEqual(found(conf([1, 1], 'auto_tie_breaker_node: 1')), ['warning tie-breaker-node']);
    for (const text of ['first', '1 x', '7'])
      assert.deepEqual(found(conf([1, 1], 'auto_tie_breaker: 1', `auto_tie_breaker_node: ${text}`)), [
        'warning tie-breaker-node',
      ]);
  });

  test('expected_votes that differ from the sum are reported', () => {
    assert.deepEqual(found(conf([1, 1, 1], 'expected_votes: 2')), ['warning expected-votes']);
  });
});
