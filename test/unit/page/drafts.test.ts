import assert from 'node:assert/strict';
import { test } from 'node:test';
import { draftKey, openDrafts } from '../../../renderer/shared/drafts/drafts.ts';
import { storageOf } from './browser-storage.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

const storage = (room?: number): Storage => storageOf({}, room);
const edit = { text: 'token: 5000', baseDigest: 'd1' };

test('a draft survives a restart and names its cluster and file', () => {
  const disk = storage();
  const key = draftKey('lab:a/b', 'nodes/pve1/config');
  assert.equal(openDrafts(disk, () => 5).save(key, edit), true);
  assert.deepEqual(openDrafts(disk, () => 6).list(), [
    { ...edit, key, cluster: 'lab:a/b', path: 'nodes/pve1/config', savedMs: 5 },
  ]);
});

test('a removed draft and one of last year do not come back', () => {
  const disk = storage();
  const drafts = openDrafts(disk, () => 0);
  drafts.save(draftKey('prod', 'a'), edit);
  drafts.save(draftKey('prod', 'b'), edit);
  drafts.remove(draftKey('prod', 'a'));
  assert.deepEqual(
    openDrafts(disk, () => DAY_MS)
      .list()
      .map(({ path }) => path),
    ['b'],
  );
  assert.deepEqual(openDrafts(disk, () => 365 * DAY_MS).list(), []);
});

test('a secret or too large draft is kept by the page only, and never as an older edition', () => {
  const disk = storage(200);
  const drafts = openDrafts(disk, () => 0);
  const key = draftKey('prod', 'notes');
  assert.equal(drafts.save(draftKey('prod', 'priv/authkey.key'), edit), false);
  assert.equal(disk.length, 0);
  drafts.save(key, edit);
  const large = { ...edit, text: 'x'.repeat(300) };
  assert.equal(drafts.save(key, large), false);
  assert.equal(drafts.load(key)?.text, large.text);
  assert.equal(drafts.hasUnstored(), true);
  assert.equal(openDrafts(disk, () => 0).load(key), null);
});

test('the draft of a newer version stays for that version', () => {
  const key = draftKey('lab', 'corosync.conf');
  const newer = JSON.stringify({ format: 2, words: 'token: 5000' });
  const disk = storageOf({ [`ringmaster.draft.${key}`]: newer });
  const drafts = openDrafts(disk, () => 5);
  assert.equal(drafts.load(key), null);
  assert.equal(drafts.save(key, edit), false);
  drafts.remove(key);
  assert.equal(disk.getItem(`ringmaster.draft.${key}`), newer);
});
