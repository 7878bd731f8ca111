import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { isBuildCurrent, recordBuild, type Build } from '../../../build/build-record.ts';

const MODULES = ['shared/counted.ts', 'node_modules/vue/index.js'];

/** Every file gets the same old time, as `cp -p` would give it. */
function write({ root }: Build, file: string, text: string): void {
  const path = join(root, file);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  utimesSync(path, 1000, 1000);
}

function createBuild(context: TestContext): Build {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-record-'));
  context.after(() => rmSync(root, { recursive: true }));
  const build = { root, recordFile: 'record.json', outputs: ['dist/index.html'], extraInputs: ['page/**/*'] };
  for (const file of [...MODULES, 'page/App.vue', 'dist/index.html', 'package-lock.json']) write(build, file, 'old');
  assert.equal(isBuildCurrent(build), false);
  recordBuild(build, MODULES, Date.now());
  assert.equal(isBuildCurrent(build), true);
  return build;
}

for (const file of [
  'shared/counted.ts',
  'page/App.vue',
  'page/new/Added.vue',
  'dist/index.html',
  'package-lock.json',
  'node_modules/.package-lock.json',
  'record.json',
])
  test(`a build is stale after ${file} is written`, (context) => {
    const build = createBuild(context);
    write(build, file, 'new');
    assert.equal(isBuildCurrent(build), false);
  });

for (const file of ['shared/counted.ts', 'page/App.vue', 'dist/index.html'])
  test(`a build is stale after ${file} is removed`, (context) => {
    const build = createBuild(context);
    rmSync(join(build.root, file));
    assert.equal(isBuildCurrent(build), false);
  });

test('a build stays current when a file that it does not import changes', (context) => {
  const build = createBuild(context);
  write(build, 'shared/other.ts', 'new');
  assert.equal(isBuildCurrent(build), true);
});

test('a build is stale when a source was saved while it ran', (context) => {
  const build = createBuild(context);
  writeFileSync(join(build.root, 'shared/counted.ts'), 'new');
  recordBuild(build, MODULES, Date.now() - 5000);
  assert.equal(isBuildCurrent(build), false);
});
