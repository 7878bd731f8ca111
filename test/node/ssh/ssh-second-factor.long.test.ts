/** One-time codes and hardware keys, from the app's calls to a real sshd with pam_oath. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { until } from '../../../agent/os/wait.ts';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { unpackPamOath } from '../../../build/test-run/prepare.ts';
import type { ConnectionState, HostAddress } from '../../../electron/host/api.ts';
import { Fleet } from '../../../electron/host/fleet/fleet.ts';
import { HardwareAgent, hardwareKey } from './hardware-agent.ts';
import { passwordOf, SudoHost, whyNoSudoHost } from '../sudo-host.ts';
import {
  proveNewConnection,
  throughNewConnection,
  whyNoNewLogin,
} from '../../../electron/host/fleet/new-connection.ts';

const missing =
  whyNoSudoHost === false
    ? await ensurePackages('one-time codes', [{ command: 'oathtool', debianPackage: 'oathtool' }])
    : [];
const module = whyNoSudoHost === false ? await unpackPamOath() : null;
if (module === null) missing.push('libpam-oath');
const skip = whyNoSudoHost || (missing.length > 0 && `not installed: ${missing.join(', ')}`);

/** The secret of RFC 4226, appendix D. Codes by a counter are valid once, and need no clock. */
const SECRET = '3132333435363738393031323334353637383930';
const OATH_PROMPT = /^One-time password \(OATH\) for `\w+'$/;

describe('a login with a second factor', { skip }, () => {
  const setUp: string[] = [];
  const host = new SudoHost(setUp);
  const { HOME, SSH_AUTH_SOCK } = process.env;
  const edwards = hardwareKey('ed25519');
  const ecdsa = hardwareKey('ecdsa');
  const certifiedKey = hardwareKey('ed25519');
  let agent: HardwareAgent;
  let fleet: Fleet;

  /** All connections to the server pass this relay, which counts and cuts them. */
  const open = new Set<Socket>();
  let connections = 0;
  let isShut = false;
  const relay = createServer((client) => {
    if (isShut) return void client.destroy();
    connections += 1;
    const server = connect(host.port, '127.0.0.1');
    open.add(client);
    for (const end of [client, server]) {
      end.on('error', () => undefined);
      end.on('close', () => open.delete(client) && [client, server].map((one) => one.destroy()));
    }
    client.pipe(server).pipe(client);
  });
  const port = (): number => (relay.address() as AddressInfo).port;
  const cut = (): void => open.forEach((client) => client.destroy());

  before(async () => {
    // `free` gives its password before the code, `guest` after it, and the others give none.
    const passwordFor = (user: string): string =>
      `auth [success=ignore default=1] pam_succeed_if.so quiet user = ${user}\nauth required pam_unix.so nodelay\n`;
    const code = `auth required ${module ?? ''} usersfile=/etc/users.oath window=50\n`;
    const rest = 'account required pam_unix.so\nsession required pam_unix.so\n';
    writeFileSync(host.at('pam'), `${passwordFor('free')}${code}${passwordFor('guest')}${rest}`);
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', host.at('authority')]);
    setUp.push(
      `cp ${host.at('pam')} /etc/pam.d/sshd`,
      `for user in admin free guest gate; do echo "HOTP $user - ${SECRET}"; done > /etc/users.oath`,
      `printf '%s ALL=(ALL:ALL) NOPASSWD: ALL\\n' guest gate >> /etc/sudoers`,
      `sed -i '1i TrustedUserCAKeys ${host.at('authority.pub')}' ${host.at('sshd_config')}`,
      `printf 'Match User %s\\n  AuthenticationMethods %s\\n' admin publickey,keyboard-interactive root publickey >> ${host.at('sshd_config')}`,
    );
    await host.start();
    await new Promise<void>((resolve) => relay.listen(0, '127.0.0.1', resolve));
    appendFileSync(host.at('known_hosts'), `[127.0.0.1]:${port()} ${readFileSync(host.at('host.pub'), 'utf8')}`);
    // This file is the server's authorized_keys.
    appendFileSync(host.at('id.pub'), `${edwards.line}${ecdsa.line}`);
    agent = new HardwareAgent(host.at('agent.sock'));
    Object.assign(process.env, { HOME: host.directory, SSH_AUTH_SOCK: host.at('agent.sock') });
  });
  after(async () => {
    Object.assign(process.env, { HOME, SSH_AUTH_SOCK: SSH_AUTH_SOCK ?? '' });
    agent.close();
    relay.close();
    cut();
    await host.stop();
  });
  beforeEach(() => {
    const directory = mkdtempSync(host.at('settings-'));
    const options = { settingsDirectory: directory, bundleDirectory: directory, lab: null };
    const ignored = (): void => undefined;
    fleet = new Fleet(
      { ...options, knownHostsFile: host.at('known_hosts') },
      {
        changed: ignored,
        measured: ignored,
        event: ignored,
        step: ignored,
        treeChanged: ignored,
        inspected: ignored,
        isUnwatched: () => false,
        changing: () => null,
        capabilities: () => assert.fail('there is no cluster'),
      },
    );
    Object.assign(agent, { keys: [], requests: 0, touch: () => Promise.resolve(true) });
    [connections, isShut] = [0, false];
  });
  afterEach(() => fleet.close());

  const counters = new Map<string, number>();
  const nextCode = (user: string): string => {
    const counter = counters.get(user) ?? 0;
    counters.set(user, counter + 1);
    return execFileSync('oathtool', ['-c', String(counter), SECRET], { encoding: 'utf8' }).trim();
  };
  const add = (user: string, more: Partial<HostAddress> = {}): string =>
    fleet.add({ name: '', address: '127.0.0.1', port: port(), user, identityFile: null, ...more });
  const stateOf = (id: string): ConnectionState => fleet.host(id).connection;
  const reaches = async <Kind extends ConnectionState['kind']>(id: string, kind: Kind) => {
    assert.ok(await until(() => stateOf(id).kind === kind, 30_000), JSON.stringify(stateOf(id)));
    return stateOf(id) as Extract<ConnectionState, { kind: Kind }>;
  };
  /** Answers the next question, and resolves to it. */
  const answer = async (id: string, kind: string, value: string) => {
    const asked = await reaches(id, 'needs-credentials');
    assert.equal(asked.question.kind, kind, JSON.stringify(asked));
    await fleet.giveSecret(id, asked.question, value, false);
    return asked;
  };
  const isRoot = async (id: string): Promise<void> => {
    await reaches(id, 'connected');
    assert.equal((await fleet.host(id).ssh?.exec('id -un'))?.stdout, 'root\n');
  };

  test('takes a key, a code and the password of sudo on one connection, and asks again after a wrong code', async () => {
    const id = add('admin', { identityFile: host.identityFile });
    const { question } = await answer(id, 'code', '000000');
    assert.match(question.kind === 'code' ? question.prompt : '', OATH_PROMPT);
    await reaches(id, 'needs-credentials');
    await assert.rejects(fleet.giveSecret(id, question, '1', true), /cannot be saved/);
    fleet.host(id).reconnect();
    assert.match((await answer(id, 'code', nextCode('admin'))).reason, /refused the code/);
    await answer(id, 'sudo', passwordOf('admin'));
    await isRoot(id);
    assert.equal(connections, 1);
  });

  test('keeps the password for a reconnect, and never sends a code twice', async () => {
    const failures = host.failedPasswords().length;
    const id = add('free');
    await answer(id, 'password', passwordOf('free'));
    await answer(id, 'code', nextCode('free'));
    await isRoot(id);
    cut();
    assert.match((await answer(id, 'code', nextCode('free'))).reason, /requires a verification code/);
    await isRoot(id);
    assert.equal(host.failedPasswords().length, failures);
  });

  test('asks for a password that comes after the code, and for both again when one was wrong', async () => {
    const id = add('guest');
    await answer(id, 'code', nextCode('guest'));
    await answer(id, 'password', 'wrong');
    assert.match((await answer(id, 'code', nextCode('guest'))).reason, /refused the password or the code/);
    await answer(id, 'password', passwordOf('guest'));
    await isRoot(id);
    assert.equal(connections, 1);
  });

  test('waits for the user once the server has given up, and takes a late code in a new login', async () => {
    const id = add('gate');
    await reaches(id, 'needs-credentials');
    cut();
    // Longer than the pause after which the app tries an unreachable host again.
    await sleep(2500);
    assert.equal(connections, 1);
    await answer(id, 'code', nextCode('gate'));
    await isRoot(id);
  });

  test('needs one code for a jump host and all hosts behind it', async () => {
    const behind = { port: host.port, identityFile: host.identityFile, jump: `gate@127.0.0.1:${port()}` };
    const ids = [add('root', behind), add('root', { ...behind, address: 'localhost' })];
    const asking = (): string[] => ids.filter((id) => stateOf(id).kind === 'needs-credentials');
    const logIn = async (expected: number): Promise<void> => {
      assert.ok(await until(() => asking().length === expected, 30_000), JSON.stringify(ids.map(stateOf)));
      await answer(asking().at(-1) ?? '', 'code', nextCode('gate'));
      for (const id of ids) await isRoot(id);
    };
    await logIn(1);
    ids.push(add('gate'));
    await isRoot(ids[2] ?? '');
    assert.equal(await whyNoNewLogin(fleet.host(ids[0] ?? '')), null);
    assert.equal(connections, 1);
    // The connection breaks while nobody is there, and the login that follows runs out.
    cut();
    assert.ok(await until(() => asking().length === 1, 30_000));
    await sleep(1000);
    cut();
    await logIn(3);
    assert.equal(connections, 3);
    fleet.remove(ids.pop() ?? '');
    for (const id of ids) await isRoot(id);
  });

  test('proves a new connection without a code, and asks for one beside the open connection for a new login', async () => {
    const id = add('gate');
    await answer(id, 'code', nextCode('gate'));
    await isRoot(id);
    const link = fleet.host(id);
    await proveNewConnection(link);
    assert.equal(connections, 2);
    // This server has no agent, so the call fails after its login.
    const failure = throughNewConnection(link, (client) => client.hello()).then(String, String);
    assert.ok(await until(() => link.newLogin?.kind === 'needs-credentials', 30_000));
    const [{ newLogin, connection } = assert.fail()] = fleet.hosts();
    assert.ok(newLogin?.kind === 'needs-credentials' && connection.kind === 'connected');
    await fleet.giveSecret(id, newLogin.question, nextCode('gate'), false);
    assert.doesNotMatch(await failure, /does not accept new connections/);
    assert.deepEqual([link.newLogin, connections], [null, 3]);
    isShut = true;
    await assert.rejects(proveNewConnection(link), /does not accept new connections/);
  });

  for (const [name, key] of Object.entries({ Ed25519: edwards, ECDSA: ecdsa })) {
    test(`works with a hardware key of type ${name}, as ssh(1) does`, async () => {
      agent.keys = [hardwareKey('ed25519'), key];
      const options = ['-F', 'none', '-o', 'BatchMode=yes', '-o', `UserKnownHostsFile=${host.at('known_hosts')}`];
      await promisify(execFile)('ssh', [...options, '-p', String(port()), 'root@127.0.0.1', 'true']);
      const touched = Promise.withResolvers<boolean>();
      agent.touch = () => touched.promise;
      const id = add('root');
      assert.ok(await until(() => agent.requests === 2, 30_000), JSON.stringify(stateOf(id)));
      assert.deepEqual(stateOf(id), { kind: 'connecting', hardwareKey: 'ann@token' });
      touched.resolve(true);
      await isRoot(id);
      assert.equal(agent.requests, 2);
    });
  }

  test('works with the certificate of a hardware key, in a file and in the agent', async () => {
    const file = join(host.directory, 'token');
    writeFileSync(`${file}.pub`, certifiedKey.line);
    execFileSync('ssh-keygen', ['-q', '-s', host.at('authority'), '-I', 'ann', '-n', 'root', `${file}.pub`]);
    agent.keys = [certifiedKey];
    const id = add('root', { identityFile: file });
    await isRoot(id);
    fleet.remove(id);
    const blob = Buffer.from(readFileSync(`${file}-cert.pub`, 'utf8').split(' ')[1] ?? '', 'base64');
    rmSync(`${file}-cert.pub`);
    agent.keys = [{ ...certifiedKey, blob }];
    await isRoot(add('root'));
    assert.equal(agent.requests, 2);
  });

  test('asks for a code after a key of the agent, and tries no further key', async () => {
    agent.keys = [edwards, ecdsa];
    const id = add('admin');
    await answer(id, 'code', nextCode('admin'));
    await answer(id, 'sudo', passwordOf('admin'));
    await isRoot(id);
    assert.deepEqual([agent.requests, connections], [1, 1]);
  });

  test('names a hardware key that was not touched, and one that the agent lacks', async () => {
    agent.keys = [edwards];
    agent.touch = () => Promise.resolve(false);
    const id = add('root');
    const { reason, attended } = await reaches(id, 'login-refused');
    assert.match(reason, /^The hardware key ann@token did not sign/);
    assert.equal(attended, `root@[127.0.0.1]:${port()}`);
    fleet.remove(id);
    agent.keys = [];
    writeFileSync(host.at('id_ecdsa_sk.pub'), ecdsa.line);
    const without = await reaches(add('root', { identityFile: host.at('id_ecdsa_sk') }), 'login-refused');
    assert.match(without.reason, /is a hardware key.*"ssh-add \S+id_ecdsa_sk"/);
  });
});
