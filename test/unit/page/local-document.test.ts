/** The local corosync.conf as a state machine: its versions, its format, changes on disk, and its stored form. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { configVersionOf, setConfigVersion, withoutVersion } from '../../../agent/core/conf/index.ts';
import {
  createDocument,
  isModified,
  needsConfirmation,
  step,
  textToSave,
  type LocalDocument,
} from '../../../renderer/features/configuration/document/document-state.ts';
import {
  decodeFile,
  describeFormat,
  encodeFile,
} from '../../../renderer/features/configuration/document/file-format.ts';
import { documentOf, draftOf } from '../../../renderer/features/configuration/document/stored-document.ts';
import { draftKey, openDrafts } from '../../../renderer/shared/drafts/drafts.ts';
import { copiedText } from '../../../renderer/shared/editor/copied-text.ts';
import { storageOf } from './browser-storage.ts';

const PCS = 'totem {\n  version: 2\n  token: 1000\n}\n';
const conf = (token: number, version = 1): string => setConfigVersion(PCS.replace('1000', String(token)), version);
const file = { handle: 'h', name: 'corosync.conf', path: '/home/ann/corosync.conf' };

const open = (text: string): LocalDocument => createDocument('id', { name: file.name, file, digest: text, text });
const type = (document: LocalDocument, text: string): LocalDocument => step(document, { kind: 'typed', text });
const findOnDisk = (document: LocalDocument, bytes: string): LocalDocument =>
  step(document, { kind: 'disk-read', outcome: { kind: 'found', bytes, digest: bytes } });
function save(document: LocalDocument): LocalDocument {
  const written = { text: textToSave(document), format: document.format };
  return step(document, { kind: 'saved', typed: document.text, written, to: { file, digest: written.text } });
}

test('a discard can be undone, with the notice of a change on disk, until the next edit or save', async () => {
  const action = fc.tuple(fc.constantFrom('type', 'save', 'disk'), fc.nat(3));
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 6 }), (actions) => {
      const act = { type, disk: findOnDisk, save };
      const earlier = actions.reduce((document, [kind, token]) => act[kind](document, conf(token)), open(conf(0)));
      const edited = type(earlier, conf(9000));
      const discarded = step(edited, { kind: 'discarded' });
      const undo = (document: LocalDocument): LocalDocument => step(document, { kind: 'discard-undone' });
      assert.notEqual(discarded.text, edited.text);
      assert.deepEqual(undo(discarded), { ...edited, highestVersion: discarded.highestVersion });
      assert.equal(undo(type(discarded, conf(8000))).text, conf(8000));
      assert.doesNotMatch(undo(save(discarded)).text + JSON.stringify(draftOf(discarded)), /9000/);
    }),
    { seed: 1 },
  );
});

describe('config_version', () => {
  test('rises with each saved change, also after Undo, and stays without a change', () => {
    const first = save(type(open(conf(1000)), conf(2000)));
    assert.deepEqual([first.text, isModified(first)], [conf(2000, 2), false]);
    assert.equal(save(first).text, conf(2000, 2));
    assert.equal(save(type(first, conf(3000, 2))).text, conf(3000, 3));
    assert.equal(save(type(first, conf(1000))).text, conf(1000, 3));
  });

  test('is never the same for two different saved files, whatever is typed or changed on disk', async () => {
    const action = fc.tuple(fc.constantFrom('type', 'save', 'disk', 'discard'), fc.nat(2), fc.nat(5));
    await fc.assert(
      fc.property(fc.array(action, { maxLength: 12 }), (actions) => {
        let document = open(conf(0));
        let onDisk = conf(0);
        let highest = 1;
        for (const [kind, token, version] of actions) {
          if (kind === 'type') document = type(document, conf(token, version));
          else if (kind === 'discard') document = step(document, { kind: 'discarded' });
          else if (kind === 'disk') document = findOnDisk(document, (onDisk = conf(token, version)));
          else {
            const before = document.saved.text;
            // Lowering nothing but the number is a correction, which has its own test.
            const isLower = (configVersionOf(document.text) ?? 0) < (configVersionOf(before) ?? 0);
            if (isLower && withoutVersion(document.text) === withoutVersion(before)) continue;
            document = save(document);
            const saved = configVersionOf(document.text) ?? 0;
            if (withoutVersion(document.text) !== withoutVersion(before)) assert.ok(saved > highest);
            if (document.text !== onDisk) assert.ok(saved > (configVersionOf(onDisk) ?? 0));
            onDisk = document.text;
            highest = Math.max(highest, saved);
          }
        }
      }),
    );
  });

  test('keeps a higher typed number, and exceeds that of a replaced file', () => {
    assert.equal(textToSave(type(open(conf(1000)), conf(2000, 40))), conf(2000, 40));
    assert.equal(textToSave(open(conf(1000)), conf(2000, 9)), conf(1000, 10));
  });

  test('is added to a file without one only for a target that needs it', () => {
    const edited = type(open(PCS), PCS.replace('1000', '2000'));
    assert.equal(textToSave(edited, conf(1000, 9)), edited.text);
    assert.equal(textToSave(step(edited, { kind: 'target-chosen', target: 'proxmox' })), conf(2000));
    assert.equal(textToSave(type(open(conf(1000, 4)), PCS)), conf(1000, 5));
  });

  test('is not forced into a half-typed file, and stays 1 until a new file is saved', () => {
    for (const text of ['', 'totem {\n', 'nodelist {\n}\n'])
      assert.equal(textToSave(type(open(conf(1000)), text)), text);
    const made = createDocument('id', { name: file.name, text: conf(1000), onlyCopy: 'new' });
    assert.ok(isModified(made));
    assert.equal(save(type(made, conf(2000))).text, conf(2000));
  });

  test('is copied as it is shown', () => {
    const copy = (text: string, from: number, to: number): string =>
      copiedText(text, setConfigVersion(text, 10), { from, to });
    const nine = conf(1000, 9);
    const line = nine.indexOf('  config_version');
    assert.equal(copy(nine, 0, nine.length), conf(1000, 10));
    assert.equal(copy(nine, line, nine.indexOf('}')), '  config_version: 10\n');
    assert.equal(copy(nine, 0, line + 5), nine.slice(0, line + 5));
    assert.equal(copy(nine, nine.length - 2, nine.length), '}\n');
    assert.equal(copy(PCS, 0, PCS.length), conf(1000, 10));
    assert.equal(copy(PCS, PCS.indexOf('  token'), PCS.indexOf('}')), '  token: 1000\n');
  });
});

test('text that is typed during a save stays, and is unsaved', () => {
  const written = { ...open('').saved, text: conf(2000, 2) };
  const typing = type(open(conf(1000)), conf(2001));
  const after = step(typing, { kind: 'saved', typed: conf(2000), written, to: { file, digest: 'd' } });
  assert.deepEqual([after.text, isModified(after), textToSave(after)], [conf(2001), true, conf(2001, 3)]);
});

test('the baseline outlives a save until it is reset', () => {
  const saved = save(type(open(conf(1000)), conf(2000)));
  assert.deepEqual([saved.baseline, step(saved, { kind: 'baseline-reset' }).baseline], [conf(1000), conf(2000, 2)]);
});

test('a mistyped config_version can be lowered again', () => {
  const mistyped = save(type(open(conf(1000, 4)), conf(2000, 500)));
  assert.equal(textToSave(type(mistyped, conf(2000, 5))), conf(2000, 5));
});

test('a download counts as saved, but closing still asks', () => {
  const pasted = type(createDocument('id', { name: file.name, text: conf(1000) }), conf(2000));
  const written = { text: textToSave(pasted), format: pasted.format };
  const after = step(pasted, { kind: 'saved', typed: pasted.text, written, to: null });
  assert.deepEqual([isModified(after), needsConfirmation(after)], [false, true]);
});

describe('a change on disk', () => {
  test('reloads a document without edits, and never one with edits', () => {
    assert.equal(findOnDisk(open(conf(1000)), conf(5000, 7)).text, conf(5000, 7));
    const edited = findOnDisk(type(open(conf(1000)), conf(2000)), conf(5000, 7));
    assert.deepEqual(
      [edited.text, edited.diskChange?.kind, textToSave(edited)],
      [conf(2000), 'changed', conf(2000, 8)],
    );
    assert.equal(step(edited, { kind: 'discarded' }).text, conf(5000, 7));
    assert.equal(findOnDisk(edited, conf(1000)).diskChange, null);
  });

  test('makes the text unsaved when the file is deleted or no longer text', () => {
    const deleted = step(open(conf(1000)), { kind: 'disk-read', outcome: { kind: 'missing' } });
    for (const document of [deleted, findOnDisk(open(conf(1000)), '\x7fELF\0\0')])
      assert.deepEqual([document.text, isModified(document)], [conf(1000), true]);
  });
});

describe('the format', () => {
  function resave(bytes: string, addition = ''): string {
    const decoded = decodeFile(bytes);
    assert.ok(decoded.ok);
    const encoded = encodeFile({ ...decoded.value, text: decoded.value.text + addition });
    return encoded.ok ? encoded.value : encoded.error;
  }

  test('keeps CRLF and bytes that are not UTF-8, and removes a BOM', () => {
    assert.equal(resave('# M\xfcller \x80\r\na\r\n', 'b\n'), '# M\xfcller \x80\r\na\r\nb\r\n');
    assert.equal(resave('# M\xc3\xbcller\n', '€'), '# M\xc3\xbcller\n\xe2\x82\xac');
    assert.equal(resave('\xef\xbb\xbf# \xfc\r\na\n'), '# \xfc\na\n');
    assert.match(resave('# \xfc\n', '€'), /cannot represent "€" \(line 2\)/);
  });

  test('changes no byte without a notice', async () => {
    const piece = fc.constantFrom('ab', '\n', '\r\n', '\r', '\xef\xbb\xbf', '\xc3\xbc', '\xfc', '\xf0\x9f\x98\x80');
    await fc.assert(
      fc.property(fc.array(piece), (pieces) => {
        const bytes = pieces.join('');
        const decoded = decodeFile(bytes);
        assert.ok(decoded.ok);
        if (resave(bytes) !== bytes) assert.match(describeFormat(decoded.value.format), /Saving (removes|converts)/);
      }),
    );
  });
});

describe('the stored document', () => {
  test('comes back with its file, its format and its highest version', () => {
    const storage = storageOf();
    const document = type(
      save(type(findOnDisk(open(PCS), conf(1000, 6).replaceAll('\n', '\r\n')), conf(2000))),
      conf(1),
    );
    openDrafts(storage, Date.now).save(draftKey('', document.name), draftOf(document));
    assert.deepEqual(openDrafts(storage, Date.now).list().map(documentOf), [document]);
  });

  test('of release 0.2.0 keeps its file and its edit, and is compared with the saved text', () => {
    const fixture = new URL('../../fixtures/formats/50290cc0/local-file.json', import.meta.url);
    const stored = JSON.parse(readFileSync(fixture, 'utf8')) as Record<string, string>;
    const [document] = openDrafts(storageOf(stored), () => 1_798_700_000_000)
      .list()
      .map(documentOf);
    assert.ok(document !== undefined);
    assert.deepEqual([document.name, document.file?.handle, isModified(document)], ['prod.conf', 'h', true]);
    assert.equal(document.baseline, document.saved.text);
  });

  test('of release d93dd647 opens with its edit', () => {
    // Written by renderer/shared/drafts/drafts.ts of that release, with the arguments that its editor passes.
    const fixture = new URL('../../fixtures/formats/d93dd647/local-file.json', import.meta.url);
    const stored = JSON.parse(readFileSync(fixture, 'utf8')) as Record<string, string>;
    const [document] = openDrafts(storageOf(stored), () => 1_798_700_000_000)
      .list()
      .map(documentOf);
    assert.ok(document !== undefined);
    assert.deepEqual([document.name, document.file, isModified(document)], ['prod.conf', null, true]);
    assert.match(textToSave(document), /token: 5000\n {2}config_version: 5\n/);
  });
});
