/** A misspelled name leads the problems that it causes, and a file that cannot run is no basis for a comparison. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyEdits } from '../../../agent/core/conf/edits.ts';
import { newConf, reviewChange } from '../../../agent/core/conf/index.ts';
import { groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import { cannotRun } from '../../../agent/core/conf/review.ts';

const nodes = [1, 2, 3].map((nodeId) => ({
  nodeId,
  name: `pve${nodeId}`,
  votes: 1,
  addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${nodeId}` })),
}));
const CONF = newConf({ clusterName: 'prod', transport: 'knet', nodes, secauth: 'on' });
const listGroups = (text: string, running: string | null) =>
  groupProblems(reviewChange(text, { running, dialect: 'corosync3', hasTree: false, raisesVersion: true }).problems);

for (const [right, wrong, severity] of [
  ['ring1_addr: 10.0.1.2', 'ring1_adr: 10.0.1.2', 'error'],
  ['nodeid: 2', 'node_id: 2', 'error'],
  ['name: pve2', 'nmae: pve2', 'error'],
  ['nodelist {', 'nodelsit {', 'error'],
  ['provider:', 'provder:', 'warning'],
  ['secauth', 'secuath', 'warning'],
] as const)
  test(`"${wrong}" is one problem, with the fix`, () => {
    const text = CONF.replace(right, wrong);
    for (const running of [null, CONF]) {
      const [group = assert.fail(), ...others] = listGroups(text, running);
      assert.match(group.lead.message, /Did you mean/);
      assert.deepEqual([group.severity, others], [severity, []]);
      assert.equal(applyEdits(text, group.fix?.edits ?? []), CONF);
    }
  });

test('an unrelated error keeps its own entry, and two misspellings keep their own effects', () => {
  const text = CONF.replace('nodeid: 1', 'node_id: 1')
    .replace('ring1_addr: 10.0.1.3', 'ring1_adr: 10.0.1.3')
    .replace('version: 2', 'version: 7');
  const rules = listGroups(text, null).map(({ lead, others }) => [lead, ...others].map(({ rule }) => rule).join());
  assert.deepEqual(rules, ['unknown-key,nodeid-missing', 'unknown-key,link-missing', 'totem-version']);
});

test('a file with a rejected value cannot run, and one with an ignored key can', () => {
  const withLine = (line: string): string => CONF.replace('totem {', `totem {\n${line}`);
  for (const text of [withLine('token: 5s'), withLine('token: 5000 # why'), CONF.replace('ring1_addr', 'ring1_adr')])
    assert.ok(cannotRun(text), text);
  for (const text of [CONF, withLine('tokn: 5000')]) assert.ok(!cannotRun(text), text);
});
