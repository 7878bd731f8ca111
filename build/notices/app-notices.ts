/** Writes the notices of all that a package contains. They lie beside the page, where About reads them. */
import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { readFileOrNull, replaceFile } from '../../agent/os/durable-file.ts';
import { bundledAgent } from '../agent-program.ts';
import { NPM_PROGRAMS, ONLY_IN_CHECKOUT, OPTIONAL_MODULES } from '../bundled-programs.ts';
import { bundledDemo } from '../demo.ts';
import { buildPage } from '../page.ts';
import { project } from '../project.ts';
import { filesOf } from './libraries.ts';
import { appNotices, NOTICES_FILE } from './text.ts';

const SHELLS = ['main.ts', 'preload.ts', 'ssh-crypto.ts', 'browser.ts', 'command/main.ts'].map((name) =>
  join(project, 'electron', name),
);

/** Builds the page when it is old, asks the bundlers what each program contains, and resolves to the path of the file. */
export async function buildNotices(): Promise<string> {
  const page = await buildPage(project);
  const [agent, demo, { metafile }] = await Promise.all([
    bundledAgent(),
    bundledDemo(),
    build({
      entryPoints: [...SHELLS, ...Object.values(NPM_PROGRAMS)],
      absWorkingDir: project,
      outdir: 'unwritten',
      write: false,
      metafile: true,
      bundle: true,
      platform: 'node',
      format: 'esm',
      external: ['electron', ...ONLY_IN_CHECKOUT, ...OPTIONAL_MODULES],
      logLevel: 'error',
    }),
  ]);
  const ofPage = JSON.parse(await readFile(join(page, 'libraries.json'), 'utf8')) as string[];
  const file = join(page, NOTICES_FILE);
  const text = appNotices([...ofPage, ...agent.files, ...demo.files, ...filesOf(metafile)]);
  // Another process may be copying the page.
  for (const copy of [file, join(project, 'dist', NOTICES_FILE)])
    if (readFileOrNull(copy)?.toString() !== text) replaceFile(copy, text);
  return file;
}

/** For `npm start`. A new library changes package-lock.json, and the page is then built anew into an empty folder. */
export async function ensureNotices(page: string): Promise<void> {
  if (statSync(join(page, NOTICES_FILE), { throwIfNoEntry: false }) === undefined) await buildNotices();
}
