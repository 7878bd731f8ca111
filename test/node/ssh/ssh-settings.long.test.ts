/** Tests that the user's SSH settings have the same effect as with ssh(1), against a real sshd on loopback. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { delimiter, join } from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { openConnection, type SshConnection, type SshTarget } from '../../../electron/host/ssh/connection.ts';

const SSHD = '/usr/sbin/sshd';
const missing = [SSHD, '/usr/bin/ssh'].filter((file) => !existsSync(file));
const whyNot = missing.length === 0 ? false : `not installed: ${missing.join(', ')} (Debian: openssh-server)`;

/** Connects its input and output to a port, as nc(1) does, and notes its process and its arguments. */
const RELAY = `
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
const [note, host, port, ...names] = process.argv.slice(2);
writeFileSync(note, [process.pid, ...names].join(' '));
const socket = connect(Number(port), host);
process.stdin.pipe(socket).pipe(process.stdout);
`;

describe('the SSH settings of the user', { skip: whyNot }, () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-settings-'));
  const at = (name: string): string => join(home, name);
  const user = userInfo().username;
  const { HOME, PATH, SSH_AUTH_SOCK } = process.env;
  const children: ChildProcess[] = [];
  let port = 0;

  const configure = (...lines: readonly string[]): void => {
    const common = ['Host *', '  HostName 127.0.0.1', `  Port ${port}`, `  User ${user}`];
    writeFileSync(at('.ssh/config'), [...lines, ...common, ''].join('\n'));
  };
  const know = (name: string, key = 'host', file = '.ssh/known_hosts'): void => {
    writeFileSync(at(file), `${name} ${readFileSync(at(`${key}.pub`), 'utf8')}`);
  };
  const open = (
    address: string,
    more: Partial<SshTarget> = {},
    timeoutMs = 10_000,
  ): ReturnType<typeof openConnection> =>
    openConnection({ address, port: 22, user: '', identityFile: null, ...more }, { knownHostsFiles: [], timeoutMs });
  const connected = async (address: string, more?: Partial<SshTarget>, timeoutMs?: number): Promise<SshConnection> => {
    const opened = await open(address, more, timeoutMs);
    assert.ok(opened.ok, JSON.stringify(opened));
    return opened.value;
  };

  before(async () => {
    if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
    mkdirSync(at('.ssh'), { mode: 0o700 });
    mkdirSync(at('bin'));
    port = await new Promise<number>((resolve) => {
      const probe = createServer().listen(0, '127.0.0.1', () => {
        const found = (probe.address() as AddressInfo).port;
        probe.close(() => resolve(found));
      });
    });
    for (const name of ['host', 'other', 'id', 'in-agent', ...SPARE]) {
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at(name)]);
    }
    writeFileSync(
      at('authorized_keys'),
      `${readFileSync(at('id.pub'), 'utf8')}${readFileSync(at('in-agent.pub'), 'utf8')}`,
    );
    const config = [
      `Port ${port}`,
      'ListenAddress 127.0.0.1',
      `HostKey ${at('host')}`,
      'PidFile none',
      `AuthorizedKeysFile ${at('authorized_keys')}`,
      'StrictModes no',
      'UsePAM no',
      'MaxAuthTries 3',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin prohibit-password',
      '',
    ];
    writeFileSync(at('sshd_config'), config.join('\n'));
    const server = spawn(SSHD, ['-D', '-e', '-f', at('sshd_config')], { stdio: ['ignore', 'ignore', 'pipe'] });
    const agent = spawn('ssh-agent', ['-D', '-a', at('agent.sock')], { stdio: 'ignore' });
    children.push(server, agent);
    await new Promise<void>((resolve) => {
      server.stderr.on('data', (text) => String(text).includes('Server listening') && resolve());
    });
    while (!existsSync(at('agent.sock'))) await sleep(20);
    const env = { ...process.env, SSH_AUTH_SOCK: at('agent.sock') };
    execFileSync('ssh-add', ['-q', ...SPARE.map(at), at('in-agent')], { env });
    rmSync(at('in-agent'));
    writeFileSync(at('relay.mjs'), RELAY);
    // A program `ssh` that records each look-up.
    writeFileSync(at('bin/ssh'), `#!/bin/sh\necho "$*" >> ${at('calls')}\nexec /usr/bin/ssh "$@"\n`, { mode: 0o755 });
    process.env['HOME'] = home;
    process.env['PATH'] = `${at('bin')}${delimiter}${PATH ?? ''}`;
    delete process.env['SSH_AUTH_SOCK'];
  });
  beforeEach(() => know(`[127.0.0.1]:${port}`));
  after(() => {
    Object.assign(process.env, { HOME, PATH, ...(SSH_AUTH_SOCK === undefined ? {} : { SSH_AUTH_SOCK }) });
    for (const child of children) child.kill();
    rmSync(home, { recursive: true, force: true });
  });

  test('IdentityFile with a public key chooses one of many keys in the agent of IdentityAgent', async () => {
    configure(`IdentityAgent ${at('agent.sock')}`, `IdentityFile ${at('in-agent.pub')}`);
    (await connected('barn')).close();
    configure(`IdentityAgent ${at('agent.sock')}`, `IdentityFile ${at('in-agent')}`, 'IdentitiesOnly yes');
    (await connected('barn')).close();
  });

  test('IdentitiesOnly leaves out the other keys of the agent', async () => {
    const [first = ''] = SPARE;
    configure(`IdentityAgent ${at('agent.sock')}`, `IdentityFile ${at(`${first}.pub`)}`, 'IdentitiesOnly yes');
    const opened = await open('barn');
    assert.ok(!opened.ok && opened.error.kind === 'login-refused', JSON.stringify(opened));
  });

  test('an agent that does not answer is named', async () => {
    configure(`IdentityAgent ${at('nowhere.sock')}`, 'IdentityFile none');
    const opened = await open('barn');
    assert.ok(!opened.ok && opened.error.kind === 'login-refused', JSON.stringify(opened));
    assert.match(opened.error.reason, /The SSH agent at .*nowhere.sock is not responding/);
  });

  test('the user has time to allow the use of a key', async () => {
    // Delays each request to sign by two seconds on its way to the agent.
    const slow = createServer((client) => {
      const agent = connect(at('agent.sock'));
      agent.pipe(client).on('error', () => undefined);
      client.on('data', (request) => {
        setTimeout(() => agent.write(request), request[4] === SIGN_REQUEST ? 2000 : 0);
      });
      client.on('close', () => agent.end());
    }).listen(at('slow.sock'));
    try {
      configure(`IdentityAgent ${at('slow.sock')}`, `IdentityFile ${at('in-agent.pub')}`);
      (await connected('barn', {}, 1500)).close();
    } finally {
      slow.close();
    }
  });

  test('HostKeyAlias and UserKnownHostsFile say which key a host has', async () => {
    know(`[127.0.0.1]:${port}`, 'other');
    know('barn.machines', 'host', 'keys of machines');
    const files = [`IdentityFile ${at('id')}`, `UserKnownHostsFile "${at('keys of machines')}"`];
    configure('Host barn', '  HostKeyAlias Barn.machines', 'Host *', ...files);
    (await connected('barn')).close();
    const other = await open('other');
    assert.ok(!other.ok && other.error.kind === 'unknown-key', JSON.stringify(other));
    know('barn.machines', 'other', 'keys of machines');
    const changed = await open('barn');
    assert.ok(!changed.ok && changed.error.kind === 'changed-key', JSON.stringify(changed));
  });

  test('a plain name in known_hosts counts for a host on another port', async () => {
    configure(`IdentityFile ${at('id')}`);
    know('127.0.0.1');
    (await connected('barn')).close();
  });

  test('a key is found in a long known_hosts, of which the server has two types', async () => {
    configure(`IdentityFile ${at('id')}`);
    const lines = SPARE.flatMap((name) =>
      Array.from({ length: 100 }, (_, index) => `h${index}.${name} ${readFileSync(at(`${name}.pub`), 'utf8')}`),
    );
    writeFileSync(
      at('.ssh/known_hosts'),
      `${lines.join('')}[127.0.0.1]:${port} ${readFileSync(at('host.pub'), 'utf8')}`,
    );
    execFileSync('ssh-keygen', ['-q', '-H', '-f', at('.ssh/known_hosts')], { stdio: 'ignore' });
    (await connected('barn')).close();
  });

  test('a ProxyCommand is the connection, and ends with it', async () => {
    const note = at('relay of barn');
    const relay = `"${process.execPath}" ${at('relay.mjs')} "${note}" %h %p %n %r`;
    configure(`IdentityFile ${at('id')}`, 'Host barn', `  ProxyCommand ${relay} | cat`);
    const connection = await connected('barn');
    assert.equal((await connection.exec('cat', Buffer.alloc(3_000_000, 'x'))).stdout.length, 3_000_000);
    const [pid, ...names] = readFileSync(note, 'utf8').split(' ');
    assert.deepEqual(names, ['barn', user]);
    connection.close();
    await connection.closed;
    for (let tries = 0; existsSync(`/proc/${pid}`); tries += 1) {
      assert.ok(tries < 100, 'the ProxyCommand still runs');
      await sleep(20);
    }
  });

  test('a ProxyCommand that fails says why', async () => {
    configure('Host barn', '  ProxyCommand echo "no way to %n" >&2; exit 1');
    const opened = await open('barn');
    assert.ok(!opened.ok && opened.error.kind === 'unreachable', JSON.stringify(opened));
    assert.match(opened.error.reason, /ProxyCommand for barn failed to connect. Output: no way to barn/);
  });

  test('jump hosts that are entered come before a ProxyCommand, which may lead to the first of them', async () => {
    const relay = `"${process.execPath}" ${at('relay.mjs')} ${at('relay')} %h %p %n %r`;
    configure(`IdentityFile ${at('id')}`, 'Host barn', '  ProxyCommand false', 'Host gate', `  ProxyCommand ${relay}`);
    const connection = await connected('barn', { jump: 'gate,second' });
    assert.match(readFileSync(at('relay'), 'utf8'), / gate /);
    connection.close();
  });

  test('no name reaches the shell of a ProxyCommand with more than a name', async () => {
    configure('Host *', `  ProxyCommand echo %r %n`);
    for (const more of [{ user: `a;touch ${at('made')}` }, { jump: `$(touch\${IFS}made)@gate` }]) {
      const opened = await open('barn', more);
      assert.ok(!opened.ok && opened.error.kind === 'unreachable');
      assert.match(opened.error.reason, /characters that SSH does not allow/);
    }
    assert.ok(!existsSync(at('made')));
  });

  test('ssh is asked once for a host, and again when the configuration has changed', async () => {
    configure(`IdentityFile ${at('id')}`);
    rmSync(at('calls'), { force: true });
    const calls = (): number => readFileSync(at('calls'), 'utf8').trim().split('\n').length;
    const opened = await Promise.all(['barn', 'barn', 'mill', 'barn'].map((name) => connected(name)));
    assert.equal(calls(), 2);
    configure(`IdentityFile ${at('id')}`, '# changed');
    opened.push(await connected('barn'));
    assert.equal(calls(), 3);
    for (const one of opened) one.close();
  });

  test('settings without an ssh program are refused with the cause', async () => {
    const before = process.env['PATH'];
    process.env['PATH'] = at('nowhere');
    try {
      configure(`IdentityFile ${at('id')}`, '# no ssh');
      const opened = await open('barn');
      assert.ok(!opened.ok && opened.error.kind === 'unreachable', JSON.stringify(opened));
      assert.match(opened.error.reason, /no ssh program to read them\. Install the OpenSSH client\./);
    } finally {
      process.env['PATH'] = before;
    }
  });

  test('a line that ssh refuses is named', async () => {
    configure(`IdentityFile ${at('id')}`, 'IdentityFiel x');
    const opened = await open('barn');
    assert.ok(!opened.ok && opened.error.kind === 'unreachable', JSON.stringify(opened));
    assert.match(opened.error.reason, /Output of ssh: .*config: line 2: Bad configuration option: identityfiel/);
  });

  test('the app goes on working while it reaches 100 hosts with long files', async () => {
    const hosts = Array.from({ length: 2000 }, (_, index) => `Host h${index}\n  HostKeyAlias h${index}`);
    // No SSH server listens on this port.
    configure(...hosts, 'Host *', '  Port 1');
    const key = readFileSync(at('other.pub'), 'utf8');
    writeFileSync(at('.ssh/known_hosts'), Array.from({ length: 20_000 }, (_, index) => `h${index} ${key}`).join(''));
    const delay = monitorEventLoopDelay({ resolution: 10 });
    delay.enable();
    const opened = await Promise.all(Array.from({ length: 100 }, (_, index) => open(`h${index}`)));
    delay.disable();
    assert.ok(opened.every((one) => !one.ok && one.error.kind === 'unreachable'));
    // It took 18 seconds when each look-up read all files again.
    assert.ok(delay.max < 2e9, `stood still for ${Math.round(delay.max / 1e6)} ms`);
  });

  test('the settings are those that ssh(1) logs in with', () => {
    configure(`IdentityFile ${at('id')}`);
    const done = spawnSync('/usr/bin/ssh', [
      '-F',
      at('.ssh/config'),
      '-o',
      `UserKnownHostsFile=${at('.ssh/known_hosts')}`,
      '-o',
      'BatchMode=yes',
      'barn',
      'echo yes',
    ]);
    assert.equal(String(done.stdout), 'yes\n', String(done.stderr));
  });
});

/** Keys that the server does not know. It allows three attempts for each login. */
const SPARE = ['spare1', 'spare2', 'spare3', 'spare4', 'spare5', 'spare6'];

/** The first byte of a request to an SSH agent, after its length (draft-miller-ssh-agent). */
const SIGN_REQUEST = 13;
