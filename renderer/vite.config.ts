/** Builds the page into dist/renderer. Paths are relative: Electron serves it under its own scheme. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { env } from 'node:process';
import vue from '@vitejs/plugin-vue';
import { defineConfig } from 'vite';
import { scriptFilesOfPage } from '../build/script-files.ts';
import { bundledFiles } from './bundled-files-plugin.ts';
import { manualAsHtml } from './features/help/manual-plugin.ts';

const here = dirname(fileURLToPath(import.meta.url));
const { ofPage, ofWorker } = bundledFiles(env['RINGMASTER_LIST_SOURCES'] === '1');

export default defineConfig({
  root: here,
  base: './',
  plugins: [scriptFilesOfPage(), vue(), manualAsHtml(), ofPage],
  build: {
    outDir: join(here, '../dist/renderer'),
    emptyOutDir: true,
    // The Electron of the tests, Firefox ESR, and the first Safari with `using`. The manual names them in installing.md.
    target: ['chrome146', 'firefox153', 'safari27.3'],
    // A picture inside the script would need data: addresses where the policy forbids them.
    assetsInlineLimit: 0,
    // The editor is one large chunk, which is loaded only with its screen.
    chunkSizeWarningLimit: 5000,
    rolldownOptions: {
      output: {
        codeSplitting: {
          groups: [
            // Without this group the first page needs 66 files, and Electron's main process serves them one by one.
            { name: 'start', tags: ['$initial'], priority: 1 },
            { name: 'monaco', test: /node_modules[\\/]monaco-editor/ },
          ],
        },
      },
    },
  },
  worker: { format: 'es', plugins: () => [scriptFilesOfPage(), ...ofWorker()] },
});
