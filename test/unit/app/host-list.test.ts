/** The list of hosts that the user keeps. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import ssh2 from 'ssh2';
import { HostApp } from '../../../electron/host/app.ts';
import type { HostAddress, SecretQuestion } from '../../../electron/host/api.ts';
import { shownName, withoutDefaultName } from '../../../electron/host/fleet/host-names.ts';
import { newKeyPair } from '../../../electron/lab/keys.ts';
import { serveNode } from '../../../electron/lab/process/ssh-server.ts';
import { splitAddress } from '../../../renderer/features/hosts/host-form.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-hosts-'));
const start = (): HostApp =>
  new HostApp({
    settingsDirectory: home,
    knownHostsFile: join(home, 'known_hosts'),
    lab: null,
    bundleDirectory: home,
    shell: 'browser',
  });
const entry = (name: string, last: number): HostAddress => ({
  name,
  address: `127.0.79.${last}`,
  port: 9,
  user: 'root',
  identityFile: null,
});
let app = start();
const listed = (): string[] => app.snapshot().hosts.map(({ host }) => `${host.name} ${host.address}`);
after(() => {
  app.close();
  rmSync(home, { recursive: true, force: true });
});

test('a host whose address changes keeps its id and its place, also after a restart', async () => {
  const { id } = await app.api.addHost(entry('a', 1));
  await app.api.addHost(entry('b', 2));
  await app.api.changeHost(id, { ...entry('a', 3), jump: 'gate' });
  assert.deepEqual(listed(), ['a 127.0.79.3', 'b 127.0.79.2']);
  await assert.rejects(app.api.changeHost(id, entry('a', 2)), /already in the list as b/);
  app.close();
  app = start();
  assert.deepEqual(listed(), ['a 127.0.79.3', 'b 127.0.79.2']);
  assert.equal(app.snapshot().hosts[0]?.id, id);
  assert.equal(app.snapshot().hosts[0]?.host.jump, 'gate');
});

test('a host goes by the name of its node, unless the user typed another', () => {
  const unnamed = withoutDefaultName({ ...entry('', 1), name: '127.0.79.1' });
  assert.equal(shownName(unnamed, null), '127.0.79.1');
  assert.equal(shownName(unnamed, 'pve1'), 'pve1');
  assert.equal(shownName(entry('Rack 3', 1), 'pve1'), 'Rack 3 (pve1)');
  assert.equal(shownName(entry('pve1', 1), 'pve1.example.org'), 'pve1');
});

test('an account that is typed before the address leaves the port that was entered', () => {
  assert.deepEqual(splitAddress('admin@10.0.0.5'), { user: 'admin', address: '10.0.0.5' });
  assert.deepEqual(splitAddress('admin@[fe80::1]:2222'), { user: 'admin', address: 'fe80::1', port: '2222' });
  for (const typed of ['root@db-1:2222', 'ssh://root@db-1:2222', 'ssh -p 2222 root@db-1', 'ssh root@db-1 -p2222'])
    assert.deepEqual(splitAddress(typed), { user: 'root', address: 'db-1', port: '2222' }, typed);
  assert.deepEqual(splitAddress('db-1:2222'), { address: 'db-1', port: '2222' });
  assert.deepEqual(splitAddress('root@fd00::22'), { user: 'root', address: 'fd00::22' });
  for (const plain of ['10.0.0.5', 'fd00::22', '1:2:3:4:5:6:7:8', 'db:'])
    assert.equal(splitAddress(plain), null, plain);
});

/** ssh2 makes one key in 128 wrong (electron/lab/keys.ts), so this tries until a key signs. */
function lockedKeyPair(passphrase: string): { readonly public: string; readonly private: string } {
  for (const data = Buffer.from('proof'); ;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519', { passphrase, cipher: 'aes256-ctr', rounds: 1 });
    const own = ssh2.utils.parseKey(pair.private, passphrase);
    const open = ssh2.utils.parseKey(pair.public);
    if (!(own instanceof Error) && !(open instanceof Error) && open.verify(data, own.sign(data)) === true) return pair;
  }
}

test('the passphrase of a key is asked for once, although several hosts need it', async () => {
  const locked = lockedKeyPair('open sesame');
  const identityFile = join(home, 'locked');
  writeFileSync(identityFile, locked.private, { mode: 0o600 });
  const server = newKeyPair('host');
  const env = { ...process.env, RINGMASTER_ROOT: home };
  const address = '127.0.79.20';
  const port = 24_570;
  writeFileSync(join(home, 'known_hosts'), `[${address}]:${port} ${server.public}\n`);
  const stop = await serveNode({
    address,
    port,
    hostKey: server.private,
    authorizedKey: locked.public,
    env,
    cwd: home,
  });
  const ids: string[] = [];
  for (const user of ['one', 'two']) {
    ids.push((await app.api.addHost({ name: user, address, port, user, identityFile })).id);
  }
  const states = (): string[] =>
    app.snapshot().hosts.flatMap(({ id, connection }) => (ids.includes(id) ? [connection.kind] : []));
  const until = async (kind: string): Promise<void> => {
    while (!states().every((state) => state === kind)) await sleep(20);
  };
  await until('needs-credentials');
  const question: SecretQuestion = { kind: 'passphrase', target: identityFile };
  await app.api.giveSecret(ids[0] ?? '', question, 'open sesame', false);
  await until('connected');
  stop();
});
