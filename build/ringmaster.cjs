#!/usr/bin/env node
/**
 * `npx ringmaster` and `npm start`: the app, run from its sources or as built in an installed package. `npx ringmaster lab` and
 * `npx ringmaster agent` are `npm run lab` and `npm run build:agent`, which an installed package lacks. The subcommands of
 * commands.json run without a window.
 */
require('./runtime.cjs');
const { spawnSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { runMain } = require('node:module');
const { join } = require('node:path');
const { build, names, watchOptions, watchVariables } = require('./commands.json');

const project = join(__dirname, '..');
const COMMANDS = {
  lab: { source: '../electron/lab/command.ts', built: 'lab.mjs' },
  'capture-script': { source: '../electron/capture-command.ts', built: 'capture-script.mjs' },
  agent: { source: 'agent-bundle.ts', built: 'agent-bundle.mjs' },
};

/** A checkout that this user cannot write to runs the sources, which is slower. */
function findSubcommands() {
  const source = join(project, 'electron', 'command', 'main.ts');
  if (!existsSync(source)) return join(project, 'dist', 'npm', 'build', 'command.cjs');
  const isBuilt =
    require('./build-record.ts').isBuildCurrent({ root: project, ...build }) ||
    spawnSync(process.execPath, [join(__dirname, 'command-bundle.ts')], { stdio: 'ignore' }).status === 0;
  return isBuilt ? join(project, ...build.outputs) : source;
}

function findProgram() {
  const named = Object.hasOwn(COMMANDS, process.argv[2] ?? '') ? process.argv.splice(2, 1)[0] : undefined;
  const { source, built } = named === undefined ? { source: 'start.ts', built: 'start.mjs' } : COMMANDS[named];
  const sourceFile = join(__dirname, source);
  return existsSync(sourceFile) ? sourceFile : join(project, 'dist', 'npm', 'build', built);
}

process.argv[1] = names.includes(process.argv[2]) ? findSubcommands() : findProgram();
// V8 and malloc(3) read these settings only when a process starts. Windows has no execve(2).
if (process.argv[2] === 'watch' && process.platform !== 'win32') {
  const args = [process.execPath, ...watchOptions, ...process.argv.slice(1)];
  process.execve(process.execPath, args, { ...process.env, ...watchVariables });
}
runMain();
