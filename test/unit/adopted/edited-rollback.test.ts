/** A rollback stops counting as incomplete when somebody has replaced the file, or has finished the rollback by hand. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { isEditedSince } from '../../../electron/host/drivers/adopted/trial/file-state.ts';
import { takeSnapshot } from '../../../electron/host/drivers/adopted/trial/health.ts';
import { conf, facts, said } from './recorded-cluster.ts';

const withToken = (ms: number, version: number): string =>
  setConfigVersion(setValue(conf, 'totem', 'token', `${ms}`), version);
const after = withToken(4000, 50);

test('a file is edited unless it has the old settings, or is the one on trial', () => {
  const isEdited = (text: string): boolean => isEditedSince(text, [conf], after);
  assert.deepEqual([conf, setConfigVersion(conf, 51), after].map(isEdited), [false, false, false]);
  assert.deepEqual([withToken(4000, 51), withToken(5000, 51), `${after}# a comment\n`].map(isEdited), [
    true,
    true,
    true,
  ]);
});

test('the note of the timer counts until the node has the old settings, and for good where a restart may be due', async () => {
  const note = 'The old file could not be written.';
  const listRejected = async (method: string, file: string) => {
    const meta = { id: '0123abcd', author: 'a', leader: 'db1', startedMs: 0, fromVersion: 1, version: 50, method };
    const rest = { changes: [], confirmWithinMs: 60_000, nodes: [1, 2, 3], disarmed: false };
    const trial = [JSON.stringify({ ...meta, ...rest }), 100, 'confirm', 'reverted', `incomplete ${note}`, 'Done.'];
    const own = facts('db1', { trial: said(trial.join('\n')), conf: said(file) });
    const node = { name: 'db1', nodeId: 1, facts: own, observation: own.observation, link: { ssh: null } };
    const asked = { ...node, host: { shell: () => Promise.resolve('') } };
    return (await takeSnapshot([asked], { depth: 'glance', before: conf, after, expected: 'before' })).nodes[0]
      ?.rejected;
  };
  assert.deepEqual(await listRejected('reload', after), [note]);
  assert.deepEqual(await listRejected('reload', conf), []);
  assert.deepEqual(await listRejected('rolling-restart', conf), [note]);
});
