/** The security settings of the Electron window, as plain values that a test can check. */
import type { WebPreferences } from 'electron';

export { CONTENT_SECURITY_POLICY } from './host/web/security.ts';

/** The page is served under this scheme, and nothing else can be opened. */
export const SCHEME = 'app';
export const PAGE = `${SCHEME}://ringmaster/`;

export const webPreferences = {
  contextIsolation: true,
  sandbox: true,
  nodeIntegration: false,
  nodeIntegrationInWorker: false,
  nodeIntegrationInSubFrames: false,
  webSecurity: true,
  allowRunningInsecureContent: false,
  experimentalFeatures: false,
  webviewTag: false,
  navigateOnDragDrop: false,
  spellcheck: false,
  // By default Chromium caches compiled scripts only from their second use.
  v8CacheOptions: 'bypassHeatCheck',
} as const satisfies WebPreferences;

export const schemePrivileges = {
  standard: true,
  secure: true,
  supportFetchAPI: true,
  // Chromium keeps the compiled scripts for later starts, as it does for web pages.
  codeCache: true,
  allowServiceWorkers: false,
  bypassCSP: false,
  corsEnabled: false,
} as const;

/** The IPC channel between page and back end; each message is one line of JSON. */
export const CHANNEL = 'ringmaster';
/** The first line of each page. A navigation that was refused starts no page. */
export const NEW_PAGE = '';

/** The preload script reports a drop in this form. The page itself can send only strings. */
export interface DropMessage {
  readonly droppedPath: string;
}

export const isDropMessage = (message: unknown): message is DropMessage =>
  typeof message === 'object' &&
  message !== null &&
  'droppedPath' in message &&
  typeof message.droppedPath === 'string';

/** Only messages from the top frame of our own page are accepted. */
export function isOwnFrame(frame: { readonly url: string; readonly parent: unknown } | null): boolean {
  return frame !== null && frame.parent === null && isOwnPage(frame.url);
}

/** Is it the URL of our page, or of one of its files? */
export function isOwnPage(url: string): boolean {
  try {
    const { protocol, host } = new URL(url);
    return protocol === `${SCHEME}:` && host === 'ringmaster';
  } catch {
    return false;
  }
}
