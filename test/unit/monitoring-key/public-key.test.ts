/** The public key for monitoring, as people paste it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import ssh2 from 'ssh2';
import { readPublicKey } from '../../../electron/host/monitoring-key/public-key.ts';

const pair = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 });
const line = pair.public.trim();

function readText(given: string): string {
  const key = readPublicKey(given);
  return key.ok ? key.value.text : key.error;
}

test('a comment, blanks and line ends never reach the authorized keys', () => {
  for (const given of [`${line}\r\n`, `\ufeff${line}`, `  ${line} nagios@mon\n\n`, `${line} '"; $(reboot)`])
    assert.equal(readText(given), line);
});

test('a private key is refused, and is not repeated', () => {
  assert.match(readText(pair.private), /^This is a private key[^=]*$/);
});

test('several keys, a line with options, and other text are refused', () => {
  assert.equal(readText(`${line}\n${line}\n`), 'Enter one key at a time.');
  for (const given of [`command="sh" ${line}`, '', 'ssh-ed25519 AAAA', 'SHA256:abc'])
    assert.match(readText(given), /^This is not a public SSH key/, given);
});
