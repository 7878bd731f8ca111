/** Tests how an open file is passed through a socket of this node, as one pmxcfs passes its mount to the next. */
import assert from 'node:assert/strict';
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { DescriptorInbox, passDescriptor } from '../../../agent/os/passed-descriptor.ts';

test(
  'an open file reaches whoever has an inbox, even when its sender has closed it',
  { skip: process.platform !== 'linux' },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-passed-'));
    try {
      const path = join(folder, 'inbox');
      const file = join(folder, 'file');
      writeFileSync(file, 'contents');
      const sent = openSync(file, 'r');
      assert.equal(passDescriptor(sent, path), false, 'there is no inbox yet');
      const inbox = new DescriptorInbox(path);
      assert.equal(inbox.take(), null);
      assert.equal(passDescriptor(sent, path), true);
      closeSync(sent);
      const received = inbox.take() ?? assert.fail('nothing was received');
      const text = Buffer.alloc(8);
      readSync(received, text);
      assert.equal(text.toString(), 'contents');
      closeSync(received);
      inbox.close();
      assert.equal(passDescriptor(0, path), false, 'the inbox is closed');
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
