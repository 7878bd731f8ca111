/**
 * The app as a folder that starts on this kind of machine with nothing installed: it has a Node of its own and shows the app in
 * the browser.
 */
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { OPTIONAL_MODULES } from './bundled-programs.ts';
import { buildCommand, RUN_SUBCOMMAND } from './command-bundle.ts';
import { scriptFiles } from './script-files.ts';
import { buildNotices } from './notices/app-notices.ts';
import { NOTICES_FILE } from './notices/text.ts';
import { buildDemo } from './demo.ts';

/** For a management host. See agent/manual/installing.md. */
const UNIT = 'ringmaster-web.service';

/** From the agent's bundle and the built page. */
export async function buildBrowserFolder(project: string, bundle: string, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await build({
    entryPoints: [join(project, 'electron', 'browser.ts')],
    outfile: join(folder, 'ringmaster.cjs'),
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    external: OPTIONAL_MODULES,
    plugins: [scriptFiles],
    define: { 'import.meta.url': 'bundleUrl', 'import.meta.dirname': '__dirname' },
    banner: { js: `const bundleUrl = require('node:url').pathToFileURL(__filename).href;` },
    legalComments: 'inline',
    logLevel: 'error',
  });
  const windows = process.platform === 'win32';
  await cp(process.execPath, join(folder, windows ? 'node.exe' : 'node'));
  await cp(await buildNotices(), join(folder, NOTICES_FILE));
  await cp(join(project, 'dist', 'renderer'), join(folder, 'renderer'), { recursive: true });
  await cp(await buildDemo(), join(folder, 'demo'), { recursive: true });
  await cp(bundle, join(folder, 'agent'), { recursive: true });
  if (windows) await writeFile(join(folder, 'ringmaster.cmd'), '@"%~dp0node.exe" "%~dp0ringmaster.cjs" %*\r\n');
  else {
    await buildCommand(join(folder, 'command.cjs'));
    const launcher = `#!/bin/sh
here=$(dirname "$(readlink -f "$0")")
${RUN_SUBCOMMAND}
exec "$here/node" "$here/ringmaster.cjs" "$@"
`;
    await writeFile(join(folder, 'ringmaster'), launcher, { mode: 0o755 });
  }
  if (process.platform === 'linux') await cp(join(project, 'build', UNIT), join(folder, UNIT));
}
