/** Puts the texts of script files into a bundle, which has no such files beside it. Each call of readScript() becomes an import. */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import type { Plugin as VitePlugin } from 'vite';
import { trimScript } from '../agent/os/read-script.ts';

const SCRIPT_FILE = /\.(?:sh|pl|py|service)$/;
const IMPORT = /^import \{ readScript \} from '.*';$/m;
const CALL = /\breadScript\(\s*'([\w.-]+)',\s*import\.meta\.url,?\s*\)/g;

/** Returns null for a module that reads no script. */
function importScripts(path: string, code: string): string | null {
  if (!IMPORT.test(code)) return null;
  const names: string[] = [];
  const rest = code.replace(IMPORT, '').replaceAll(CALL, (_call, name: string) => `scriptFile${names.push(name)}`);
  if (/\breadScript\b/.test(rest)) throw new Error(`${path}: Write readScript('FILE', import.meta.url).`);
  return rest + names.map((name, index) => `import scriptFile${index + 1} from './${name}';\n`).join('');
}

const readText = (path: string): string => trimScript(readFileSync(path, 'utf8'));

export const scriptFiles: Plugin = {
  name: 'script-files',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) => {
      const contents = importScripts(path, readFileSync(path, 'utf8'));
      return contents === null ? undefined : { loader: 'ts', contents };
    });
    bundler.onLoad({ filter: SCRIPT_FILE }, ({ path }) => ({ loader: 'text', contents: readText(path) }));
  },
};

export const scriptFilesOfPage = (): VitePlugin => ({
  name: 'script-files',
  enforce: 'pre',
  transform: { filter: { id: /\.ts$/, code: 'readScript' }, handler: (code, path) => importScripts(path, code) },
  load: { filter: { id: SCRIPT_FILE }, handler: (path) => `export default ${JSON.stringify(readText(path))};` },
});
