/** Converts a file to encrypted knet, which is all that the default build of Corosync 3.2 runs. Corosync 3.1 reads the result alike. */
import { lookupTable } from '../lookup-table.ts';
import { err, ok, type Result } from '../result.ts';
import { storedEntries } from './cmap.ts';
import { transportOf } from './defaults.ts';
import { applyEdits, setValue } from './edits.ts';
import { encryptionOf } from './encryption.ts';
import { model } from './model.ts';
import { convertTransport, type Converted } from './rings-to-links.ts';
import type { Dialect } from './rules/report.ts';
import { parse, valueRange } from './syntax.ts';

/** The replacement for each setting that turns encryption off, or that knet lacks. */
const REPLACEMENTS: Readonly<Record<string, string>> = lookupTable({
  'totem.secauth off': 'on',
  'totem.crypto_cipher none': 'aes256',
  'totem.crypto_cipher 3des': 'aes256',
  'totem.crypto_hash none': 'sha256',
});

/** Also changes the lines that a later one overrides, because Corosync's parser checks every line. */
function turnOnEncryption(text: string): string {
  const edits = storedEntries(parse(text)).flatMap(({ entry, key }) => {
    const value = REPLACEMENTS[`${key} ${entry.value}`];
    return value === undefined ? [] : { ...valueRange(entry), text: value };
  });
  const replaced = applyEdits(text, edits);
  // The defaults depend on the release, so the file must set the cipher and the hash.
  const { cipher, hash } = encryptionOf(model(parse(replaced)).totem, 'corosync3');
  return cipher === 'none' || hash === 'none' ? setValue(replaced, 'totem', 'secauth', 'on') : replaced;
}

/**
 * Keeps every address, vote and comment. `from` is the program that reads the file now. A file that is on knet already gets only
 * the encryption, which Corosync loads without a restart.
 */
export function toEncryptedKnet(text: string, from: Dialect): Result<Converted, string> {
  const isKnet = transportOf({ dialect: from, document: parse(text) }) === 'knet';
  const moved = isKnet ? ok({ text, notes: [] }) : convertTransport(text, from);
  if (!moved.ok) return moved;
  const encrypted = turnOnEncryption(moved.value.text);
  if (encrypted === text) return err('the file already uses encrypted knet');
  const notes = encrypted === moved.value.text ? [] : ['Encryption is turned on.'];
  return ok({ text: encrypted, notes: [...moved.value.notes, ...notes] });
}
