/** The Electron shell cannot run in every test; its security settings can be read in every one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { isManualPage } from '../../../agent/core/conf/index.ts';
import {
  CONTENT_SECURITY_POLICY,
  PAGE,
  isOwnFrame,
  isOwnPage,
  schemePrivileges,
  webPreferences,
} from '../../../electron/window-settings.ts';

const project = join(dirname(fileURLToPath(import.meta.url)), '..', '..', '..');
const main = readFileSync(join(project, 'electron', 'main.ts'), 'utf8');
const windowSource = ['window.ts', 'back-end.ts']
  .map((name) => readFileSync(join(project, 'electron', name), 'utf8'))
  .join('\n');
const preload = readFileSync(join(project, 'electron', 'preload.ts'), 'utf8');

describe('the Electron window', () => {
  test('isolates the page from Node and from other pages', () => {
    assert.equal(webPreferences.contextIsolation, true);
    assert.equal(webPreferences.sandbox, true);
    assert.equal(webPreferences.nodeIntegration, false);
    assert.equal(webPreferences.nodeIntegrationInWorker, false);
    assert.equal(webPreferences.nodeIntegrationInSubFrames, false);
    assert.equal(webPreferences.webSecurity, true);
    assert.equal(webPreferences.allowRunningInsecureContent, false);
    assert.equal(webPreferences.webviewTag, false);
    assert.equal(schemePrivileges.bypassCSP, false);
  });
  test('has a policy that allows no remote content and no inline script', () => {
    const parts = CONTENT_SECURITY_POLICY.split('; ');
    assert.ok(parts.includes("default-src 'none'"));
    assert.ok(parts.includes("script-src 'self'"));
    assert.ok(!/https?:|\*/.test(CONTENT_SECURITY_POLICY));
  });
  test('is made with these settings and no others', () => {
    assert.equal(main.match(/new BrowserWindow\(/g)?.length, 1);
    assert.match(main, /webPreferences: \{ \.\.\.webPreferences, preload: join\([^)]*\) \}/);
    assert.match(main, /privileges: schemePrivileges \}/);
    assert.match(main, /headers: \{ \.\.\.headersOfFile\(pathname\),/);
    assert.match(main, /if \(!app\.commandLine\.hasSwitch\('no-sandbox'\)\) app\.enableSandbox\(\)/);
    // links.ts gives addresses of our page only.
    assert.ok(!/loadFile|loadURL\((?!pageOf\()/.test(main));
    assert.ok(!/BrowserWindow\(|loadURL|loadFile|openExternal|ipcMain/.test(windowSource));
  });
  test('denies windows, foreign navigation, webviews, and all permissions but to copy text and to fill the screen', () => {
    assert.match(main, /setWindowOpenHandler\([\s\S]*?return \{ action: 'deny' \};\s*\}\)/);
    assert.match(main, /'will-navigate', \(event\) => \{\s*if \(!isOwnPage\(event\.url\)\) event\.preventDefault\(\)/);
    assert.match(main, /'will-attach-webview', \(event\) => event\.preventDefault\(\)/);
    assert.match(
      main,
      /isAllowed = \(permission: string\): boolean => \['clipboard-sanitized-write', 'fullscreen'\]\.includes\(permission\);/,
    );
    assert.match(main, /setPermissionRequestHandler\([^;]*decide\(isAllowed\(name\)\)\)/);
    assert.match(main, /setPermissionCheckHandler\([^;]*=> isAllowed\(name\)\)/);
    assert.ok(!/executeJavaScript|remote\b/.test(main));
    assert.equal(main.match(/openExternal/g)?.length, 1);
    assert.match(main, /if \(isManualPage\(url\)\) void shell\.openExternal\(url\)/);
    assert.equal(isManualPage('https://pve.proxmox.com/pve-docs/chapter-pvecm.html'), true);
    assert.equal(isManualPage('https://pve.proxmox.com/pve-docs/chapter-pvecm.html?x'), false);
  });
  test('listens to the top frame of its own page only', () => {
    assert.match(main, /!isOwnFrame\(event\.senderFrame\)\) return/);
    assert.equal(main.match(/ipcMain\./g)?.length, 1);
    assert.equal(isOwnFrame({ url: PAGE, parent: null }), true);
    assert.equal(isOwnFrame({ url: PAGE, parent: {} }), false);
    assert.equal(isOwnFrame({ url: 'https://evil.example/', parent: null }), false);
    assert.equal(isOwnFrame(null), false);
    assert.equal(isOwnPage('app://ringmaster.evil.example/'), false);
    assert.equal(isOwnPage('app://evil/'), false);
    assert.equal(isOwnPage('file:///etc/passwd'), false);
  });
  test('gives the page one line to the host and nothing else', () => {
    assert.equal(preload.match(/exposeInMainWorld/g)?.length, 1);
    assert.match(preload, /exposeInMainWorld\('ringmaster', \{\s*post:[^}]*on:/);
    assert.ok(!/ipcRenderer\.(invoke|sendSync|postMessage)|require\(/.test(preload));
  });
});
