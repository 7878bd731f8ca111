/** The main job in the window of the packaged app: look, change, grow, and close, with the page locked in. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import type { AgentManifest } from '../../../build/agent-bundle.ts';
import { versionOf } from '../../../build/project.ts';
import { SECURITY_HEADERS } from '../../../electron/host/web/security.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { hasElement } from '../../../electron/page-driver.ts';
import { lab, project, runOnNode } from '../app.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../packaged-app.ts';
import { isRoot, openDesktop } from '../real-window.ts';
import type { AppWindow, AskPanel, Desktop } from '../real-window.ts';

const skip = await whyNoPackagedApp();

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-packaged-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const packaged = skip === false ? await buildPackagedApp(folder) : '';
const resource = (...path: string[]): string => join(packaged, 'resources', ...path);
const manifest = (): AgentManifest =>
  JSON.parse(readFileSync(resource('agent', 'manifest.json'), 'utf8')) as AgentManifest;

describe('the packaged folder', { skip }, () => {
  test('has Node and koffi for x64 and for arm64 servers', () => {
    // e_machine in the header of an ELF file, as in elf(5).
    for (const [arch, machine] of [
      ['x64', 62],
      ['arm64', 183],
    ] as const) {
      const unpacked = mkdtempSync(join(folder, 'runtime-'));
      execFileSync('tar', ['-xzf', resource('agent', manifest().runtimes[arch]?.file ?? 'none'), '-C', unpacked]);
      for (const file of ['node', `node_modules/@koromix/koffi-linux-${arch}/linux_${arch}/koffi.node`])
        assert.equal(readFileSync(join(unpacked, file)).readUInt16LE(18), machine, file);
      assert.match(readFileSync(join(unpacked, 'LICENSE'), 'utf8'), /^Node\.js is licensed/);
    }
  });

  test('has the notices of the page, the back end and the agent', () => {
    const notices = readFileSync(resource('THIRD-PARTY-NOTICES.txt'), 'utf8');
    for (const name of [
      'Node.js',
      'Electron',
      'monaco-editor',
      '@novnc/novnc',
      '@vue/shared',
      'dompurify',
      'memfs',
      'ssh2',
      '@noble/ciphers',
      'asn1',
      'commander',
      'koffi',
    ])
      assert.ok(notices.includes(`=\n${name} `), name);
    assert.match(notices, /^Mozilla Public License Version 2\.0$/m);
    assert.doesNotMatch(notices, /^ {2}(eslint|playwright-core|esbuild) /m);
    assert.match(readFileSync(join(packaged, 'LICENSES.chromium.html'), 'utf8'), /Chromium/);
    const ofAgent = execFileSync('tar', [
      '-xzOf',
      resource('agent', manifest().program.file),
      'THIRD-PARTY-NOTICES.txt',
    ]);
    for (const name of ['Node.js', 'commander', 'koffi']) assert.ok(ofAgent.includes(`=\n${name} `), name);
  });
});

describe('the Electron window', { skip }, () => {
  const labDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-window-'));
  let desktop: Desktop;
  let window: AppWindow;

  const node = (name: string, state: string): string =>
    `document.querySelector('[data-testid="node-${name}"][data-state="${state}"]') !== null`;
  const id = (name: string): string => `[data-testid="${name}"]`;
  const onSpare = (script: string): string => runOnNode(labDirectory, 'spare1', 'sh', '-c', script);

  before(async () => {
    lab(labDirectory, 'up');
    // The lab has installed an agent everywhere, and the package is to install its own.
    onSpare(
      'home="${RINGMASTER_ROOT:-}/var/lib/ringmaster"; "$home/current/ringmaster-agent" uninstall && rm -rf "$home/runtimes"',
    );
    desktop = await openDesktop(packaged);
    knowHosts(JSON.parse(lab(labDirectory, 'status', '--json')) as LabStatus, join(desktop.config, 'ringmaster'));
    window = await desktop.open();
  });
  after(() => {
    desktop?.close();
    lab(labDirectory, 'down');
    rmSync(labDirectory, { recursive: true, force: true });
  });

  test('shows the ring', async () => {
    for (const name of ['pve1', 'pve2', 'pve3']) await window.until(node(name, 'member'), 60_000);
    await window.screenshot('window-ring');
  });

  test('tells its version, on the command line and in About with the notices', async () => {
    assert.equal(desktop.print('--version'), `Ringmaster ${versionOf(project)}\n`);
    assert.match(desktop.print('--help'), /^usage: ringmaster /);
    // The item of the menu opens this link too.
    assert.equal(await desktop.startAgain('ringmaster://about'), 0);
    await window.click(`${id('about')} .fold button`);
    const says = (text: string): string => `document.querySelector('${id('about')}').textContent.includes('${text}')`;
    await window.until(`${says(`Version ${versionOf(project)}`)} && ${says('monaco-editor')}`, 30_000);
    await window.press('Escape', 27);
    await window.until(`document.querySelector('${id('about')}') === null`, 30_000);
  });

  test('explains a folder of logs that is dropped on it', async () => {
    // The user of the app may be unable to read the project.
    const logs = join(folder, 'logs');
    cpSync(join(project, 'test/fixtures/incidents/corosync'), logs, { recursive: true });
    await window.drop(logs);
    await window.until(`document.querySelector('[data-causes="stall"]') !== null`, 60_000);
    await window.screenshot('window-dropped-logs');
    await window.click(`${id('from-files')} button`);
  });

  test('installs its agent on a host', async () => {
    await window.evaluate("void (location.hash = '#/hosts')");
    await window.click(id('install-agent'));
    const version = (): string => onSpare('pvecm --version 2>&1 || true');
    await until(() => version() === `pvecm (Ringmaster) ${manifest().version}\n`, 120_000, 500);
    assert.equal(version(), `pvecm (Ringmaster) ${manifest().version}\n`);
    await window.until(`!/Uploading|Starting the agent/.test(document.body.innerText)`, 120_000);
  });

  test('keeps the page locked in', async () => {
    const { evaluate } = window;
    assert.equal(
      await evaluate("[typeof require, typeof process, typeof module].join(' ')"),
      'undefined '.repeat(3).trim(),
    );
    assert.deepEqual(await evaluate('Object.keys(window.ringmaster).sort()'), ['on', 'post']);
    assert.equal(await evaluate("window.open('https://example.org/') === null"), true);
    for (const url of ['https://example.org/', 'http://127.0.0.1:22/', 'file:///etc/passwd']) {
      assert.equal(await evaluate(`fetch('${url}').then(() => 'fetched', () => 'refused')`), 'refused', url);
    }
    for (const [path, status] of Object.entries({ '/': 200, '/missing.js': 404 })) {
      const answer = await evaluate<{ status: number; headers: Record<string, string> }>(
        `fetch('${path}').then(({ status, headers }) => ({ status, headers: Object.fromEntries(headers) }))`,
      );
      assert.equal(answer.status, status);
      for (const [name, value] of Object.entries(SECURITY_HEADERS))
        assert.equal(answer.headers[name.toLowerCase()], value);
      assert.equal(answer.headers['access-control-allow-origin'], undefined);
    }
    for (const url of ['https://example.org/', 'file:///etc/passwd', 'data:text/html,x']) {
      await evaluate(`void (location.href = '${url}')`);
    }
    await sleep(300);
    assert.match(await evaluate('location.href'), /^app:\/\/ringmaster\//);
    assert.equal(await window.pages(), 1);
  });

  test('applies a change of corosync.conf', async () => {
    await window.evaluate("void (location.hash = '#/configuration')");
    await window.click(id('edit-tab'));
    await window.click(`${id('conf-editor')} .view-lines`);
    await window.press('End', 35, 2);
    await window.type('\n# seen from the window\n');
    await window.click(id('apply'));
    await window.click(id('apply-go'));
    await window.click(id('trial-keep'), 60_000);
    await window.until(
      `/is kept on every node/.test(document.querySelector('${id('operation-apply-conf')}')?.innerText)`,
      60_000,
    );
    assert.match(lab(labDirectory, 'exec', 'pve3', '--', 'cat', '/etc/corosync/corosync.conf'), /seen from the window/);
  });

  test('rolls another change back on every node', async () => {
    const nodesWith = (text: string): string[] =>
      ['pve1', 'pve2', 'pve3'].filter((name) =>
        runOnNode(labDirectory, name, 'sh', '-c', 'cat "${RINGMASTER_ROOT:-}/etc/corosync/corosync.conf"').includes(
          text,
        ),
      );
    await window.click(id('edit-tab'));
    await window.click(`${id('conf-editor')} .view-line`);
    await window.press('End', 35, 2);
    await window.type('# to be rolled back\n');
    await window.click(id('apply'));
    await window.click(id('apply-go'));
    await window.until(hasElement(id('trial-keep')), 60_000);
    assert.deepEqual(nodesWith('to be rolled back'), ['pve1', 'pve2', 'pve3']);
    await window.click(id('trial-back'));
    await until(() => nodesWith('to be rolled back').length === 0, 60_000, 500);
    assert.deepEqual(nodesWith('to be rolled back'), []);
    assert.deepEqual(nodesWith('seen from the window'), ['pve1', 'pve2', 'pve3']);
    await window.until(`!(${hasElement(id('trial-back'))}) && /rolled back/.test(document.body.innerText)`, 60_000);
    await window.screenshot('window-rolled-back');
  });

  test('a host that is dragged onto the ring joins, and the window asks before it closes meanwhile', async () => {
    await window.evaluate("void (location.hash = '#/topology')");
    await window.drag(id('host-spare1'), id('ring'));
    await window.click(id('join-confirm'), 30_000);
    const before = desktop.windows().length;
    desktop.press(/.+ – Ringmaster/, 'ctrl+q');
    await waitUntil(() => desktop.windows().length > before);
    // The window keeps open, and the node still joins.
    desktop.press(/Ringmaster/, 'Escape');
    await waitUntil(() => desktop.windows().length === before);
    await window.until(node('spare1', 'member'), 60_000);
  });

  test('survives a reload, and a second start that brings a link', async () => {
    await window.evaluate('void location.reload()');
    await window.until(node('spare1', 'member'), 60_000);
    assert.equal(await desktop.startAgain('ringmaster://hosts'), 0);
    await window.until("location.hash.startsWith('#/hosts')", 30_000);
    assert.equal(await window.pages(), 1);
  });

  test('has the edit of a file again after a crash', async () => {
    lab(labDirectory, 'exec', 'pve1', '--', 'sh', '-c', 'echo one > /etc/pve/notes.cfg; echo two > /etc/pve/own.key');
    await window.evaluate("void (location.hash = '#/files/notes.cfg')");
    const shows = (text: string): string =>
      `document.querySelector('${id('file-text')} .view-lines')?.innerText.includes('${text}')`;
    await window.until(shows('one'), 60_000);
    await window.click(`${id('file-text')} .view-lines`);
    for (let word = 1; word <= 8; word += 1) {
      await window.type(`word${word}-`);
      await sleep(700);
    }
    await sleep(1500);
    window.kill();
    await window.ended;
    window = await desktop.open();
    // The window opens on the page that it showed last.
    await window.until(shows('word8-'), 120_000);
  });

  test('asks before it closes on an edit that is kept in memory only', async () => {
    await window.evaluate("void (location.hash = '#/files/own.key')");
    await window.click(id('file-reveal'));
    await window.click(`${id('file-text')} .view-lines`);
    await window.type('secret');
    await window.click(id('file-save'), 30_000);
    await window.until(`document.querySelector('${id('file-save')}') === null`, 30_000);
    await window.type('more');
    const before = desktop.windows().length;
    desktop.press(/.+ – Ringmaster/, 'ctrl+q');
    await waitUntil(() => desktop.windows().length > before);
    desktop.press(/Ringmaster/, 'Escape');
    await waitUntil(() => desktop.windows().length === before);
    await window.click(id('file-discard'));
    await window.evaluate("void (location.hash = '#/hosts')");
  });

  test('closes at once when nothing runs, and opens on what was left', async () => {
    desktop.press(/.+ – Ringmaster/, 'ctrl+q');
    await window.ended;
    window = await desktop.open();
    await window.until("location.hash.startsWith('#/hosts')", 30_000);
    await window.until("document.body.innerText.includes('spare1')", 60_000);
  });

  test('gives its alarms from the tray, and a click on one opens the cluster', async () => {
    const title = /.+ – Ringmaster/;
    const isShown = (): boolean => desktop.windows().some((one) => title.test(one));
    desktop.press(title, 'ctrl+q');
    await window.ended;
    const panel = await desktop.startPanel();
    window = await desktop.open();
    await window.until("document.body.innerText.includes('4 of 4 hosts connected')", 60_000);
    await window.click(id('stay-in-tray'));
    const verdict = async (): Promise<string> => (await panel()).menu[0] ?? '';
    assert.ok(await until(async () => (await verdict()).includes(': '), 60_000, 200));
    desktop.press(title, 'ctrl+w');
    await waitUntil(() => !isShown());
    const calm = await verdict();
    lab(labDirectory, 'kill', 'pve2');
    const tellTheSame = async (): Promise<boolean> => {
      const line = await verdict();
      // The menu shortens a long verdict.
      return line !== calm && (await panel()).notifications.at(-1)?.startsWith(line.slice(0, -1)) === true;
    };
    assert.ok(await until(tellTheSame, 90_000, 200), JSON.stringify(await panel()));
    assert.ok(!isShown());
    await panel('click');
    await waitUntil(isShown);
    await window.until("location.hash.startsWith('#/topology')", 30_000);
  });
});

test('the Electron window of root shows the page', { skip: skip || (!isRoot && 'needs root') }, async () => {
  const desktop = await openDesktop(packaged, true);
  try {
    const window = await desktop.open();
    await window.until("document.body.innerText.includes('Connect to a cluster')", 60_000);
  } finally {
    desktop.close();
  }
});

test('the demo runs in the window: it has its past, loses a node, and ends with the app', { skip }, async () => {
  const desktop = await openDesktop(packaged);
  try {
    const window = await desktop.open();
    const has = (selector: string): string => `document.querySelector('${selector}') !== null`;
    const says = (text: string): string => `document.body.innerText.includes('${text}')`;
    const node = (name: string, state: string): string => has(`[data-testid="node-${name}"][data-state="${state}"]`);
    await window.click('[data-testid="try-demo"]');
    await window.click('[data-testid="things-to-try"]');
    await window.click('[data-testid="switch-demo"]');
    await window.until(`${has('[data-testid="host-spare1"]')} || ${says('The demo has failed')}`, 120_000);
    assert.doesNotMatch(await window.evaluate('document.body.innerText'), /The demo has failed/);
    for (const name of ['demo1', 'demo2', 'demo3']) await window.until(node(name, 'member'), 60_000);
    await window.screenshot('window-demo');
    for (const [screen, text] of Object.entries({
      timeline: 'demo3 dropped out for 4 min',
      guests: '4 simulated guests, 3 running',
      topology: 'spare1',
    })) {
      await window.click(`nav a[href^="#/${screen}"]`);
      await window.until(says(text), 60_000);
    }
    await window.click('[data-testid="lab-menu"]');
    await window.click('[data-testid="lab-kill-demo2"]');
    await window.until(`${node('demo2', 'absent')} && ${says('2 of 3 votes')}`, 60_000);
    desktop.press(/.+ – Ringmaster/, 'ctrl+q');
    assert.equal(await window.ended, 0);
  } finally {
    desktop.close();
  }
});

describe('the app on a desktop with a tray', { skip }, () => {
  let desktop: Desktop;
  let window: AppWindow;
  let panel: AskPanel;

  const TITLE = /.+ – Ringmaster/;
  const isShown = (): boolean => desktop.windows().some((title) => TITLE.test(title));
  const panelShows = async (part: 'menu' | 'notifications', text: RegExp): Promise<void> => {
    const isThere = await until(async () => (await panel())[part].some((line) => text.test(line)), 60_000, 200);
    assert.ok(isThere, `${text.source}: ${JSON.stringify(await panel())}`);
  };

  before(async () => {
    desktop = await openDesktop(packaged);
    panel = await desktop.startPanel();
    window = await desktop.open();
    await window.until("document.body.innerText.includes('Connect to a cluster')", 30_000);
  });
  after(() => desktop?.close());

  test('lets a part of the page fill the screen', async () => {
    await window.evaluate(`{
      const button = Object.assign(document.createElement('button'), { id: 'fill', textContent: 'Full screen' });
      button.style.cssText = 'position: fixed; inset: 40%; z-index: 9999';
      button.onclick = () => button.requestFullscreen();
      document.body.append(button);
    }`);
    await window.click('#fill');
    await window.until('document.fullscreenElement !== null', 15_000);
    await window.evaluate("document.exitFullscreen().then(() => document.querySelector('#fill').remove())");
  });

  test('stays there with its window closed when the user wants it', async () => {
    assert.deepEqual((await panel()).menu, []);
    await window.click('[data-testid="stay-in-tray"]');
    await panelShows('menu', /^No cluster is connected$/);
    await window.screenshot('window-tray');
    desktop.press(TITLE, 'ctrl+w');
    await waitUntil(() => !isShown());
    await panelShows('notifications', /still monitoring/);
  });

  test('comes back by a second start, ends by Quit, and remembers the choice', async () => {
    const report = join(desktop.config, 'report');
    assert.equal(await desktop.startAgain(`--report=${report}`), 0);
    assert.equal(readFileSync(report, 'utf8'), 'open-already');
    await waitUntil(isShown);
    await panel('choose Quit');
    assert.equal(await window.ended, 0);
    window = await desktop.open(`--report=${report}`);
    await panelShows('menu', /^No cluster is connected$/);
    await waitUntil(() => readFileSync(report, 'utf8') === 'opened');
  });

  test('ends with its window once the user has switched that off', async () => {
    await window.click('[data-testid="stay-in-tray"]');
    await window.until(`document.querySelector('[data-testid="stay-in-tray"]').ariaPressed === 'false'`, 30_000);
    desktop.press(TITLE, 'ctrl+w');
    assert.equal(await window.ended, 0);
  });
});

test(
  'npm start opens the browser on its lab when the sandbox cannot start',
  { skip: skip || (!isRoot && 'needs root') },
  async () => {
    const home = mkdtempSync(join(folder, 'start-'));
    const at = (name: string): string => join(home, name);
    // As after a download on Ubuntu 24.04: an ordinary user, no user namespaces, and a helper that is not setuid.
    chmodSync(join(packaged, 'chrome-sandbox'), 0o755);
    const asNobody = 'setpriv --reuid 65534 --regid 65534 --clear-groups';
    const scripts = {
      electron: `ulimit -c 0; exec ${asNobody} ${join(packaged, 'ringmaster')} --disable-namespace-sandbox`,
      'xdg-open': `cp "$1" ${at('page')} && mv ${at('page')} ${at('opened')}`,
      'xdg-settings': 'exit 1',
    };
    for (const [name, script] of Object.entries(scripts))
      writeFileSync(at(name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const directory = mkdtempSync(join(tmpdir(), 'ringmaster-window-'));
    const PATH = `${home}:${process.env['PATH'] ?? ''}`;
    const child = spawn(process.execPath, ['build/start.ts', '--rootless', '--dir', directory], {
      cwd: project,
      env: {
        ...process.env,
        PATH,
        ELECTRON_OVERRIDE_DIST_PATH: home,
        XDG_CONFIG_HOME: home,
        WAYLAND_DISPLAY: at('none'),
      },
    });
    const ended = new Promise((resolve) => child.once('exit', resolve));
    let printed = '';
    for (const output of [child.stdout, child.stderr]) output.on('data', (text) => (printed += String(text)));
    try {
      const isUp = (): boolean => printed.includes('The lab is ready.') && existsSync(at('opened'));
      await until(() => isUp() || child.exitCode !== null, 240_000, 200);
      assert.ok(isUp(), printed);
      assert.match(printed, /sandbox cannot start.*opens in a browser instead.*\n.*sudo chmod 4755/);
      const address = /url=([^"]+)/.exec(readFileSync(at('opened'), 'utf8'))?.[1] ?? '';
      assert.ok((await fetch(address, { redirect: 'manual' })).status < 400);
      const { nodes } = JSON.parse(lab(directory, 'status', '--json')) as LabStatus;
      assert.deepEqual(new Set(nodes.map(({ state }) => state)), new Set(['running']));
    } finally {
      child.kill('SIGINT');
      await ended;
      lab(directory, 'down');
      rmSync(directory, { recursive: true, force: true });
    }
    assert.deepEqual([child.exitCode, printed.includes('The lab is down.')], [0, true]);
  },
);

/** The settings of a user who has added the lab's hosts. */
function knowHosts({ nodes, user, identityFile, knownHostsFile }: LabStatus, settings: string): void {
  mkdirSync(settings, { recursive: true });
  const key = join(settings, 'key');
  copyFileSync(identityFile, key);
  copyFileSync(knownHostsFile, join(settings, 'known_hosts'));
  const hosts = nodes.map(({ name, address, port }) => ({
    id: name,
    host: { name, address, port, user, identityFile: key },
  }));
  writeFileSync(join(settings, 'hosts.json'), JSON.stringify({ version: 1, hosts }));
  const owner = process.getuid?.() === 0 ? 65534 : null;
  if (owner === null) return;
  for (const file of ['', 'key', 'known_hosts', 'hosts.json']) chownSync(join(settings, file), owner, owner);
}

async function waitUntil(isSo: () => boolean): Promise<void> {
  for (const end = Date.now() + 30_000; !isSo();) {
    assert.ok(Date.now() < end, `not within 30 s: ${String(isSo)}`);
    await sleep(100);
  }
}
