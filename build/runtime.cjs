/**
 * Refuses an old Node, and turns on the cache for compiled code. The file is plain CommonJS, so that an old Node can read it.
 * `node build/runtime.cjs FILE` then runs that file in the same process.
 */
const { enableCompileCache, runMain } = require('node:module');
const { join, resolve } = require('node:path');

const REQUIRED_MAJOR = 26;

if (Number.parseInt(process.versions.node, 10) < REQUIRED_MAJOR) {
  console.error(`Ringmaster needs Node.js ${REQUIRED_MAJOR} or newer; this is ${process.version}.`);
  process.exit(1);
}

// The cache halves the time of a start. Child processes inherit the variable: a test run starts Node hundreds of times.
if (!process.env.NODE_COMPILE_CACHE)
  process.env.NODE_COMPILE_CACHE = join(__dirname, '..', 'node_modules', '.cache', 'compiled');
enableCompileCache();

if (require.main === module) {
  process.argv.splice(1, 2, resolve(process.argv[2]));
  runMain();
}
