/**
 * Logs in with ssh(1) and with the app, on generated settings of client and server. The outcome must be the same, or the app must name
 * the setting that it does not support. SSH_SEEDS=FIRST-LAST runs other seeds.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { openConnection } from '../../../electron/host/ssh/connection.ts';
import { createKeys, generateLogin, type Login } from './generate-login.ts';
import { type PipedSshd, startPipedSshd, whyNoOpenSsh } from './piped-sshd.ts';

const [FIRST = 1, LAST = FIRST] = (process.env['SSH_SEEDS'] ?? '1-60').split('-').map(Number);
/** More than the smallest RekeyLimit. */
const BYTES = 200_000;
const COMMAND = `head -c ${BYTES} /dev/zero`;

interface Outcome {
  readonly works: boolean;
  readonly message: string;
}

describe('the app logs in where ssh does', { skip: whyNoOpenSsh }, () => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-differential-'));
  const directory = join(home, '.ssh');
  const environment = { ...process.env };
  const counts = { both: 0, neither: 0, named: 0, onlyApp: 0 };
  let server: PipedSshd;
  let agent: ChildProcess;
  let defaultKeys: string[] = [];

  before(async () => {
    createKeys(home);
    server = await startPipedSshd(join(home, 'sshd_config'));
    const socket = join(home, 'agent.sock');
    agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: 'ignore' });
    assert.ok(await until(() => existsSync(socket), 30_000));
    Object.assign(process.env, { HOME: home, SSH_AUTH_SOCK: socket });
    const settings = execFileSync('ssh', ['-G', '-F', 'none', 'barn'], { encoding: 'utf8', stdio: 'pipe' });
    defaultKeys = settings.split('\n').filter((line) => line.startsWith('identityfile '));
  });
  after(() => {
    process.env = environment;
    agent.kill();
    server.close();
    rmSync(home, { recursive: true, force: true });
  });

  /** ssh takes `~` from the password database, so it gets the same settings with whole paths. */
  function runSsh({ client }: Login): Promise<Outcome> {
    const lines = client.some((line) => line.startsWith('IdentityFile')) ? client : [...client, ...defaultKeys];
    const file = join(home, 'config-of-ssh');
    writeFileSync(file, lines.join('\n').replaceAll('~/', `${home}/`));
    return new Promise((resolve) => {
      execFile('ssh', ['-F', file, '-n', '-o', 'BatchMode=yes', 'barn', COMMAND], (_, stdout, stderr) =>
        resolve({ works: stdout.length === BYTES, message: stderr }),
      );
    });
  }

  /** Runs several commands while a terminal is open, as the app does. */
  async function runApp({ client }: Login): Promise<Outcome> {
    writeFileSync(join(directory, 'config'), `Host barn\n${client.join('\n')}\n`);
    const opened = await openConnection(
      { address: 'barn', port: 22, user: '', identityFile: null },
      { knownHostsFiles: [join(directory, 'known_hosts_of_app')], timeoutMs: 60_000 },
    );
    if (!opened.ok) return { works: false, message: JSON.stringify(opened.error) };
    const connection = opened.value;
    try {
      (await connection.terminal({ columns: 80, rows: 24 }, false, 'cat')).output.resume();
      const results = await Promise.all([1, 2, 3].map(() => connection.exec(COMMAND)));
      assert.deepEqual(
        results.map(({ stdout }) => stdout.length),
        [BYTES, BYTES, BYTES],
      );
      return { works: true, message: '' };
    } catch (error) {
      return { works: false, message: String(error) };
    } finally {
      connection.close();
    }
  }

  for (let seed = FIRST; seed <= LAST; seed += 1) {
    test(`seed ${seed}`, async (context) => {
      const login = generateLogin(seed, home, directory, server.port);
      server.configure(login.server);
      execFileSync('ssh-add', ['-q', '-D']);
      if (login.agentKeys.length > 0) execFileSync('ssh-add', ['-q', ...login.agentKeys]);
      const knownHosts = (): string => readFileSync(join(directory, 'known_hosts'), 'utf8');
      const recorded = knownHosts();
      // The app comes first, because ssh may add the host key to known_hosts.
      const app = await runApp(login);
      assert.equal(knownHosts(), recorded);
      const ssh = await runSsh(login);
      const report = JSON.stringify({ ...login, ssh, app, log: server.readLog().split('\n') }, null, 1);
      // With "no", ssh even goes on after a revoked or changed key.
      const isLax = login.client.includes('StrictHostKeyChecking no') && /REVOKED/.test(ssh.message);
      const named = [...login.unsupported, ...(isLax ? ['revoked'] : [])];
      if (ssh.works && !app.works)
        assert.ok(
          named.some((setting) => app.message.includes(setting)),
          report,
        );
      if (app.works && !ssh.works)
        assert.ok(
          !/revoked/i.test(ssh.message) && login.stricterInSsh.some((message) => ssh.message.includes(message)),
          report,
        );
      if (login.server.includes('MaxSessions 0') && ssh.message.includes('open failed'))
        assert.match(app.message, new RegExp(['MaxSessions', ...named].join('|')));
      if (!ssh.works) context.diagnostic(ssh.message.trim().split('\n').at(-1) ?? '');
      counts[app.works ? (ssh.works ? 'both' : 'onlyApp') : ssh.works ? 'named' : 'neither'] += 1;
    });
  }

  if (LAST - FIRST >= 30) {
    test('the seeds have covered logins and refusals', (context) => {
      context.diagnostic(JSON.stringify(counts));
      assert.ok(counts.both > (LAST - FIRST) / 4 && counts.neither > (LAST - FIRST) / 10, JSON.stringify(counts));
    });
  }
});
