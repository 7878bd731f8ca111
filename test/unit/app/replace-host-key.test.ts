/** Replacing the key of a reinstalled host in the app's known_hosts. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { HostLogin } from '../../../electron/host/fleet/host-login.ts';
import { fingerprintOf, judgeKey, knownHostsLine, readKnownHosts } from '../../../electron/host/ssh/known-hosts.ts';
import { planKeyReplacement } from '../../../electron/host/ssh/replace-host-key.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-host-key-'));
after(() => rmSync(root, { recursive: true }));

const keyOf = (seed: number): Buffer =>
  Buffer.concat([Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0\x20', 'latin1'), Buffer.alloc(32, seed)]);
const OLD = keyOf(1);
const NEW = keyOf(2);
const OTHER = keyOf(3);
const HOST = '10.0.0.2';

/** A login that was shown the key NEW. `own` is the app's file, and `users` that of the user. */
async function refusedLogin(own: readonly string[], users: readonly string[] = [], route: string | null = null) {
  const folder = mkdtempSync(join(root, 'case-'));
  const file = join(folder, 'known_hosts');
  const usersFile = join(folder, 'users');
  if (own.length > 0) writeFileSync(file, own.join('\n'));
  writeFileSync(usersFile, users.join('\n'));
  const files = () => readKnownHosts([file, usersFile]);
  const verdict = await judgeKey(files(), HOST, NEW, route);
  assert.equal(verdict.kind, 'changed');
  const planned = await planKeyReplacement(files(), [HOST, ...(route === null ? [] : [route])], verdict.line, NEW);
  const login = new HostLogin(() => undefined);
  const shown = { server: HOST, keyType: 'ssh-ed25519', fingerprint: fingerprintOf(NEW), knownHostsLine: verdict.line };
  login.failed({ kind: 'changed-key', ...shown, ...planned }, { kind: 'connecting' });
  return {
    file,
    usersFile,
    knownKey: planned?.knownKey,
    replace: (key = NEW) => login.trustKey('changed', fingerprintOf(key), file),
    approve: () => login.trustKey('unknown', fingerprintOf(NEW), file),
    judge: async (key: Buffer, through = route) => (await judgeKey(files(), HOST, key, through)).kind,
  };
}

test('only the entries of that host are replaced, and the previous file is kept', async () => {
  const kept = [
    `# ${HOST} is in rack 2`,
    knownHostsLine('10.0.0.20', OTHER),
    `@revoked ${knownHostsLine(HOST, OTHER)}`,
  ];
  const before = [knownHostsLine(HOST, OLD), ...kept, knownHostsLine(`pve2,${HOST}`, OLD)];
  const { file, judge, knownKey, replace } = await refusedLogin(before);
  assert.equal(knownKey?.fingerprint, fingerprintOf(OLD));
  assert.equal(readFileSync(replace() ?? assert.fail('no backup'), 'utf8'), before.join('\n'));
  const lines = [...kept, knownHostsLine('pve2', OLD), knownHostsLine(HOST, NEW), ''];
  assert.deepEqual(readFileSync(file, 'utf8').split('\n'), lines);
  assert.deepEqual([await judge(NEW), await judge(OLD)], ['known', 'changed']);
});

test('a key that the user has not seen changes nothing, and neither does a revoked one', async () => {
  const changed = await refusedLogin([knownHostsLine(HOST, OLD)]);
  assert.throws(() => changed.replace(OTHER), /host key has changed/);
  assert.throws(changed.approve, /host key has changed/, 'the approval of a first key replaces none');
  assert.equal(await changed.judge(OLD), 'known');

  const revoked = await refusedLogin([], [knownHostsLine(HOST, OLD), `@revoked ${knownHostsLine(HOST, NEW)}`]);
  assert.equal(revoked.knownKey, undefined);
  assert.throws(() => revoked.replace());
  assert.equal(existsSync(revoked.file), false);
});

test('the user’s own known_hosts is not changed', async () => {
  const { judge, replace, usersFile } = await refusedLogin([], [knownHostsLine(HOST, OLD)]);
  assert.equal(replace(), null);
  assert.equal(readFileSync(usersFile, 'utf8'), knownHostsLine(HOST, OLD));
  assert.equal(await judge(NEW), 'known');
});

test('a key that was trusted behind one jump host is replaced on that route only', async () => {
  const route = `${HOST}/via/first.example.org`;
  const { judge, replace } = await refusedLogin([knownHostsLine(route, OLD), knownHostsLine(HOST, OTHER)], [], route);
  replace();
  assert.deepEqual([await judge(NEW), await judge(NEW, null), await judge(OTHER, null)], ['known', 'changed', 'known']);
});
