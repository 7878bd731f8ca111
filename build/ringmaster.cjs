#!/usr/bin/env node
/**
 * `npx ringmaster`: the program of `npm start`, run from its sources or as built in an installed package. `npx ringmaster lab` and
 * `npx ringmaster agent` are `npm run lab` and `npm run build:agent`, which an installed package lacks. The subcommands of
 * commands.json run without a window.
 */
const { spawnSync } = require('node:child_process');
const { existsSync, readFileSync, statSync } = require('node:fs');
const { join } = require('node:path');

const project = join(__dirname, '..');
const COMMANDS = {
  lab: { source: '../electron/lab/command.ts', built: 'lab.mjs' },
  'capture-script': { source: '../electron/capture-command.ts', built: 'capture-script.mjs' },
  agent: { source: 'agent-bundle.ts', built: 'agent-bundle.mjs' },
};

/** command-bundle.ts writes the record. */
function isBundleCurrent(bundle) {
  try {
    const record = JSON.parse(readFileSync(join(bundle, '..', 'sources.json'), 'utf8'));
    return existsSync(bundle) && record.every(([path, ctimeMs]) => statSync(join(project, path)).ctimeMs === ctimeMs);
  } catch {
    return false;
  }
}

/** A checkout that this user cannot write to runs the sources, which is slower. */
function findSubcommands() {
  const source = join(project, 'electron', 'command', 'main.ts');
  if (!existsSync(source)) return join(project, 'dist', 'npm', 'build', 'command.cjs');
  const bundle = join(project, 'dist', 'command', 'command.cjs');
  const builder = [join(__dirname, 'runtime.cjs'), join(__dirname, 'command-bundle.ts')];
  return isBundleCurrent(bundle) || spawnSync(process.execPath, builder, { stdio: 'ignore' }).status === 0
    ? bundle
    : source;
}

function findProgram() {
  const named = Object.hasOwn(COMMANDS, process.argv[2] ?? '') ? process.argv.splice(2, 1)[0] : undefined;
  const { source, built } = named === undefined ? { source: 'start.ts', built: 'start.mjs' } : COMMANDS[named];
  const sourceFile = join(__dirname, source);
  return existsSync(sourceFile) ? sourceFile : join(project, 'dist', 'npm', 'build', built);
}

const { names, watchOptions, watchVariables } = require('./commands.json');
const isSubcommand = names.includes(process.argv[2]);
const isWatch = process.argv[2] === 'watch';
const program = isSubcommand ? findSubcommands() : findProgram();
process.argv.splice(2, 0, ...(isWatch ? watchOptions : []), program);
if (isWatch) Object.assign(process.env, watchVariables);
const { child } = require('./runtime.cjs');
// A script that interrupts an apply signals this process only.
if (isSubcommand && process.platform !== 'win32') process.on('SIGINT', () => child.kill('SIGINT'));
