/**
 * Builds the agent's program, the same for every architecture: commands.js (all code in one file, with the code of the store's
 * thread as a string), agent.mjs (which runs it), ringmaster-agent (sh), units/, manifest.json, share/ (manual pages, completions), and
 * the notices. Its bytes are the same on every system, so that a Mac and a Linux machine give the same source the same version.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import { quote } from '../agent/core/shell-word.ts';
import type { Arch } from './agent-runtime.ts';
import { writeArchive, type Archive, type TarEntry } from './archive.ts';
import { filesOf, type Bundled } from './notices/libraries.ts';
import { agentNotices, NOTICES_FILE } from './notices/text.ts';
import { project } from './project.ts';

/** Writes program.tar.gz into the folder. `version`: the package's version and 8 hexadecimal digits of the program's hash. */
export async function buildProgram(
  folder: string,
  ids: Readonly<Record<Arch, string>>,
  packageVersion: string,
): Promise<{ version: string; program: Archive }> {
  const { code, files } = await bundledCommands();
  const start = await bundled(join(project, 'agent', 'cli', 'installed-main.ts'), { format: 'esm' });
  const entries: TarEntry[] = [
    { name: 'agent.mjs', mode: 0o644, data: Buffer.from(start.code) },
    { name: 'commands.js', mode: 0o644, data: Buffer.from(code) },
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

/** The text is the function of a CommonJS module, which agent/cli/installed-main.ts calls. */
const bundledCommands = (): Promise<Bundled> =>
  withEmbeddedParts((define) =>
    bundled(join(project, 'agent', 'cli', 'run-command.ts'), {
      format: 'cjs',
      define: { ...define, 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname' },
      supported: { 'dynamic-import': false },
      banner: { js: "(function (module, require, __filename, __dirname) {\n'use strict';" },
      footer: { js: '})' },
    }),
  );

/** `bundle` gets the definitions of the help texts and of the store's thread. */
async function withEmbeddedParts(bundle: (define: Record<string, string>) => Promise<Bundled>): Promise<Bundled> {
  const storeThread = await bundled(join(project, 'agent', 'pmxcfs', 'store', 'thread-program.ts'), {
    format: 'cjs',
    // Names the code in stack traces: a Worker made from a string has no file name.
    footer: { js: '//# sourceURL=agent-store-thread.cjs' },
    // Read only when the thread's program runs unbundled.
    define: { 'import.meta.url': '""' },
  });
  const { helpTexts } = await import('../agent/cli/manual/help-texts.ts');
  const { code, files } = await bundle({
    RINGMASTER_HELP_TEXTS: JSON.stringify(JSON.stringify(helpTexts())),
    RINGMASTER_STORE_THREAD: JSON.stringify(storeThread.code),
  });
  return { code, files: [...files, ...storeThread.files] };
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

/**
 * esbuild moves every import of a Node module to the top of the file, where each command pays for it: node:http alone brings undici.
 * Through `require` these modules load only with the code that uses them.
 */
const loadsWhenUsed: Plugin = {
  name: 'loads-when-used',
  setup(plugin) {
    plugin.onResolve({ filter: /^node:(https?|tls|readline(\/promises)?)$/ }, ({ kind, path }) =>
      kind === 'import-statement' ? { path, namespace: 'required' } : undefined,
    );
    plugin.onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

/** esbuild leaves other characters in comments and regular expressions. With one of them V8 keeps the whole text in two bytes a character. */
const asAscii = (code: string): string =>
  code.replaceAll(/[\u0080-\uffff]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

async function bundled(entry: string, options: BuildOptions): Promise<Bundled> {
  const { outputFiles, metafile } = await build({
    ...options,
    absWorkingDir: project,
    metafile: true,
    entryPoints: [entry],
    bundle: true,
    write: false,
    platform: 'node',
    target: 'node26',
    external: ['koffi'],
    plugins: [loadsWhenUsed],
    legalComments: 'inline',
    logLevel: 'warning',
  });
  const [file] = outputFiles;
  if (file === undefined) throw new Error('esbuild gave no output');
  return { code: asAscii(file.text), files: filesOf(metafile) };
}

/** The executable of a version: runs agent.mjs on the runtime for the machine's architecture. */
const wrapper = (ids: Readonly<Record<Arch, string>>): string => `#!/bin/sh
here=$(dirname "$(readlink -f "$0")")
case $(uname -m) in
  x86_64 | amd64) runtime=${quote(ids.x64)} ;;
  aarch64 | arm64) runtime=${quote(ids.arm64)} ;;
  *) echo "ringmaster-agent: no runtime for $(uname -m)" >&2; exit 1 ;;
esac
node="$here/../../runtimes/$runtime/node"
# Node links to libatomic, which a minimal system lacks. Every installation and upgrade runs this check before it switches to the new agent.
lacks_libatomic() { "$node" --version 2>&1 | grep -q libatomic; }
if [ "$1" = install ] && lacks_libatomic; then
  if command -v apt-get > /dev/null; then
    apt_get() { DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq -y -o DPkg::Lock::Timeout=60 "$@" < /dev/null > /dev/null 2>&1; }
    apt_get install --no-remove libatomic1 || { apt_get update; apt_get install --no-remove libatomic1; }
    advice='apt-get could not install it. Run "apt-get install libatomic1" there'
  else
    advice='Install it there, for example with "dnf install libatomic"'
  fi
  if lacks_libatomic; then
    echo "install: the agent needs libatomic, which this host lacks. $advice, and try again." >&2
    exit 1
  fi
  echo 'install: note: The package libatomic1 was installed, because the agent needs it.' >&2
fi
# The program keeps its compiled code there.
NODE_COMPILE_CACHE="$here/compile-cache"
case $here in /usr/*) NODE_COMPILE_CACHE=/var/cache/ringmaster-agent ;; esac
export NODE_COMPILE_CACHE
options=
if [ "$1" = pmxcfs ]; then
  # malloc(3) keeps freed memory for the next large buffer: writes of 512 KiB are twice as fast then. pmxcfs returns it later.
  MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=4194304 MALLOC_TRIM_THRESHOLD_=8388608
  export MALLOC_ARENA_MAX MALLOC_MMAP_THRESHOLD_ MALLOC_TRIM_THRESHOLD_
  # --no-track-field-types: without it V8 13 can recompile one function endlessly (--trace-opt then prints "Maps became deprecated
  # during optimization"). The option does not slow writes or reads (measured).
  options='--max-semi-space-size=2 --no-track-field-types'
fi
# shellcheck disable=SC2086 # The options are several words.
exec "$node" $options "$here/agent.mjs" "$@"
`;
