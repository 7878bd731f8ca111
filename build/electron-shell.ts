/** `npm run build:electron`: bundles the Electron shell and its host into dist/electron. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import { buildDemo } from './demo.ts';
import { loadsWhenUsed } from './loads-when-used.ts';
import { scriptFiles } from './script-files.ts';
import { project } from './project.ts';

const shared: BuildOptions = {
  bundle: true,
  platform: 'node',
  // These bundles run on Electron's built-in Node, which can be older than Node 26.
  target: 'node24',
  format: 'cjs',
  // A sandboxed preload must be CommonJS. The main file is CommonJS too, so that both are built alike.
  outExtension: { '.js': '.cjs' },
  external: ['electron'],
  // V8 keeps the whole text in memory. The names stay, for the stack of an error.
  minifyWhitespace: true,
  legalComments: 'inline',
  logLevel: 'warning',
};

const cryptoOfSsh2: Plugin = {
  name: 'crypto-of-ssh2',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^(node:)?crypto$/ }, ({ importer }) =>
      /[\\/]node_modules[\\/]ssh2[\\/]/.test(importer)
        ? { path: join(project, 'electron', 'ssh-crypto.ts') }
        : undefined,
    ),
};

const BUNDLE_URL = `const bundleUrl = require('node:url').pathToFileURL(__filename).href;`;

/** main.cjs runs back-end.cjs with `loadBundle()` when it needs it. A module that both import is in both, so it must keep no state. */
const PROGRAMS: Readonly<Record<string, BuildOptions>> = {
  main: { banner: { js: BUNDLE_URL } },
  'back-end': {
    banner: { js: `(function (module, require, __filename, __dirname) {'use strict';${BUNDLE_URL}` },
    footer: { js: '})' },
  },
};

/** Writes main.cjs, back-end.cjs, preload.cjs and icon.png into the folder, and the demo that the shell offers into dist/demo. */
export async function buildElectronShell(outdir = join(project, 'dist', 'electron')): Promise<void> {
  await buildDemo();
  for (const [name, wrapping] of Object.entries(PROGRAMS)) {
    await build({
      ...shared,
      ...wrapping,
      // require() is synchronous, and does not start Node's loader of ES modules.
      supported: { ...WITHOUT_TEMPLATES.supported, 'dynamic-import': false },
      outdir,
      entryPoints: [join(project, 'electron', `${name}.ts`)],
      external: ['electron', ...OPTIONAL_MODULES],
      plugins: [cryptoOfSsh2, loadsWhenUsed, scriptFiles],
      define: { 'import.meta.url': 'bundleUrl', 'import.meta.dirname': '__dirname' },
    });
    const file = join(outdir, `${name}.cjs`);
    await writeFile(file, asAscii(await readFile(file, 'utf8')));
  }
  await build({ ...shared, outdir, entryPoints: [join(project, 'electron', 'preload.ts')] });
  await copyFile(join(project, 'build', 'icon.png'), join(outdir, 'icon.png'));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildElectronShell();
