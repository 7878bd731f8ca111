/** Tests the package that `npm pack` makes, on Linux and as on Windows. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { command, npmPackageSuite, project } from './npm-package-suite.ts';
import { windowsSuite } from './windows-suite.ts';

const MAX_BYTES = 40_000_000;

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-pack-'));
after(() => rmSync(folder, { recursive: true, force: true }));

async function pack(): Promise<string> {
  const name = (await command(project, 'npm', 'pack', '--silent', '--pack-destination', folder))
    .trim()
    .split('\n')
    .at(-1);
  const file = join(folder, name ?? '');
  assert.ok(statSync(file).size < MAX_BYTES);
  return file;
}

let packing: Promise<string> | undefined;
const packed = (): Promise<string> => (packing ??= pack());

npmPackageSuite('the package of "npm pack"', ['processes', 'namespaces'], packed);
windowsSuite(packed);
