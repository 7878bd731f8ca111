/**
 * npm runs this script for `npm pack`, for an installation from a git URL, and for `npm install` in a checkout. It builds the
 * package for the first two: a checkout runs from its sources.
 */
const { realpathSync } = require('node:fs');
const { dirname } = require('node:path');

const project = realpathSync(dirname(__dirname));
const { npm_command: command, npm_config_local_prefix: prefix = project } = process.env;
// For a git URL npm runs this script in its clone, and the prefix is the folder into which it installs.
if (command === 'pack' || command === 'publish' || realpathSync(prefix) !== project) {
  require('./runtime.cjs');
  void import('./npm-package.ts');
}
