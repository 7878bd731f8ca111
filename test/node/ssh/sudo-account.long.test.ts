/** Accounts whose sudo asks for a password, on a real sshd with a real sudo. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import type { ConnectionState, SecretQuestion } from '../../../electron/host/api.ts';
import { RemoteHost } from '../../../electron/host/fleet/remote-host.ts';
import { openConnection, type SshConnection } from '../../../electron/host/ssh/connection.ts';
import type { ReadSecret } from '../../../electron/host/ssh/credentials.ts';
import { SudoHost, passwordOf, whyNoSudoHost } from '../sudo-host.ts';

describe('an account that may use sudo with its password', { skip: whyNoSudoHost }, () => {
  const host = new SudoHost();
  const account = (user: string): string => `${user}@[127.0.0.1]:${host.port}`;
  const only =
    (question: SecretQuestion, value: string): ReadSecret =>
    ({ kind: want, target: of }) =>
      want === question.kind && of === question.target ? value : null;

  const connected = async (user: string, secrets?: ReadSecret, key?: null): Promise<SshConnection> => {
    const opened = await openConnection(host.target(user, key), host.options(secrets));
    assert.ok(opened.ok, JSON.stringify(opened));
    return opened.value;
  };
  const refused = async (user: string, secrets?: ReadSecret) => {
    const opened = await openConnection(host.target(user), host.options(secrets));
    assert.ok(!opened.ok);
    return opened.error;
  };

  before(() => host.start());
  after(() => host.stop());

  test('becomes root with the password of the login', async () => {
    const secrets = only({ kind: 'password', target: account('admin') }, passwordOf('admin'));
    const connection = await connected('admin', secrets, null);
    assert.equal((await connection.exec('id -un')).stdout, 'root\n');
    connection.close();
  });

  test('passes all input to a command, and keeps the password out of it', async () => {
    const secrets = only({ kind: 'sudo', target: account('admin') }, passwordOf('admin'));
    const connection = await connected('admin', secrets);
    const input = randomBytes(3_000_000);
    const { code, stderr } = await connection.exec(`cat > ${host.at('upload')}; echo said >&2; exit 3`, input);
    assert.deepEqual({ code, stderr }, { code: 3, stderr: 'said\n' });
    assert.ok(readFileSync(host.at('upload')).equals(input));

    const conversation = await connection.open('while read line; do echo "<$line>"; done');
    conversation.stdin.write('one\n');
    const answer = await new Promise((resolve) => conversation.stdout.once('data', resolve));
    assert.equal(String(answer), '<one>\n');
    const seen = await connection.exec('cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr "\\0" " "');
    assert.ok(!`${seen.stdout}${readFileSync(host.at('sudo.log'), 'utf8')}`.includes(passwordOf('admin')));
    connection.close();
  });

  test('does not send the password when sudo does not ask for it', async () => {
    const connection = await connected('free', only({ kind: 'sudo', target: account('free') }, 'never sent'));
    assert.equal((await connection.exec('cat', Buffer.from('input'))).stdout, 'input');
    connection.close();
  });

  test('opens a console as root, where sudo asks for the password', async () => {
    const connection = await connected('admin', only({ kind: 'sudo', target: account('admin') }, passwordOf('admin')));
    assert.ok(connection.usesSudo);
    const terminal = await connection.terminal({ columns: 80, rows: 24 }, true);
    let printed = '';
    terminal.output.on('data', (chunk: Buffer) => (printed += String(chunk)));
    const until = async (wanted: RegExp): Promise<void> => {
      while (!wanted.test(printed)) await sleep(20);
    };
    await until(/password for admin/);
    await terminal.write(`${passwordOf('admin')}\r`);
    // sudo drops what is typed before the shell has started.
    await until(/# $/);
    await terminal.write('echo "I am $(id -un)"; exit\r');
    await until(/I am root/);
    connection.close();
  });

  test('gets a different error for each reason why it cannot become root', async () => {
    const kinds = [];
    for (const user of ['guest', 'strict', 'bare']) {
      const failure = await refused(user, only({ kind: 'sudo', target: account(user) }, passwordOf(user)));
      kinds.push(failure.kind === 'sudo-refused' ? failure.why : failure);
    }
    assert.deepEqual(kinds, ['not-allowed', 'needs-terminal', 'no-sudo']);
  });

  test('is asked again after a wrong password, and the server sees a single failure', async () => {
    const link = new RemoteHost({
      isUnwatched: () => false,
      id: 'host',
      entry: { name: 'host', ...host.target('admin') },
      labKnownHosts: null,
      appKnownHosts: host.at('known_hosts'),
      bundleDirectory: host.directory,
      events: {
        changed: () => undefined,
        measured: () => undefined,
        event: () => undefined,
        logged: () => undefined,
        step: () => undefined,
        treeChanged: () => undefined,
        inspected: () => undefined,
      },
    });
    const settled = async (): Promise<ConnectionState> => {
      while (link.connection.kind === 'connecting') await sleep(50);
      return link.connection;
    };
    const failures = (): number => host.sudoLog().filter((line) => line.includes('incorrect password')).length;
    try {
      const question: SecretQuestion = { kind: 'sudo', target: account('admin') };
      const before = failures();
      const first = await settled();
      assert.ok(first.kind === 'needs-credentials', JSON.stringify(first));
      assert.deepEqual(first.question, question);
      link.giveSecret(question, 'wrong');
      // A click during the attempt must not send the same password again.
      link.reconnect();
      const second = await settled();
      assert.ok(second.kind === 'needs-credentials' && /did not accept/.test(second.reason));
      // Longer than the pause after which the app tries an unreachable host again.
      await sleep(3000);
      assert.equal(failures() - before, 1);
      assert.throws(
        () => link.giveSecret({ ...question, target: 'admin@elsewhere' }, 'x'),
        /no longer waiting for this input/,
      );
      link.giveSecret(question, passwordOf('admin'));
      assert.equal((await settled()).kind, 'connected');
    } finally {
      link.stop();
    }
  });

  test('does not send its password to a jump host, whose own password is asked for separately', async () => {
    const userConfig = [
      'Host inner',
      '  HostName localhost',
      '  ProxyJump gate@127.0.0.1',
      'Host inner 127.0.0.1',
      `  Port ${host.port}`,
      `  IdentityFile ${host.identityFile}`,
    ].join('\n');
    const inner = { address: 'inner', port: 22, user: 'admin', identityFile: null };
    const own: SecretQuestion = { kind: 'password', target: `admin@[localhost]:${host.port}` };
    const without = await openConnection(inner, { ...host.options(only(own, passwordOf('admin'))), userConfig });
    assert.ok(!without.ok && without.error.kind === 'needs-credentials', JSON.stringify(without));
    assert.deepEqual(without.error.question, { kind: 'password', target: account('gate') });
    assert.deepEqual(host.failedPasswords(), []);

    const both: ReadSecret = (question) =>
      only(own, passwordOf('admin'))(question) ??
      only({ kind: 'password', target: account('gate') }, passwordOf('gate'))(question);
    const through = await openConnection(inner, { ...host.options(both), userConfig });
    assert.ok(through.ok, JSON.stringify(through));
    assert.equal((await through.value.exec('id -un')).stdout, 'root\n');
    through.value.close();
  });

  test('is refused with the words of the server when it has expired', async () => {
    const failure = await refused('former');
    assert.equal(failure.kind, 'login-refused');
    assert.match(failure.reason, /account has expired/);
  });

  test('causes a single failure on the server when its login password is wrong', async () => {
    const before = host.failedPasswords().length;
    const failure = await refused('gate', () => 'wrong');
    assert.ok(failure.kind === 'needs-credentials' && failure.refused);
    // sshd logs a failure of keyboard-interactive a moment after its answer.
    await until(() => host.failedPasswords().length > before, 10_000);
    assert.equal(host.failedPasswords().length - before, 1);
  });

  describe('running pvecm on another node', () => {
    /** Stands for the pvecm of the other node: prints its user and its arguments. */
    const PVECM = '#!/bin/sh\necho "$(id -un): $*"\n';
    const call = (mayAsk: boolean): string => {
      const access = {
        member: 'admin@127.0.0.1',
        sshPort: host.port,
        sshOptions: [`UserKnownHostsFile=${host.at('known_hosts')}`, `IdentityFile=${host.identityFile}`],
        mayAsk,
      };
      return `
        import { pvecmOn } from ${JSON.stringify(join(import.meta.dirname, '../../../agent/cli/members/pvecm-add.ts'))};
        const onMember = pvecmOn(${JSON.stringify(access)});
        try {
          for (const words of [['addnode', "it's"], ['undoadd', '2']]) console.log((await onMember(words)).trim());
        } catch (error) {
          console.log(error.message);
        }`;
    };
    const run = async (program: string, args: readonly string[], answers: readonly string[]): Promise<string> => {
      // `detached` starts a new session, which has no terminal unless the program opens one.
      const child = spawn(program, args, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
      const left = [...answers];
      let said = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        said += text;
        if (text.includes('for sudo at')) child.stdin.write(`${left.shift() ?? ''}\r`);
      });
      await new Promise((resolve) => child.once('close', resolve));
      return said;
    };

    before(() => {
      writeFileSync(host.at('bin/pvecm'), PVECM, { mode: 0o755 });
      for (const mayAsk of [true, false]) writeFileSync(host.at(`call-${mayAsk}.mjs`), call(mayAsk));
    });

    test('asks for the password at the terminal without showing it, and once for several commands', async () => {
      const line = `${process.execPath} ${host.at('call-true.mjs')}`;
      const said = await run('script', ['-qec', line, '/dev/null'], ['wrong', passwordOf('admin')]);
      assert.match(said, /root: addnode it's[^]*root: undoadd 2/);
      assert.equal(said.split('for sudo at').length - 1, 2);
      assert.ok(!said.includes('secret') && !said.includes('wrong'));
    });

    test('fails with the reason when there is no terminal, and with --json', async () => {
      const [bare, json] = await Promise.all(
        ['true', 'false'].map((name) => run(process.execPath, [host.at(`call-${name}.mjs`)], [])),
      );
      assert.match(
        bare ?? '',
        /sudo on 127.0.0.1 requires the password of admin. No password was entered interactively/,
      );
      assert.match(json ?? '', /requires the password of admin. The --json option disables the password prompt/);
    });
  });
});
