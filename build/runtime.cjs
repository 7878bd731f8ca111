/**
 * `node build/runtime.cjs PROGRAM [ARGS]`: runs a program on Node 26 or newer, with a cache for compiled code.
 *
 * On Linux, npm installs the Node that the agent ships with, and programs run on that one. This file finds it by its path,
 * because npm may remove the link node_modules/.bin/node when it drops the package of the other architecture.
 * It is plain CommonJS, so that an older Node can read it and report its version.
 */
const { spawn } = require('node:child_process');
const { existsSync } = require('node:fs');
const { delimiter, dirname, join } = require('node:path');

const REQUIRED_MAJOR = 26;
const project = dirname(__dirname);
const windows = process.platform === 'win32';
const shipped = join(`node-${process.platform}-${process.arch}`, 'bin', 'node');

/** The script of a package's command, such as eslint. Any other name stays as it is. */
function scriptOf(name) {
  const link = join(project, 'node_modules', '.bin', name);
  if (!existsSync(link)) return name;
  if (!windows) return link;
  // On Windows npm writes scripts for shells in place of links, and Node cannot run those.
  const { packages } = require('../package-lock.json');
  const folder = Object.keys(packages).find((path) => packages[path].bin?.[name] !== undefined);
  return folder === undefined ? name : join(project, folder, packages[folder].bin[name]);
}

// `module.paths`: npm may put the packages of an installed program beside it.
const node = module.paths.map((folder) => join(folder, shipped)).find(existsSync) ?? process.execPath;
if (node === process.execPath && Number.parseInt(process.versions.node, 10) < REQUIRED_MAJOR) {
  console.error(`Ringmaster needs Node.js ${REQUIRED_MAJOR} or newer; this is ${process.version}.`);
  process.exit(1);
}

const [program, ...args] = process.argv.slice(2);
if (program === undefined) {
  console.error('usage: node build/runtime.cjs PROGRAM [ARGS]');
  process.exit(2);
}
const env = {
  ...process.env,
  PATH: `${dirname(node)}${delimiter}${process.env.PATH ?? ''}`,
  // Keeps compiled code, which halves the time of a start: a lab or a test starts Node hundreds of times.
  NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(project, 'node_modules', '.cache', 'compiled'),
};

// `ringmaster` and `pvecm` become their program. A child would go on after SIGKILL, and keep a change that was to be rolled back.
if (!windows && require.main !== module) process.execve?.(node, [node, scriptOf(program), ...args], env);
const child = spawn(node, [scriptOf(program), ...args], { stdio: 'inherit', env });
exports.child = child;
// The terminal sends Ctrl-C to both processes. Other signals reach this one only, and are passed on.
process.on('SIGINT', () => undefined);
for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(windows ? 'SIGTERM' : signal));
child.on('exit', (code, signal) => {
  if (signal === null) process.exit(code ?? 1);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
});
