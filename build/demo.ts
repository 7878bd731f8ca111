/**
 * Bundles the program of the demo's thread into dist/demo. It contains the agent as a function that takes Node's modules, `process`
 * and the timers as arguments, so that simulated machines can run it.
 */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import { replaceFile } from '../agent/os/durable-file.ts';
import { DEMO_PROGRAM, FIRST_REPORTS } from '../electron/demo/plan.ts';
import { startThread } from '../electron/demo/start-thread.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { isBuildCurrent, recordBuild, type Build } from './build-record.ts';
import { filesOf, type Bundled } from './notices/libraries.ts';
import { isCheckout, project } from './project.ts';

export const demoDirectory = join(project, 'dist', 'demo');

const DEMO_BUILD: Build = {
  root: project,
  recordFile: 'dist/demo-record.json',
  outputs: [`dist/demo/${DEMO_PROGRAM}`, `dist/demo/${FIRST_REPORTS}`],
  extraInputs: ['build/{ascii,demo}.ts'],
};
const TIMERS = 'performance, setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, AbortSignal';
const GLOBALS = `nodeModule, process, console, Date, ${TIMERS}, fetch, WebSocket`;
/** These libraries use nothing of a machine and keep no state of a process, so all simulated processes share one copy. */
const SHARED_LIBRARIES = ['zod', 'zod/mini', '@xmldom/xmldom'];
/** These exports are whole namespaces, which would bring all translations of zod. The build fails if the agent uses one. */
const LEFT_OUT = ['default', 'module.exports', 'z', 'core', 'locales'];

/** Builds it when it is missing or one of its sources has changed. Resolves to the folder. */
export async function buildDemo(): Promise<string> {
  if (!isCheckout || isBuildCurrent(DEMO_BUILD)) return demoDirectory;
  const startedMs = Date.now();
  mkdirSync(demoDirectory, { recursive: true });
  const { code, files } = await bundledDemo();
  replaceFile(join(demoDirectory, FIRST_REPORTS), JSON.stringify(await reportsOfFirstRing(code)));
  replaceFile(join(demoDirectory, DEMO_PROGRAM), code);
  recordBuild(DEMO_BUILD, files, startedMs);
  return demoDirectory;
}

/**
 * Runs the demo until its ring has formed, and resolves to the nodes' reports. The page draws its first ring from this recording,
 * because the nodes need two seconds to boot.
 */
async function reportsOfFirstRing(code: string): Promise<unknown[]> {
  const thread = startThread({ program: code, onlyForms: true });
  try {
    const [answer] = (await once(thread, 'message')) as [unknown];
    if (!Array.isArray(answer)) throw new Error(`The demo does not form its ring: ${JSON.stringify(answer)}`);
    return answer as unknown[];
  } finally {
    await thread.terminate();
  }
}

export async function bundledDemo(): Promise<Bundled> {
  const shared = await sharedLibraries();
  const [libraries, agent, thread] = await Promise.all([
    bundled({
      stdin: { contents: shared.entry, resolveDir: project },
      format: 'iife',
      globalName: 'RINGMASTER_LIBRARIES',
    }),
    bundled({
      entryPoints: [join(project, 'agent', 'cli', 'main.ts')],
      format: 'esm',
      plugins: [shared.plugin, simulatedMachine],
      define: { 'import.meta.url': '""', 'import.meta.dirname': '"/"' },
    }),
    bundled({ entryPoints: [join(project, 'electron', 'demo', 'thread.ts')], format: 'cjs', plugins: [shared.plugin] }),
  ]);
  // The agent's function has a parameter `require` that is undefined, so that it cannot reach the thread's.
  // The parentheses make V8 compile it at once, which saves a second pass over its text.
  const agentFunction = `const RINGMASTER_AGENT = (async function ({ ${GLOBALS} }, require) {\n${agent.code}});`;
  const code = `(() => {\n'use strict';\n${libraries.code}${agentFunction}\n${thread.code}})();\n`;
  return { code, files: [...libraries.files, ...agent.files, ...thread.files] };
}

/** `entry` is a module that exports the members of all shared libraries. With `plugin`, other bundles take them from that module. */
async function sharedLibraries(): Promise<{ entry: string; plugin: Plugin }> {
  const members: { library: string; name: string }[] = [];
  for (const library of SHARED_LIBRARIES)
    for (const name of Object.keys((await import(library)) as object))
      if (!LEFT_OUT.includes(name)) members.push({ library, name });
  const textOf = (wanted: string): string =>
    [
      'const get = (key) => RINGMASTER_LIBRARIES[key];',
      ...members.flatMap(({ library, name }, index) =>
        library === wanted
          ? `const m${index} = /* @__PURE__ */ get('m${index}'); export { m${index} as '${name}' };`
          : [],
      ),
    ].join('\n');
  return {
    entry: members.map(({ library, name }, index) => `export { '${name}' as m${index} } from '${library}';`).join('\n'),
    plugin: {
      name: 'shared-libraries',
      setup: (build) => {
        const filter = new RegExp(`^(${SHARED_LIBRARIES.join('|')})$`);
        build.onResolve({ filter }, ({ path }) => ({ path, namespace: 'shared' }));
        build.onLoad({ filter, namespace: 'shared' }, ({ path }) => ({ contents: textOf(path) }));
      },
    },
  };
}

const simulatedMachine: Plugin = {
  name: 'simulated-machine',
  setup: (build) => {
    const own = (name: string): { path: string } => ({ path: join(project, 'electron', 'simulator', 'machine', name) });
    const standIns = own('stand-ins.ts');
    build.onResolve({ filter: /\/(warm-up|missed-turns|fuse-mount|check-owner)\.ts$/ }, ({ importer }) =>
      importer === standIns.path ? undefined : standIns,
    );
    build.onResolve({ filter: /\/test-socket\.ts$/ }, () => own('test-socket.ts'));
    build.onResolve({ filter: /\/(store-thread|read-database)\.ts$/ }, () => own('tree-store.ts'));
    build.onResolve({ filter: /^\.\/store\.ts$/ }, ({ importer }) =>
      importer === join(project, 'agent', 'pmxcfs', 'store', 'restore.ts') ? own('tree-store.ts') : undefined,
    );
    build.onResolve({ filter: /^[a-z]/ }, ({ path }) =>
      path.startsWith('node:') || isBuiltin(path)
        ? { path: path.replace('node:', ''), namespace: 'simulated' }
        : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'simulated' }, ({ path }) => ({ contents: moduleText(path) }));
  },
};

/**
 * Exports what Node's own module does, and esbuild drops the names that the agent does not use. It would copy every member of a CommonJS
 * module for each file that imports it, in each simulated process.
 */
function moduleText(name: string): string {
  const members = Object.keys(process.getBuiltinModule(`node:${name}`) ?? {}).filter((member) => member !== 'default');
  const lines = members.map(
    (member, index) => `const m${index} = /* @__PURE__ */ get('${member}'); export { m${index} as '${member}' };`,
  );
  return `let module;
const get = (member) => (module ??= nodeModule('${name}'))[member];
export default /* @__PURE__ */ nodeModule('${name}');
${lines.join('\n')}`;
}

async function bundled(options: BuildOptions): Promise<Bundled> {
  // An installed package has no esbuild.
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    ...options,
    ...WITHOUT_TEMPLATES,
    absWorkingDir: project,
    metafile: true,
    bundle: true,
    write: false,
    // V8 keeps the text for as long as the demo runs. The names stay, for profiles and traces.
    minifyWhitespace: true,
    platform: 'node',
    target: 'node22',
    legalComments: 'inline',
    logLevel: 'warning',
    logOverride: { 'import-is-undefined': 'error' },
  });
  return { code: outputFiles.map(({ text }) => asAscii(text)).join(''), files: filesOf(metafile) };
}
