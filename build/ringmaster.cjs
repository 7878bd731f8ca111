#!/usr/bin/env node
/**
 * `npx ringmaster` and `npm start`: the app, run from its sources or as built in an installed package. `npx ringmaster lab` and
 * `npx ringmaster agent` are `npm run lab` and `npm run build:agent`, which an installed package lacks. The subcommands of
 * commands.json run without a window.
 */
require('./runtime.cjs');
const { existsSync } = require('node:fs');
const { runMain } = require('node:module');
const { join } = require('node:path');
const { names, watchOptions, watchVariables } = require('./commands.json');

const project = join(__dirname, '..');
const COMMANDS = {
  lab: { source: '../electron/lab/command.ts', built: 'lab.mjs' },
  'capture-script': { source: '../electron/capture-command.ts', built: 'capture-script.mjs' },
  agent: { source: 'agent-bundle.ts', built: 'agent-bundle.mjs' },
};

function findProgram() {
  const named = Object.hasOwn(COMMANDS, process.argv[2] ?? '') ? process.argv.splice(2, 1)[0] : undefined;
  const { source, built } = named === undefined ? { source: 'start.ts', built: 'start.mjs' } : COMMANDS[named];
  const sourceFile = join(__dirname, source);
  return existsSync(sourceFile) ? sourceFile : join(project, 'dist', 'npm', 'build', built);
}

function runSubcommand(name) {
  const source = join(project, 'electron', 'command', 'main.ts');
  const isCheckout = existsSync(source);
  const installed = join(project, 'dist', 'npm', 'build', 'command.cjs');
  // The help loads only a few sources, which is faster than to check those of the bundle.
  const bundle = !isCheckout
    ? installed
    : name === 'help'
      ? null
      : require('./checkout-bundles.ts').ensureBundle('command');
  process.argv[1] = bundle ?? source;
  // V8 and malloc(3) read these settings only when a process starts. Windows has no execve(2).
  if (name === 'watch' && process.platform !== 'win32') {
    const args = [process.execPath, ...watchOptions, ...process.argv.slice(1)];
    process.execve(process.execPath, args, { ...process.env, ...watchVariables });
  }
  if (!isCheckout || bundle === null) runMain();
  // A command that ends with "unknown" may have run only a part of its code.
  else require('../agent/cli/code-cache.ts').loadBundle(bundle, (exitCode = 3) => exitCode !== 3, `command-${name}`);
}

if (names.includes(process.argv[2])) runSubcommand(process.argv[2]);
else {
  process.argv[1] = findProgram();
  runMain();
}
