/** `npm run build:electron`: bundles the Electron shell and its host into dist/electron. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import { buildDemo } from './demo.ts';
import { inlineNodeScripts } from './node-scripts.ts';
import { project } from './project.ts';

const shared: BuildOptions = {
  bundle: true,
  platform: 'node',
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

/** Writes main.cjs, preload.cjs and icon.png into the folder, and the demo that the shell offers into dist/demo. */
export async function buildElectronShell(outdir = join(project, 'dist', 'electron')): Promise<void> {
  await buildDemo();
  await build({
    ...shared,
    ...WITHOUT_TEMPLATES,
    outdir,
    entryPoints: [join(project, 'electron', 'main.ts')],
    external: ['electron', ...OPTIONAL_MODULES],
    plugins: [cryptoOfSsh2, inlineNodeScripts],
    define: { 'import.meta.url': 'bundleUrl', 'import.meta.dirname': '__dirname' },
    banner: { js: `const bundleUrl = require('node:url').pathToFileURL(__filename).href;` },
  });
  const main = join(outdir, 'main.cjs');
  await writeFile(main, asAscii(await readFile(main, 'utf8')));
  await build({ ...shared, outdir, entryPoints: [join(project, 'electron', 'preload.ts')] });
  await copyFile(join(project, 'build', 'icon.png'), join(outdir, 'icon.png'));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildElectronShell();
