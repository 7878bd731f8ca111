/** `ringmaster --self-test` on the packaged app: it passes, fails with its reason, and leaves the user's settings alone. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { DEMO_PROGRAM } from '../../../electron/demo/plan.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../packaged-app.ts';
import { openDesktop, type Desktop, type Launched } from '../real-window.ts';

describe('the self-test', { skip: await whyNoPackagedApp() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-packaged-'));
  let packaged: string;
  let desktop: Desktop;

  before(async () => void (packaged = await buildPackagedApp(folder)));
  beforeEach(async () => void (desktop = await openDesktop(packaged)));
  afterEach(() => desktop.close());
  after(() => rmSync(folder, { recursive: true, force: true }));

  /** The self-test has its own time limits, and ends when one is over. */
  async function reaches({ child, said }: Launched, step: string): Promise<void> {
    const isThere = (): boolean => said().includes(`ok  ${step}\n`);
    await until(() => isThere() || child.exitCode !== null || child.signalCode !== null, 20 * 60_000, 100);
    assert.ok(isThere(), said());
  }

  /** Waits, because a separate process deletes the self-test's temporary directory after the app has exited. */
  async function leavesNoFolder(): Promise<void> {
    const names = (): string => readdirSync(dirname(desktop.config)).join();
    assert.ok(await until(() => !names().includes('ringmaster-self-test-'), 30_000), names());
  }

  async function fails(run: Launched, reason: RegExp): Promise<void> {
    const code = await run.ended;
    assert.match(run.said(), reason);
    assert.equal(code, 1, run.said());
    assert.deepEqual(readdirSync(desktop.config), []);
    await leavesNoFolder();
  }

  /** Runs it while a file of the package has other contents. */
  async function failsWithDamaged(file: string, damage: (bytes: Buffer) => void, reason: RegExp): Promise<void> {
    const path = join(packaged, 'resources', file);
    const whole = readFileSync(path);
    const damaged = Buffer.from(whole);
    damage(damaged);
    writeFileSync(path, damaged);
    try {
      await fails(desktop.launch('--self-test'), reason);
    } finally {
      writeFileSync(path, whole);
    }
  }

  test('passes beside the open app, which notices nothing, and leaves no folder behind', async () => {
    const window = await desktop.open('ringmaster://hosts');
    await window.addHost({ address: '127.0.0.1', port: 1, user: 'ann', key: '', name: 'mine' });
    const hosts = (): string => readFileSync(join(desktop.config, 'ringmaster', 'hosts.json'), 'utf8');
    const saved = hosts();
    const run = desktop.launch('--self-test');
    await reaches(run, 'start the demo');
    const files = `/proc/${run.child.pid}/fd`;
    const open = execFileSync('find', [files, '-ignore_readdir_race', '-printf', '%l\\n'], { encoding: 'utf8' });
    assert.ok(!open.includes(desktop.config), open);
    const own = /^.*\/ringmaster-self-test-\w+/m.exec(open)?.[0];
    assert.ok(own, open);

    assert.equal(await run.ended, 0, run.said());
    assert.match(run.said(), /ok {2}edit corosync\.conf\n[^]*ok {2}join a node\nRingmaster \S+ has passed/);
    assert.equal(dirname(own), dirname(desktop.config));
    await leavesNoFolder();
    assert.equal(hosts(), saved);
    const page = await window.evaluate<string>('document.body.innerText');
    assert.match(page, /mine/);
    assert.doesNotMatch(page, /demo1/);
  });

  test('fails on a package whose agent is damaged', () =>
    failsWithDamaged(
      join('agent', readdirSync(join(packaged, 'resources', 'agent')).find((name) => name.includes('arm64')) ?? ''),
      (bytes) => bytes.fill(0, 1000, 1100),
      /failed at "check the agent bundle": .*arm64.* is damaged/,
    ));

  test('fails on a package without the demo', () =>
    failsWithDamaged(
      'app.asar',
      // The archive begins with the names of its files.
      (bytes) => bytes.write('_', bytes.indexOf(`"${DEMO_PROGRAM}"`) + 1),
      new RegExp(`failed at "start the demo": [^]*${DEMO_PROGRAM}`),
    ));

  test('fails when its window is closed', async () => {
    const run = desktop.launch('--self-test');
    await reaches(run, 'open the window');
    assert.ok(await until(() => desktop.windows().some((title) => title.endsWith(' – Ringmaster')), 60_000, 200));
    desktop.press(/.+ – Ringmaster/, 'ctrl+w');
    await fails(run, /failed at ".+": The window was closed/);
  });

  test('fails when it is told to end', async () => {
    const run = desktop.launch('--self-test');
    await reaches(run, 'open the window');
    run.child.kill('SIGTERM');
    await fails(run, /failed at ".+": The app received a request to quit/);
  });
});
