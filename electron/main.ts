/**
 * The Electron shell: one window with the built page, connected to the back end in host/, which also runs without
 * Electron.
 */
// This import comes first, because it starts the demo's thread.
import { demoThread, dist, startsDemo } from './early-start.ts';
import { writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  BrowserWindow,
  Menu,
  app,
  dialog,
  ipcMain,
  nativeTheme,
  protocol,
  session,
  shell,
  type ProtocolResponse,
} from 'electron';
import * as z from 'zod';
import { isManualPage } from '../agent/core/conf/manual.ts';
import { messageOf } from '../agent/core/result.ts';
import type * as BackEnd from './back-end.ts';
import { loadBundle } from './code-cache.ts';
import { variablesOfShell } from './desktop.ts';
import { filesAmong } from './file-arguments.ts';
import { askWhereToDownload } from './file-dialogs.ts';
import type { HostApp } from './host/app.ts';
import type { LocalFiles } from './host/local-files/local-files.ts';
import { connectOnFirstCall, type RendererChannel } from './host/renderer-channel.ts';
import { openSettingsFolder, settingsIn } from './host/settings-folder.ts';
import { headersOfFile, SECURITY_HEADERS } from './host/web/security.ts';
import { staticFile } from './host/web/static-files.ts';
import { LINK_SCHEME, linkAmong, pageOf } from './links.ts';
import { SelfTest } from './self-test.ts';
import {
  ICON,
  askBeforeClosing,
  askBeforeLosingEdits,
  bringForward,
  lastBounds,
  rememberPlace,
  storeSoon,
} from './window.ts';
import { editItemsOf } from './menu.ts';
import { attachFiles } from './window-files.ts';
import {
  CHANNEL,
  NEW_PAGE,
  SCHEME,
  isDropMessage,
  isOwnFrame,
  isOwnPage,
  schemePrivileges,
  webPreferences,
} from './window-settings.ts';

/** Longer messages from the page are dropped, in characters. */
const MAX_MESSAGE_SIZE = 4 * 1024 * 1024;

/** The appId of build/electron-builder.yml. */
const APP_ID = 'net.ringmaster.desktop';
const PAGE_LOADS_WITHIN_MS = 10_000;
/** Electron passes a response on to the page this long after it has read it. */
const SENT_WITHIN_MS = 20;

const USAGE = `usage: ringmaster [--demo] [FILE]

  FILE         open this corosync.conf in the editor
  --demo       start the demo: a cluster of simulated nodes inside the app
  --self-test  test this installation and exit
  --version    print the version

With the Debian package, "ringmaster help" lists the commands that work without a window.
`;

// These come before the lock of the single instance, so that they also answer while the app is open.
if (process.argv.includes('--version')) {
  writeSync(1, `Ringmaster ${app.getVersion()}\n`);
  process.exit(0);
}
if (process.argv.includes('--help')) {
  writeSync(1, USAGE);
  process.exit(0);
}

/** It has a folder of its own for all settings, and takes nothing from the user's desktop: no keychain, no shell, no links. */
const selfTest = app.commandLine.hasSwitch('self-test') ? new SelfTest() : null;

// Windows shows notifications only when this is the id of the installer's shortcut.
if (process.platform === 'win32' && app.isPackaged) app.setAppUserModelId(APP_ID);
protocol.registerSchemesAsPrivileged([{ scheme: SCHEME, privileges: schemePrivileges }]);
// Electron would build a default menu, which start() replaces.
Menu.setApplicationMenu(null);
if (process.platform === 'linux') saveMemory();
// enableSandbox() would undo --no-sandbox, without which root sees no page (build/start.ts).
if (!app.commandLine.hasSwitch('no-sandbox')) app.enableSandbox();

app.on('web-contents-created', (_event, contents) => {
  contents.setWindowOpenHandler(({ url }) => {
    openManual(url);
    return { action: 'deny' };
  });
  contents.on('will-navigate', (event) => {
    if (!isOwnPage(event.url)) event.preventDefault();
  });
  contents.on('will-redirect', (event) => event.preventDefault());
  contents.on('will-attach-webview', (event) => event.preventDefault());
  contents.on('context-menu', (_menu, target) => {
    const items = editItemsOf(target);
    if (items.length > 0) Menu.buildFromTemplate(items).popup();
  });
});

/** Leaves out two parts that the app does not use. Both were measured only on Linux. */
function saveMemory(): void {
  // This runs Chromium's network service inside the main process, which saves 15 MB. The page does not use that service.
  // appendSwitch() replaces the option, so the features that the user has given are added again.
  const features = [app.commandLine.getSwitchValue('enable-features'), 'NetworkServiceInProcess2'];
  app.commandLine.appendSwitch('enable-features', features.filter(Boolean).join());
  if (process.env['GDK_GL'] !== undefined) return;
  // GTK draws only dialogs. It would load the OpenGL driver, which takes 24 MB with Mesa.
  process.env['GDK_GL'] = 'disable';
  // A program that the app starts, such as the browser for the manual, must not inherit it.
  app.once('ready', () => delete process.env['GDK_GL']);
}

/** The system's browser shows the pages of the manual, and nothing else is opened there. */
function openManual(url: string): void {
  if (isManualPage(url)) void shell.openExternal(url);
}

/** Opens a `ringmaster://` link; before the window exists it is kept for the first page. */
let openLink = (link: string): void => void (firstLink = link);
let firstLink = linkAmong(process.argv);
// A Mac reports links by this event, the other systems by a second start.
app.on('open-url', (_event, link) => openLink(link));

// In an unpackaged start, the first argument is the project.
const ownFiles = filesAmong(process.argv.slice(1), process.cwd()).slice(process.defaultApp ? 1 : 0);
/** Opens files in the editor; before the window exists they are kept for the first page. */
let openFiles = (paths: readonly string[]): void => void (firstFiles = paths);
let firstFiles: readonly string[] = selfTest === null ? ownFiles : [];
app.on('open-file', (event, path) => {
  event.preventDefault();
  openFiles([path]);
});
// Chromium reorders the arguments of a second start, so that start sends its files as data.
app.on('second-instance', (_event, _args, _directory, data) => {
  const paths = z.object({ files: z.array(z.string()) }).safeParse(data).data?.files ?? [];
  if (paths.length > 0) openFiles(paths);
});

/** `npm start` opens a browser unless the file of --report says that a window has opened (build/electron-run.ts). */
const reportFile = app.commandLine.getSwitchValue('report');
function report(outcome: 'opened' | 'open-already'): void {
  try {
    if (reportFile !== '') writeFileSync(reportFile, outcome);
  } catch {
    // `npm start` has ended, and has removed the file's folder.
  }
}

// Electron shows such an error in a dialog only, and `npm start` is to say why no window came.
process.on('uncaughtExceptionMonitor', (error) => console.error(error));

function failToStart(error: unknown): void {
  if (selfTest !== null) return selfTest.fail(error);
  console.error(`Ringmaster could not start: ${messageOf(error)}`);
  if (reportFile === '') dialog.showErrorBox('Ringmaster could not start', messageOf(error));
  app.exit(1);
}

if (selfTest !== null || app.requestSingleInstanceLock({ files: ownFiles })) start().catch(failToStart);
else {
  report('open-already');
  app.quit();
}

async function start(): Promise<void> {
  // `npm start` passes the directories of its lab and of the agent.
  const labDirectory = selfTest === null ? app.commandLine.getSwitchValue('lab') : '';
  const variables = selfTest === null ? variablesOfShell(process.env, process.platform) : {};
  const [ofShell] = await Promise.all([variables, app.whenReady()]);
  Object.assign(process.env, ofShell);
  // The page may copy to the clipboard, and fill the screen with that of a guest. It needs no other permission.
  const isAllowed = (permission: string): boolean => ['clipboard-sanitized-write', 'fullscreen'].includes(permission);
  session.defaultSession.setPermissionRequestHandler((_contents, name, decide) => decide(isAllowed(name)));
  session.defaultSession.setPermissionCheckHandler((_contents, name) => isAllowed(name));
  session.defaultSession.setDevicePermissionHandler(() => false);
  const scriptServed = servePage();

  const agentDirectory = app.commandLine.getSwitchValue('agent') || join(dist, 'agent');
  const profile = app.getPath('userData');
  const hasOwnProfile = selfTest !== null || app.commandLine.hasSwitch('user-data-dir');
  const settings = hasOwnProfile ? settingsIn(profile) : openSettingsFolder([profile]);
  const { settingsDirectory } = settings;
  const packagedAgent = app.isPackaged ? join(process.resourcesPath, 'agent') : null;
  const window = new BrowserWindow({
    ...lastBounds(settingsDirectory),
    minWidth: 900,
    minHeight: 600,
    title: 'Ringmaster',
    icon: ICON,
    autoHideMenuBar: true,
    backgroundColor: nativeTheme.shouldUseDarkColors ? '#0f1115' : '#f6f7f9',
    webPreferences: { ...webPreferences, preload: join(import.meta.dirname, 'preload.cjs') },
  });
  const goTo = (page: string): void => openLink(`${LINK_SCHEME}://${page}`);
  const files = attachFiles(window, settingsDirectory, { goTo, openManual, showAbout: () => goTo('about') });
  let attached: HostApp | null = null;
  const attachedHost = once(async () => {
    const { attachHost, startHost } = loadBundle(join(import.meta.dirname, 'back-end.cjs')).exports as typeof BackEnd;
    const bundleDirectory = packagedAgent ?? agentDirectory;
    const usesKeychain = selfTest === null;
    const host = await startHost({ settings, dist, labDirectory, bundleDirectory, usesKeychain, demoThread });
    if (startsDemo) await host.api.startDemo();
    if (!window.isDestroyed()) attachHost(window, host, openLink);
    attached = host;
    return host;
  });
  connect(window, attachedHost, files);
  files.openPaths(firstFiles);
  if (firstFiles.length > 0) firstLink = `${LINK_SCHEME}://configuration/file`;
  openFiles = (paths) => {
    bringForward(window);
    files.openPaths(paths);
  };
  openLink = (link) => {
    bringForward(window);
    // Only the fragment changes, so the page stays.
    window.loadURL(pageOf(link)).catch(() => undefined);
  };
  rememberPlace(window, settingsDirectory);
  askBeforeClosing(window, () => attached?.snapshot() ?? null, files);
  askWhereToDownload(window);
  askBeforeLosingEdits(window);
  storeSoon(window);
  app.on('second-instance', (_event, args) => {
    if (args.includes('--demo'))
      void attachedHost().then((host) => (host.snapshot().lab === null ? host.api.startDemo() : undefined));
    const link = linkAmong(args);
    if (link !== null) return openLink(link);
    bringForward(window);
  });
  app.on('window-all-closed', () => app.quit());
  // The clusters are monitored even if the page never calls.
  setTimeout(() => void attachedHost(), PAGE_LOADS_WITHIN_MS);
  // Loading the back end blocks this process, so it begins when the page's own process is busy with its script. For a file the page
  // needs more scripts, and its first call loads the back end (renderer/main.ts).
  if (firstFiles.length === 0 || labDirectory !== '' || startsDemo) void scriptServed.then(attachedHost);
  // A window that the user closes before its page is there has not failed.
  window.once('close', () => report('opened'));
  await new Promise<void>((resolve, reject) => {
    window.webContents.once('did-finish-load', resolve);
    window.webContents.once('render-process-gone', (_event, { reason }) =>
      reject(new Error(`the renderer process exited (${reason})`)),
    );
    window.loadURL(pageOf(firstLink)).catch((error: unknown) => {
      // A link that arrives meanwhile aborts this load, and begins another.
      const toolError = messageOf(error);
      if (!window.isDestroyed() && !toolError.includes('ERR_ABORTED')) reject(new Error(toolError));
    });
  });
  report('opened');
  // An unpackaged start would register Electron itself. On Linux this blocks until xdg-settings has ended, so it comes after the start.
  if (app.isPackaged && selfTest === null)
    setTimeout(() => app.setAsDefaultProtocolClient(LINK_SCHEME), PAGE_LOADS_WITHIN_MS);
  await selfTest?.run(window, await attachedHost(), packagedAgent);
}

/** Runs a step of the start at the first call, and shares its result. A failure ends the app. */
function once<T>(step: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () => (result ??= new Promise((resolve) => void step().then(resolve, failToStart)));
}

/** Serves the files of the page. Resolves when its main script, the chunk `start` of renderer/vite.config.ts, has been sent. */
function servePage(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const serve = async (url: string): Promise<ProtocolResponse> => {
    const pathname = isOwnPage(url) ? new URL(url).pathname : null;
    const file = pathname === null ? null : await staticFile(join(dist, 'renderer'), pathname);
    if (pathname === null || file === null)
      return { statusCode: 404, headers: { ...SECURITY_HEADERS }, data: Readable.from(Buffer.from('Not found')) };
    const data = Readable.from(file.body);
    if (/\/start-[^/]+\.js$/.test(pathname)) data.once('close', () => setTimeout(resolve, SENT_WITHIN_MS));
    return { headers: { ...headersOfFile(pathname), 'Content-Type': file.type }, data };
  };
  // protocol.handle() would load Node's fetch for its Request and Response, which delays the first page by 0.1 s.
  protocol.registerStreamProtocol(SCHEME, ({ url }, respond) => void serve(url).then(respond));
  return promise;
}

/** Connects the back end to the page in the window; a reload starts a new connection. */
function connect(window: BrowserWindow, loadHost: () => Promise<HostApp>, files: LocalFiles): void {
  const { webContents } = window;
  let receive: (line: string) => void = () => undefined;
  let disconnect: () => void = () => undefined;
  ipcMain.on(CHANNEL, (event, line: unknown) => {
    if (event.sender !== webContents || !isOwnFrame(event.senderFrame)) return;
    if (line === NEW_PAGE) {
      disconnect();
      const channel: RendererChannel = {
        post: (text) => {
          if (!webContents.isDestroyed()) webContents.send(CHANNEL, text);
        },
        on: (handler) => (receive = handler),
      };
      disconnect = files.connect(channel, (rest) => connectOnFirstCall(rest, loadHost));
    } else if (isDropMessage(line)) files.noteDrop(line.droppedPath);
    else if (typeof line === 'string' && line.length <= MAX_MESSAGE_SIZE) receive(line);
  });
  webContents.on('destroyed', () => disconnect());
}
