/** The app's SSH connection to a real sshd on loopback, with new keys. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { openConnection } from '../../../electron/host/ssh/connection.ts';
import type { ConnectOptions, SshConnection } from '../../../electron/host/ssh/connection.ts';
import { replaceHostKey } from '../../../electron/host/ssh/replace-host-key.ts';
import { saveLine } from '../../../electron/host/saving.ts';

const SSHD = '/usr/sbin/sshd';
const missing = existsSync(SSHD) ? false : `${SSHD} is not installed (Debian: openssh-server)`;

describe('an SSH connection to a real sshd', { skip: missing }, () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-ssh-'));
  const at = (name: string): string => join(home, name);
  const user = userInfo().username;
  let server: ChildProcess | null = null;
  let port = 0;

  const keygen = (file: string, type: string, passphrase = ''): void => {
    execFileSync('ssh-keygen', ['-q', '-t', type, '-N', passphrase, '-f', at(file)]);
  };

  const startServer = async (hostKeys: readonly string[], ...more: string[]): Promise<void> => {
    const config = [
      `Port ${port}`,
      'ListenAddress 127.0.0.1',
      ...hostKeys.map((key) => `HostKey ${at(key)}`),
      `AuthorizedKeysFile ${at('authorized_keys')}`,
      `TrustedUserCAKeys ${at('authority.pub')}`,
      `PidFile ${at('sshd.pid')}`,
      'StrictModes no',
      'UsePAM no',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin prohibit-password',
      ...more,
    ];
    writeFileSync(at('sshd_config'), `${config.join('\n')}\n`);
    const child = spawn(SSHD, ['-D', '-e', '-f', at('sshd_config')], { stdio: ['ignore', 'ignore', 'pipe'] });
    server = child;
    await new Promise<void>((resolve, reject) => {
      let said = '';
      child.stderr?.on('data', (chunk) => {
        said += String(chunk);
        if (said.includes('Server listening')) resolve();
      });
      child.once('exit', () => reject(new Error(`sshd ended: ${said}`)));
    });
  };

  const stopServer = async (): Promise<void> => {
    const child = server;
    server = null;
    if (child === null || child.exitCode !== null) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill();
    await gone;
  };

  const options = (more: Partial<ConnectOptions> = {}): ConnectOptions => ({
    knownHostsFiles: [at('known_hosts')],
    timeoutMs: 10_000,
    userConfig: '',
    agent: null,
    ...more,
  });
  const target = (identity = 'id'): Parameters<typeof openConnection>[0] => ({
    address: '127.0.0.1',
    port,
    user,
    identityFile: at(identity),
  });
  const connected = async (more: Partial<ConnectOptions> = {}, identity = 'id'): Promise<SshConnection> => {
    const opened = await openConnection(target(identity), options(more));
    assert.ok(opened.ok, opened.ok ? '' : JSON.stringify(opened.error));
    return opened.value;
  };
  const recordHostKey = (file: string): void => {
    const [type, key] = readFileSync(at(`${file}.pub`), 'utf8').split(' ');
    writeFileSync(at('known_hosts'), `[127.0.0.1]:${port} ${type} ${key}\n`);
  };

  before(async () => {
    // sshd needs this directory when it runs as root. Debian's service would make it.
    if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
    port = await new Promise<number>((resolve) => {
      const probe = createServer().listen(0, '127.0.0.1', () => {
        const found = (probe.address() as AddressInfo).port;
        probe.close(() => resolve(found));
      });
    });
    keygen('host_ed25519', 'ed25519');
    keygen('host_rsa', 'rsa');
    keygen('other_ed25519', 'ed25519');
    keygen('id', 'ed25519');
    keygen('locked', 'ed25519', 'open sesame');
    keygen('stranger', 'ed25519');
    keygen('authority', 'ed25519');
    writeFileSync(at('authorized_keys'), readFileSync(at('id.pub'), 'utf8') + readFileSync(at('locked.pub'), 'utf8'));
    await startServer(['host_ed25519', 'host_rsa']);
  });

  after(async () => {
    await stopServer();
    rmSync(home, { recursive: true, force: true });
  });

  test('an unknown host key stops the connection until its line is in known_hosts', async () => {
    rmSync(at('known_hosts'), { force: true });
    const first = await openConnection(target(), options());
    assert.ok(!first.ok && first.error.kind === 'unknown-key');
    assert.equal(first.error.keyType, 'ssh-ed25519');
    const shown = execFileSync('ssh-keygen', ['-lf', at('host_ed25519.pub')], { encoding: 'utf8' });
    assert.equal(first.error.fingerprint, shown.split(' ')[1]);
    saveLine(at('known_hosts'), first.error.line);
    (await connected()).close();
  });

  test('a host key that is recorded while the connection waits for the host counts', async () => {
    const known = readFileSync(at('known_hosts'));
    writeFileSync(at('known_hosts'), '');
    const opening = openConnection(target(), options());
    // openConnection has gone as far as it can before the server answers.
    await new Promise((resolve) => setImmediate(resolve));
    writeFileSync(at('known_hosts'), known);
    const opened = await opening;
    assert.ok(opened.ok, 'the key was judged by an old known_hosts');
    opened.value.close();
  });

  test('the error of a command is not lost when a busy app reads it together with the exit code', async (context) => {
    const ssh = await connected();
    const busy = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300), 0);
    context.after(() => (clearInterval(busy), ssh.close()));
    for (let round = 0; round < 3; round += 1)
      assert.deepEqual(await ssh.exec('echo why >&2; exit 3'), { code: 3, stdout: '', stderr: 'why\n' });
  });

  test('a known_hosts file with hashed names is understood', async () => {
    recordHostKey('host_ed25519');
    execFileSync('ssh-keygen', ['-q', '-H', '-f', at('known_hosts')], { stdio: 'ignore' });
    assert.match(readFileSync(at('known_hosts'), 'utf8'), /^\|1\|/);
    (await connected()).close();
  });

  test('the server is asked for the type of key that known_hosts has', async () => {
    recordHostKey('host_rsa');
    (await connected()).close();
  });

  test('a changed host key stops the connection until it is replaced, and the error names the line in known_hosts', async () => {
    recordHostKey('other_ed25519');
    const opened = await openConnection(target(), options());
    assert.ok(!opened.ok && opened.error.kind === 'changed-key');
    assert.equal(opened.error.knownHostsLine, `${at('known_hosts')}:1`);
    replaceHostKey(at('known_hosts'), opened.error.replacement ?? assert.fail('no replacement is offered'));
    (await connected()).close();
  });

  test('a key without a passphrase logs in, and a command returns its output, its errors and its exit code', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected();
    const done = await connection.exec(`printf "it's %s" here; echo there >&2; exit 3`);
    assert.deepEqual(done, { code: 3, stdout: "it's here", stderr: 'there\n' });
    connection.close();
    assert.match(await connection.closed, /closed/);
  });

  test('a key with a passphrase needs the right one', async () => {
    recordHostKey('host_ed25519');
    const opened = await openConnection(target('locked'), options());
    assert.ok(!opened.ok && opened.error.kind === 'needs-credentials');
    assert.deepEqual(opened.error.question, { kind: 'passphrase', target: at('locked') });
    const wrong = await openConnection(target('locked'), options({ secrets: () => 'open barley' }));
    assert.ok(!wrong.ok && wrong.error.kind === 'needs-credentials');
    (await connected({ secrets: () => 'open sesame' }, 'locked')).close();
  });

  test('a key that the server does not know is refused with the reason', async () => {
    recordHostKey('host_ed25519');
    const opened = await openConnection(target('stranger'), options());
    assert.ok(!opened.ok && opened.error.kind === 'login-refused');
    assert.match(opened.error.reason, /refused the login of .*accepts only keys/);
  });

  test('a key of the SSH agent logs in', async () => {
    recordHostKey('host_ed25519');
    const socket = at('agent.sock');
    const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
    try {
      for (let tries = 0; !existsSync(socket) && tries < 100; tries += 1) {
        await sleep(20);
      }
      execFileSync('ssh-add', ['-q', at('id')], { env: { ...process.env, SSH_AUTH_SOCK: socket }, stdio: 'ignore' });
      const opened = await openConnection(target('stranger'), options({ agent: socket }));
      assert.ok(opened.ok, opened.ok ? '' : JSON.stringify(opened.error));
      opened.value.close();
    } finally {
      agent.kill();
    }
  });

  test('address, port, user, key and jump host come from ~/.ssh/config', async () => {
    const [type, key] = readFileSync(at('host_ed25519.pub'), 'utf8').split(' ');
    writeFileSync(at('known_hosts'), `[127.0.0.1]:${port},[localhost]:${port} ${type} ${key}\n`);
    const userConfig = [
      'Host gate',
      '  HostName 127.0.0.1',
      'Host inner',
      '  HostName localhost',
      '  ProxyJump gate',
      'Host gate inner',
      `  Port ${port}`,
      `  User ${user}`,
      `  IdentityFile ${at('id')}`,
    ].join('\n');
    const alias = { address: 'inner', port: 22, user: '', identityFile: null };
    const opened = await openConnection(alias, options({ userConfig }));
    assert.ok(opened.ok, opened.ok ? '' : JSON.stringify(opened.error));
    assert.equal((await opened.value.exec('echo through')).stdout, 'through\n');
    opened.value.close();
    await opened.value.closed;
  });

  test('several jump hosts lead to a host, and the first of them has a jump host of its own', async () => {
    const [type, key] = readFileSync(at('host_ed25519.pub'), 'utf8').split(' ');
    writeFileSync(at('known_hosts'), `[127.0.0.1]:${port} ${type} ${key}\n`);
    const userConfig = [
      'Host inner',
      '  ProxyJump first,second',
      'Host first',
      '  ProxyJump gate',
      'Host *',
      '  HostName 127.0.0.1',
      `  Port ${port}`,
      `  User ${user}`,
      `  IdentityFile ${at('id')}`,
    ].join('\n');
    const inner = { address: 'inner', port: 22, user: '', identityFile: null };
    const opened = await openConnection(inner, options({ userConfig }));
    assert.ok(opened.ok, JSON.stringify(opened));
    // One server process for each of the four hosts.
    const { stdout } = await opened.value.exec(`pgrep -c -P ${server?.pid ?? 0}`);
    assert.equal(Number(stdout), 4);
    opened.value.close();
    await opened.value.closed;
  });

  test('a certificate logs in, from a file and from the SSH agent, and one that has expired is named', async () => {
    recordHostKey('host_ed25519');
    const sign = (name: string, ...more: string[]): void => {
      const words = ['-q', '-s', at('authority'), '-I', name, '-n', user, ...more, at(`${name}.pub`)];
      execFileSync('ssh-keygen', words, { stdio: 'ignore' });
    };
    for (const type of ['ed25519', 'rsa', 'ecdsa']) {
      keygen(`certified_${type}`, type);
      sign(`certified_${type}`);
      (await connected({}, `certified_${type}`)).close();
    }
    const socket = at('certificates.sock');
    const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
    try {
      while (!existsSync(socket)) await sleep(20);
      for (const type of ['ed25519', 'rsa', 'ecdsa']) {
        const env = { ...process.env, SSH_AUTH_SOCK: socket };
        execFileSync('ssh-add', ['-q', at(`certified_${type}`)], { env, stdio: 'ignore' });
        (await connected({ agent: socket }, 'stranger')).close();
        execFileSync('ssh-add', ['-q', '-D'], { env, stdio: 'ignore' });
      }
    } finally {
      agent.kill();
    }
    keygen('expired', 'ed25519');
    sign('expired', '-V', '20200101:20200102');
    const opened = await openConnection(target('expired'), options());
    assert.ok(!opened.ok && opened.error.kind === 'login-refused');
    assert.match(opened.error.reason, /expired-cert\.pub has expired/);
  });

  test('an RSA key logs in where the server takes SHA-512 alone, from its file and from the SSH agent', async () => {
    await stopServer();
    await startServer(['host_ed25519'], 'PubkeyAcceptedAlgorithms rsa-sha2-512');
    recordHostKey('host_ed25519');
    appendFileSync(at('authorized_keys'), readFileSync(at('host_rsa.pub')));
    const socket = at('rsa.sock');
    const agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
    try {
      (await connected({}, 'host_rsa')).close();
      while (!existsSync(socket)) await sleep(20);
      execFileSync('ssh-add', ['-q', at('host_rsa')], { env: { ...process.env, SSH_AUTH_SOCK: socket } });
      (await connected({ agent: socket }, 'stranger')).close();
    } finally {
      agent.kill();
      await stopServer();
      await startServer(['host_ed25519', 'host_rsa']);
    }
  });

  test('a terminal has the size that it is given, and ends with its shell', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected();
    const terminal = await connection.terminal({ columns: 91, rows: 27 }, false);
    let printed = '';
    terminal.output.on('data', (chunk: Buffer) => (printed += String(chunk)));
    await terminal.write('stty size; exit\r');
    assert.equal(await terminal.ended, null);
    assert.match(printed, /27 91/);
    connection.close();
  });

  test('an upload of 50 MB arrives complete, and reports its progress', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected();
    const data = Buffer.concat(Array.from({ length: 50 }, () => randomBytes(1_000_000)));
    let last = 0;
    const begun = Date.now();
    const done = await connection.exec(`cat > ${at('upload')}`, data, (bytes) => {
      assert.ok(bytes > last);
      last = bytes;
    });
    const seconds = (Date.now() - begun) / 1000;
    assert.equal(done.code, 0);
    assert.equal(last, data.length);
    const sum = await connection.exec(`sha256sum < ${at('upload')}`);
    assert.equal(sum.stdout.slice(0, 64), createHash('sha256').update(data).digest('hex'));
    connection.close();
    console.log(`    50 MB in ${seconds.toFixed(2)} s`);
  });

  test('a command may end without reading its input', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected();
    const done = await connection.exec('exit 7', Buffer.alloc(8_000_000));
    assert.equal(done.code, 7);
    connection.close();
  });

  test('the death of the server process ends the connection at once, and rejects running commands', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected();
    const session = await serverProcess(connection);
    const running = assert.rejects(connection.exec('sleep 60'));
    process.kill(session, 'SIGKILL');
    const begun = Date.now();
    await connection.closed;
    assert.ok(Date.now() - begun < 2000);
    await running;
    await assert.rejects(connection.exec('true'));
  });

  test('a server that stops answering ends the connection after the time of ServerAliveInterval', async () => {
    recordHostKey('host_ed25519');
    const connection = await connected({ userConfig: 'ServerAliveInterval 1\nServerAliveCountMax 4' });
    const session = await serverProcess(connection);
    process.kill(session, 'SIGSTOP');
    try {
      const begun = Date.now();
      assert.match(await connection.closed, /stopped responding/);
      assert.ok(Date.now() - begun < 7000, `took ${Date.now() - begun} ms`);
    } finally {
      process.kill(session, 'SIGKILL');
    }
  });

  test('a port where nothing listens is reported as a refused connection', async () => {
    await stopServer();
    const opened = await openConnection(target(), options());
    assert.ok(!opened.ok && opened.error.kind === 'unreachable');
    assert.match(opened.error.reason, /connection refused/);
  });
});

/** The sshd process that serves this connection. */
async function serverProcess(connection: SshConnection): Promise<number> {
  let pid = Number((await connection.exec('echo $PPID')).stdout);
  // The login shell may be between the command and sshd.
  for (let steps = 0; steps < 3; steps += 1) {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('sshd')) return pid;
    pid = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  }
  throw new Error('the command has no parent process sshd');
}
