/** Tests the package that `npm pack` makes. */
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { command, npmPackageSuite, project } from './npm-package-suite.ts';

const MAX_BYTES = 40_000_000;

npmPackageSuite('the package of "npm pack"', ['processes', 'namespaces'], async (folder) => {
  const name = (await command(project, 'npm', 'pack', '--silent', '--pack-destination', folder))
    .trim()
    .split('\n')
    .at(-1);
  const file = join(folder, name ?? '');
  assert.ok(statSync(file).size < MAX_BYTES);
  return file;
});
