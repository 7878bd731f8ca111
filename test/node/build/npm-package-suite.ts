/** Tests the program that npm has installed in an empty folder. */
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { versionOf } from '../../../build/project.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { whyNoLab } from '../lab-nodes.ts';

export const project = join(import.meta.dirname, '../../..');

const START_DEADLINE_MS = 3 * 60_000;

const CONF = `totem {
  version: 2
  cluster_name: shelf
}

nodelist {
  node {
    name: pve1
    nodeid: 1
    ring0_addr: 192.0.2.1
  }
}

quorum {
  provider: corosync_votequorum
}
`;

/** Runs a command as a person would: without the settings of the npm that runs this test. */
export async function command(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { cwd, env: ownEnvironment(), maxBuffer: 1 << 26 });
  return stdout;
}

export const ownEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD$)/i.test(name)));

/** `source` makes what `npm install` gets as its argument, in an empty folder. `labs`: the kinds on which the app is opened. */
export function npmPackageSuite(
  title: string,
  labs: readonly LabStatus['kind'][],
  source: (folder: string) => Promise<string>,
): void {
  describe(title, { skip: process.platform === 'linux' ? false : 'the lab runs on Linux' }, () => {
    const home = mkdtempSync(join(tmpdir(), 'ringmaster-npm-'));
    const installed = join(home, 'installed');

    before(async () => {
      for (const name of ['installed', 'source']) mkdirSync(join(home, name));
      await command(installed, 'npm', 'install', await source(join(home, 'source')));
    });
    after(() => rmSync(home, { recursive: true, force: true }));

    test('"npx pvecm conf check" accepts a good file, and refuses a bad one', async () => {
      writeFileSync(join(installed, 'good.conf'), CONF);
      writeFileSync(join(installed, 'bad.conf'), CONF.replace('version: 2', 'version: 3'));
      await command(installed, 'npx', 'pvecm', 'conf', 'check', 'good.conf');
      await assert.rejects(command(installed, 'npx', 'pvecm', 'conf', 'check', 'bad.conf'), {
        stdout: /^bad\.conf:2:12: error: /m,
      });
    });

    test('"npx ringmaster check" reads a capture without a window', async () => {
      const capture = join(project, 'renderer', 'features', 'captures', 'samples', 'proxmox.capture');
      assert.match(await command(installed, 'npx', 'ringmaster', 'check', capture), /^OK - virt: /);
    });

    test('both commands tell their version, and the package has its notices', async () => {
      const version = versionOf(project);
      assert.equal(await command(installed, 'npx', 'ringmaster', '--version'), `Ringmaster ${version}\n`);
      assert.ok((await command(installed, 'npx', 'pvecm', '--version')).startsWith(`pvecm (Ringmaster) ${version}-`));
      const notices = join(installed, 'node_modules', 'ringmaster', 'dist', 'npm', 'THIRD-PARTY-NOTICES.txt');
      assert.match(readFileSync(notices, 'utf8'), /^monaco-editor /m);
    });

    if (labs.includes('processes'))
      test('"npx ringmaster" opens the app on its lab, without root', () =>
        opensOnLab(installed, join(home, 'rootless'), 'processes', '--rootless'));

    if (labs.includes('namespaces'))
      test('"npx ringmaster" opens the app on its lab', { skip: whyNoLab }, () =>
        opensOnLab(installed, join(home, 'lab'), 'namespaces'),
      );
  });
}

async function opensOnLab(
  installed: string,
  directory: string,
  kind: LabStatus['kind'],
  ...options: string[]
): Promise<void> {
  const app = spawn('npx', ['ringmaster', '--browser', '--no-open', '--dir', directory, ...options], {
    cwd: installed,
    env: { ...ownEnvironment(), XDG_CONFIG_HOME: `${directory}-settings` },
    stdio: ['pipe', 'pipe', 'pipe'],
    detached: true,
  });
  try {
    const address = await addressOf(app);
    const cookie = (await fetch(address)).headers.get('set-cookie')?.split(';')[0] ?? '';
    const page = await fetch(new URL('/', address), { headers: { cookie } });
    assert.equal(page.status, 200);
    assert.match(await page.text(), /<script type="module"/);
    const status = await command(installed, 'npx', 'ringmaster', 'lab', 'status', '--json', '--dir', directory);
    const lab = JSON.parse(status) as LabStatus;
    assert.equal(lab.kind, kind);
    assert.equal(lab.nodes.filter(({ member }) => member).length, 3);
  } finally {
    await interrupt(app);
    // The app removes the folder, unless it has failed.
    const isDown = !existsSync(directory);
    await command(installed, 'npx', 'ringmaster', 'lab', 'down', '--dir', directory);
    assert.ok(isDown, 'the lab was still there');
  }
}

/** Resolves to the address of the page, once the lab is ready too. */
function addressOf(app: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let printed = '';
    const fail = (why: string): void => reject(new Error(`npx ringmaster ${why}:\n${printed}`));
    const timer = setTimeout(() => fail('was not ready in time'), START_DEADLINE_MS);
    app.once('exit', (code) => {
      clearTimeout(timer);
      fail(`ended with ${code}`);
    });
    for (const stream of [app.stdout, app.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        printed += text;
        const address = /^ +(http:\/\/127\.0\.0\.1:\d+\/\?token=\S+)$/m.exec(printed)?.[1];
        if (address === undefined || !printed.includes('The lab is ready.')) return;
        clearTimeout(timer);
        resolve(address);
      });
    }
  });
}

/** Sends SIGINT to the whole process group, as a terminal does for Ctrl-C. */
async function interrupt(app: ChildProcess): Promise<void> {
  if (app.pid === undefined || app.exitCode !== null || app.signalCode !== null) return;
  const ended = once(app, 'exit');
  process.kill(-app.pid, 'SIGINT');
  await ended;
}
