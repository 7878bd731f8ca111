/** The entry point of an installed agent, which is built into agent.mjs. It runs the bundle of the command from its cached code. */
import { loadBundle } from './code-cache.ts';
import type * as Commands from './run-command.ts';
import { findSmallBundle, SMALL_BUNDLES } from './small-bundles/list.ts';

const fileOf = (name: string): string => `${import.meta.dirname}/${name}.js`;

/** The app uploads a program again unless it prints its version, so that command fails for any bundle that is cut off or has holes. */
function checkBundles(): void {
  for (const file of ['commands', ...Object.keys(SMALL_BUNDLES)].map(fileOf)) {
    const bytes = process.getBuiltinModule('node:fs').readFileSync(file);
    if (bytes.includes(0) || bytes.subarray(-4).toString() !== '\n})\n') throw new Error(`${file} is damaged`);
  }
}

const args = process.argv.slice(2);
const small = findSmallBundle(args);
if (small === 'version') checkBundles();
// `pvecm` loads most modules of the large bundle. A command that fails has run only a part of its code.
const isComplete = (exitCode = 0): boolean => (small === null ? args[0] === 'pvecm' : exitCode === 0);
await (loadBundle(fileOf(small ?? 'commands'), isComplete) as typeof Commands).runCommand();
