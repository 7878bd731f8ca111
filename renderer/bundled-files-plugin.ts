/**
 * Lists the files that the page and its workers contain. The notices are made from libraries.json. build/page.ts reads our own
 * files from sources.json, to know when the page is stale.
 */
import type { Plugin } from 'vite';

/** Vite builds each worker with plugins of its own, before it writes the page. */
export function bundledFiles(listsSources: boolean): { readonly ofPage: Plugin; readonly ofWorker: () => Plugin[] } {
  const files = new Set<string>();
  const sources = new Set<string>();
  const note = (ids: Iterable<string>): void => {
    for (const id of ids) {
      const file = /node_modules\/[^?]+/.exec(id.replaceAll('\\', '/'))?.[0];
      if (file !== undefined) files.add(file);
      else if (!id.startsWith('\0')) sources.add(id.replace(/\?.*/, ''));
    }
  };
  return {
    ofWorker: () => [
      {
        name: 'bundled-files-of-worker',
        generateBundle() {
          note(this.getModuleIds());
        },
      },
    ],
    ofPage: {
      name: 'bundled-files',
      configResolved: ({ configFileDependencies }) => note(configFileDependencies),
      generateBundle() {
        note(this.getModuleIds());
        // One file names its folder well enough.
        const ofFolders = new Map([...files].sort().map((file) => [file.slice(0, file.lastIndexOf('/')), file]));
        this.emitFile({ type: 'asset', fileName: 'libraries.json', source: JSON.stringify([...ofFolders.values()]) });
        if (listsSources)
          this.emitFile({ type: 'asset', fileName: 'sources.json', source: JSON.stringify([...sources]) });
      },
    },
  };
}
