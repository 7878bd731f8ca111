/** Puts the texts of electron/host/node-scripts into a bundle, which has no such files beside it. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Plugin } from 'esbuild';

export const inlineNodeScripts: Plugin = {
  name: 'inline-node-scripts',
  setup: (bundler) =>
    bundler.onLoad({ filter: /[\\/]node-scripts[\\/]scripts\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8').replaceAll(/readScript\('([\w.-]+)'\)/g, (_call, name: string) =>
        JSON.stringify(readFileSync(join(dirname(path), name), 'utf8')),
      ),
    })),
};
