/** Bundles the `ringmaster` command without a window (electron/command). From its sources it would take seconds to start. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { quoteAll } from '../agent/core/shell-word.ts';
import { replaceFile } from '../agent/os/durable-file.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import COMMANDS from './commands.json' with { type: 'json' };
import { inlineNodeScripts } from './node-scripts.ts';
import { project } from './project.ts';

/** Resolves to the files that it has read, relative to the project. */
export async function buildCommand(file: string): Promise<string[]> {
  const { metafile, outputFiles } = await build({
    ...WITHOUT_TEMPLATES,
    entryPoints: [join(project, 'electron', 'command', 'main.ts')],
    absWorkingDir: project,
    write: false,
    metafile: true,
    bundle: true,
    platform: 'node',
    // The Debian package runs this bundle with Electron's built-in Node, which can be older than Node 26.
    target: 'node24',
    format: 'cjs',
    // V8 keeps the whole text in memory.
    minifyWhitespace: true,
    external: OPTIONAL_MODULES,
    plugins: [inlineNodeScripts],
    define: { 'import.meta.url': 'bundleUrl', 'import.meta.dirname': '__dirname' },
    banner: { js: `'use strict';const bundleUrl = require('node:url').pathToFileURL(__filename).href;` },
    legalComments: 'inline',
    logLevel: 'error',
  });
  replaceFile(file, asAscii(outputFiles[0]?.text ?? ''));
  return Object.keys(metafile.inputs);
}

const WATCH_VARIABLES = Object.entries(COMMANDS.watchVariables).map((pair) => pair.join('='));

/**
 * The lines of a launcher in POSIX shell that pass the subcommands to `command.cjs`, which is beside `node` in "$here". `watch` trades
 * speed for a third of its memory: V8 optimizes no code, and malloc(3) returns what the parser has used.
 */
export const RUN_SUBCOMMAND = `if [ "\${1-}" = watch ]; then
  exec env ${quoteAll(WATCH_VARIABLES)} "$here/node" ${quoteAll(COMMANDS.watchOptions)} "$here/command.cjs" "$@"
fi
for name in ${quoteAll(COMMANDS.names)}; do
  if [ "\${1-}" = "$name" ]; then exec "$here/node" "$here/command.cjs" "$@"; fi
done`;

/** For a checkout. ringmaster.cjs compares the record before each start, which must not take the time to load TypeScript. */
async function buildInCheckout(): Promise<void> {
  const folder = join(project, 'dist', 'command');
  const startedMs = Date.now();
  const inputs = (await buildCommand(join(folder, 'command.cjs'))).filter((path) => !path.includes('node_modules/'));
  const scripts = globSync('electron/host/node-scripts/*', { cwd: project });
  // No program can set a file's ctime back.
  const record = [...inputs, ...scripts, 'package-lock.json', 'build/command-bundle.ts'].map((path) => {
    const { ctimeMs } = statSync(join(project, path));
    return [path, ctimeMs >= startedMs && ctimeMs <= Date.now() ? 0 : ctimeMs];
  });
  replaceFile(join(folder, 'sources.json'), JSON.stringify(record));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildInCheckout();
