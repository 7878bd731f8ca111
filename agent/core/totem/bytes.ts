/** Writes and reads binary records: every packet, message and stored entry. Numbers are big-endian; each read is checked. */
import { err, ok, type Result } from '../result.ts';

const HIGH = 0x1_0000_0000;

/** A byte after the end reads as 0. */
export const u16At = (data: Uint8Array, at: number): number => ((data[at] ?? 0) << 8) | (data[at + 1] ?? 0);
export const u32At = (data: Uint8Array, at: number): number => u16At(data, at) * 0x1_0000 + u16At(data, at + 2);

/** A buffer that grows as it is written to. */
export class ByteWriter {
  private view: DataView;
  private data: Uint8Array;
  private at = 0;

  constructor(capacity = 256) {
    this.data = new Uint8Array(capacity);
    this.view = new DataView(this.data.buffer);
  }
  private room(bytes: number): number {
    const from = this.at;
    this.at += bytes;
    if (this.at > this.data.length) {
      const larger = new Uint8Array(Math.max(this.data.length * 2, this.at));
      larger.set(this.data.subarray(0, from));
      this.data = larger;
      this.view = new DataView(larger.buffer);
    }
    return from;
  }
  u8(value: number): void {
    const at = this.room(1);
    this.view.setUint8(at, value);
  }
  flag(value: boolean): void {
    this.u8(value ? 1 : 0);
  }
  u16(value: number): void {
    const at = this.room(2);
    this.view.setUint16(at, value);
  }
  u32(value: number): void {
    const at = this.room(4);
    this.view.setUint32(at, value);
  }
  u48(value: number): void {
    this.u16(Math.floor(value / HIGH));
    this.u32(value % HIGH);
  }
  /** A safe integer in 64 bits. */
  u64(value: number): void {
    this.u32(Math.floor(value / HIGH));
    this.u32(value % HIGH);
  }
  /** Any safe integer as an IEEE 754 double; negative ones too (an mtime before 1970). */
  integer(value: number): void {
    const at = this.room(8);
    this.view.setFloat64(at, value);
  }
  raw(bytes: Uint8Array): void {
    const at = this.room(bytes.length);
    this.data.set(bytes, at);
  }
  /** The length in 32 bits, then the bytes. */
  bytes(bytes: Uint8Array): void {
    this.u32(bytes.length);
    this.raw(bytes);
  }
  text(text: string): void {
    if (!isShortAscii(text)) return this.bytes(encodeText(text));
    this.u32(text.length);
    const at = this.room(text.length);
    for (let index = 0; index < text.length; index += 1) this.data[at + index] = text.charCodeAt(index);
  }
  /** The written bytes. This is a view: writing after `clear` overwrites it. */
  done(): Uint8Array {
    return this.data.subarray(0, this.at);
  }
  /** Starts again from the beginning of the same buffer. */
  clear(): void {
    this.at = 0;
  }
}

/** Thrown by ByteReader; `decoded` turns it into an error value. */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}

// Made once: a stack trace for each damaged packet costs more than reading it.
const ENDS_EARLY = new Malformed('it is truncated');
const NO_FLAG = new Malformed('a flag must be 0 or 1');
const NO_INTEGER = new Malformed('a numeric field is not an integer');
const NEGATIVE = new Malformed('a count is negative');
const LONG_FIELD = new Malformed('a field is too long');
const LONG_LIST = new Malformed('a list is too long');
const TRAILING = new Malformed('it has trailing data');

/** Turns eight bytes into a number. A view of its own for each reader would cost more than all that a packet has to read. */
const double = new DataView(new ArrayBuffer(8));

export class ByteReader {
  private readonly data: Uint8Array;
  private at = 0;

  constructor(data: Uint8Array) {
    // slice() of Node's Buffer is a view, not a copy: a file of 200 bytes would keep alive the 64 KiB that a socket gave
    // at once, and each message to a thread would carry them (measured: an append then cost twice the processor).
    const isPlain = data.constructor === Uint8Array;
    this.data = isPlain ? data : new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  }
  private take(bytes: number): number {
    const from = this.at;
    if (from + bytes > this.data.length) throw ENDS_EARLY;
    this.at = from + bytes;
    return from;
  }
  u8(): number {
    return this.data[this.take(1)] ?? 0;
  }
  flag(): boolean {
    const value = this.u8();
    if (value > 1) throw NO_FLAG;
    return value === 1;
  }
  u16(): number {
    return u16At(this.data, this.take(2));
  }
  u32(): number {
    return u32At(this.data, this.take(4));
  }
  u48(): number {
    return this.u16() * HIGH + this.u32();
  }
  u64(): number {
    const value = this.u32() * HIGH + this.u32();
    if (!Number.isSafeInteger(value)) throw NO_INTEGER;
    return value;
  }
  integer(): number {
    double.setUint32(0, this.u32());
    double.setUint32(4, this.u32());
    const value = double.getFloat64(0);
    if (!Number.isSafeInteger(value) || Object.is(value, -0)) throw NO_INTEGER;
    return value;
  }
  /** An integer of at least 0. */
  count(): number {
    const value = this.integer();
    if (value < 0) throw NEGATIVE;
    return value;
  }
  /** A view into the input: copy it to keep it longer than the input. */
  raw(length: number): Uint8Array {
    const from = this.take(length);
    return this.data.subarray(from, from + length);
  }
  /** Everything up to the end, as a view. */
  rest(): Uint8Array {
    return this.raw(this.data.length - this.at);
  }
  bytes(longest: number): Uint8Array {
    const length = this.u32();
    if (length > longest) throw LONG_FIELD;
    return this.raw(length);
  }
  text(longest: number): string {
    return decodeText(this.bytes(longest));
  }
  /** The length of a list whose items have at least `smallest` bytes each: a few bytes cannot claim a huge list. */
  items(smallest: number): number {
    return this.fitting(this.u32(), smallest);
  }
  /** The same with a length of 16 bits. */
  items16(smallest: number): number {
    return this.fitting(this.u16(), smallest);
  }
  private fitting(items: number, smallest: number): number {
    if (items * smallest > this.data.length - this.at) throw LONG_LIST;
    return items;
  }
  hasMore(): boolean {
    return this.at < this.data.length;
  }
  end(): void {
    if (this.at !== this.data.length) throw TRAILING;
  }
}

// --- records ---

/** Writes and reads one type of value, so that both follow one description. */
export interface Codec<T> {
  write(out: ByteWriter, value: T): void;
  read(input: ByteReader): T;
}

export const flag: Codec<boolean> = { write: (out, value) => out.flag(value), read: (input) => input.flag() };
export const u32: Codec<number> = { write: (out, value) => out.u32(value), read: (input) => input.u32() };
export const integer: Codec<number> = { write: (out, value) => out.integer(value), read: (input) => input.integer() };
/** An integer of at least 0. */
export const count: Codec<number> = { write: (out, value) => out.integer(value), read: (input) => input.count() };
export const text = (longest: number): Codec<string> => ({
  write: (out, value) => out.text(value),
  read: (input) => input.text(longest),
});
/** Reads a view into the input. */
export const bytes = (longest: number): Codec<Uint8Array> => ({
  write: (out, value) => out.bytes(value),
  read: (input) => input.bytes(longest),
});
/** Reads a copy, which does not keep the input alive. */
export const copiedBytes = (longest: number): Codec<Uint8Array> => ({
  write: (out, value) => out.bytes(value),
  read: (input) => input.bytes(longest).slice(),
});
/** `smallest`: the least bytes of one item. */
export const list = <T>(item: Codec<T>, smallest: number): Codec<readonly T[]> => ({
  write: (out, values) => {
    out.u32(values.length);
    for (const value of values) item.write(out, value);
  },
  read: (input) => {
    const values: T[] = [];
    for (let left = input.items(smallest); left > 0; left -= 1) values.push(item.read(input));
    return values;
  },
});

interface RecordCodec<T> extends Codec<T> {
  /** Reads the fields into an object that has this `kind` too. */
  readKind(input: ByteReader, kind: string): T;
}

/**
 * Returns the codec of an object. It encodes the fields in the order of `fields`.
 *
 * The functions are generated from the field names, which come from our source and never from input. V8 cannot optimise one loop that
 * handles objects of every shape.
 */
export function record<T extends object>(fields: { readonly [Name in keyof T]: Codec<T[Name]> }): RecordCodec<T> {
  const names = Object.keys(fields).map((name) => JSON.stringify(name));
  const codecs = names.map((_, at) => `codec${at}`);
  const writes = names.map((name, at) => `codec${at}.write(out, value[${name}]);`).join(' ');
  const reads = names.map((name, at) => `${name}: codec${at}.read(input)`).join(', ');
  const source = `return {
    write: (out, value) => { ${writes} },
    read: (input) => ({ ${reads} }),
    readKind: (input, kind) => ({ kind, ${reads} }),
  };`;
  const make = new Function(...codecs, source) as (...codecs: unknown[]) => RecordCodec<T>;
  return make(...Object.values(fields));
}

/** For each kind of a union, the fields besides `kind`. */
export type Kinds<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: RecordCodec<Omit<Extract<Union, { kind: Kind }>, 'kind'>>;
};

/** One of several kinds of object. The kind is encoded as its position in `kinds`, so new ones must come last. */
export function oneOf<Union extends { readonly kind: string }>(kinds: Kinds<Union>): Codec<Union> {
  const all = Object.entries<RecordCodec<object>>(kinds).map(([kind, codec], position) => ({ kind, codec, position }));
  const byKind = new Map(all.map((one) => [one.kind, one]));
  return {
    write: (out, value) => {
      const found = byKind.get(value.kind);
      if (found === undefined) throw new Error(`internal error: the message type ${value.kind} has no encoding`);
      out.u8(found.position);
      found.codec.write(out, value);
    },
    read: (input) => {
      const found = all[input.u8()];
      if (found === undefined) throw new Malformed('its message type is unknown');
      // TypeScript cannot follow that this kind and these fields come from one entry of `kinds`.
      return found.codec.readKind(input, found.kind) as Union;
    },
  };
}

/** Reads one value from the whole of `bytes`, or says why these bytes are not one. */
export function decoded<T>(bytes: Uint8Array, read: (reader: ByteReader) => T): Result<T, string> {
  try {
    const reader = new ByteReader(bytes);
    const value = read(reader);
    reader.end();
    return ok(value);
  } catch (error) {
    if (error instanceof Malformed) return err(error.message);
    throw error;
  }
}

/** A copy of all pieces in one. */
export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, each) => sum + each.length, 0));
  let at = 0;
  for (const each of pieces) {
    whole.set(each, at);
    at += each.length;
  }
  return whole;
}

export function sameBytes(left: Uint8Array, right: Uint8Array): boolean {
  if (left.length !== right.length) return false;
  for (let at = 0; at < left.length; at += 1) if (left[at] !== right[at]) return false;
  return true;
}

// --- text ---

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const ESCAPE = 0xdc00;

/** Up to this length, a loop over ASCII is faster than a call of TextEncoder or TextDecoder. Nearly all names and paths are such texts. */
const SHORT = 128;

function isShortAscii(text: string): boolean {
  if (text.length > SHORT) return false;
  for (let at = 0; at < text.length; at += 1) if (text.charCodeAt(at) >= 0x80) return false;
  return true;
}

/** Null for bytes that are many, or not ASCII. */
function shortAscii(bytes: Uint8Array): string | null {
  if (bytes.length > SHORT) return null;
  const codes: number[] = [];
  for (let at = 0; at < bytes.length; at += 1) {
    const code = bytes[at] ?? 0;
    if (code >= 0x80) return null;
    codes.push(code);
  }
  return String.fromCharCode(...codes);
}

const isEscape = (unit: number): boolean => unit >= ESCAPE + 0x80 && unit <= ESCAPE + 0xff;

/**
 * The bytes of a text in UTF-8. File names are bytes on Linux and strings here: a byte that is not part of valid UTF-8 is
 * the lone surrogate U+DC00 + byte (PEP 383), so that every name survives the way there and back. A lone surrogate that
 * stands for no byte becomes U+FFFD, as TextEncoder does.
 */
export function encodeText(text: string): Uint8Array {
  if (isShortAscii(text)) {
    const ascii = new Uint8Array(text.length);
    for (let at = 0; at < text.length; at += 1) ascii[at] = text.charCodeAt(at);
    return ascii;
  }
  if (text.isWellFormed()) return encoder.encode(text);
  const bytes: number[] = [];
  // By code points: a lone surrogate comes out alone.
  for (const character of text) {
    const code = character.charCodeAt(0);
    if (character.length === 1 && isEscape(code)) bytes.push(code - ESCAPE);
    else bytes.push(...encoder.encode(character));
  }
  return Uint8Array.from(bytes);
}

/** The text of these bytes; `encodeText` of it gives the same bytes back. */
export function decodeText(bytes: Uint8Array): string {
  const ascii = shortAscii(bytes);
  if (ascii !== null) return ascii;
  const parts: string[] = [];
  let from = 0;
  let at = 0;
  while (at < bytes.length) {
    const length = sequenceLength(bytes, at);
    if (length > 0) {
      at += length;
      continue;
    }
    parts.push(decoder.decode(bytes.subarray(from, at)), String.fromCharCode(ESCAPE + (bytes[at] ?? 0)));
    at += 1;
    from = at;
  }
  parts.push(decoder.decode(bytes.subarray(from)));
  return parts.join('');
}

/** Bytes of the UTF-8 sequence at `at`, or 0 when there is none (RFC 3629, section 4). */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const lead = bytes[at] ?? 0;
  if (lead < 0x80) return 1;
  const second = bytes[at + 1] ?? 0;
  const tail = (offset: number): boolean => ((bytes[at + offset] ?? 0) & 0xc0) === 0x80;
  if (lead >= 0xc2 && lead <= 0xdf) return tail(1) ? 2 : 0;
  if (lead >= 0xe0 && lead <= 0xef) {
    if ((lead === 0xe0 && second < 0xa0) || (lead === 0xed && second > 0x9f)) return 0;
    return tail(1) && tail(2) ? 3 : 0;
  }
  if (lead >= 0xf0 && lead <= 0xf4) {
    if ((lead === 0xf0 && second < 0x90) || (lead === 0xf4 && second > 0x8f)) return 0;
    return tail(1) && tail(2) && tail(3) ? 4 : 0;
  }
  return 0;
}
