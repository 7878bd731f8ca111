#!/usr/bin/env node
/** `npx pvecm ...`: the command line of the agent, run from its sources or as built in an installed package. */
require('./runtime.cjs');
const { existsSync } = require('node:fs');
const { runMain } = require('node:module');
const { join } = require('node:path');

const source = join(__dirname, '..', 'agent', 'cli', 'main.ts');
const built = join(__dirname, '..', 'dist', 'npm', 'dist', 'agent', 'agent.mjs');
const isCheckout = existsSync(source);
process.argv.splice(1, 1, isCheckout ? source : built, 'pvecm');
// Editors and commit hooks run this command. The others are not worth a build after each change of the sources.
const small = isCheckout && require('../agent/cli/small-bundles/list.ts').findSmallBundle(process.argv.slice(2));
const bundle = small === 'pvecm-conf-check' ? require('./checkout-bundles.ts').ensureBundle(small) : null;
if (bundle === null) runMain();
else
  void require('../agent/cli/code-cache.ts')
    .loadBundle(bundle, (exitCode) => exitCode === 0)
    .runCommand();
