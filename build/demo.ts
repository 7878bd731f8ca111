/**
 * Bundles the program of the demo's thread into dist/demo. It contains the agent as a function that takes Node's modules, `process`
 * and the timers as arguments, so that simulated machines can run it.
 */
import { mkdirSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import type { BuildOptions, Metafile, Plugin } from 'esbuild';
import { replaceFile } from '../agent/os/durable-file.ts';
import { DEMO_PROGRAM } from '../electron/demo/plan.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { isBuildCurrent, recordBuild, type Build } from './build-record.ts';
import { filesOf, type Bundled } from './notices/libraries.ts';
import { isCheckout, project } from './project.ts';
import { scriptFiles } from './script-files.ts';
import { splitSharedModules } from './shared-modules.ts';

export const demoDirectory = join(project, 'dist', 'demo');

const DEMO_BUILD: Build = {
  root: project,
  recordFile: 'dist/demo-record.json',
  outputs: [`dist/demo/${DEMO_PROGRAM}`],
  extraInputs: ['build/{ascii,demo,script-files,shared-modules}.ts'],
};
const TIMERS = 'performance, setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, AbortSignal';
const GLOBALS = `nodeModule, process, console, Date, ${TIMERS}, fetch, WebSocket`;

/** Builds it when it is missing or one of its sources has changed. Resolves to the folder. */
export async function buildDemo(): Promise<string> {
  if (!isCheckout || isBuildCurrent(DEMO_BUILD)) return demoDirectory;
  const startedMs = Date.now();
  mkdirSync(demoDirectory, { recursive: true });
  const { code, files } = await bundledDemo();
  replaceFile(join(demoDirectory, DEMO_PROGRAM), code);
  recordBuild(DEMO_BUILD, files, startedMs);
  return demoDirectory;
}

/** The code is a function that takes the thread's `require`. */
export async function bundledDemo(): Promise<Bundled> {
  const [agent, thread] = await Promise.all([
    bundled({
      entryPoints: [join(project, 'agent', 'cli', 'main.ts')],
      format: 'esm',
      plugins: [simulatedMachine],
      define: { 'import.meta.url': '""', 'import.meta.dirname': '"/"' },
    }),
    bundled({ entryPoints: [join(project, 'electron', 'demo', 'thread.ts')], format: 'cjs' }),
  ]);
  const { shared, own } = splitSharedModules(agent.code, agent.metafile);
  // The parameters of the outer function are undefined, so that no module of the agent can reach the thread's `require` or `process`.
  const program = `(function (require) {
'use strict';
const RINGMASTER_AGENT = (function (require, process) {
${shared}
return async function ({ ${GLOBALS} }) {
${own}
};
})();
${thread.code}
})`;
  const { transform } = await import('esbuild');
  // V8 keeps the text for as long as the demo runs. The names stay, for profiles and traces.
  const { code } = await transform(program, { ...WITHOUT_TEMPLATES, minifyWhitespace: true, legalComments: 'inline' });
  return { code: asAscii(code), files: [agent, thread].flatMap(({ metafile }) => filesOf(metafile)) };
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

async function bundled(options: BuildOptions): Promise<{ code: string; metafile: Metafile }> {
  // An installed package has no esbuild.
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    ...options,
    ...WITHOUT_TEMPLATES,
    plugins: [scriptFiles, ...(options.plugins ?? [])],
    absWorkingDir: project,
    metafile: true,
    bundle: true,
    write: false,
    platform: 'node',
    // The Windows test runs this bundle under Wine, where only Node 22 starts (test/node/build/wine.ts).
    target: 'node22',
    legalComments: 'inline',
    logLevel: 'warning',
    logOverride: { 'import-is-undefined': 'error' },
  });
  return { code: outputFiles.map(({ text }) => text).join(''), metafile };
}
