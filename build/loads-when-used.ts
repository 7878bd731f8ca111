/**
 * An esbuild plugin that delays the loading of slow modules until one of their exports is read. A bundle otherwise loads every
 * module that it imports when it starts, and most commands use few of them.
 */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { project } from './project.ts';

/** Each takes milliseconds and memory to load. The libraries must be CommonJS, because a bundle runs an ES module at its start. */
const SLOW_MODULES = [
  ...['child_process', 'crypto', 'dgram', 'dns/promises', 'fs/promises', 'http', 'https', 'os', 'perf_hooks']
    .concat(['readline', 'readline/promises', 'sqlite', 'tls', 'tty', 'v8', 'worker_threads', 'zlib'])
    .map((name) => `node:${name}`),
  '@xmldom/xmldom',
  'ssh2',
  'ssh2/lib/protocol/constants.js',
  'ssh2/lib/protocol/SFTP.js',
  'yaml',
];

/**
 * esbuild gives each importer an object with the same prototype, so the proxy is the prototype. It stores each export in that
 * object, and later reads do not pass through it.
 */
const formatStandIn = (name: string): string => `module.exports = Object.create(new Proxy({}, {
  get(_, key, importer) {
    if (key === '__esModule') return false;
    const value = require('${name}')[key];
    Object.defineProperty(importer, key, { value });
    return value;
  },
}));`;

/** A module that is re-exported with `export *` must load at once: esbuild enumerates its exports, and the lazy proxy lists none. */
const reexports = (file: string, name: string): boolean =>
  readFileSync(file, 'utf8').includes(`export * from '${name}'`);

export const loadsWhenUsed: Plugin = {
  name: 'loads-when-used',
  setup(plugin) {
    const filter = new RegExp(`^(${SLOW_MODULES.join('|')})$`);
    plugin.onResolve({ filter }, ({ importer, kind, path }) =>
      kind === 'import-statement' && !reexports(importer, path)
        ? { path, namespace: 'when-used', sideEffects: false }
        : undefined,
    );
    plugin.onLoad({ filter: /./, namespace: 'when-used' }, ({ path }) => ({
      contents: formatStandIn(path),
      resolveDir: project,
    }));
    // The app uses no HTTP agent of ssh2, and they would load Node's http and https.
    plugin.onLoad({ filter: /[\\/]ssh2[\\/]lib[\\/]http-agents\.js$/ }, () => ({ contents: 'module.exports = {};' }));
  },
};
