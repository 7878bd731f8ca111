/** Tests that a bundle loads a slow module only at its first use, with named, default and namespace imports and with `export *`. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInThisContext } from 'node:vm';
import { build } from 'esbuild';
import { loadsWhenUsed } from '../../../build/loads-when-used.ts';

/** Resolves to the exports of the bundled source, and to the modules of Node that it has loaded so far. */
async function runBundled(source: string): Promise<{ exports: Record<string, () => unknown>; loaded: string[] }> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-bundle-'));
  const entry = join(folder.path, 'entry.ts');
  writeFileSync(entry, source);
  const options = { bundle: true, write: false, platform: 'node', format: 'cjs' } as const;
  const { outputFiles } = await build({ ...options, entryPoints: [entry], plugins: [loadsWhenUsed] });
  const module = { exports: {} };
  const loaded: string[] = [];
  const run = runInThisContext(`(module, require) => {${outputFiles[0]?.text}}`) as (...args: unknown[]) => void;
  run(module, (name: string): unknown => (loaded.push(name), createRequire(import.meta.url)(name)));
  return { exports: module.exports, loaded };
}

for (const [imported, call] of [
  ['{ crc32 }', 'crc32'],
  ['zlib', 'zlib.crc32'],
  ['* as zlib', 'zlib.crc32'],
]) {
  test(`import ${imported} loads the module once, when it is used`, async () => {
    const source = `import ${imported} from 'node:zlib'; export const sum = () => ${call}('a');`;
    const { exports, loaded } = await runBundled(source);
    assert.equal(loaded.length, 0);
    assert.deepEqual([exports['sum']?.(), exports['sum']?.()], [0xe8b7be43, 0xe8b7be43]);
    assert.deepEqual(loaded, ['node:zlib']);
  });
}

test('export * has all exports', async () => {
  const { exports } = await runBundled(`export * from 'node:crypto';`);
  assert.equal(typeof exports['getHashes'], 'function');
});
