/** The output of a QDevice server as people paste it. The fixtures are the answers of two real CAs to one request of the cluster "two". */
import assert from 'node:assert/strict';
import { generateKeyPairSync, privateDecrypt, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatKeyAnswer, readAnswer } from '../../../agent/os/qdevice-answer.ts';
import { formatServerCommand } from '../../../agent/os/qdevice-host.ts';

const readFixture = (name: string): string[] =>
  readFileSync(new URL(`../../fixtures/qdevice/answer-${name}.txt`, import.meta.url), 'utf8').split(/(?=-----BEGIN)/);
const [certificate = '', authority = ''] = readFixture('a');
const [, otherAuthority = ''] = readFixture('b');
const publicKey = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
const COMMAND = formatServerCommand('corosync', 'two', 'MIIrequest');

const read = (text: string, clusterName = 'two', keys = ['', publicKey]) =>
  readAnswer(text, { engine: 'corosync', clusterName }, keys);
const errorOf = (result: ReturnType<typeof read>): string => (result.ok ? 'accepted' : result.error);

const COPIES: Readonly<Record<string, (text: string) => string>> = {
  'with the command and prompts': (text) => `\u001b[32mroot@nas\u001b[0m:~# ${COMMAND}\n${text}root@nas:~# `,
  'with CRLF': (text) => text.replaceAll('\n', '\r\n'),
  'wrapped, also in the markers': (text) => text.replace(/.{13}/g, '$&\n'),
  'on one line': (text) => text.replaceAll('\n', ' '),
  'quoted in a mail': (text) => text.replace(/^/gm, '> ').replaceAll('-----', '—–'),
  'from a pane of tmux': (text) => text.replaceAll('\n', '   │\n'),
  'as UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').toString(),
  'after an attempt that was cut off': (text) => `${text.slice(0, 300)}\n${text}`,
};

test('an answer does not depend on how it was copied', () => {
  const expected = read(certificate + authority);
  assert.ok(expected.ok);
  for (const [name, copy] of Object.entries(COPIES))
    assert.deepEqual(read(copy(certificate + authority)), expected, name);
  assert.deepEqual(read(otherAuthority + authority + certificate), expected);
});

test('a wrong answer is refused with its cause', () => {
  const empty = '-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n';
  const lines = certificate.split('\n');
  const errors: readonly (readonly [ReturnType<typeof read>, RegExp])[] = [
    [read(''), /contains no certificate/],
    [read(`${COMMAND}\nsh: corosync-qnetd-certutil: not found`), /contains no certificate/],
    [read(empty + authority), /empty certificate/],
    [read(authority), /no certificate for the cluster/],
    [read(lines.toSpliced(4, 1).join('\n') + authority), /incomplete or damaged/],
    [read(certificate), /CA that has signed the certificate is missing/],
    [read(certificate + otherAuthority), /CA that has signed the certificate is missing/],
    [read(certificate + authority, 'three'), /for the cluster two, not for three/],
    [read(certificate + authority, 'two', ['', '']), /no node of this cluster has made/],
  ];
  for (const [result, expected] of errors) assert.match(errorOf(result), expected);
});

test('only the node with the request can read the key of the bundled engine', () => {
  const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const own = pair.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
  const key = Buffer.alloc(32, 7);
  const text = formatKeyAnswer(key, own);
  const readKey = (pasted: string, keys: string[]) => readAnswer(pasted, { engine: 'totem', clusterName: 'two' }, keys);
  for (const [name, copy] of Object.entries(COPIES)) {
    const result = readKey(copy(text), [publicKey, own]);
    assert.ok(result.ok && result.value.kind === 'key', name);
    assert.deepEqual(privateDecrypt(pair.privateKey, Buffer.from(result.value.encrypted, 'base64')), key);
  }
  assert.match(errorOf(readKey(text, [publicKey])), /no node of this cluster has made/);
  assert.match(errorOf(readKey(text.slice(0, 200), [own])), /incomplete/);
  assert.match(errorOf(readKey(certificate, [own])), /contains no key/);
  assert.throws(() => formatKeyAnswer(key, own.slice(0, -9)), /copy the whole command/);
});
