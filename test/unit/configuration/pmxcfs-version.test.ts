/** Tests the comments that pmxcfs takes for the config_version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { highestVersion } from '../../../agent/core/changes/edit-conf/plan.ts';
import { applyEdits, cmapOf, diagnose, newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { neutralizeVersionComments, pmxcfsVersionOf } from '../../../agent/core/conf/pmxcfs-version.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';

const nodes = [1, 2, 3].map((nodeId) => {
  return { nodeId, name: `n${nodeId}`, votes: 1, addresses: [{ link: 0, address: `10.0.0.${nodeId}` }] };
});
const CONF = setConfigVersion(newConf({ clusterName: 'c', transport: 'knet', secauth: 'on', nodes }), 4);
const errorsOf = (text: string, proxmox = true) =>
  diagnose(text, { proxmox }).filter(({ rule }) => rule === 'proxmox-version');

test('whatever pmxcfs matches before the real version is an error, whose fix corrects it', () => {
  for (const start of [
    '# was config_version: 15',
    '#config_version:15',
    '  # old_config_version \t: 15th',
    'old_config_version: 15',
  ]) {
    const text = `${start}\n${CONF}`;
    assert.equal(pmxcfsVersionOf(text), 15);
    const [error, ...more] = errorsOf(text);
    assert.deepEqual([error?.severity, error?.line, more], ['error', 1, []], start);
    assert.equal(pmxcfsVersionOf(applyEdits(text, error?.fix?.edits ?? [])), 4);
    assert.deepEqual(errorsOf(text, false), []);
  }
});

test('a comment that pmxcfs does not take is no error', () => {
  for (const text of [
    CONF,
    `${CONF}# config_version: 15\n`,
    `# raise config_version: always\n${CONF}`,
    `# Config_Version: 15\n${CONF}`,
  ])
    assert.deepEqual(errorsOf(text), []);
});

test('neutralizing changes the comments and no setting', () => {
  const text = `# config_version: 15, config_version: 16\n${CONF}# config_version: 17\n`;
  const neutral = neutralizeVersionComments(text);
  assert.equal(neutral, `# config version: 15, config version: 16\n${CONF}# config version: 17\n`);
  assert.deepEqual(cmapOf(neutral), cmapOf(text));
});

test('the corrected file gets a version above that of the comment, or pmxcfs would keep the old file', () => {
  const status = { configVersion: 4 } as EngineStatus;
  const known = { present: `# config_version: 15\n${CONF}`, facts: new Map(), history: [], status };
  assert.deepEqual([highestVersion({ ...known, proxmox: true }), highestVersion(known)], [15, 4]);
});
