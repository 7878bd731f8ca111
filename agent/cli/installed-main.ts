/** The entry point of an installed agent, which is built into agent.mjs. It runs the bundle of run-command.ts from its cached code. */
import { createRequire, getCompileCacheDir } from 'node:module';
import { join } from 'node:path';
import { compileBundle } from './code-cache.ts';
import type * as Commands from './run-command.ts';

/** A daemon does not exit, so it saves the cache after this delay, when it has loaded its modules. */
const SAVE_AFTER_MS = 3000;

const file = join(import.meta.dirname, 'commands.js');
// The launcher chooses this folder, and Node adds a subfolder for its version and options.
const { save, script } = compileBundle(file, getCompileCacheDir(), process.argv[2] === 'pvecm');
process.once('exit', save);
setTimeout(save, SAVE_AFTER_MS).unref();

const bundle = { exports: {} };
(script.runInThisContext() as (...args: unknown[]) => void)(bundle, createRequire(file), file, import.meta.dirname);
await (bundle.exports as typeof Commands).runCommand();
