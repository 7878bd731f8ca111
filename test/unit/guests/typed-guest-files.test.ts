/**
 * Tests files of guests that people have typed: with an editor of Windows, with a byte order mark, or without a last newline.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { changeGuest, readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStartup } from '../../../agent/core/guests/conf/startup.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';

const WAYS: Readonly<Record<string, (text: string) => string>> = {
  'line ends of Windows': (text) => text.replaceAll('\n', '\r\n'),
  'a byte order mark': (text) => `\uFEFF${text}`,
  'no last newline': (text) => text.trimEnd(),
  'spaces at the end of lines': (text) => text.replaceAll('\n', '  \n'),
};

const FILE = `#the web server
onboot: 1
startup: order=1,up=30
scsi0: local:100/vm-100-disk-0.qcow2,size=32G
memory: 2048

[before]
memory: 1024
`;
const STORAGE = 'dir: fast\n\tpath /srv/fast\n\tcontent images\n';

for (const [way, typed] of Object.entries(WAYS))
  void describe(way, () => {
    void test('is read like any other file', () => {
      const { options, snapshots } = readGuest(typed(FILE));
      assert.deepEqual([options, snapshots], [readGuest(FILE).options, readGuest(FILE).snapshots]);
      assert.deepEqual(readStorages(typed(STORAGE)), readStorages(STORAGE));
    });

    void test('loses nothing when an option changes', () => {
      const changed = changeGuest(typed(FILE), new Map([['memory', '4096']]));
      const expected = new Map([...readGuest(FILE).options, ['memory', '4096']]);
      assert.deepEqual(readGuest(changed).options, expected);
      assert.deepEqual(readGuest(changed).snapshots, ['before']);
    });
  });

void test('a description comes back as it was written', async () => {
  // Leave out texts that end in blank lines, because these are not kept.
  const text = fc.string({ unit: 'grapheme', minLength: 1 }).filter((one) => one === one.trimEnd() && !/\r/.test(one));
  await fc.assert(
    fc.property(text, (description) => {
      assert.equal(readGuest(changeGuest(FILE, new Map([['description', description]]))).description, description);
    }),
  );
});

void test('startup is read with spaces, and refused with a sentence', () => {
  assert.deepEqual(readStartup('order=2, up=30'), { ok: true, value: { order: 2, up: 30, down: null } });
  assert.deepEqual(readStartup('2'), { ok: true, value: { order: 2, up: 0, down: null } });
  assert.equal(readStartup('first').ok, false);
});
