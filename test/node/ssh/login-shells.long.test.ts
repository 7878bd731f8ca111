/** Tests accounts with an unusual login shell, greeting or home folder, on a real sshd with a real sudo. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { openConnection, type SshConnection } from '../../../electron/host/ssh/connection.ts';
import { SudoHost, passwordOf, whyNoSudoHost } from '../sudo-host.ts';

/** Login shells, each with the file that it reads before every command; null where there is none. */
const SHELLS = {
  bash: { file: '/bin/bash', reads: '.bashrc' },
  dash: { file: '/bin/dash', reads: null },
  zsh: { file: '/usr/bin/zsh', reads: '.zshenv' },
  fish: { file: '/usr/bin/fish', reads: '.config/fish/config.fish' },
  tcsh: { file: '/usr/bin/tcsh', reads: '.tcshrc' },
  csh: { file: '/usr/bin/bsd-csh', reads: '.cshrc' },
  mksh: { file: '/usr/bin/mksh', reads: null },
};
const installed = Object.entries(SHELLS).filter(([, { file }]) => existsSync(file));

/** The test host has an account that uses sudo, and root. The home folders of both are full. */
const accounts = installed.flatMap(([name, { file, reads }]) =>
  [`--user-group ${name}`, `--non-unique --uid 0 --gid 0 root-${name}`].flatMap((account) => {
    const user = account.split(' ').at(-1) ?? '';
    const home = `/run/homes/${user}`;
    return [
      `mkdir -p ${home}`,
      `mount -t tmpfs -o size=16k tmpfs ${home}`,
      `useradd --no-create-home --no-log-init --password '*' --home-dir ${home} --shell ${file} ${account}`,
      `echo '${user} ALL=(ALL:ALL) NOPASSWD: ALL' >> /etc/sudoers`,
      ...(reads === null
        ? []
        : [
            `mkdir -p $(dirname ${home}/${reads})`,
            `echo 'echo Welcome to the grain store; sh -c "echo Mind the step >&2"' > ${home}/${reads}`,
          ]),
      `chown -R ${user}: ${home}`,
      `cat /dev/zero > ${home}/full 2>/dev/null || true`,
    ];
  }),
);

const SCRIPT = `
id -un
cat <<'END'
it's "quoted"! \\n $HOME %s grüezi
END
echo said >&2; cat; exit 3`;

describe('a remote command', { skip: whyNoSudoHost }, () => {
  const host = new SudoHost([
    'mkdir -p /run/homes',
    'mount -t tmpfs tmpfs /run/homes',
    ...accounts,
    'usermod --lock --shell /usr/sbin/nologin root',
    "useradd --no-create-home --no-log-init --password '*' --home-dir / --shell /usr/sbin/nologin closed",
  ]);
  const connected = async (user: string): Promise<SshConnection> => {
    const opened = await openConnection(host.target(user), host.options());
    assert.ok(opened.ok, JSON.stringify(opened));
    return opened.value;
  };
  before(() => host.start());
  after(() => host.stop());

  for (const [name, { file }] of Object.entries(SHELLS)) {
    test(
      `works with ${name}, a greeting and a full home folder`,
      {
        skip: existsSync(file) ? false : `${file} is not installed (Debian: ${name})`,
      },
      async () => {
        for (const user of [name, `root-${name}`]) {
          const connection = await connected(user);
          assert.equal(connection.usesSudo, user === name);
          assert.deepEqual(await connection.exec(SCRIPT, Buffer.from('input')), {
            code: 3,
            stdout: `root\nit's "quoted"! \\n $HOME %s grüezi\ninput`,
            stderr: 'said\n',
          });
          const long = 'echo 0123456789;'.repeat(3000);
          assert.equal((await connection.exec(long)).stdout.length, 33_000);
          connection.close();
        }
      },
    );
  }

  test('works as root with a locked root account, also on a terminal', async () => {
    const connection = await connected('bash');
    const terminal = await connection.terminal({ columns: 80, rows: 24 }, true);
    let printed = '';
    terminal.output.on('data', (chunk: Buffer) => (printed += String(chunk)));
    await terminal.write('echo "I am $(id -un)"; exit\r');
    assert.equal(await terminal.ended, null);
    assert.match(printed, /I am root/);
    connection.close();
  });

  test('cannot be run by a locked root account that may not log in, and the advice is sudo', async () => {
    const opened = await openConnection(host.target('root', null), host.options());
    assert.ok(!opened.ok && opened.error.kind === 'needs-credentials', JSON.stringify(opened));
    assert.match(opened.error.reason, /If root login is disabled there, enter a user with sudo rights/);
    assert.match(opened.error.reason, /key login also fails while pve-cluster is not running/);
  });

  test('is refused with the words of a login shell that runs none', async () => {
    const opened = await openConnection(host.target('closed'), host.options());
    assert.ok(!opened.ok && opened.error.kind === 'login-refused', JSON.stringify(opened));
    assert.match(opened.error.reason, /shell of closed at .* does not run commands. Output: This account is/);
  });
});

const SUDO_RS = '/usr/lib/cargo/bin/sudo';
const whyNoSudoRs = existsSync(SUDO_RS) ? whyNoSudoHost : `${SUDO_RS} is not installed (Debian: sudo-rs)`;

describe('an account whose sudo is sudo-rs', { skip: whyNoSudoRs }, () => {
  const host = new SudoHost([
    'mkdir -p /run/sudo-rs',
    'mount -t tmpfs tmpfs /run/sudo-rs',
    `mount --bind ${SUDO_RS} /usr/bin/sudo`,
    "printf '%s\\n' 'Defaults env_reset' 'admin ALL=(ALL:ALL) ALL' > /etc/sudoers-rs",
    'chmod 440 /etc/sudoers-rs',
  ]);
  before(() => host.start());
  after(() => host.stop());
  const attempt = (user: string, password: string | null) =>
    openConnection(
      host.target(user),
      host.options(({ kind }) => (kind === 'sudo' ? password : null)),
    );

  test('becomes root with its password', async () => {
    const opened = await attempt('admin', passwordOf('admin'));
    assert.ok(opened.ok, JSON.stringify(opened));
    assert.equal((await opened.value.exec('id -un; cat', Buffer.from('input'))).stdout, 'root\ninput');
    opened.value.close();
  });

  test('is told why it does not become root', async () => {
    const without = await attempt('admin', null);
    assert.ok(!without.ok && without.error.kind === 'needs-credentials' && !without.error.refused);
    const wrong = await attempt('admin', 'wrong');
    assert.ok(!wrong.ok && wrong.error.kind === 'needs-credentials' && wrong.error.refused, JSON.stringify(wrong));
    const guest = await attempt('guest', passwordOf('guest'));
    assert.ok(!guest.ok && guest.error.kind === 'sudo-refused', JSON.stringify(guest));
    assert.equal(guest.error.why, 'not-allowed');
  });
});
