/** `npm run dev`: serves the demo to a browser from the sources, with hot reload, and restarts the back end when it changes. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { messageOf } from '../../agent/core/result.ts';
import { serveBrowser } from '../../electron/host/web/server.ts';
import { onUsualPort } from '../../electron/host/web/usual-port.ts';
import '../runtime.cjs';
import { openInBrowser } from '../open-browser.ts';
import { project } from '../project.ts';
import { BackendProcess } from './backend-process.ts';
import { startVite } from './vite-server.ts';

const USAGE = `usage: npm run dev -- [--no-open] [--inspect]

  --no-open  print the URL without opening a browser
  --inspect  let a debugger attach to the back end on 127.0.0.1:9229; every user of this machine can then attach
`;

/** An editor or git writes several files in a row. */
const RESTART_DELAY_MS = 150;

function parseOptions() {
  try {
    return parseArgs({
      options: { 'no-open': { type: 'boolean' }, inspect: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } },
    }).values;
  } catch (error) {
    console.error(`${messageOf(error)}\n\n${USAGE}`);
    process.exit(2);
  }
}

const options = parseOptions();
if (options.help === true) {
  console.log(USAGE);
  process.exit(0);
}

// Unfinished code must not connect to the hosts that the user manages with the app.
const settingsDirectory = join(project, 'dist', 'dev', 'settings');
mkdirSync(settingsDirectory, { recursive: true, mode: 0o700 });

const backend = new BackendProcess({
  settingsDirectory,
  nodeOptions: options.inspect === true ? ['--inspect=127.0.0.1:9229'] : [],
  log: console.log,
});
let restartTimer: NodeJS.Timeout | undefined;

function scheduleRestart(file: string): void {
  if (file.startsWith('electron/host/web/')) {
    console.log(`${file} is part of the web server. Restart "npm run dev" to load it.`);
    return;
  }
  clearTimeout(restartTimer);
  restartTimer = setTimeout(() => {
    console.log(`${file} changed. Restarting the back end.`);
    backend.restart();
  }, RESTART_DELAY_MS);
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  process.on(signal, () => void backend.stop().then(() => process.exit(0)));

backend.restart();
const devServer = await startVite(join(project, 'dist', 'dev', 'vite'), scheduleRestart);
const server = await onUsualPort(settingsDirectory, (port) => serveBrowser(backend, { devServer, port }));
const address = server.address();
console.log(`Ringmaster runs the demo with hot reload. This URL works once:\n\n    ${address}\n`);
console.log('Press Enter for a new URL, or Ctrl+C to stop.');
createInterface({ input: process.stdin }).on('line', () => console.log(`\n    ${server.address()}\n`));
if (options['no-open'] !== true && !(await openInBrowser(address)))
  console.log('Could not open a browser. Open the URL yourself.');
