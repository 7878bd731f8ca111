/** A monitoring key on one real cluster: what it can read, and that it can do nothing else. The tests build on each other. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { parseCaptureFiles } from '../../../electron/host/read-host/capture-file.ts';
import type { User } from '../../run-ringmaster.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { CLUSTERS, createUser, type CommandCluster } from './clusters.ts';

interface Report {
  readonly state: string;
  readonly clusters: readonly {
    readonly checks: readonly { readonly id: string; readonly state: string }[];
    readonly findings: readonly { readonly id: string }[];
  }[];
}

const KEY_FILES = 'cat /root/.ssh/authorized_keys /root/.ssh/authorized_keys2 2>/dev/null; ls /usr/local/lib';

/** Starts 20 requests while the lock holds the first capture back. Counts the refusals, the answers and the distinct answers. */
const MANY_REQUESTS = `cd "$(mktemp -d)"; exec 9>/run/ringmaster-monitor/lock; flock 9
for n in $(seq 20); do /usr/local/lib/ringmaster-monitor/* >out.$n 2>err.$n 9>&- & done
timeout 60 sh -c 'until [ "$(cat err.* | wc -l)" -ge 4 ]; do sleep 0.2; done'; exec 9>&-; wait
cat err.* | grep -c 'Too many requests'; grep -l '= done ' out.* | wc -l; tail -qn 1 out.* | sort -u | wc -l`;

export function describeMonitoringKey(type: keyof typeof CLUSTERS): void {
  describe(`a monitoring key on ${type}`, { skip: whyNoHosts() }, () => {
    let cluster: CommandCluster;
    let admin: User;
    let monitor: User;
    let key: string;
    let first: string;
    let filesBefore: string[];

    const onNodes = (script: string): Promise<string[]> => Promise.all(cluster.nodes.map((host) => host.run(script)));

    async function run(user: User, codes: readonly number[], ...args: string[]) {
      const startedMs = performance.now();
      const ended = await user.start(...args, '--timeout', '400').ended;
      console.log(`${args[0]}, ${((performance.now() - startedMs) / 1000).toFixed(1)} s: ${ended.all.slice(0, 3000)}`);
      assert.ok(codes.includes(ended.code ?? -1), ended.all);
      return ended;
    }

    /** Runs OpenSSH's own client with the monitoring key. */
    const ssh = (options: readonly string[], ...command: string[]) =>
      new Promise<{ isOk: boolean; stdout: string; stderr: string }>((resolve) => {
        const login = ['-F', '/dev/null', '-i', key, '-o', 'IdentitiesOnly=yes', '-o', 'BatchMode=yes'];
        const known = ['-o', `UserKnownHostsFile=${cluster.lab.knownHostsFile}`];
        const args = [...login, ...known, ...options, `root@${first}`, ...command];
        execFile('ssh', args, { maxBuffer: 2 ** 25, timeout: 240_000 }, (error, stdout, stderr) =>
          resolve({ isOk: error === null, stdout, stderr }),
        ).stdin?.end('touch /root/from-input\n');
      });

    async function assertSameAsRoot(): Promise<Report> {
      const check = async (user: User): Promise<Report> =>
        JSON.parse((await run(user, [0, 1, 2, 3], 'check', '--json', first)).stdout) as Report;
      const summarize = ({ clusters, state }: Report) => ({
        state,
        checks: clusters.flatMap(({ checks }) => checks.map((found) => `${found.id} ${found.state}`)),
        findings: clusters.flatMap(({ findings }) => findings.map(({ id }) => id)).sort(),
      });
      const withKey = await check(monitor);
      assert.deepEqual(summarize(withKey), summarize(await check(admin)));
      return withKey;
    }

    before(async () => {
      cluster = await CLUSTERS[type]();
      first = cluster.nodes[0].address;
      admin = createUser(cluster.lab, cluster.nodes);
      monitor = createUser(cluster.lab, cluster.nodes);
      key = join(monitor.home, '.ssh/monitor');
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
      monitor.write('.ssh/config', `IdentityFile ${key}\nUser root\n`);
      filesBefore = await onNodes(KEY_FILES);
    });
    after(async () => {
      for (const user of [admin, monitor]) user?.remove();
      await cluster?.down();
    });

    test('a key that has full access is refused, and so is a change without --yes', async () => {
      const full = admin.write(
        'full.pub',
        execFileSync('ssh-keygen', ['-y', '-f', cluster.lab.identityFile]).toString(),
      );
      const { stdout } = await run(admin, [1], 'monitoring-key', 'add', full, first, '--yes');
      assert.equal(stdout.match(/already allows this key/g)?.length, 3);
      await run(admin, [2], 'monitoring-key', 'add', `${key}.pub`, first);
      assert.deepEqual(await onNodes(KEY_FILES), filesBefore);
    });

    test('the script for Ansible adds the key on one node, and the command on the others', async () => {
      const script = await admin.start('monitoring-key', 'script', `${key}.pub`).ended;
      const [program, ...args] = cluster.nodes[1].command('sh -s');
      assert.equal(execFileSync(program, args, { input: script.stdout, encoding: 'utf8' }), 'changed\n');
      assert.match((await run(admin, [0], 'monitoring-key', 'list', first)).stdout, /on hp2, missing on hp1 and hp3/);
      const { stdout } = await run(admin, [0], 'monitoring-key', 'add', `${key}.pub`, first, '--yes');
      assert.equal(stdout, 'hp1: added\nhp2: unchanged\nhp3: added\n');
    });

    test('check gives the same answer as with root', async () => {
      assert.equal((await assertSameAsRoot()).state, 'ok');
    });

    test('may-stop says no to a loss of quorum, and never yes', async () => {
      assert.match((await run(monitor, [2], 'may-stop', 'hp2', 'hp3', '--target', first)).stdout, /^No: .*quorum/);
      assert.match((await run(monitor, [3], 'may-stop', first)).stdout, /^Unknown: .*monitoring key/);
    });

    test('the key gets a capture without secrets, whatever it asks for', async () => {
      const [command, shell, sftp, terminal, local, remote] = await Promise.all([
        ssh([], 'touch /root/from-command; cat /etc/shadow'),
        ssh([]),
        ssh(['-s'], 'sftp'),
        ssh(['-tt']),
        ssh(['-W', '127.0.0.1:22']),
        ssh(['-N', '-o', 'ExitOnForwardFailure=yes', '-R', '40022:127.0.0.1:22']),
      ]);
      const secret = (await cluster.nodes[0].run('base64 -w 0 /etc/corosync/authkey')).slice(0, 24);
      for (const { stdout } of [command, shell, sftp]) {
        const [capture] = parseCaptureFiles([{ name: 'answer', text: stdout }]);
        assert.deepEqual([capture?.hostname, capture?.edited], ['hp1', []]);
        for (const hidden of [secret, 'PRIVATE KEY', '/etc/shadow']) assert.ok(!stdout.includes(hidden), hidden);
      }
      assert.match(terminal.stderr, /PTY allocation request failed/);
      assert.match(local.stderr, /administratively prohibited/);
      assert.match(remote.stderr, /remote port forwarding failed/);
      assert.doesNotMatch(await cluster.nodes[0].run('ls /root'), /from-/);
      const refused = await run(monitor, [2], 'monitoring-key', 'revoke', `${key}.pub`, first, '--yes');
      assert.match(refused.stderr, /monitoring key/);
    });

    test('many requests at once share a few captures, or are turned away', async () => {
      const [refusals, captures, distinct] = (await cluster.nodes[0].run(MANY_REQUESTS)).trim().split('\n').map(Number);
      assert.deepEqual([refusals, captures], [4, 16]);
      // The last request may arrive just after the first capture has begun.
      assert.ok(distinct === 1 || distinct === 2, `${distinct} captures were made`);
    });

    test('watch tells of a stopped cluster service, and check then gives the same answer as with root', async (t) => {
      const service = { agent: 'ringmaster-pmxcfs', pcs: 'pacemaker', proxmox: 'pve-ha-lrm pve-ha-crm pve-cluster' }[
        type
      ];
      const [, , third] = cluster.nodes;
      // Root's own key is in /etc/pve, and the comparison needs it.
      await third.run('cat /root/.ssh/authorized_keys >> /root/.ssh/authorized_keys2');
      const watch = monitor.start('watch', first, '--alert-after', '3', '--json');
      t.after(() => watch.child.kill());
      const waitFor = async (stream: 'stderr' | 'stdout', text: string): Promise<void> =>
        assert.ok(await until(() => watch.output[stream].includes(text), 150_000, 500), JSON.stringify(watch.output));
      await waitFor('stderr', 'Watching. OK');
      for (const unit of service.split(' ')) await third.run(`systemctl stop ${unit}`);
      await waitFor('stdout', '"problem"');
      assert.match(watch.output.stdout, /hp3/);
      assert.notEqual((await assertSameAsRoot()).state, 'ok');
    });

    test('one step revokes the key, also for a connection that is open', async () => {
      const shared = ['-o', `ControlPath=${monitor.home}/open`];
      execFileSync(
        'ssh',
        [
          '-F',
          '/dev/null',
          '-i',
          key,
          '-o',
          `UserKnownHostsFile=${cluster.lab.knownHostsFile}`,
          ...shared,
          '-MNf',
          `root@${first}`,
        ],
        { stdio: 'ignore' },
      );
      try {
        await run(admin, [0], 'monitoring-key', 'revoke', `${key}.pub`, first, '--yes');
        const { isOk, stderr } = await ssh(shared);
        assert.ok(!isOk);
        assert.match(stderr, /ringmaster-monitor\/\w+: (No such file|not found)/);
      } finally {
        await ssh([...shared, '-O', 'exit']);
      }
      assert.match((await ssh([])).stderr, /Permission denied/);
      const blob = readFileSync(`${key}.pub`, 'utf8').split(' ')[1] ?? '';
      for (const files of await onNodes(KEY_FILES))
        assert.ok(!files.includes(blob) && !files.includes('ringmaster-monitor'));
    });
  });
}
