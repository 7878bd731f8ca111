/** Runs Vite without a port of its own. The app's web server passes it the requests of logged-in browsers only. */
import { realpathSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { join, relative } from 'node:path';
import { createServer, type Plugin } from 'vite';
import { headersOfFile } from '../../electron/host/web/security.ts';
import type { DevServer } from '../../electron/host/web/server.ts';
import { project } from '../project.ts';

const BACKEND_FOLDERS = ['agent', 'electron'];
const HOT_RELOAD_PATH = '/hot-reload';

/** `onBackendChange` gets the path of each saved source file of the back end, relative to the project. */
export async function startVite(cacheDirectory: string, onBackendChange: (file: string) => void): Promise<DevServer> {
  // This server never listens. Vite takes its WebSocket connections from it.
  const upgrades = createHttpServer();
  const vite = await createServer({
    configFile: join(project, 'renderer', 'vite.config.ts'),
    cacheDir: cacheDirectory,
    clearScreen: false,
    css: { devSourcemap: true },
    // Vite does not scan workers, and would reload the page when it first meets their libraries.
    optimizeDeps: { entries: ['index.html', '**/*-worker.ts'] },
    plugins: [watchBackend(onBackendChange)],
    server: {
      middlewareMode: true,
      cors: false,
      ws: { server: upgrades, path: HOT_RELOAD_PATH },
      fs: { allow: ['renderer', 'agent', 'node_modules'].map((folder) => realpathSync(join(project, folder))) },
    },
  });
  return {
    socketPath: HOT_RELOAD_PATH,
    upgrade: (request, socket, head) => void upgrades.emit('upgrade', request, socket, head),
    serve: (request, response) => {
      const [path = '/'] = (request.url ?? '/').split('?');
      // The built page has the worker in /assets, where it gets its own policy.
      const builtPath = path === '/timeline/explain-worker.ts' ? '/assets/explain-worker-dev.js' : path;
      response.setHeaders(new Map(Object.entries(headersOfFile(builtPath))));
      // This route of Vite starts a program, and the cookie alone must not be enough for that.
      if (/__open-in-editor/i.test(path)) response.writeHead(404).end();
      else vite.middlewares(request, response);
    },
  };
}

const watchBackend = (onChange: (file: string) => void): Plugin => ({
  name: 'watch-backend',
  configureServer({ watcher }) {
    watcher.add(BACKEND_FOLDERS.map((folder) => join(project, folder)));
    const notify = (path: string): void => {
      const file = relative(project, path).replaceAll('\\', '/');
      if (BACKEND_FOLDERS.some((folder) => file.startsWith(`${folder}/`)) && /\.(ts|sh)$/.test(file)) onChange(file);
    };
    for (const event of ['add', 'change', 'unlink'] as const) watcher.on(event, notify);
  },
});
