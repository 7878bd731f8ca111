/**
 * Logins from the window of the packaged app to a real sshd. Electron has BoringSSL where Node has OpenSSL, so the tests of
 * node/ssh prove nothing about it. Each case has a server that accepts one key, and only the algorithm under test.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { asField } from '../../../electron/host/ssh/wire.ts';
import { byTestId } from '../../../electron/page-driver.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../packaged-app.ts';
import { freePort, isRoot, NOBODY, openDesktop, type AppWindow, type Desktop } from '../real-window.ts';

const PASSPHRASE = 'öffne dich';

interface Login {
  /** Options of ssh-keygen for the user's key, or a function that writes the key and its .pub file. */
  readonly key?: string | ((file: string) => void);
  readonly isLocked?: true;
  readonly hostKey?: string;
  /** A line of sshd_config, or several. */
  readonly server?: string;
}

const keygen = (file: string, options: string, passphrase = ''): void =>
  void execFileSync('ssh-keygen', ['-q', ...options.split(' '), '-N', passphrase, '-f', file]);

const RSA = '-t rsa -b 2048';

const KEYS: Readonly<Record<string, Login>> = {
  Ed25519: {},
  'Ed25519 with a passphrase': { isLocked: true },
  'RSA with SHA-512': { key: RSA, server: 'PubkeyAcceptedAlgorithms rsa-sha2-512' },
  'RSA with SHA-256 and a passphrase': { key: RSA, isLocked: true, server: 'PubkeyAcceptedAlgorithms rsa-sha2-256' },
  'ECDSA 256': { key: '-t ecdsa -b 256' },
  'ECDSA 384': { key: '-t ecdsa -b 384' },
  'ECDSA 521 with a passphrase, under AES-GCM': { key: '-t ecdsa -b 521 -Z aes256-gcm@openssh.com', isLocked: true },
  'RSA as PEM': { key: `${RSA} -m PEM` },
  'RSA as PEM with a passphrase': { key: `${RSA} -m PEM`, isLocked: true },
  'ECDSA as PEM with a passphrase': { key: '-t ecdsa -m PEM', isLocked: true },
  'RSA as PKCS #8': { key: `${RSA} -m PKCS8` },
  'ECDSA as PKCS #8 with a passphrase': { key: '-t ecdsa -m PKCS8', isLocked: true },
  'Ed25519 as PKCS #8, from OpenSSL': {
    key: (file) => {
      const { privateKey, publicKey } = generateKeyPairSync('ed25519');
      const point = Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url');
      writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
      const blob = Buffer.concat(['ssh-ed25519', point].map(asField));
      writeFileSync(`${file}.pub`, `ssh-ed25519 ${blob.toString('base64')}\n`);
    },
  },
  'Ed25519 with the line ends of Windows': {
    key: (file) => {
      keygen(file, '-t ed25519');
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll('\n', '\r\n'));
    },
  },
  'a certificate for ECDSA': {
    key: (file) => {
      keygen(file, '-t ecdsa');
      keygen(`${file}-ca`, '-t ed25519');
      execFileSync('ssh-keygen', ['-q', '-s', `${file}-ca`, '-I', 'test', '-n', userInfo().username, `${file}.pub`]);
      // The server's list of keys is this file, and it now names the authority alone.
      writeFileSync(`${file}.pub`, `cert-authority ${readFileSync(`${file}-ca.pub`, 'utf8')}`);
    },
  },
};

const only = (option: string, names: readonly string[], more: Login = {}): [string, Login][] =>
  names.map((name) => [`${option} ${name}`, { ...more, server: `${option} ${name}\n${more.server ?? ''}` }]);

const LOGINS: readonly [string, Login][] = [
  ...Object.entries(KEYS),
  ...only('HostKeyAlgorithms', ['rsa-sha2-512', 'rsa-sha2-256'], { hostKey: RSA }),
  ...only('HostKeyAlgorithms', ['ecdsa-sha2-nistp256'], { hostKey: '-t ecdsa' }),
  ...only('Ciphers', ['chacha20-poly1305@openssh.com', 'aes128-gcm@openssh.com', 'aes256-gcm@openssh.com']),
  ...only('Ciphers', ['aes128-ctr', 'aes192-ctr', 'aes256-ctr']),
  // The other ciphers have no separate MAC.
  ...only('MACs', ['hmac-sha2-512-etm@openssh.com', 'hmac-sha2-256', 'hmac-sha2-512'], {
    server: 'Ciphers aes256-ctr',
  }),
  ...only('KexAlgorithms', ['curve25519-sha256', 'ecdh-sha2-nistp256', 'ecdh-sha2-nistp384', 'ecdh-sha2-nistp521']),
  // The app must choose the last one: the others would hold it for two minutes.
  ...only('KexAlgorithms', [
    'diffie-hellman-group-exchange-sha256,diffie-hellman-group18-sha512,diffie-hellman-group14-sha256',
  ]),
];

/** The servers run this in place of the app's commands, which would read this machine. The app quotes it without the spaces. */
const FORCED = "printf '%300000s' 'the login has worked'";

describe('a login from the window', { skip: await whyNoPackagedApp() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-logins-'));
  let desktop: Desktop;
  let window: AppWindow;
  let server: ChildProcess | undefined;
  let count = 0;

  before(async () => {
    // sshd needs this folder when it runs as root. Debian's service would make it.
    if (isRoot) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
    desktop = await openDesktop(await buildPackagedApp(folder));
    window = await desktop.open('ringmaster://hosts');
  });
  afterEach(() => server?.kill());
  after(() => {
    desktop?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Starts a server, and adds it in the window's dialog. Resolves to the selector of its card. */
  const usedPorts = new Set<number>();

  async function addHost({ key = '-t ed25519', isLocked, hostKey = '-t ed25519', server: lines = '' }: Login) {
    const name = `host${++count}`;
    const file = join(folder, name);
    if (typeof key === 'string') keygen(file, key, isLocked ? PASSPHRASE : '');
    else key(file);
    if (isRoot) chownSync(file, NOBODY, NOBODY);
    keygen(`${file}-host`, hostKey);
    let port = await freePort();
    // The earlier hosts stay in the list, and the app refuses a second one with the same address and port.
    while (usedPorts.has(port)) port = await freePort();
    usedPorts.add(port);
    const settings = [
      `ListenAddress 127.0.0.1:${port}`,
      `HostKey ${file}-host`,
      `AuthorizedKeysFile ${file}.pub`,
      'PidFile none',
      'StrictModes no',
      'UsePAM no',
      'AuthenticationMethods publickey',
      `ForceCommand ${FORCED}`,
      lines,
    ];
    writeFileSync(`${file}.conf`, `${settings.join('\n')}\n`);
    server = spawn('/usr/sbin/sshd', ['-D', '-e', '-f', `${file}.conf`], { stdio: ['ignore', 'ignore', 'pipe'] });
    let log = '';
    server.stderr?.on('data', (text) => (log += String(text)));
    assert.ok(await until(() => log.includes('Server listening'), 30_000), log);
    await window.addHost({ address: '127.0.0.1', port, user: userInfo().username, key: file, name });
    return byTestId(`host-${name}`);
  }

  async function shows(card: string, words: RegExp): Promise<void> {
    const text = (): Promise<string> => window.evaluate(`document.querySelector('${card}')?.innerText ?? ''`);
    let last = '';
    // The window gives no answer while the app tests a prime or unlocks a key.
    await until(async () => words.test((last = await text().catch(() => last))), 120_000, 100);
    assert.match(last, words);
  }

  async function trust(card: string): Promise<void> {
    await shows(card, /Key not verified/);
    await window.click(`${card} .next .stack-2 > div > button`);
  }

  async function givePassphrase(card: string, passphrase: string): Promise<void> {
    await shows(card, /Passphrase needed/);
    await window.click(`${card} input[type="password"]`);
    await window.type(passphrase);
    await window.click(`${card} button[type="submit"]`);
  }

  for (const [title, login] of LOGINS) {
    test(title, async () => {
      const card = await addHost(login);
      await trust(card);
      if (login.isLocked) await givePassphrase(card, PASSPHRASE);
      await shows(card, /Output: the login has worked/);
    });
  }

  test('says so when the server has no algorithm in common with it', async () => {
    const card = await addHost({ server: 'KexAlgorithms sntrup761x25519-sha512@openssh.com' });
    await shows(card, /KexAlgorithms on .* allows none of the algorithms/);
  });
});
