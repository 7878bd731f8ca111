/**
 * Builds the agent's program, the same for every architecture: commands.js (all code in one file, with the code of the store's
 * thread as a string), the small bundles of some commands, agent.mjs (which runs them), ringmaster-agent (sh), units/, manifest.json, share/ (manual pages, completions), and
 * the notices. Its bytes are the same on every system, so that a Mac and a Linux machine give the same source the same version.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import { readScript } from '../agent/os/read-script.ts';
import { withValues } from '../agent/core/shell-word.ts';
import { SMALL_BUNDLES } from '../agent/cli/small-bundles/list.ts';
import type { Arch } from './agent-runtime.ts';
import { writeArchive, type Archive, type TarEntry } from './archive.ts';
import { loadsWhenUsed } from './loads-when-used.ts';
import { filesOf, type Bundled } from './notices/libraries.ts';
import { agentNotices, NOTICES_FILE } from './notices/text.ts';
import { project } from './project.ts';
import { scriptFiles } from './script-files.ts';

/** Writes program.tar.gz into the folder. `version`: the package's version and 8 hexadecimal digits of the program's hash. */
export async function buildProgram(
  folder: string,
  ids: Readonly<Record<Arch, string>>,
  packageVersion: string,
): Promise<{ version: string; program: Archive }> {
  const { files, outputs } = await bundledCommands();
  const start = await bundled(join(project, 'agent', 'cli', 'installed-main.ts'), { format: 'esm' });
  const entries: TarEntry[] = [
    { name: 'agent.mjs', mode: 0o644, data: Buffer.from(start.code) },
    ...outputs.map(({ code, name }) => ({ name, mode: 0o644, data: Buffer.from(code) })),
    { name: NOTICES_FILE, mode: 0o644, data: Buffer.from(agentNotices(files)) },
    { name: 'ringmaster-agent', mode: 0o755, data: Buffer.from(wrapper(ids)) },
  ];
  const units = join(project, 'build', 'units');
  for (const name of (await readdir(units)).sort()) {
    entries.push({ name: `units/${name}`, mode: 0o644, data: withLf(await readFile(join(units, name), 'utf8')) });
  }
  const { sharedFiles } = await import('../agent/cli/manual/shared-files.ts');
  for (const [name, text] of Object.entries(sharedFiles())) entries.push({ name, mode: 0o644, data: withLf(text) });
  const hash = createHash('sha256');
  for (const { name, data } of entries) hash.update(`${name}\0${data.length}\0`).update(data);
  const version = `${packageVersion}-${hash.digest('hex').slice(0, 8)}`;
  entries.push({
    name: 'manifest.json',
    mode: 0o644,
    data: Buffer.from(`${JSON.stringify({ version, runtimes: ids }, null, 2)}\n`),
  });
  return { version, program: await writeArchive(folder, 'program.tar.gz', entries) };
}

/** A checkout on Windows may have CRLF, which sh and systemd take for a part of the line. */
const withLf = (text: string): Buffer => Buffer.from(text.replaceAll('\r\n', '\n'));

/** The agent as one module, for the npm package. */
export const bundledAgent = (): Promise<Bundled> =>
  withEmbeddedParts((define) => bundledModule(join(project, 'agent', 'cli', 'main.ts'), define));

interface Bundles extends Bundled {
  readonly outputs: readonly { readonly name: string; readonly code: string }[];
}

const smallEntry = (name: string): string => join(project, 'agent', 'cli', 'small-bundles', `${name}.ts`);

/** Each text is the function of a CommonJS module, which agent/cli/code-cache.ts calls. */
const asFunctions = (define: Record<string, string>): BuildOptions => ({
  format: 'cjs',
  define: { ...define, 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
  supported: { 'dynamic-import': false },
  banner: { js: "(function (module, require, __filename, __dirname) {\n'use strict';" },
  footer: { js: '})' },
});

/** One build makes all bundles, so that each source is parsed once. */
function bundledCommands(): Promise<Bundles> {
  const small = Object.fromEntries(Object.keys(SMALL_BUNDLES).map((name) => [name, smallEntry(name)]));
  const entries = { commands: join(project, 'agent', 'cli', 'run-command.ts'), ...small };
  return withEmbeddedParts((define) => bundled(entries, asFunctions(define)));
}

/** For a checkout. The command must need neither the help texts nor the store's thread. */
export const bundledSmallCommand = (name: string): Promise<Bundled> => bundled(smallEntry(name), asFunctions({}));

/** `bundle` gets the definitions of the help texts and of the store's thread. */
async function withEmbeddedParts<T extends Bundled>(
  bundle: (define: Record<string, string>) => Promise<T>,
): Promise<T> {
  const storeThread = await bundled(join(project, 'agent', 'pmxcfs', 'store', 'thread-program.ts'), {
    format: 'cjs',
    // Names the code in stack traces: a Worker made from a string has no file name.
    footer: { js: '//# sourceURL=agent-store-thread.cjs' },
    // Read only when the thread's program runs unbundled.
    define: { 'import.meta.url': '""' },
  });
  const { helpTexts } = await import('../agent/cli/manual/help-texts.ts');
  const built = await bundle({
    RINGMASTER_HELP_TEXTS: JSON.stringify(JSON.stringify(helpTexts())),
    RINGMASTER_STORE_THREAD: JSON.stringify(storeThread.code),
  });
  return { ...built, files: [...built.files, ...storeThread.files] };
}

/** Bundles a program with all that it imports into the text of one file. */
export const bundledProgram = async (entry: string, define: Readonly<Record<string, string>> = {}): Promise<string> =>
  (await bundledModule(entry, define)).code;

const bundledModule = (entry: string, define: Readonly<Record<string, string>>): Promise<Bundled> =>
  bundled(entry, {
    format: 'esm',
    define,
    // Bundled CommonJS packages (commander) call `require` for modules of Node.
    banner: {
      js: `import { createRequire as ringmasterRequire } from 'node:module'; const require = ringmasterRequire(import.meta.url);`,
    },
  });

/** Importing a module of Node has no effect, so a small bundle can leave it out with the code that uses it. agent/package.json says the same of our files. */
const dropsUnusedModules: Plugin = {
  name: 'drops-unused-modules',
  setup: (plugin) =>
    plugin.onResolve({ filter: /^node:/ }, ({ path }) => ({ path, external: true, sideEffects: false })),
};

/** esbuild leaves other characters in comments and regular expressions. With one of them V8 keeps the whole text in two bytes a character. */
const asAscii = (code: string): string =>
  code.replaceAll(/[\u0080-\uffff]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** `code` is the text of the first output. */
async function bundled(entry: string | Record<string, string>, options: BuildOptions): Promise<Bundles> {
  const { outputFiles, metafile } = await build({
    ...options,
    absWorkingDir: project,
    metafile: true,
    entryPoints: typeof entry === 'string' ? [entry] : entry,
    outdir: 'dist',
    bundle: true,
    write: false,
    platform: 'node',
    target: 'node26',
    external: ['koffi'],
    plugins: [loadsWhenUsed, dropsUnusedModules, scriptFiles],
    legalComments: 'inline',
    logLevel: 'warning',
  });
  const outputs = outputFiles.map(({ path, text }) => ({ name: basename(path), code: asAscii(text) }));
  if (outputs[0] === undefined) throw new Error('esbuild gave no output');
  return { code: outputs[0].code, outputs, files: filesOf(metafile) };
}

const AGENT_LAUNCHER_SCRIPT = readScript('agent-launcher.sh', import.meta.url);

/** The executable of a version: runs agent.mjs on the runtime for the machine's architecture. */
const wrapper = (ids: Readonly<Record<Arch, string>>): string =>
  `#!/bin/sh\n${withValues(AGENT_LAUNCHER_SCRIPT, { x64_runtime: ids.x64, arm64_runtime: ids.arm64 })}\n`;
