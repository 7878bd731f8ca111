import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

interface Lock {
  readonly packages: Readonly<Record<string, { readonly hasInstallScript?: boolean; readonly engines?: object }>>;
}

const lock = JSON.parse(readFileSync(join(import.meta.dirname, '../../../package-lock.json'), 'utf8')) as Lock;

/**
 * `allowScripts` in package.json denies the install script. npm 10 does not know that setting, and runs the install scripts
 * that package-lock.json announces.
 */
test('"npm install" compiles nothing for ssh2, which works without', () => {
  const ssh2 = lock.packages['node_modules/ssh2'];
  assert.ok(ssh2 !== undefined);
  assert.equal(ssh2.hasInstallScript, undefined, 'remove hasInstallScript of ssh2 from package-lock.json');
});

/**
 * npm silently leaves out an optional package whose `engines` exclude the Node that runs npm. The native parts of vite and oxfmt
 * ask for 20.19, but they run on the newer Node that build/runtime.cjs starts.
 */
test('"npm install" brings the native parts of vite and oxfmt with every release of Node 20', () => {
  const parts = Object.entries(lock.packages).filter(([path]) =>
    /@(rolldown|oxfmt)\/binding-(darwin|win32|linux-(x64|arm64))/.test(path),
  );
  assert.ok(parts.length > 0);
  for (const [path, { engines }] of parts)
    assert.equal(engines, undefined, `remove engines of ${path} from package-lock.json`);
});
