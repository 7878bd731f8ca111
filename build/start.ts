/**
 * `npm start`: opens the app in Electron or, where that cannot start, in a browser, and makes a lab on this machine meanwhile. Both
 * show the same page. Ctrl-C ends the app and the lab.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { BUNDLED } from '../agent/core/conf/engines.ts';
import { until } from '../agent/os/wait.ts';
import { messageOf } from '../agent/core/result.ts';
import type { Snapshot } from '../electron/host/api.ts';
import type { RendererChannel } from '../electron/host/renderer-channel.ts';
import { onUsualPort } from '../electron/host/web/usual-port.ts';
import { GUEST_PROGRAMS, HA_PROGRAMS, NAMESPACE_COMMANDS } from '../electron/lab/namespace/requirements.ts';
import { defaultDirectory, NewerLab } from '../electron/lab/state.ts';
import { agentDirectory, buildAgentBundle } from './agent-bundle.ts';
import { ARCHES } from './agent-runtime.ts';
import { buildDemo, demoDirectory } from './demo.ts';
import { prepareElectron } from './electron-binary.ts';
import { runElectron, type WindowEnd } from './electron-run.ts';
import { ensurePackages } from './fresh-machine.ts';
import { openInBrowser } from './open-browser.ts';
import { buildPage } from './page.ts';
import { isCheckout, project, versionOf } from './project.ts';
import { StartProgress } from './start-progress.ts';

const USAGE = `usage: npm start -- [--demo | --no-lab | --lab] [--browser] [--no-open] [--rootless] [--guests] [--keep-lab] [--dir DIRECTORY] [FILE]

  FILE        open this corosync.conf in the editor, without a lab or demo unless an option asks for one
  --demo      start the demo (simulated nodes inside the app) instead of a lab
  --no-lab    start without a lab or demo, and remember this for later starts
  --lab       undo --no-lab
  --browser   use a browser even if Electron is installed
  --no-open   print the URL without opening a window or browser
  --rootless  run the lab's nodes as processes on loopback instead of in network namespaces, even as root
  --guests    add two small VMs, a container and HA support to the lab; requires root
  --keep-lab  keep the lab running after the app exits
  --dir       lab directory (default: ${defaultDirectory()})
  --version   print the version

"ringmaster help" lists the commands that work without a window, such as check and apply.
`;

const { during, say } = new StartProgress();

function options() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        demo: { type: 'boolean' },
        lab: { type: 'boolean' },
        'no-lab': { type: 'boolean' },
        browser: { type: 'boolean' },
        'no-open': { type: 'boolean' },
        rootless: { type: 'boolean' },
        guests: { type: 'boolean' },
        'keep-lab': { type: 'boolean' },
        dir: { type: 'string' },
        version: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
    });
    if (values.help === true) {
      console.log(USAGE);
      process.exit(0);
    }
    if (values.version === true) {
      console.log(`Ringmaster ${versionOf(project)}`);
      process.exit(0);
    }
    // npm runs a script in the project's directory, and passes the user's directory in INIT_CWD.
    const from = process.cwd() === project ? (process.env['INIT_CWD'] ?? '') : '';
    return { ...values, files: positionals.map((file) => resolvePath(from, file)) };
  } catch (error) {
    console.error(`${messageOf(error)}\n\n${USAGE}`);
    process.exit(2);
  }
}

const asked = options();
// These modules load slowly on a busy machine. A static import would keep the terminal silent until then.
const [{ openSettingsFolder }, { bringUp, openLab, takeDown }] = await during('loading its program', () =>
  Promise.all([import('../electron/host/settings-folder.ts'), import('../electron/lab/open.ts')]),
);
const guests = asked.guests ?? false;
const directory = asked.dir ?? defaultDirectory();
const settings = openSettingsFolder();
const { settingsDirectory } = settings;
const withLab = process.platform === 'linux' && wantsLab() && asked.demo !== true;
const withDemo = asked.demo === true || (process.platform !== 'linux' && wantsLab());

/** The choice of this start, which is kept, or of an earlier one. */
function wantsLab(): boolean {
  const file = join(settingsDirectory, 'start-without-lab');
  if (asked['no-lab'] === true && !existsSync(file)) {
    mkdirSync(settingsDirectory, { recursive: true, mode: 0o700 });
    writeFileSync(file, 'Written by "npm start -- --no-lab"; "npm start -- --lab" removes it.\n');
  }
  if (asked.lab === true) rmSync(file, { force: true });
  return !existsSync(file) && (asked.files.length === 0 || asked.lab === true);
}

// When the reader of a pipe is gone, an unheard EPIPE would end the app in the middle of its work, and leave the lab up.
for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);

let isInterrupted = false;
const interrupted = new Promise<void>((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      isInterrupted = true;
      resolve();
    });
  }
});

async function main(): Promise<number> {
  if (withDemo) say('Starting the demo: simulated nodes that run inside the app.');
  else if (!withLab && asked.files.length > 0) say(`Opening ${asked.files.join(', ')}.`);
  else if (!withLab) say('Starting without a lab. This choice is remembered; "npm start -- --lab" undoes it.');
  else if (asked.rootless !== true && process.getuid?.() === 0) {
    const install: typeof ensurePackages = (...args) => during('installing packages', () => ensurePackages(...args));
    const missing = await install('the lab', [...NAMESPACE_COMMANDS, ...(guests ? GUEST_PROGRAMS : [])], say);
    if (missing.length > 0) return 1;
    if (guests) await install('HA in the lab', HA_PROGRAMS, say);
  }
  // The page first: it is what the user waits for, and the app needs the agent only when it installs one.
  const page = during('building the page', () => buildPage(project));
  // Linux has the runtime for its own processor installed. Any other is fetched when a host needs it.
  const own = process.platform === 'linux' ? ARCHES.filter((arch) => arch === process.arch) : [];
  const bundle = page.catch(() => undefined).then(() => buildAgentBundle(own));
  bundle.catch((error: unknown) => say(`The agent cannot be installed from here: ${messageOf(error)}`));
  const electron = asked.browser === true ? null : prepareElectron({ say });
  const lab = withLab ? startLab(page, bundle) : null;
  const visible = lab?.visible ?? during('building the demo', buildDemo);
  // The lab and the first picture need the processors more.
  void Promise.allSettled([bundle, visible, lab?.up]).then(() => (isCheckout ? writeNotices(page) : undefined));
  const openApp = async (): Promise<number> => {
    await Promise.all([page, visible]);
    const shell = await electron?.();
    if (isInterrupted) return 0;
    const instead = (reason: string): void =>
      say(`${reason}: Ringmaster opens in a browser instead, with the same interface.`);
    if (shell?.kind === 'absent') instead(shell.reason);
    if (shell?.kind !== 'found' || asked['no-open'] === true) return inBrowser();
    const end = await inElectron(shell.program);
    if (isInterrupted || end.kind === 'closed') return 0;
    if (end.kind === 'failed') {
      instead(end.reason);
      if (end.remedy !== '') say(end.remedy);
    } else if (withLab) instead('A Ringmaster window is already open and cannot switch to a lab');
    else {
      say('Ringmaster is already running. Its window was brought to the front.');
      return 0;
    }
    return inBrowser();
  };
  if (lab === null) return openApp();
  // A lab that cannot start ends the app, and its reason is printed.
  const failed = new Promise<never>((_resolve, reject) => lab.up.catch(reject));
  const code = await Promise.race([openApp(), failed]);
  // Nodes that are still booting would survive.
  await lab.up.catch(() => undefined);
  if (asked['keep-lab'] === true) say(`The lab keeps running in ${directory}: "npm run lab -- down" takes it down.`);
  else if (await during('taking the lab down', () => takeDown(directory, say))) say('The lab is down.');
  return code;
}

/**
 * The lab boots after the page is built, which takes all processors of a small machine. `visible` resolves when the app can
 * show how the nodes come. The nodes of a lab from an earlier start may need another agent, which only one of both may
 * install: the app then waits until they are up.
 */
function startLab(
  page: Promise<unknown>,
  bundleDirectory: Promise<string>,
): { up: Promise<unknown>; visible: Promise<unknown> } {
  const isNew = !existsSync(join(directory, 'lab.json'));
  const rootless = asked.rootless ?? false;
  const plan = { directory, nodes: 3, free: 1, engine: BUNDLED, rootless, guests, bundleDirectory } as const;
  const up = page
    .then(() => during('starting the lab', () => bringUp({ ...plan, secondNetwork: true }, say)))
    .then(() => say('The lab is ready.'));
  // No timeout: an app that opened before the lab's plan exists would stay without the lab.
  const planned = (): Promise<unknown> => until(async () => (await openLab(directory)) !== null, Infinity, 50);
  return { up, visible: isNew ? Promise.race([page.then(planned), up]) : up };
}

async function writeNotices(page: Promise<string>): Promise<void> {
  try {
    // An installed package has its notices, and no esbuild, which this file imports.
    const { ensureNotices } = await import('./notices/app-notices.ts');
    await ensureNotices(await page);
  } catch (error) {
    say(`The license notices will be missing from About: ${messageOf(error)}`);
  }
}

async function inElectron(program: string): Promise<WindowEnd> {
  if (isCheckout) {
    // An installed package has no esbuild, which this file imports.
    await during('building the window', async () => (await import('./electron-shell.ts')).buildElectronShell());
  }
  say('Opening the window. To quit, close it or press Ctrl-C here.');
  // Chromium refuses to run its sandbox as root. The window shows our own page only, which is locked down in other ways.
  const sandbox = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const lab = withLab ? [`--lab=${directory}`] : withDemo ? ['--demo'] : [];
  const builder = join(project, 'build', isCheckout ? 'agent-bundle.ts' : 'agent-bundle.mjs');
  const agent = [`--agent=${agentDirectory}`, `--agent-node=${process.execPath}`, `--agent-builder=${builder}`];
  const { child, ended, hasOpened } = runElectron(program, [...sandbox, project, ...agent, ...lab, ...asked.files]);
  let hasEnded = false;
  void ended.then(() => (hasEnded = true));
  void during('opening the window', () => until(() => hasEnded || hasOpened(), Infinity, 250));
  process.once('exit', () => child.kill());
  void interrupted.then(() => {
    if (!child.kill()) return;
    setTimeout(() => {
      if (child.exitCode !== null || child.signalCode !== null) return;
      say('The window asks before it closes, because work is unsaved or still running. Ctrl-C again ends it at once.');
      process.once('SIGINT', () => child.kill('SIGKILL'));
    }, 2000).unref();
  });
  return ended;
}

async function inBrowser(): Promise<number> {
  const [{ HostApp }, { serveBrowser }, { LocalFiles }] = await during('loading its program', () =>
    Promise.all([
      import('../electron/host/app.ts'),
      import('../electron/host/web/server.ts'),
      import('../electron/host/local-files/local-files.ts'),
    ]),
  );
  const app = new HostApp({
    ...settings,
    lab: withLab ? await openLab(directory) : null,
    bundleDirectory: agentDirectory,
    fetchRuntime: (arch) => buildAgentBundle([arch]),
    demoDirectory,
    shell: 'browser',
  });
  if (withDemo) await app.api.startDemo();
  const staticDirectory = join(project, 'dist', 'renderer');
  const files = new LocalFiles(settingsDirectory, null);
  files.openPaths(asked.files);
  const connectRenderer = (channel: RendererChannel): (() => void) =>
    files.connect(channel, (rest) => app.connectRenderer(rest));
  const server = await onUsualPort(settingsDirectory, (port) =>
    serveBrowser({ connectRenderer }, { staticDirectory, port }),
  );
  say('Ringmaster is running in browser mode on this machine. This URL works once:');
  const address = server.address();
  console.log(`\n    ${address}\n`);
  const withIt = withLab && asked['keep-lab'] !== true ? ' and its lab' : '';
  console.log(`Press Enter for a new URL, or Ctrl-C to stop the app${withIt}.`);
  if (asked['no-open'] !== true && !(await openInBrowser(address))) {
    console.log('Could not open a browser. Open the URL manually.');
  }
  if (withDemo) void during('starting the demo', () => until(() => !isDemoStarting(app.snapshot()), Infinity, 250));
  const lines = createInterface({ input: process.stdin });
  lines.on('line', () => console.log(`\n    ${server.address()}\n`));
  await interrupted;
  lines.close();
  await server.close();
  app.close();
  return 0;
}

function isDemoStarting({ lab }: Snapshot): boolean {
  return lab?.starting === true && lab.demo?.failure === null;
}

try {
  process.exit(await main());
} catch (error) {
  console.error(`\nRingmaster could not start: ${messageOf(error)}`);
  // The lab stays for inspection: the error names its logs.
  if (withLab && !(error instanceof NewerLab) && existsSync(join(directory, 'lab.json'))) {
    console.error(`The lab is still in ${directory}; "npm run lab -- down --dir ${directory}" takes it down.`);
  }
  process.exit(1);
}
