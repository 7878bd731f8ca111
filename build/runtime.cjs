/**
 * `node build/runtime.cjs PROGRAM [ARGS]`: runs a program on a Node that is new enough.
 *
 * Node runs our TypeScript without a build (type stripping) from 22.18 on, and Debian 12 has Node 20. The npm packages
 * among our optional dependencies contain a current Node for Linux, macOS and Windows. This file finds it by its path: npm 10 removes the link
 * node_modules/.bin/node when it drops the package of the other architecture (measured with npm 10.9.9).
 * It is plain CommonJS, because the old Node reads it.
 */
const { spawn } = require('node:child_process');
const { existsSync } = require('node:fs');
const { delimiter, dirname, join } = require('node:path');

const F_SETFD = 2;
const project = dirname(__dirname);
const windows = process.platform === 'win32';
const system = `${windows ? 'win' : process.platform}-${process.arch}`;
// The package for Apple silicon is the only one with "bin" in its name.
const nodePackage = system === 'darwin-arm64' ? `node-bin-${system}` : `node-${system}`;
const shipped = join(nodePackage, 'bin', windows ? 'node.exe' : 'node');

function newEnough() {
  const [major, minor] = process.versions.node.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 18);
}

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
if (node === process.execPath && !newEnough()) {
  console.error(
    `Ringmaster needs Node 22.18 or newer; this is ${process.version}, and the npm package ${nodePackage}, ` +
      'which brings a newer one, is not installed. Run "npm install", or install a newer Node.',
  );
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

/** Returns only if this process cannot be replaced. Node 20 has no process.execve, and marks its standard streams to be closed by it. */
function replaceProcess() {
  try {
    const libc = require('koffi').load('libc.so.6');
    for (const stream of [0, 1, 2]) libc.func('int fcntl(int fd, int command, int flags)')(stream, F_SETFD, 0);
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const execve = libc.func('int execve(const char *path, const char **argv, const char **env)');
    execve(node, [node, scriptOf(program), ...args, null], [...variables, null]);
  } catch {
    // Another C library. A child process works too.
  }
}

// A launcher that only waits would keep 45 MB for as long as `ringmaster watch` runs.
if (process.platform === 'linux' && require.main?.exports.isLongRunning === true) replaceProcess();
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
