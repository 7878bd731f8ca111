/**
 * Tests the browser mode as a service of a management host, installed with the commands of the manual and used from
 * another machine.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { TLSSocket } from 'node:tls';
import { createBirpc } from 'birpc';
import { WebSocket } from 'ws';
import { until } from '../../../agent/os/wait.ts';
import { buildAgentBundle } from '../../../build/agent-bundle.ts';
import { buildBrowserFolder } from '../../../build/browser-folder.ts';
import { buildPage } from '../../../build/page.ts';
import type { BackendApi, BackendEvents } from '../../../electron/host/api.ts';
import { must } from '../../../electron/lab/run.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const project = join(import.meta.dirname, '../../..');
const PORT = 8443;
const PASSWORD = 'correct horse';

/** The indented lines after "On a management host". */
function commandsOfManual(): string {
  const page = readFileSync(join(project, 'agent/manual/installing.md'), 'utf8');
  return /## On a management host[^]*?\n\n((?: {4}.+\n)+)/.exec(page)?.[1] ?? assert.fail('the manual has no commands');
}

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly cookie: string;
  /** The fingerprint of the server's certificate. */
  readonly fingerprint: string;
}

describe('the browser mode as a service', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;
  /** The output of the last command. */
  let journal = '';

  const ask = (path: string, { cookie = '', form = '' } = {}): Promise<Answer> =>
    new Promise((resolve, reject) => {
      const options = {
        host: host.address,
        port: PORT,
        path,
        method: form === '' ? 'GET' : 'POST',
        rejectUnauthorized: false,
        headers: { cookie, origin: `https://${host.address}:${PORT}` },
        agent: false,
      };
      const asked = request(options, (response) => {
        const { socket, statusCode: status = 0, headers } = response;
        const fingerprint = socket instanceof TLSSocket ? socket.getPeerCertificate().fingerprint256 : '';
        let body = '';
        response.setEncoding('utf8').on('data', (text: string) => (body += text));
        response.on('end', () =>
          resolve({ status, body, fingerprint, cookie: headers['set-cookie']?.[0]?.split(';')[0] ?? '' }),
        );
      });
      asked.on('error', reject);
      asked.end(form);
    });
  const logIn = (account: string, password: string): Promise<Answer> =>
    ask('/login', { form: String(new URLSearchParams({ account, password })) });
  /** Resolves when the server has accepted or refused it. */
  const openSocket = ({ cookie, body }: Pick<Answer, 'cookie' | 'body'>): Promise<WebSocket | number> =>
    new Promise((resolve, reject) => {
      const key = /'ringmaster\.key', '([^']+)'/.exec(body)?.[1] ?? 'none';
      const own = `${host.address}:${PORT}`;
      const options = { headers: { cookie }, origin: `https://${own}`, rejectUnauthorized: false };
      const socket = new WebSocket(`wss://${own}/rpc`, ['ringmaster', key], options);
      socket.on('open', () => resolve(socket));
      socket.on('unexpected-response', (_request, { statusCode }) => resolve(statusCode ?? 0));
      socket.on('error', reject);
    });

  before(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-browser-'));
    try {
      const booted = HostLab.up(1);
      const bundle = await buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);
      await buildPage(project);
      await buildBrowserFolder(project, bundle, join(folder, 'ringmaster-browser-linux-x64'));
      lab = await booted;
      const [first] = lab.hosts;
      assert.ok(first);
      host = first;
      await must('sh', ['-c', 'tar -C "$0" -c . | "$@"', folder, ...host.command('tar -x')]);
    } finally {
      rmSync(folder, { recursive: true });
    }
    await lab.allowLogin(host, host);
    await host.run(`for one in ann bob; do useradd $one; echo "$one:${PASSWORD}" | chpasswd; done`);
    journal = await host.run(commandsOfManual());
  });
  after(() => lab?.down());

  test('the journal names its address and certificate; before a login there is only the login page, and no WebSocket', async () => {
    assert.match(journal, /Ringmaster is listening on https:\/\/hp1:8443\//);
    for (const path of ['/', '/index.html', '/assets/', '/logout', '/rpc']) {
      const { status, body, fingerprint } = await ask(path);
      assert.equal(status, 401, path);
      assert.match(body, /<form method="post" action="\/login">/);
      assert.ok(journal.includes(fingerprint), journal);
    }
    assert.equal(await openSocket({ cookie: '', body: '' }), 403);
  });

  test('a member of the group works with root’s SSH keys until the logout', async () => {
    const session = await logIn('ann', PASSWORD);
    assert.match((await ask('/', session)).body, /<script type="module"/);
    const socket = await openSocket(session);
    assert.ok(typeof socket !== 'number');
    const ended = new Promise((resolve) => socket.on('close', resolve));
    const backend = createBirpc<BackendApi, Partial<BackendEvents>>(
      {},
      {
        post: (line: string) => socket.send(line),
        on: (receive: (line: string) => void) => socket.on('message', (line) => receive(String(line))),
        serialize: (call) => JSON.stringify(call),
        deserialize: (line: string) => JSON.parse(line),
      },
    );
    await backend.addHost({ name: 'hp1', address: host.address, port: 22, user: 'root', identityFile: null });
    const connection = async (): Promise<unknown> => (await backend.watch()).hosts[0]?.connection;
    const isConnected = async (): Promise<boolean> => /"connected"/.test(JSON.stringify(await connection()));
    assert.ok(await until(isConnected, 15_000, 100), JSON.stringify(await connection()));
    await ask('/logout', session);
    await ended;
    assert.equal((await ask('/', session)).status, 401);
  });

  test('others are refused, then have to wait, and the journal says why', async () => {
    assert.equal((await logIn('bob', PASSWORD)).status, 401);
    for (const password of ['1', '2', '3', '4']) assert.equal((await logIn('ann', password)).status, 401);
    assert.equal((await logIn('ann', PASSWORD)).status, 429);
    const lines = await host.run('journalctl -u ringmaster-web -o cat');
    for (const line of [
      /^login of ann from \S+: accepted$/m,
      /^logout of ann from/m,
      /^login of bob from \S+: refused, not in the group ringmaster$/m,
      /^login of ann from \S+: refused, wrong password$/m,
      /^login of ann from \S+: refused, too many failures$/m,
    ])
      assert.match(lines, line);
  });

  test('has few rights, and is back after its process was killed and after a power cut', async () => {
    await host.run('systemd-analyze security --threshold=30 ringmaster-web');
    const isBack = (): Promise<boolean> =>
      ask('/').then(
        ({ fingerprint }) => journal.includes(fingerprint),
        () => false,
      );
    await host.run('systemctl kill --signal=KILL ringmaster-web');
    assert.ok(await until(isBack, 15_000, 100), 'it is not back after it was killed');
    await host.cutPower();
    await host.start();
    assert.ok(await until(isBack, 15_000, 100), 'it is not back after a power cut');
  });
});
