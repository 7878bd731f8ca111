/** The notices of third-party software. e2e/electron/window looks at those of a real package. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { librariesOf, readText } from '../../../build/notices/libraries.ts';
import { NODE_LICENCE } from '../../../build/notices/text.ts';
import { project } from '../../../build/project.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-notices-'));
after(() => rmSync(root, { recursive: true }));
for (const [file, text] of Object.entries({
  '@a/b/package.json': '{"name":"@a/b","version":"1.0.0","license":"MIT"}',
  '@a/b/LICENSE.md': 'one\r\ntwo\r\n',
  '@a/b/license-check.js': '',
  '@a/b/vendor/c/COPYING': 'three',
  '@a/b/node_modules/d/package.json': '{"name":"d","version":"2.0.0","licenses":[{"type":"ISC"}],"author":"Ann"}',
  'silent/package.json': '{"name":"silent","version":"3.0.0"}',
})) {
  mkdirSync(dirname(join(root, 'node_modules', file)), { recursive: true });
  writeFileSync(join(root, 'node_modules', file), text);
}

test('each library of a list of files is named once, with all its licences', () => {
  const files = [
    'own.ts',
    'node_modules/@a/b/node_modules/d/x.js',
    'node_modules/@a/b/x.js',
    'node_modules/@a/b/lib/y.js',
  ];
  assert.deepEqual(
    librariesOf(root, files).map(({ name, licence, texts }) => [name, licence, ...texts.map(({ text }) => text)]),
    [
      ['@a/b', 'MIT', 'one\ntwo', 'three'],
      ['d', 'ISC', 'By Ann, under the licence ISC. The package has no text of it.'],
    ],
  );
});

test('a library without a licence stops the build', () => {
  assert.throws(
    () => librariesOf(root, ['node_modules/silent/x.js']),
    /silent 3\.0\.0 is bundled, and names no licence/,
  );
});

test("our copy of Node's licence is that of the Node for the servers", () => {
  const original = join(project, 'node_modules', `node-linux-${process.arch}`, 'LICENSE');
  assert.ok(readText(NODE_LICENCE) === readText(original), `copy ${original} to ${NODE_LICENCE}`);
});
