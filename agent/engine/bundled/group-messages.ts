/**
 * The messages of groups as they go through the ring: kind (1 byte), length of the group's name (1 byte), name, bytes.
 */
import { briefBytes } from '../../core/totem/brief-bytes.ts';

export const JOIN = 1;
export const LEAVE = 2;
export const DATA = 3;
/** Bytes before the name. */
const HEAD = 2;

const text = new TextEncoder();
const words = new TextDecoder();

/** The bytes of each group's name, because every message needs them. */
const known = new Map<string, Uint8Array>();
const MAX_NAMES = 1000;

function nameBytes(group: string): Uint8Array {
  const bytes = known.get(group);
  if (bytes !== undefined) return bytes;
  const made = text.encode(group);
  if (known.size < MAX_NAMES) known.set(group, made);
  return made;
}

/** A name has at most 255 bytes. */
export function groupMessage(kind: number, group: string, bytes: Uint8Array): Uint8Array {
  const name = nameBytes(group);
  const message = briefBytes(HEAD + name.length + bytes.length);
  message[0] = kind;
  message[1] = name.length;
  message.set(name, HEAD);
  message.set(bytes, HEAD + name.length);
  return message;
}

/** Reads group names. Most are the same as the one before, which is kept. */
export class GroupNames {
  private bytes = new Uint8Array();
  private group = '';

  /** The group that a message names. */
  of(message: Uint8Array): string {
    const end = HEAD + (message[1] ?? 0);
    if (!this.isLast(message, end)) {
      this.bytes = new Uint8Array(message.subarray(HEAD, end));
      this.group = words.decode(this.bytes);
    }
    return this.group;
  }

  private isLast(message: Uint8Array, end: number): boolean {
    if (this.bytes.length !== end - HEAD || message.length < end) return false;
    for (let index = 0; index < this.bytes.length; index += 1)
      if (message[HEAD + index] !== this.bytes[index]) return false;
    return true;
  }
}

/** Returns true for a complete message that carries data for a process group. */
export const isGroupData = (message: Uint8Array): boolean =>
  message[0] === DATA && message.length >= HEAD + (message[1] ?? Infinity);

/** The bytes after the name. */
export const groupBytes = (message: Uint8Array): Uint8Array => message.subarray(HEAD + (message[1] ?? 0));
