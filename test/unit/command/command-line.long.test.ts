/** The `ringmaster` command as a process: on files, and on servers on loopback that refuse it or never answer. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, beforeEach, test } from 'node:test';
import ssh2 from 'ssh2';
import { quoteAll } from '../../../agent/core/shell-word.ts';
import { until } from '../../../agent/os/wait.ts';
import COMMANDS from '../../../build/commands.json' with { type: 'json' };
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { project } from '../../../build/project.ts';
import { LAUNCHER, User } from '../../run-ringmaster.ts';

const HEALTHY = join(project, 'renderer/features/captures/samples/proxmox.capture');
const BROKEN = join(project, 'renderer/features/captures/samples/pacemaker.capture');
const CONF = 'totem {\n  version: 2\n  cluster_name: prod\n}\n';

let user: User;
const servers: Server[] = [];
beforeEach(() => void (user = new User()));
afterEach(() => user.remove());
after(() => servers.forEach((server) => server.close()));

async function listen(server: Server): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const listenSilently = (): Promise<string> =>
  listen(createServer((socket) => socket.on('error', () => undefined).resume()));

/** An SSH server that wants a password, and accepts none. */
async function listenForPasswords(): Promise<{ target: string; logins: string[] }> {
  const logins: string[] = [];
  const hostKeys = [ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 }).private];
  const server = new ssh2.Server({ hostKeys }, (client) =>
    client
      .on('error', () => undefined)
      .on('authentication', (login) => {
        logins.push(login.method === 'password' ? login.password : login.method);
        login.reject(['password']);
      }),
  );
  return { target: await listen(server), logins };
}

test('the launcher knows every subcommand, and each has a help with its exit codes', async () => {
  const { code, stdout } = await user.run('help');
  assert.equal(code, 0);
  assert.deepEqual(
    [...stdout.matchAll(/^ {2}([a-z][a-z-]*) /gm)].map(([, name]) => name),
    COMMANDS.names,
  );
  for (const name of COMMANDS.names.filter((one) => one !== 'help')) {
    const help = await user.run(name, '--help');
    assert.deepEqual([help.code, /^Exit codes: 0 /m.test(help.stdout)], [0, true], help.all);
  }
  assert.match((await user.run('--version')).stdout, /^Ringmaster \d/);
});

test('bad usage exits with 3, and no secret is taken or repeated', async () => {
  for (const args of [
    ['check'],
    ['check', HEALTHY, '--timeout', 'soon'],
    ['check', HEALTHY, '--password=hunter2'],
    ['check', 'root:hunter2@127.0.0.1:1'],
    ['may-stop', 'root:hunter2@127.0.0.1:1', '--json'],
    ['watch', '127.0.0.1:1', '--webhook', 'http://ann:hunter2@127.0.0.1:1/'],
    ['watch', '127.0.0.1:1', '--webhook', 'http://127.0.0.1:1/?token=hunter2'],
    ['plan', 'missing.conf', '--target', '127.0.0.1:1'],
    ['check', './missing.capture'],
    ['check', user.write('notes.txt', 'no cluster here\n')],
  ]) {
    const { all, code, stderr, stdout } = await user.run(...args);
    assert.equal(code, 3, all);
    assert.doesNotMatch(stdout + stderr, /hunter2|^ +at /m);
  }
});

test('check notes a corosync.conf that Corosync 3.2 would reject, and counts no warning for it', async () => {
  const status = readFileSync(join(project, 'test/fixtures/adopt/knet.quorum-s.txt'), 'utf8');
  const nodes = [1, 2, 3].map(
    (id) => `  node {\n    name: db${id}\n    nodeid: ${id}\n    ring0_addr: 10.0.0.${id}\n  }\n`,
  );
  const check = async (setting: string): Promise<string> => {
    const conf = `${CONF.replace('}', `  ${setting}\n}`)}nodelist {\n${nodes.join('')}}\nquorum {\n  provider: corosync_votequorum\n}\n`;
    const pasted = `root@db1:~# corosync-quorumtool -s\n${status}root@db1:~# cat /etc/corosync/corosync.conf\n${conf}`;
    return (await user.run('check', user.write('pasted.txt', pasted))).stdout;
  };
  const old = await check('transport: udpu');
  const ready = await check('secauth: on');
  assert.match(old, /^Note: corosync\.conf is not ready for Corosync 3\.2\./m);
  assert.equal(old.replace(/^Note: corosync\.conf.*\nAction: Open Configuration.*\n/m, ''), ready);
});

test('check reads a file or standard input, and its first line suits a monitoring plugin', async () => {
  const healthy = user.start('check', '-');
  healthy.child.stdin.end(readFileSync(HEALTHY));
  const { code, stdout } = await healthy.ended;
  assert.equal(code, 0);
  assert.match(
    stdout,
    /^OK - virt: [^|\n]+ \| nodes_online=3;;;0;3 errors=0;;;0 warnings=0;;;0\nQuorum and links: Passed\n/,
  );
  const broken = await user.run('check', BROKEN);
  assert.equal(broken.code, 2);
  assert.match(broken.stdout, /^CRITICAL - web: Fencing is disabled[^]*\nFailover: Failed\n[^]*\nAction: /);
  assert.equal((await user.run('check', BROKEN, '--brief')).stdout.split('|').length, 2);
  const json = JSON.parse((await user.run('check', BROKEN, '--json')).stdout) as {
    clusters: { checks: unknown[]; findings: { id: string }[] }[];
  };
  assert.deepEqual([json.clusters[0]?.checks.length, json.clusters[0]?.findings[0]?.id], [6, 'no-fencing']);
  assert.ok(!existsSync(user.settings));
});

test('the metrics pass promtool, also for a hostile name and a cluster that cannot be read', async () => {
  assert.deepEqual(
    await ensurePackages('the test of the metrics', [{ command: 'promtool', debianPackage: 'prometheus' }]),
    [],
  );
  const file = user.write('a"b\\c\nd', readFileSync(BROKEN, 'utf8'));
  const { code, stdout } = await user.run('check', '--prometheus', file, '127.0.0.1:1');
  assert.equal(code, 2);
  assert.match(stdout, /^ringmaster_check_status\{cluster="",target="127.0.0.1:1"\} 3$/m);
  const checked = spawnSync('promtool', ['check', 'metrics'], { input: stdout, encoding: 'utf8' });
  assert.equal(checked.status, 0, checked.stderr);
});

test('a closed pipe changes neither the exit code nor standard error', async () => {
  const running = user.start('check', BROKEN);
  running.child.stdout.destroy();
  const { code, stderr } = await running.ended;
  assert.deepEqual([code, stderr], [2, '']);
});

test('a host that never answers is unknown within the time limit, also beside a healthy cluster', async () => {
  const target = await listenSilently();
  const file = user.write('corosync.conf', CONF);
  const startedMs = performance.now();
  const commands = [
    ['check', HEALTHY, target],
    ['may-stop', target],
    ['apply', file, '--yes', '--target', target],
  ];
  for (const { all, code } of await Promise.all(commands.map((args) => user.run(...args, '--timeout', '1')))) {
    assert.equal(code, 3, all);
    assert.match(all, /has not answered in time/);
  }
  // The login itself would wait for ten seconds.
  assert.ok(performance.now() - startedMs < 10_000);
});

test('an unknown host key needs its fingerprint, and a password is not asked for without a terminal', async () => {
  const { logins, target } = await listenForPasswords();
  const knownHosts = join(user.settings, 'known_hosts');
  const unknown = await user.run('check', target, '--host-key', `SHA256:${'A'.repeat(43)}`);
  assert.deepEqual([unknown.code, logins, existsSync(knownHosts)], [3, [], false]);
  const [, fingerprint = ''] = /--host-key (SHA256:\S+)/.exec(unknown.stdout) ?? [];
  const trusted = await user.run('check', target, '--host-key', fingerprint);
  assert.match(trusted.stdout, /^UNKNOWN - .*Without a terminal/);
  assert.deepEqual([trusted.stderr, [...new Set(logins)], existsSync(knownHosts)], ['', ['none'], true]);
});

test('at a terminal it asks for the host key and the password, and does not show the password', async () => {
  const { logins, target } = await listenForPasswords();
  const command = quoteAll([process.execPath, LAUNCHER, 'check', target]);
  const terminal = spawn('script', ['-qec', command, '/dev/null'], { env: user.env, timeout: 60_000 });
  let shown = '';
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => (shown += text));
  const code = new Promise((resolve) => terminal.once('close', resolve));
  for (const [question, answer] of [
    [/yes\/no/, 'yes'],
    [/Password of/, 'hunter2'],
    [/Password of[^]*Password of/, ''],
  ] as const) {
    assert.ok(await until(() => question.test(shown), 30_000), shown);
    terminal.stdin.write(`${answer}\r`);
  }
  assert.deepEqual([await code, logins.includes('hunter2'), shown.includes('hunter2')], [3, true, false]);
});

test('damaged settings stay as they are, and refuse a change because they may have the read-only mode', async () => {
  for (const name of ['hosts.json', 'secrets.json', 'off-nodes.json']) user.write(`.config/ringmaster/${name}`, '{');
  const { stderr } = await user.run('apply', user.write('corosync.conf', CONF), '--yes', '--target', '127.0.0.1:1');
  assert.match(stderr, /read-only mode, so nothing was changed/);
  for (const name of ['hosts.json', 'secrets.json', 'off-nodes.json'])
    assert.equal(readFileSync(join(user.settings, name), 'utf8'), '{');
});

test('every command names a damaged file and its copy once, and the result of check still comes first', async () => {
  const path = user.write('.config/ringmaster/off-nodes.json', '{"version": 1, "shut');
  const notice = new RegExp(
    `^ringmaster: ${path} was damaged\\..* A copy is kept as ${path}\\.damaged-\\w{8}\\.`,
    'gm',
  );
  const conf = user.write('corosync.conf', CONF);
  const json = await user.run('check', HEALTHY, '--json');
  assert.deepEqual([json.code, (JSON.parse(json.stdout) as { state: string }).state], [0, 'ok']);
  const others = [
    ['plan', conf],
    ['may-stop', '127.0.0.1:1'],
    ['start', '127.0.0.1:1'],
  ];
  for (const { stderr } of [json, ...(await Promise.all(others.map((words) => user.run(...words))))])
    assert.equal(stderr.match(notice)?.length, 1, stderr);
  const command = quoteAll([process.execPath, LAUNCHER, 'check', HEALTHY, '--settings', user.settings]);
  const joined = spawnSync('sh', ['-c', `${command} 2>&1`], { encoding: 'utf8' }).stdout;
  assert.match(joined, /^OK - [^]*was damaged/);
  assert.equal(readdirSync(user.settings).length, 3);
});

test('watch tells of a lost cluster once, and repeats a failed delivery without showing the URL', async () => {
  const bodies: string[] = [];
  const webhook = await listen(
    createHttpServer((request, response) => {
      void request.toArray().then((parts) => response.writeHead(bodies.push(parts.join('')) === 1 ? 503 : 204).end());
    }),
  );
  const url = user.write('webhook', `http://${webhook}/hunter2\n`);
  const exec = 'echo "$RINGMASTER_EVENT $RINGMASTER_STATE" >> events; cat >> events';
  const running = user.start('watch', '127.0.0.1:1', '--alert-after', '1', '--webhook-file', url, '--exec', exec);
  await until(() => bodies.length === 2, 30_000);
  await until(() => bodies.length > 2, 2500);
  running.child.kill();
  const { all, code, stderr, stdout } = await running.ended;
  assert.deepEqual([code, bodies.length, bodies[0]], [0, 2, bodies[1]], all);
  const { allowed_mentions: _, content, message, ...common } = JSON.parse(bodies[0] ?? '') as Record<string, unknown>;
  assert.deepEqual([content, message], [common['text'], common['text']]);
  assert.equal(readFileSync(join(user.home, 'events'), 'utf8'), `lost unknown\n${JSON.stringify(common)}\n`);
  assert.match(stdout, /^\S+ UNKNOWN - [^\n]+\n$/);
  assert.match(stderr, /HTTP status 503/);
  assert.doesNotMatch(stderr, /hunter2/);
});
