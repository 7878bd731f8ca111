/** Bundles the `ringmaster` command without a window (electron/command). From its sources it would take seconds to start. */
import { join } from 'node:path';
import { build } from 'esbuild';
import { readScript } from '../agent/os/read-script.ts';
import { withValues } from '../agent/core/shell-word.ts';
import { replaceFile } from '../agent/os/durable-file.ts';
import { bundledSmallCommand } from './agent-program.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { recordBuild } from './build-record.ts';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import { describeBuild, type BundleName } from './checkout-bundles.ts';
import COMMANDS from './commands.json' with { type: 'json' };
import { loadsWhenUsed } from './loads-when-used.ts';
import { scriptFiles } from './script-files.ts';
import { project } from './project.ts';

/** The bundle runs when Node starts it. As a script it is the function of a module, which agent/cli/code-cache.ts calls. */
const WRAPPER =
  "((run) => (typeof module === 'object' ? run(module, require, __filename, __dirname) : run))(function (module, require, __filename, __dirname) {";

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
    plugins: [loadsWhenUsed, scriptFiles],
    define: { 'import.meta.url': 'bundleUrl', 'import.meta.dirname': '__dirname' },
    banner: { js: `${WRAPPER}'use strict';const bundleUrl = require('node:url').pathToFileURL(__filename).href;` },
    footer: { js: '})' },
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
export const RUN_SUBCOMMAND = withValues(readScript('run-subcommand.sh', import.meta.url), {
  commands: COMMANDS.names.join(' '),
  watch_variables: WATCH_VARIABLES.join(' '),
  watch_options: COMMANDS.watchOptions.join(' '),
});

async function buildSmallCommand(name: BundleName, file: string): Promise<readonly string[]> {
  const { code, files } = await bundledSmallCommand(name);
  replaceFile(file, code);
  return files;
}

// checkout-bundles.ts runs this file when a bundle is stale.
if (import.meta.main) {
  const name = process.argv[2] as BundleName;
  const startedMs = Date.now();
  const described = describeBuild(name);
  const file = join(project, ...described.outputs);
  recordBuild(described, await (name === 'command' ? buildCommand(file) : buildSmallCommand(name, file)), startedMs);
}
