/** The texts of the back end and the window, which electron/words/index.ts puts together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adopted } from '../../electron/words/adopted.ts';
import { agent } from '../../electron/words/agent.ts';
import { app } from '../../electron/words/app.ts';
import { findings } from '../../electron/words/findings.ts';
import { firewall } from '../../electron/words/firewall.ts';
import { guests } from '../../electron/words/guests.ts';
import { health } from '../../electron/words/health.ts';
import { hosts } from '../../electron/words/hosts.ts';
import { words } from '../../electron/words/index.ts';
import { inputs } from '../../electron/words/inputs.ts';
import { ha } from '../../electron/words/ha.ts';
import { operations } from '../../electron/words/operations.ts';
import { results } from '../../electron/words/results.ts';
import { upgrade } from '../../electron/words/upgrade.ts';

const all = [
  adopted,
  agent,
  app,
  findings,
  firewall,
  guests,
  health,
  hosts,
  inputs,
  ha,
  operations,
  results,
  upgrade,
].flatMap((subject) => Object.entries<unknown>(subject));

const repeated = (values: readonly unknown[]): unknown[] =>
  values.filter((one, index) => values.indexOf(one) !== index);

test('no subject hides a text of another under the same name', () => {
  assert.deepEqual(repeated(all.map(([name]) => name)), []);
  assert.equal(Object.keys(words).length, all.length);
});

test('each text has one name', () => {
  assert.deepEqual(repeated(all.map(([, text]) => (typeof text === 'function' ? String(text) : text))), []);
});
