/** Consoles on a node of the lab that needs no root, whose SSH server is our own. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Consoles } from '../../../electron/host/consoles.ts';
import { openConnection, type SshConnection } from '../../../electron/host/ssh/connection.ts';
import { newKeyPair } from '../../../electron/lab/keys.ts';
import { serveNode } from '../../../electron/lab/process/ssh-server.ts';

const ADDRESS = '127.0.78.1';
const SIZE = { columns: 80, rows: 24 };

describe('a console', () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-console-'));
  const consoles = new Consoles();
  let connection: SshConnection;
  let stopServer = (): void => undefined;

  before(async () => {
    const host = newKeyPair('host');
    const user = newKeyPair('user');
    const port = await freePort();
    writeFileSync(join(home, 'id'), user.private, { mode: 0o600 });
    writeFileSync(join(home, 'known_hosts'), `[${ADDRESS}]:${port} ${host.public}\n`);
    const env: NodeJS.ProcessEnv = { ...process.env, RINGMASTER_ROOT: home, RINGMASTER_HOSTNAME: 'pve1' };
    for (const name of Object.keys(env)) if (/^(LANG|LC_)/.test(name)) delete env[name];
    stopServer = await serveNode({
      address: ADDRESS,
      port,
      hostKey: host.private,
      authorizedKey: user.public,
      env,
      cwd: home,
    });
    const opened = await openConnection(
      { address: ADDRESS, port, user: 'root', identityFile: join(home, 'id') },
      { knownHostsFiles: [join(home, 'known_hosts')], timeoutMs: 10_000, userConfig: '', agent: null },
    );
    assert.ok(opened.ok, JSON.stringify(opened));
    connection = opened.value;
  });
  after(() => {
    consoles.closeAll();
    connection.close();
    stopServer();
    rmSync(home, { recursive: true, force: true });
  });

  const opened = async (): Promise<string> => consoles.add(await connection.terminal(SIZE, false));
  /** Reads as a page does, until the output matches. */
  const until = async (id: string, wanted: RegExp): Promise<string> => {
    let all = '';
    for (let from = 0; !wanted.test(all);) {
      const { at, text, ended } = await consoles.read(id, from);
      all += text;
      from = at + text.length;
      assert.ok(ended === null || wanted.test(all), `${ended} ${all}`);
    }
    return all;
  };

  test('is a terminal that takes input, follows the size of the page, and keeps characters whole', async () => {
    const id = await opened();
    await until(id, /pve1:.*\$ |pve1:.*# /);
    consoles.resize(id, { columns: 101, rows: 31 });
    await consoles.write(id, 'sleep 0.2; stty size; printf "\\\\342\\\\202"; sleep 0.1; printf "\\\\254.\\\\n"\r');
    await until(id, /31 101[^]*€\./);
    consoles.close(id);
  });

  test('has UTF-8 on a host that sets no locale, also when this computer has none', async () => {
    const own = Object.entries(process.env).filter(([name]) => /^(LANG|LC_)/.test(name));
    for (const locale of [{}, { LANG: 'xx_XX.UTF-8' }, { LC_ALL: 'C.UTF-8' }]) {
      for (const [name] of own) delete process.env[name];
      Object.assign(process.env, locale);
      const id = await opened();
      await consoles.write(id, 'x=äöü; locale charmap; echo "${#x}│$LANG$LC_ALL"\r');
      await until(id, /UTF-8\r\n3│C\.UTF-8/);
      consoles.close(id);
      for (const name of Object.keys(locale)) delete process.env[name];
    }
    Object.assign(process.env, Object.fromEntries(own));
  });

  test('lets a program wait that prints without end, until the page has shown its output', async () => {
    const id = await opened();
    const counter = join(home, 'printed');
    await consoles.write(id, `while :; do printf x >> ${counter}; printf '%0100000d' 0; done\r`);
    const printed = (): number => statSync(counter, { throwIfNoEntry: false })?.size ?? 0;
    const settled = async (): Promise<number> => {
      for (let last = -1; last !== printed() || last === 0;) {
        last = printed();
        await sleep(200);
      }
      return printed();
    };
    // Some of it lies in the buffers of the terminal, of SSH and of the console.
    const waiting = await settled();
    assert.ok(waiting < 100, String(waiting));
    for (let from = 0; printed() <= waiting;) {
      const { at, text } = await consoles.read(id, from);
      from = at + text.length;
    }
    consoles.close(id);
  });

  test('gives a reloaded page its recent output, and says when the shell has ended', async () => {
    const id = await opened();
    await consoles.write(id, 'echo $((40 + 2)); exit\r');
    await until(id, /42\r\nexit/);
    let last = await consoles.read(id, 0);
    while (last.ended === null) last = await consoles.read(id, last.at + last.text.length);
    assert.equal(last.ended, 'The shell has ended.');
    assert.match((await consoles.read(id, 0)).text, /42\r\nexit/);
  });
});

const freePort = (): Promise<number> =>
  new Promise((resolve) => {
    const probe = createServer().listen(0, ADDRESS, () => {
      const { port } = probe.address() as AddressInfo;
      probe.close(() => resolve(port));
    });
  });
