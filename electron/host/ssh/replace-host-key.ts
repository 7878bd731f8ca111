/** Replaces the key of one server in the app's own known_hosts, after the user has verified the new one. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileStamp, readFileOrNull, replaceFile, writeNewFile } from '../../../agent/os/durable-file.ts';
import type { KnownKey } from '../api.ts';
import { oneAtATime, saving } from '../saving.ts';
import { fingerprintOf, knownHostsLine, recordsOf, type KnownHostsFile } from './known-hosts.ts';

export interface KeyReplacement {
  /** The name of the server in known_hosts. */
  readonly hostEntry: string;
  /** Its new line. */
  readonly line: string;
}

/**
 * Finds the record at `where`, which conflicts with `key`. Null when there is none, as for a revoked key, which is never replaced.
 * `hostEntries`: the names under which the server is searched. The new key gets the same name, so one that was trusted on one route stays so.
 */
export async function planKeyReplacement(
  files: readonly KnownHostsFile[],
  hostEntries: readonly string[],
  where: string,
  key: Buffer,
): Promise<{ readonly knownKey: KnownKey; readonly replacement: KeyReplacement } | null> {
  for (const hostEntry of hostEntries) {
    const old = (await recordsOf(files, hostEntry)).find((record) => record.where === where && !record.revoked);
    if (old === undefined) continue;
    const knownKey = { keyType: old.keyType, fingerprint: fingerprintOf(Buffer.from(old.key, 'base64')) };
    return { knownKey, replacement: { hostEntry, line: knownHostsLine(hostEntry, key) } };
  }
  return null;
}

/** A line that lists several hosts keeps the others. The app writes neither hashed names nor wildcards, and leaves them alone. */
function withoutLabel(line: string, hostEntry: string): string[] {
  const [, names = '', rest = ''] = /^\s*([^\s#@]\S*)(\s.*)$/s.exec(line) ?? [];
  const all = names.split(',');
  const others = all.filter((name) => name.toLowerCase() !== hostEntry);
  if (others.length === all.length) return [line];
  return others.length === 0 ? [] : [`${others.join(',')}${rest}`];
}

/** Returns the path of the backup; null when the file had no entry for the server. Throws an Error for the user. */
export function replaceHostKey(file: string, { hostEntry, line }: KeyReplacement): string | null {
  return saving(file, () => {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    return oneAtATime(file, () => {
      const before = readFileOrNull(file) ?? Buffer.alloc(0);
      // latin1 keeps every byte of the other lines.
      const text = before.toString('latin1');
      const kept = text
        .split('\n')
        .flatMap((old) => withoutLabel(old, hostEntry))
        .join('\n');
      const backup = kept === text ? null : `${file}.${fileStamp(new Date())}.bak`;
      if (backup !== null) writeNewFile(backup, before, 0o600);
      const ended = kept === '' || kept.endsWith('\n') ? kept : `${kept}\n`;
      replaceFile(file, Buffer.concat([Buffer.from(ended, 'latin1'), Buffer.from(`${line}\n`)]), 0o600);
      return backup;
    });
  });
}
