/** Bundles the `ringmaster` command without a window (electron/command). From its sources it would take seconds to start. */
import { join } from 'node:path';
import { build } from 'esbuild';
import { readScript } from '../agent/os/read-script.ts';
import { withValues } from '../agent/core/shell-word.ts';
import { replaceFile } from '../agent/os/durable-file.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { recordBuild } from './build-record.ts';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import COMMANDS from './commands.json' with { type: 'json' };
import { scriptFiles } from './script-files.ts';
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
    plugins: [scriptFiles],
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
export const RUN_SUBCOMMAND = withValues(readScript('run-subcommand.sh', import.meta.url), {
  commands: COMMANDS.names.join(' '),
  watch_variables: WATCH_VARIABLES.join(' '),
  watch_options: COMMANDS.watchOptions.join(' '),
});

// In a checkout, ringmaster.cjs runs this file when the bundle is stale.
if (import.meta.main) {
  const startedMs = Date.now();
  const inputs = await buildCommand(join(project, ...COMMANDS.build.outputs));
  recordBuild({ root: project, ...COMMANDS.build }, inputs, startedMs);
}
