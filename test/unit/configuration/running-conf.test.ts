/** Recovers the running configuration from the keys of real starts of Corosync 3.1.7 (see conf-corpus.test.ts). */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cmapOf, diagnose, model, newConf, parse, removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { findDrift, isRunningConf, recoverRunningConf } from '../../../agent/core/conf/running-conf.ts';

interface Start {
  readonly rule: string;
  readonly text: string;
  readonly cmap?: Readonly<Record<string, string>>;
}

const hasError = (text: string): boolean => diagnose(text, {}).some(({ severity }) => severity === 'error');

const starts = readFileSync(join(import.meta.dirname, '../../fixtures/corosync-conf.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Start)
  .flatMap(({ cmap, rule, text }) => (cmap === undefined ? [] : { rule, text, cmap: new Map(Object.entries(cmap)) }));

test('a file that Corosync has started with is its running configuration', () => {
  assert.ok(starts.length > 250, `${starts.length}`);
  const differing = starts.filter(({ cmap, text }) => !isRunningConf(text, cmap));
  assert.deepEqual(
    differing.map(({ cmap, rule, text }) => `${rule}: ${findDrift(text, cmap).join(' ')}`),
    [],
  );
});

test('without a usable file, the keys alone give a valid file with the same settings', () => {
  const failed = starts.flatMap(({ cmap, rule, text }) => {
    const recovered = recoverRunningConf(cmap, ['']);
    const isSame = findDrift(recovered, cmap).length === 0 && (hasError(text) || !hasError(recovered));
    return isSame ? [] : `${rule}: ${findDrift(recovered, cmap).join(' ')}`;
  });
  assert.deepEqual(failed, []);
});

const nodes = Array.from({ length: 12 }, (_, at) => ({
  name: `n${at + 1}`,
  nodeId: at + 1,
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${at + 1}` }],
}));
const running = `# ask the storage team first\n${setValue(newConf({ clusterName: 'web', transport: 'knet', secauth: 'on', nodes }), 'totem', 'token', '5000')}`;
const cmap = cmapOf(running);

for (const [what, onDisk] of [
  ['a value that was never reloaded', setValue(running, 'totem', 'token', '9000')],
  ['an invalid value', setValue(running, 'totem', 'crypto_cipher', 'aes265')],
  ['a wrong address', running.replace('10.0.0.2\n', '10.0.0.222\n')],
  ['a deleted line', removeKey(running, 'totem', 'token')],
] as const) {
  test(`a file with ${what} gets the running value back, and keeps its comments`, () => {
    assert.equal(isRunningConf(onDisk, cmap), false);
    const recovered = recoverRunningConf(cmap, [onDisk]);
    assert.deepEqual(cmapOf(recovered), cmap);
    assert.match(recovered, /^# ask the storage team first/);
  });
}

test('a file that does not parse gives way to the corrected draft, without the edits of that draft', () => {
  const broken = running.replace(/\}\s*$/, '');
  assert.equal(isRunningConf(broken, cmap), false);
  assert.equal(recoverRunningConf(cmap, [broken, setValue(running, 'totem', 'token', '7000')]), running);
});

test('the nodes of a file from the keys keep their order', () => {
  assert.deepEqual(model(parse(recoverRunningConf(cmap, []))).nodelist, nodes);
});
