/** What the packages bundle, and what they leave out. The notices are made from the same lists. */
import { join } from 'node:path';
import { project } from './project.ts';

/** The programs of the npm package, by their names there. */
export const NPM_PROGRAMS = {
  start: join(project, 'build', 'start.ts'),
  lab: join(project, 'electron', 'lab', 'command.ts'),
  'capture-script': join(project, 'electron', 'capture-command.ts'),
  'agent-bundle': join(project, 'build', 'agent-bundle.ts'),
  'ha/power-switch': join(project, 'electron', 'lab', 'ha', 'power-switch.ts'),
  'process/node-daemon': join(project, 'electron', 'lab', 'process', 'node-daemon.ts'),
};

/** Only a checkout loads esbuild, and these files that need it. */
export const ONLY_IN_CHECKOUT = ['esbuild', './agent-program.ts', './electron-shell.ts', './notices/app-notices.ts'];

/** Native modules of ssh2 and ws, which work without them. */
export const OPTIONAL_MODULES = ['*.node', 'cpu-features', 'bufferutil', 'utf-8-validate'];
