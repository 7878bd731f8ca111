#!/usr/bin/env node
/** `npx pvecm ...`: the command line of the agent, run from its sources or as built in an installed package. */
require('./runtime.cjs');
const { existsSync } = require('node:fs');
const { runMain } = require('node:module');
const { join } = require('node:path');

const source = join(__dirname, '..', 'agent', 'cli', 'main.ts');
const built = join(__dirname, '..', 'dist', 'npm', 'dist', 'agent', 'agent.mjs');
process.argv.splice(1, 1, existsSync(source) ? source : built, 'pvecm');
runMain();
