/** Tests which Proxmox VE nodes count as online for HA in the health snapshot that is taken before and after a change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { observeProxmoxHa } from '../../../agent/core/health/baseline/from-observation.ts';
import { NAMES } from '../adopted/recorded-cluster.ts';
import { haFiles, read, type Answers } from './proxmox-scenes.ts';

function listOnline(answers: Answers): readonly string[] | undefined {
  const hosts = read(() => answers);
  return observeProxmoxHa(
    hosts.map(({ observation }, index) => ({ name: `${NAMES[index]}`, nodeId: index + 1, observation })),
  )?.online;
}

test('HA counts the nodes whose LRM has reported in the last 30 seconds', () => {
  assert.deepEqual(listOnline({ 'ha-files': haFiles({ db2: 29, db3: 40 }) }), ['db1', 'db2']);
});

test('HA does not count a node that has just been removed, unless the list of nodes is unknown', () => {
  const files = haFiles() + haFiles().replaceAll('db3', 'old');
  assert.deepEqual(listOnline({ 'ha-files': files }), NAMES);
  assert.deepEqual(listOnline({ 'ha-files': files, 'tree-members': null }), [...NAMES, 'old']);
});
