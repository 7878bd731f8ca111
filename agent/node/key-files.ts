/** The cluster's keys on this node's disk: the one that its engine encrypts with, and up to two others that open packets. */
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { readFileOrNull, replaceFile } from '../os/durable-file.ts';
import { acceptedKeyFile, previousKeyFile, type NodeLayout } from '../os/layout.ts';

/** SHA-256 of the node's key files in hexadecimal, null where there is no file. */
export interface KeysOnDisk {
  /** The key that it encrypts with. */
  readonly sealing: string | null;
  /** The next key, while it only opens packets. */
  readonly accepted: string | null;
  /** The key before the sealing one, which still opens packets. */
  readonly previous: string | null;
}

/** Each change is on stable storage when the call returns. A key is added before one is taken away. */
export interface KeyDisk {
  read(): KeysOnDisk;
  /** Puts the key beside the sealing one. Base64. */
  accept(key: string): void;
  /** The accepted key becomes the sealing one, and the sealing one the previous one. */
  seal(): void;
  /** The previous key becomes the sealing one again. */
  unseal(): void;
  forget(which: 'accepted' | 'previous'): void;
}

const digestOf = (key: Uint8Array): string => createHash('sha256').update(key).digest('hex');
/** SHA-256 of a key in base64: tells keys apart, and tells nothing of 2048 random bits. */
export const digestOfKey = (key: string): string => digestOf(Buffer.from(key, 'base64'));
/** How a key is named where people read. */
export const fingerprint = (digest: string): string => digest.slice(0, 16);

const KEY_MODE = 0o400;

export function keyDisk(layout: Pick<NodeLayout, 'authkey'>): KeyDisk {
  const files = { sealing: layout.authkey, accepted: acceptedKeyFile(layout), previous: previousKeyFile(layout) };
  const digest = (file: string): string | null => {
    const key = readFileOrNull(file);
    return key === null ? null : digestOf(key);
  };
  return {
    read: () => ({
      sealing: digest(files.sealing),
      accepted: digest(files.accepted),
      previous: digest(files.previous),
    }),
    accept: (key) => replaceFile(files.accepted, Buffer.from(key, 'base64'), KEY_MODE),
    seal: () => {
      const next = readFileOrNull(files.accepted);
      const present = readFileOrNull(files.sealing);
      if (next === null) return;
      // When it was cut short after this, the new key seals already and the previous one is kept.
      if (present === null || !present.equals(next)) {
        if (present !== null) replaceFile(files.previous, present, KEY_MODE);
        replaceFile(files.sealing, next, KEY_MODE);
      }
      rmSync(files.accepted, { force: true });
    },
    unseal: () => {
      const before = readFileOrNull(files.previous);
      if (before === null) return;
      replaceFile(files.sealing, before, KEY_MODE);
      rmSync(files.previous, { force: true });
    },
    forget: (which) => rmSync(files[which], { force: true }),
  };
}

/**
 * A node that was away learns which key the cluster encrypts with, before its engine starts. Returns a sentence when it had
 * to change its own.
 */
export function followKey(disk: KeyDisk, digest: string | null): string | null {
  const { accepted, previous, sealing } = disk.read();
  if (digest === null || digest === sealing) return null;
  if (digest === accepted) disk.seal();
  else if (digest === previous) disk.unseal();
  else return null;
  return "this node's key differed from the cluster's key, so the node has switched to the cluster's key";
}
