import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  fingerprintOf,
  hostLabel,
  judgeKey,
  keyTypeOf,
  MAX_KNOWN_HOSTS_SIZE,
  knownHostsLine,
  parseKnownHosts,
  recordedTypes,
} from '../../../electron/host/ssh/known-hosts.ts';
import { openSession } from '../../../electron/host/ssh/log-in.ts';
import { forAnyShell } from '../../../agent/os/sudo.ts';
import { quote } from '../../../agent/core/shell-word.ts';

function keyBlob(type: string, body: Buffer = randomBytes(32)): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(type.length);
  return Buffer.concat([length, Buffer.from(type), body]);
}
const ed = keyBlob('ssh-ed25519');
const other = keyBlob('ssh-ed25519');
const rsa = keyBlob('ssh-rsa');
const line = (patterns: string, key: Buffer): string => `${patterns} ${keyTypeOf(key)} ${key.toString('base64')}`;
const judge = async (text: string, label: string, key: Buffer): Promise<string> =>
  (await judgeKey([parseKnownHosts(text, 'kh')], label, key)).kind;

function hashed(label: string): string {
  const salt = randomBytes(20);
  return `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(label).digest('base64')}`;
}

describe('known_hosts', () => {
  test('port 22 has no label of its own, other ports stand in brackets', () => {
    assert.equal(hostLabel('PVE1.example', 22), 'pve1.example');
    assert.equal(hostLabel('10.0.0.1', 2222), '[10.0.0.1]:2222');
  });
  test('a recorded key is known, for every name on its line', async () => {
    const text = line('pve1,10.0.0.1', ed);
    assert.equal(await judge(text, 'pve1', ed), 'known');
    assert.equal(await judge(text, '10.0.0.1', ed), 'known');
    assert.equal(await judge(text, 'pve2', ed), 'unknown');
  });
  test('on another port a record of the address alone counts as for ssh, if it has the same key', async () => {
    assert.equal(await judge(line('10.0.0.1', ed), '[10.0.0.1]:2222', ed), 'known');
    assert.equal(await judge(line('10.0.0.1', ed), '[10.0.0.1]:2222', other), 'unknown');
    assert.equal(await judge(`@revoked ${line('10.0.0.1', ed)}`, '[10.0.0.1]:2222', ed), 'changed');
    const both = `${line('10.0.0.1', ed)}\n${line('[10.0.0.1]:2222', other)}`;
    assert.equal(await judge(both, '[10.0.0.1]:2222', ed), 'changed');
    assert.equal(await judge(line('[10.0.0.1]:2222', ed), '[10.0.0.1]:2222', ed), 'known');
  });
  test('hashed names are matched, with and without port', async () => {
    assert.equal(await judge(line(hashed('pve1'), ed), 'pve1', ed), 'known');
    assert.equal(await judge(line(hashed('[pve1]:2222'), ed), '[pve1]:2222', ed), 'known');
    assert.equal(await judge(line(hashed('pve1'), ed), 'pve2', ed), 'unknown');
    assert.equal(await judge(line(hashed('pve1'), ed), 'pve1', other), 'changed');
  });
  test('another key of the same type is a changed key, and its line is named', async () => {
    const verdict = await judgeKey([parseKnownHosts(`# mine\n${line('pve1', ed)}\n`, 'kh')], 'pve1', other);
    assert.deepEqual(verdict, { kind: 'changed', line: 'kh:2' });
  });
  test('a key of a type that is not on record, for a host that is, counts as changed', async () => {
    assert.equal(await judge(line('pve1', rsa), 'pve1', ed), 'changed');
    assert.deepEqual(recordedTypes([parseKnownHosts(line('pve1', rsa), 'kh')], 'pve1'), ['ssh-rsa']);
  });
  test('a revoked key is never accepted, also when another line has it', async () => {
    const text = `${line('pve1', ed)}\n@revoked ${line('*', ed)}`;
    assert.equal(await judge(text, 'pve1', ed), 'changed');
  });
  test('wildcards match and a negated name takes its line away', async () => {
    assert.equal(await judge(line('*.example', ed), 'a.example', ed), 'known');
    assert.equal(await judge(line('pve?', ed), 'pve12', ed), 'unknown');
    assert.equal(await judge(line('*.example,!b.example', ed), 'b.example', ed), 'unknown');
    assert.equal(await judge(line('pve.1', ed), 'pvex1', ed), 'unknown');
  });
  test('certificate authorities and damaged lines are passed over', async () => {
    const text = `@cert-authority ${line('*', ed)}\npve1 ssh-ed25519\npve1 ssh-rsa ${ed.toString('base64')}\npve1`;
    assert.equal(await judge(text, 'pve1', ed), 'unknown');
  });
  test('a long file with hashed names is searched without holding up the app', async () => {
    const lines = Array.from({ length: 2000 }, (_, index) => line(hashed(`host${index}`), keyBlob('ssh-ed25519')));
    const file = [parseKnownHosts([...lines, line(hashed('pve1'), rsa), line(hashed('pve1'), ed)].join('\n'), 'kh')];
    let turns = 0;
    const count = setInterval(() => (turns += 1), 1);
    assert.equal((await judgeKey(file, 'pve1', ed)).kind, 'known');
    assert.deepEqual(await judgeKey(file, 'pve1', other), { kind: 'changed', line: 'kh:2002' });
    assert.equal((await judgeKey(file, 'pve2', other)).kind, 'unknown');
    clearInterval(count);
    assert.ok(turns > 2);
    assert.deepEqual(recordedTypes(file, 'pve1'), ['ssh-rsa', 'ssh-ed25519']);
  });
  test('the app can read the line that it writes', async () => {
    await fc.assert(
      fc.property(
        fc.ipV4(),
        fc.integer({ min: 1, max: 65535 }),
        fc.uint8Array({ minLength: 8 }),
        async (ip, port, body) => {
          const key = keyBlob('ssh-ed25519', Buffer.from(body));
          const label = hostLabel(ip, port);
          return (await judge(knownHostsLine(label, key), label, key)) === 'known';
        },
      ),
    );
  });
  test('no text makes the reader throw', async () => {
    await fc.assert(fc.property(fc.string(), async (text) => (await judge(text, 'pve1', ed)) === 'unknown'));
  });
  test('fingerprints look as ssh-keygen prints them', () => {
    assert.match(fingerprintOf(ed), /^SHA256:[A-Za-z0-9+/]{43}$/);
  });
});

test('a known_hosts beyond the limit is refused with the way out, before any connection', async () => {
  const folder = mkdtempSync(join(tmpdir(), "ringmaster's-known-hosts-"));
  const file = join(folder, 'known_hosts');
  writeFileSync(file, '');
  truncateSync(file, MAX_KNOWN_HOSTS_SIZE + 1);
  const options = { knownHostsFiles: [file], timeoutMs: 1_000, userConfig: '', agent: null };
  const target = { address: '127.0.0.1', port: 1, user: 'ann', identityFile: null };
  const opened = await openSession(target, options);
  rmSync(folder, { recursive: true });
  assert.ok(!opened.ok && opened.error.kind === 'unreachable');
  assert.ok(opened.error.reason.endsWith(`ssh-keygen -R HOST -f ${quote(file)}`), opened.error.reason);
});

test('a script survives every shell', async () => {
  const run = (script: string): string => execFileSync('sh', ['-c', forAnyShell(script)], { encoding: 'utf8' });
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const printable = text.replaceAll('\0', '');
      return run(`printf %s ${quote(printable)}`) === printable.toWellFormed();
    }),
    { numRuns: 50 },
  );
  // The C shells interpret these characters even within quotation marks.
  assert.doesNotMatch(forAnyShell("echo 'a!\nb\\\\c'"), /[!\n]|\\\\/);
});

test('a quoted word survives the shell', () => {
  assert.equal(quote('plain-1.0'), 'plain-1.0');
  assert.equal(quote("it's $HOME"), `'it'\\''s $HOME'`);
  assert.equal(quote(''), "''");
});

test('a key that was recorded for one route counts on no other', async () => {
  const route = '10.0.0.2/via/[first.example.org]:2222';
  const files = [parseKnownHosts(`${line('10.0.0.2', ed)}\n${line(route, other)}\n`, 'kh')];
  const judged = async (via: string | null): Promise<string> => (await judgeKey(files, '10.0.0.2', other, via)).kind;
  assert.deepEqual(await Promise.all([route, '10.0.0.2/via/elsewhere', null].map(judged)), [
    'known',
    'changed',
    'changed',
  ]);
});
