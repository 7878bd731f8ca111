/** Runs `npm run dev` on a copy of the sources, because other tests use the checkout at the same time. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { until } from '../../../agent/os/wait.ts';
import { buildDemo } from '../../../build/demo.ts';
import { buildPage } from '../../../build/page.ts';
import { openPage, project } from '../app.ts';

const TIMEOUT_MS = 180_000;
const COPIED = [
  'agent',
  'build',
  'electron',
  'renderer',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.base.json',
  'dist/demo',
  'dist/demo-record.json',
];

/** The running processes of a session. An orphan that nobody has reaped does not count. */
const listProcesses = (session: number): string[] =>
  spawnSync('ps', ['-o', 'stat=,args=', '--sid', String(session)], { encoding: 'utf8' })
    .stdout.split('\n')
    .filter((line) => /^[^Z]/.test(line));

test('npm run dev needs the token, reloads a component, restarts the back end, and stops on Ctrl+C', async (context) => {
  await buildDemo();
  const copy = mkdtempSync(join(tmpdir(), 'ringmaster-dev-'));
  for (const path of COPIED) cpSync(join(project, path), join(copy, path), { recursive: true });
  symlinkSync(join(project, 'node_modules'), join(copy, 'node_modules'));
  const edit = (file: string, from: string, to: string): void => {
    const text = readFileSync(join(copy, file), 'utf8');
    assert.ok(text.includes(from), `${file} does not contain ${from}`);
    writeFileSync(join(copy, file), text.replace(from, to));
  };

  const child = spawn('npm', ['run', 'dev', '--', '--no-open'], { cwd: copy, detached: true });
  const pid = child.pid ?? assert.fail('npm did not start');
  context.after(() => {
    if (listProcesses(pid).length > 0) process.kill(-pid, 'SIGKILL');
    rmSync(copy, { recursive: true, force: true, maxRetries: 5 });
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => (output += data.toString()));
  const waitForOutput = async (pattern: RegExp): Promise<string> => {
    await until(() => pattern.test(output) || child.exitCode !== null, TIMEOUT_MS, 50);
    return pattern.exec(output)?.[0] ?? assert.fail(`no ${pattern} in:\n${output}`);
  };

  const address = await waitForOutput(/http:\/\/127\.0\.0\.1:\d+\/\?token=\S+(?=\n)/);
  const { host, origin } = new URL(address);
  for (const path of ['/', '/main.ts', '/@vite/client', `/@fs${copy}/agent/result.ts`])
    assert.equal((await fetch(origin + path)).status, 403, path);
  const [refusal] = (await once(new WebSocket(`ws://${host}/hot-reload`, 'vite-hmr', { origin }), 'error')) as [Error];
  assert.match(refusal.message, /403/);

  const view = await openPage('about:blank');
  context.after(view.close);
  const { page } = view;
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.goto(address, { waitUntil: 'commit' });
  await page.getByRole('navigation').getByRole('link', { name: 'Topology' }).waitFor();
  assert.deepEqual(view.complaints, []);
  const fetchInPage = (path: string, part: string): Promise<unknown> =>
    page.evaluate(`fetch(${JSON.stringify(path)}).then((response) => response.${part})`);
  assert.match(String(await fetchInPage('/shell/Sidebar.vue', 'text()')), /sourceMappingURL=data:/);
  assert.equal(await fetchInPage(`/@fs${copy}/dist/demo/demo.cjs`, 'status'), 403);

  await page.evaluate('window.isSameDocument = true');
  const savedMs = Date.now();
  edit('renderer/shell/Sidebar.vue', '>Ringmaster<', '>Edited component<');
  await page.getByText('Edited component').waitFor();
  context.diagnostic(`the edit showed after ${Date.now() - savedMs} ms`);

  edit('electron/host/app.ts', 'version: packageFile.version', 'version: (');
  await waitForOutput(/The back end exited/);
  let hasNewSnapshot = false;
  page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => (hasNewSnapshot ||= payload.includes('9.9.9-edited'))),
  );
  edit('electron/host/app.ts', 'version: (', "version: '9.9.9-edited'");
  assert.ok(await until(() => hasNewSnapshot, TIMEOUT_MS, 100), output);
  assert.equal(await page.evaluate('window.isSameDocument'), true);

  process.kill(-pid, 'SIGINT');
  await until(() => listProcesses(pid).length === 0, 30_000, 100);
  assert.deepEqual(listProcesses(pid), []);
});

test('the records of the page and the demo list the files that they import from other folders', async () => {
  await Promise.all([buildPage(project), buildDemo()]);
  const readRecord = (name: string): string[] =>
    Object.keys(JSON.parse(readFileSync(join(project, 'dist', name), 'utf8')) as object);
  const ofPage = readRecord('renderer-record.json');
  for (const file of ['agent/core/counted.ts', 'agent/cli/manual/links.ts']) assert.ok(ofPage.includes(file), file);
  assert.ok(readRecord('demo-record.json').includes('package.json'));
});
