/**
 * Bundles the program of the demo's thread into dist/demo. It contains the agent as a function that takes Node's modules, `process`
 * and the timers as arguments, so that simulated machines can run it.
 */
import { globSync, mkdirSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import type { BuildOptions, Plugin } from 'esbuild';
import { replaceFile } from '../agent/os/durable-file.ts';
import { DEMO_PROGRAM } from '../electron/demo/plan.ts';
import { asAscii, WITHOUT_TEMPLATES } from './ascii.ts';
import { filesOf, type Bundled } from './notices/libraries.ts';
import { isCheckout, project } from './project.ts';

export const demoDirectory = join(project, 'dist', 'demo');

const SOURCES = ['{agent,electron/simulator,electron/demo}/**/*.ts', 'build/{ascii,demo}.ts', 'package-lock.json'];
const TIMERS = 'performance, setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, AbortSignal';
const GLOBALS = `nodeModule, process, console, ${TIMERS}, fetch, WebSocket`;

/** Builds it when it is missing or older than its sources. Resolves to the folder. */
export async function buildDemo(): Promise<string> {
  if (!isCheckout) return demoDirectory;
  const file = join(demoDirectory, DEMO_PROGRAM);
  const built = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (globSync(SOURCES, { cwd: project }).every((one) => statSync(join(project, one)).mtimeMs < built))
    return demoDirectory;
  mkdirSync(demoDirectory, { recursive: true });
  replaceFile(file, (await bundledDemo()).code);
  return demoDirectory;
}

export async function bundledDemo(): Promise<Bundled> {
  const [agent, thread] = await Promise.all([
    bundled(join(project, 'agent', 'cli', 'main.ts'), {
      format: 'esm',
      plugins: [simulatedMachine],
      define: { 'import.meta.url': '""', 'import.meta.dirname': '"/"' },
    }),
    bundled(join(project, 'electron', 'demo', 'thread.ts'), { format: 'cjs' }),
  ]);
  // The agent's function has a parameter `require` that is undefined, so that it cannot reach the thread's.
  // The parentheses make V8 compile it at once, which saves a second pass over its text.
  const agentFunction = `const RINGMASTER_AGENT = (async function ({ ${GLOBALS} }, require) {\n${agent.code}});`;
  const code = `(() => {\n'use strict';\n${agentFunction}\n${thread.code}})();\n`;
  return { code, files: [...agent.files, ...thread.files] };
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
    build.onResolve({ filter: /\/store-thread\.ts$/ }, () => own('tree-store.ts'));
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

async function bundled(entry: string, options: BuildOptions): Promise<Bundled> {
  // An installed package has no esbuild.
  const { build } = await import('esbuild');
  const { outputFiles, metafile } = await build({
    ...options,
    ...WITHOUT_TEMPLATES,
    absWorkingDir: project,
    metafile: true,
    entryPoints: [entry],
    bundle: true,
    write: false,
    // V8 keeps the text for as long as the demo runs. The names stay, for profiles and traces.
    minifyWhitespace: true,
    platform: 'node',
    target: 'node22',
    legalComments: 'inline',
    logLevel: 'warning',
  });
  return { code: outputFiles.map(({ text }) => asAscii(text)).join(''), files: filesOf(metafile) };
}
