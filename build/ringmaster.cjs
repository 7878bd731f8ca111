#!/usr/bin/env node
/**
 * `npx ringmaster`: the program of `npm start`, run from its sources or as built in an installed package. `npx ringmaster lab` and
 * `npx ringmaster agent` are `npm run lab` and `npm run build:agent`, which an installed package lacks.
 */
const { existsSync } = require('node:fs');
const { join } = require('node:path');

const COMMANDS = {
  lab: { source: '../electron/lab/command.ts', built: 'lab.mjs' },
  'capture-script': { source: '../electron/capture-command.ts', built: 'capture-script.mjs' },
  agent: { source: 'agent-bundle.ts', built: 'agent-bundle.mjs' },
};
const named = Object.hasOwn(COMMANDS, process.argv[2] ?? '') ? process.argv.splice(2, 1)[0] : undefined;
const { source, built } = named === undefined ? { source: 'start.ts', built: 'start.mjs' } : COMMANDS[named];
const sourceFile = join(__dirname, source);
process.argv.splice(2, 0, existsSync(sourceFile) ? sourceFile : join(__dirname, '..', 'dist', 'npm', 'build', built));
require('./runtime.cjs');
