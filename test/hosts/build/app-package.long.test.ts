/**
 * The Debian package of the app on a fresh host, with Debian's own apt. The display is a program of this machine, so that the host
 * has no library that the package did not ask for.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { buildAppPackage } from '../../../build/app-package.ts';
import { project, versionOf } from '../../../build/project.ts';
import { must } from '../../../electron/lab/run.ts';
import { byTestId, hasElement } from '../../../electron/page-driver.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../../e2e/packaged-app.ts';
import { connectWindow, freePort, startDisplay, type Display, type WindowPage } from '../../e2e/real-window.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const VERSION = versionOf(project);
/** It has the length of the version, because the archive of the app notes the size of each file. */
const FORMER = VERSION.replace(/\d/g, '0');
const ENTRY = '/usr/share/applications/ringmaster.desktop';
const TITLE = /.+ – Ringmaster/;
const APT = 'DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends -o Dpkg::Options::=--force-unsafe-io';
const DEVTOOLS_PORT = 9222;

/** Resolves to the packages of this version, and of a former one that differs by its number alone. */
async function buildPackages(folder: string): Promise<{ present: string; former: string }> {
  const packaged = await buildPackagedApp(folder);
  const arch = process.arch === 'arm64' ? 'arm64' : 'x64';
  const pack = (version: string): Promise<string> =>
    buildAppPackage(packaged, { version, arch, compression: 'none' }, folder);
  const present = await pack(VERSION);
  const archive = join(packaged, 'resources', 'app.asar');
  const field = (version: string): string => `"name": "ringmaster",\n  "version": "${version}"`;
  writeFileSync(archive, readFileSync(archive, 'latin1').replace(field(VERSION), field(FORMER)), 'latin1');
  return { present, former: await pack(FORMER) };
}

/** Resolves to the pid that the host's systemd has on this machine. */
async function firstProcessOf(host: Host): Promise<string> {
  const namespace = (await host.run('stat -L -c %i /proc/1/ns/pid')).trim();
  const listed = await must('ps', ['-e', '-o', 'pidns=,pid=', '--sort=start_time']);
  return new RegExp(`^ *${namespace} +(\\d+)`, 'm').exec(listed)?.[1] ?? assert.fail(listed);
}

describe('the Debian package of the app', { skip: whyNoHosts() || (await whyNoPackagedApp()) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-app-package-'));
  let lab: HostLab;
  let host: Host;
  let display: Display;
  let forwarding: ChildProcess;
  let port: number;

  before(async () => {
    const packages = await buildPackages(folder);
    [lab, port] = await Promise.all([HostLab.up(1), freePort()]);
    const [only] = lab.hosts;
    assert.ok(only);
    host = only;
    for (const [name, file] of Object.entries(packages))
      await must('sh', [
        '-c',
        'file=$1; shift; exec "$@" < "$file"',
        'sh',
        file,
        ...host.command(`cat > /srv/${name}.deb`),
      ]);
    await host.run('useradd --create-home --shell /bin/bash ann');
    display = await startDisplay({}, ['nsenter', '--net', '--ipc', '--target', await firstProcessOf(host)]);
    const [ssh, ...args] = host.command('echo forwarded; cat');
    const way = ['-o', 'ExitOnForwardFailure=yes', '-L', `127.0.0.1:${port}:127.0.0.1:${DEVTOOLS_PORT}`];
    forwarding = spawn(ssh, [...way, ...args], { stdio: ['pipe', 'pipe', 'ignore'] });
    await new Promise((resolve, reject) => {
      forwarding.stdout?.once('data', resolve);
      forwarding.once('exit', (code) => reject(new Error(`ssh could not forward a port, and ended with ${code}`)));
    });
  });
  after(async () => {
    forwarding?.kill();
    await lab?.down();
    display?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const asAnn = (command: string): Promise<string> =>
    host.run(`runuser -l ann -c ${quote(`export DISPLAY=:${display.number} LANG=C.UTF-8; ${command}`)}`);
  const begin = (command: string): Promise<string> => asAnn(`setsid -f ${command} < /dev/null >> app.log 2>&1`);

  async function shows(title: string): Promise<void> {
    if (await until(() => display.windows().includes(title), 120_000, 300)) return;
    assert.deepEqual(display.windows(), [title], await asAnn('tail -n 30 app.log'));
  }

  async function quit(): Promise<void> {
    display.press(TITLE, 'ctrl+q');
    assert.ok(await until(async () => (await host.attempt('pgrep -u ann -x ringmaster')).code === 1, 60_000, 300));
  }

  async function openOperated(): Promise<WindowPage> {
    await begin(`ringmaster --remote-debugging-port=${DEVTOOLS_PORT} ringmaster://hosts`);
    return connectWindow(port);
  }

  /** The page's process has a filter of system calls beyond those of the container, and sees no other process and no network. */
  async function assertSandboxed(): Promise<void> {
    const main = (await host.run('pgrep -o -u ann -x ringmaster')).trim();
    // A page's process keeps the command line of the one that forked it, and only it has a thread of this name.
    const page = (await host.run('grep -slx Compositor /proc/[0-9]*/task/*/comm || true')).split('/')[2];
    assert.ok(page, 'no process shows a page');
    const walls = async (pid: string): Promise<string[]> =>
      (await host.run(`cd /proc/${pid}; grep Seccomp_filters status; readlink ns/pid ns/net`)).trim().split('\n');
    const outside = await walls(main);
    const inside = await walls(page);
    assert.equal(inside.length, 3);
    for (const wall of inside) assert.ok(!outside.includes(wall), wall);
  }

  test('apt installs it with every library that it needs', async () => {
    await host.run(`${APT} update && ${APT} install /srv/former.deb`);
    assert.doesNotMatch(
      await host.run('cd /usr/lib/ringmaster-app; ldd ringmaster chrome_crashpad_handler'),
      /not found/,
    );
    assert.equal(await asAnn('ringmaster --version'), `Ringmaster ${FORMER}\n`);
    // Every desktop has these two. gio starts an entry as GNOME does.
    await host.run(`${APT} install desktop-file-utils libglib2.0-bin`);
    assert.equal(await host.run(`desktop-file-validate ${ENTRY}`), '');
  });

  test('its subcommands need no display, and run as root too', async () => {
    const { code, stdout } = await host.attempt('ringmaster check 127.0.0.1:1');
    assert.equal(code, 3);
    assert.match(stdout, /^UNKNOWN - 127\.0\.0\.1:1: /);
  });

  test('a link starts it before it has ever run', async () => {
    await begin('xdg-open ringmaster://timeline');
    await shows('Timeline – Ringmaster');
    await quit();
  });

  test('an ordinary user starts it from its desktop entry, with the sandbox on, and a link leads to a page', async () => {
    await begin(`gio launch ${ENTRY}`);
    await shows('Timeline – Ringmaster');
    await assertSandboxed();
    await begin('gio open ringmaster://hosts');
    await shows('Hosts – Ringmaster');
    assert.equal(display.windows().filter((title) => TITLE.test(title)).length, 1);
    await quit();
  });

  test('its sandbox also works without user namespaces, by the setuid helper', async () => {
    await begin('ringmaster --disable-namespace-sandbox ringmaster://files');
    await shows('Files – Ringmaster');
    await assertSandboxed();
    await quit();
  });

  test('an upgrade keeps the settings, and the open window goes on', async () => {
    const before = await openOperated();
    await before.addHost({ address: '127.0.0.1', port: 1, user: 'ann', key: '', name: 'precious' });
    assert.match(await host.run(`${APT} install /srv/present.deb`), /1 upgraded/);
    await before.evaluate("void (location.hash = '#/timeline')");
    await shows('Timeline – Ringmaster');
    await quit();
    assert.equal(await asAnn('ringmaster --version'), `Ringmaster ${VERSION}\n`);
    const after = await openOperated();
    await after.until(hasElement(byTestId('host-precious')), 60_000);
    await after.screenshot('package-upgraded');
    await quit();
  });

  test('it passes its self-test, which changes no file of the settings', async () => {
    const settings = 'find .config .local -type f -exec sha256sum {} + | sort';
    const had = await asAnn(settings);
    assert.match(await asAnn('ringmaster --self-test'), /has passed its self-test/);
    assert.equal(await asAnn(settings), had);
  });

  test("removed, it leaves only the user's settings", async () => {
    await host.run(`${APT} remove ringmaster`);
    assert.equal(await host.run("find /usr /etc /opt /var/lib -iname '*ringmaster*'"), '');
    assert.doesNotMatch(await host.run('cat /usr/share/applications/mimeinfo.cache || true'), /ringmaster/);
    assert.match(await asAnn('cat .config/ringmaster/hosts.json'), /precious/);
  });
});
