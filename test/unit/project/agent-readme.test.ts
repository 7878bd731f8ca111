/** agent/README.md and electron/README.md name files and functions: each of them must exist. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const project = join(import.meta.dirname, '../../..');

for (const folder of ['agent', 'electron'])
  test(`every file and function in ${folder}/README.md exists`, () => {
    const readme = readFileSync(join(project, folder, 'README.md'), 'utf8');
    const missing: string[] = [];
    let file = '';
    let functions = 0;
    // A function belongs to the file that is named before it.
    for (const [, span = ''] of readme.matchAll(/`([^`]+)`/g)) {
      if (/^[a-z][\w/-]*(\/|\.ts)$/.test(span)) {
        const path = join(project, /^(agent|build|electron|renderer|test)\//.test(span) ? '' : folder, span);
        if (!existsSync(path)) missing.push(span);
        else if (statSync(path).isFile()) file = path;
      } else if (/^#?\w+\(\)$/.test(span)) {
        functions += 1;
        const name = span.slice(0, -2);
        const text = file === '' ? '' : readFileSync(file, 'utf8');
        const isDeclared = new RegExp(`^\\s*(export |private |async |static |function |const )*${name}( =|[<(])`, 'm');
        if (!isDeclared.test(text)) missing.push(`${file} ${span}`);
      }
    }
    assert.deepEqual(missing, []);
    assert.ok(functions > 20, `${functions} functions are named`);
  });
