import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { splitSharedModules } from '../../../build/shared-modules.ts';

const FILES = {
  'agent/main.js': `const { table, viaState, state } = await import('./command.js'); loaded.push({ table, viaState, state });`,
  'agent/command.js': `export * from './core/table.js'; export * from './core/via-state.js'; export * from './state.js';`,
  'agent/state.js': 'export const state = {};',
  'agent/core/table.js': 'export const table = {};',
  'agent/core/via-state.js': `import { state } from '../state.js'; export const viaState = { state };`,
};

test('two processes share a pure module, but no module that is impure or imports an impure one', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-shared-'));
  t.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'agent', 'core'), { recursive: true });
  for (const [file, text] of Object.entries(FILES)) writeFileSync(join(root, file), text);
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['agent/main.js'],
    format: 'esm',
    bundle: true,
    write: false,
    metafile: true,
  });
  const { shared, own } = splitSharedModules(outputFiles[0]?.text ?? '', metafile);
  const loaded: Record<string, object>[] = [];
  const runProcess = runInNewContext(`${shared}\n(async () => {\n${own}\n})`, { loaded }) as () => Promise<void>;
  await runProcess();
  await runProcess();
  const [first = {}, second = {}] = loaded;
  assert.deepEqual(
    Object.keys(first).map((name) => [name, first[name] === second[name]]),
    [
      ['table', true],
      ['viaState', false],
      ['state', false],
    ],
  );
});
