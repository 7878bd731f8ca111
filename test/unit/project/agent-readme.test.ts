/** The maps and the folders' READMEs name files and functions, and link to each other. Each of those must exist. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const project = join(import.meta.dirname, '../../..');
const readmes = globSync('{agent,build,electron,renderer}/**/README.md', { cwd: project }).map((path) =>
  path.replaceAll('\\', '/'),
);
let functions = 0;

for (const readme of readmes)
  test(`every file, function and link in ${readme} exists`, () => {
    const markdown = readFileSync(join(project, readme), 'utf8');
    const folders = [dirname(readme), ...(/^agent\/core\//.exec(readme) ?? []), readme.replace(/\/.*/, ''), ''];
    const missing: string[] = [];
    let file = '';
    // A function belongs to the file that is named before it.
    for (const [, span = ''] of markdown.matchAll(/`([^`]+)`/g)) {
      if (/^[a-z][\w/-]*(\/|\.ts)$/.test(span)) {
        const path = folders.map((folder) => join(project, folder, span)).find((one) => existsSync(one));
        if (path === undefined) missing.push(span);
        else if (statSync(path).isFile()) file = path;
      } else if (/^#?\w+\(\)$/.test(span)) {
        functions += 1;
        const name = span.slice(0, -2);
        const text = file === '' ? '' : readFileSync(file, 'utf8');
        const isDeclared = new RegExp(`^\\s*(export |private |async |static |function |const )*${name}( =|[<(])`, 'm');
        if (!isDeclared.test(text)) missing.push(`${file} ${span}`);
      }
    }
    for (const [, link = ''] of markdown.matchAll(/\]\(([\w./-]+\.md)[#)]/g))
      if (!existsSync(join(project, dirname(readme), link))) missing.push(link);
    assert.deepEqual(missing, []);
  });

test('the check has found the READMEs and their functions', () =>
  assert.ok(readmes.length > 8 && functions > 100, `${readmes.length} READMEs name ${functions} functions`));
