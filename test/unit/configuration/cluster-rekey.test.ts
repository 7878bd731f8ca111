/** The keys of a node while the cluster gets a new one. The whole rollout is in test/sim/rollout. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { digestOfKey, keyDisk } from '../../../agent/node/key-files.ts';
import { keyStep } from '../../../agent/changes/replace-key/key-part.ts';
import { readKeys } from '../../../agent/engine/bundled/cipher.ts';

describe('a node outside of any rollout', () => {
  const accepts = { sealing: 'old', accepted: 'new', previous: null };
  const seals = { sealing: 'new', accepted: null, previous: 'old' };

  test('encrypts with the key that it accepts as soon as another node does', () => {
    assert.equal(
      keyStep(accepts, [
        ['new', 'old'],
        ['old', 'new'],
      ]),
      'seal',
    );
  });
  test('forgets the key that it accepts once all others encrypt with the old one', () => {
    assert.equal(keyStep(accepts, [['old'], ['old', 'new']]), 'forget-accepted');
  });
  test('keeps the previous key as long as a node may encrypt with it', () => {
    assert.equal(keyStep(seals, [['new'], ['old', 'new']]), null);
    assert.equal(keyStep(seals, [['new'], ['new', 'old']]), 'forget-previous');
  });
});

describe('the key files', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-keys-'));
  after(() => rmSync(folder, { recursive: true, force: true }));
  const authkey = join(folder, 'authkey');
  const key = (byte: number): Buffer => Buffer.alloc(256, byte);
  const keys = (): string[] => {
    const read = readKeys({ authkey });
    assert.ok(read.ok);
    return [read.value.sealing, ...read.value.accepted].map((one) => String(one[0]));
  };

  test('hold the next key beside the present one, then the previous one, then one only; all with mode 0400', () => {
    writeFileSync(authkey, key(1), { mode: 0o400 });
    const disk = keyDisk({ authkey });
    assert.deepEqual(keys(), ['1']);
    disk.accept(key(2).toString('base64'));
    assert.deepEqual(keys(), ['1', '2']);
    disk.seal();
    assert.deepEqual(keys(), ['2', '1']);
    disk.seal();
    assert.deepEqual(keys(), ['2', '1'], 'the same step twice keeps the previous key');
    for (const name of readdirSync(folder)) assert.equal(statSync(join(folder, name)).mode & 0o777, 0o400, name);
    assert.deepEqual(disk.read(), {
      sealing: digestOfKey(key(2).toString('base64')),
      accepted: null,
      previous: digestOfKey(key(1).toString('base64')),
    });
    disk.forget('previous');
    assert.deepEqual(keys(), ['2']);
    assert.deepEqual(readdirSync(folder), ['authkey']);
  });

  test('that are missing, too short or too long are refused in a sentence', () => {
    const refused = (bytes: number | null): string => {
      rmSync(authkey, { force: true });
      if (bytes !== null) writeFileSync(authkey, Buffer.alloc(bytes), { mode: 0o400 });
      const read = readKeys({ authkey });
      return read.ok ? 'taken' : read.error;
    };
    assert.match(refused(null), /authkey is missing, but crypto_cipher or secauth requires it/);
    assert.match(refused(127), /has 1016 bits, but a cluster key needs at least 1024/);
    assert.equal(refused(128), 'taken');
    assert.equal(refused(4096), 'taken');
    assert.match(refused(4097), /at most 4096/);
    assert.ok(existsSync(authkey) && readFileSync(authkey).length === 4097);
  });
});
