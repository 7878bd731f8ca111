/** The texts of the back end and the window, which electron/words/index.ts puts together. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { words } from '../../../electron/words/index.ts';

const folder = new URL('../../../electron/words/', import.meta.url);
const files = readdirSync(folder).filter((name) => name !== 'index.ts');
const modules = await Promise.all(files.map((name) => import(new URL(name, folder).href) as Promise<object>));
const all = modules
  .flatMap((module) => Object.values(module) as unknown[])
  .filter((subject) => typeof subject === 'object' && subject !== null)
  .flatMap((subject) => Object.entries(subject) as [string, unknown][]);

const repeated = (values: readonly unknown[]): unknown[] =>
  values.filter((one, index) => values.indexOf(one) !== index);

test('no subject hides a text of another under the same name', () => {
  assert.deepEqual(repeated(all.map(([name]) => name)), []);
  assert.equal(Object.keys(words).length, all.length);
});

test('each text has one name', () => {
  assert.deepEqual(repeated(all.map(([, text]) => (typeof text === 'function' ? String(text) : text))), []);
});
