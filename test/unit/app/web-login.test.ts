/** The browser mode for other machines: HTTPS, a login, and limits on failed ones. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import type { IncomingHttpHeaders } from 'node:http';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { until } from '../../../agent/os/wait.ts';
import { author } from '../../../electron/host/author.ts';
import { Logins } from '../../../electron/host/web/login.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';

test('after five failures an address has to wait, also with the right password, and others do not', async () => {
  const audit: string[] = [];
  let now = 0;
  const logins = new Logins(
    async (_account, password) => (password === 'right' ? 'accepted' : 'wrong password'),
    (line) => audit.push(line),
    () => now,
  );
  // At the same time, so that none profits from another that is still being checked.
  const outcomes = await Promise.all([1, 2, 3, 4, 5, 6].map(() => logins.attempt('ann', 'wrong', '10.0.0.5')));
  assert.deepEqual(outcomes, [...Array<string>(5).fill('refused'), 'too-many']);
  assert.equal(await logins.attempt('ann', 'right', '10.0.0.5'), 'too-many');
  assert.equal(await logins.attempt('ann', 'right', '10.0.0.6'), 'accepted');
  now += 16 * 60_000;
  assert.equal(await logins.attempt('ann', 'right', '10.0.0.5'), 'accepted');
  await logins.attempt('x\nlogin of root from 10.0.0.1: accepted', 'wrong', '10.0.0.7');
  assert.equal(audit.at(-1), 'login of an invalid user name from 10.0.0.7: refused, wrong password');
});

const hasOpenssl = spawnSync('openssl', ['version']).status === 0;

const skip = hasOpenssl ? false : 'no openssl';

test('one is let in by the login form of this server only, and for twelve hours', { skip }, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-login-'));
  const key = join(home, 'key');
  const certificate = join(home, 'certificate');
  const made = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj', '/CN=localhost'];
  execFileSync('openssl', ['req', '-x509', ...made, '-keyout', key, '-out', certificate], { stdio: 'pipe' });
  writeFileSync(join(home, 'index.html'), 'the app');
  const authors: string[] = [];
  const audit: string[] = [];
  const server = await serveBrowser(
    {
      connectRenderer: (page) => {
        page.on(() => void setTimeout(() => authors.push(author()), 1));
        return () => undefined;
      },
    },
    {
      staticDirectory: home,
      entrance: {
        certificate: readFileSync(certificate),
        key: readFileSync(key),
        logins: new Logins(
          async (account, password) => (account === 'ann' && password === 'right' ? 'accepted' : 'wrong password'),
          (line) => audit.push(line),
        ),
      },
    },
  );
  const own = `https://localhost:${server.port}`;
  const ask = (
    path: string,
    headers: Record<string, string>,
    form: string | null = null,
  ): Promise<{ status: number; headers: IncomingHttpHeaders; body: string }> =>
    new Promise((resolve, reject) => {
      const method = form === null ? 'GET' : 'POST';
      const asked = request(`${own}${path}`, { method, headers, rejectUnauthorized: false }, (response) => {
        let body = '';
        response.setEncoding('utf8').on('data', (text: string) => (body += text));
        response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }));
      });
      asked.on('error', reject);
      asked.end(form ?? undefined);
    });
  try {
    assert.match((await ask('/', {})).body, /<form method="post" action="\/login">/);
    assert.equal((await ask('/login', { origin: 'https://evil.example' }, 'account=ann&password=right')).status, 403);
    assert.equal((await ask('/login', { origin: own }, 'account=ann&password=wrong')).status, 401);
    let cookie = '';
    let secret = '';
    const enter = async (): Promise<void> => {
      const entered = await ask('/login', { origin: own }, 'account=ann&password=right');
      cookie = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
      secret = /'ringmaster\.key', '([^']+)'/.exec(entered.body)?.[1] ?? '';
    };
    await enter();
    assert.equal((await ask('/', { cookie })).body, 'the app');
    assert.equal((await ask('/login', { cookie })).headers.location, '/', 'the address of the form is in the history');
    let closed: Promise<unknown> = Promise.resolve();
    const connect = (origin: string): Promise<string> =>
      new Promise((resolve) => {
        const options = { headers: { cookie }, origin, rejectUnauthorized: false };
        const socket = new WebSocket(`wss://localhost:${server.port}/rpc`, ['ringmaster', secret], options);
        socket.on('open', () => socket.send('a change', () => resolve('open')));
        closed = new Promise((ended) => socket.on('close', ended));
        socket.on('error', () => resolve('refused'));
      });
    assert.equal(await connect('https://evil.example'), 'refused');
    assert.equal(await connect(own), 'open');
    assert.ok(await until(() => authors.length > 0, 5000));
    assert.deepEqual(authors, [`ann@${hostname()}`], 'histories name the person, not the service');
    await ask('/logout', { cookie });
    await closed;
    assert.equal((await ask('/', { cookie })).status, 401);
    assert.equal(await connect(own), 'refused');
    assert.deepEqual(
      audit.map((line) => line.replace(/ from (::1|127\.0\.0\.1)/, '')),
      ['login of ann: refused, wrong password', 'login of ann: accepted', 'logout of ann'],
    );

    t.mock.timers.enable({ apis: ['Date', 'setTimeout'], now: Date.now() });
    await enter();
    assert.equal(await connect(own), 'open');
    t.mock.timers.tick(12 * 60 * 60_000 - 1000);
    assert.equal((await ask('/', { cookie })).status, 200);
    t.mock.timers.tick(1000);
    await closed;
    assert.equal((await ask('/', { cookie })).status, 401);
  } finally {
    await server.close();
    rmSync(home, { recursive: true });
  }
});
