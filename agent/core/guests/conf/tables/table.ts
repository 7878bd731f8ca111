/**
 * Reads options by a table that has, for each option and each part of one, its check, its documentation and what we do with it. A
 * Reading remembers what the code has asked for, and reports the rest: so no setting is dropped in silence. Pure.
 */
import { quoted } from '../lines.ts';
import { isOff, isOn, partsOf } from '../properties.ts';
import { onOff, type Check } from './checks.ts';

/**
 * `carried out`: the code uses it. `kept`: it only informs people or other programs. `named`: it has no effect here, and a message
 * says so. `refused`: like `named` in a file, and no command sets it, because the guest would be another machine without it.
 */
export type Handling = 'carried out' | 'kept' | 'named' | 'refused';

export interface Entry {
  readonly handling: Handling;
  readonly meaning: string;
  readonly check?: Check;
  /** Values that ask for what we do anyway, and need no message. */
  readonly anyway?: readonly string[];
  /** The placeholder for the value in the help. */
  readonly value?: string;
  /** net stands for net0 to net31 when this is 32. */
  readonly count?: number;
  /** The parts of a value like `local:32,ssd=1`. The first one may stand without its key. */
  readonly parts?: Table;
  /** Only the program writes it: no command has such an option. */
  readonly isInternal?: boolean;
}

export type Table = Readonly<Record<string, Entry>>;

type More = Omit<Entry, 'handling' | 'meaning'>;
const entry =
  (handling: Handling) =>
  (meaning: string, more: More = {}): Entry => ({ handling, meaning, ...more });
export const carriedOut = entry('carried out');
export const kept = entry('kept');
export const named = entry('named');
export const refused = entry('refused');
export const SWITCH: More = { check: onOff, value: '0|1' };
/** A switch that we treat as off. */
export const OFF_ANYWAY: More = { ...SWITCH, anyway: ['0'] };
export const ON_ANYWAY: More = { ...SWITCH, anyway: ['1'] };

const own = (table: Table, name: string): Entry | undefined => (Object.hasOwn(table, name) ? table[name] : undefined);

/** The entry of `memory`, or of `net3`, whatever its number. */
export function entryOf(table: Table, key: string): Entry | undefined {
  const [, name = '', digits] = /^([a-z_-]+)(0|[1-9][0-9]*)$/.exec(key) ?? [];
  const numbered = digits === undefined ? undefined : own(table, name);
  if (numbered?.count !== undefined) return numbered;
  const plain = own(table, key);
  // `numa` is a switch, and `numa0` a list of processors.
  return plain?.count === undefined || plain.check === onOff ? plain : undefined;
}

/** The values of a file's options, or of the parts of one option. */
export class Reading {
  /** Sentences about values that fail their check. Each begins with the name of its option. */
  readonly faults: string[];
  readonly #table: Table;
  readonly #values: ReadonlyMap<string, string>;
  readonly #option: string | null;
  readonly #used = new Set<string>();
  readonly #parts = new Map<string, Reading>();
  readonly #dropped: string[] = [];

  constructor(table: Table, values: ReadonlyMap<string, string>, within?: { option: string; faults: string[] }) {
    this.#table = table;
    this.#values = values;
    this.#option = within?.option ?? null;
    this.faults = within?.faults ?? [];
  }

  /** Null when the option is missing, or fails its check. */
  text(key: string): string | null {
    const value = this.#values.get(key);
    if (value === undefined) return null;
    const wrong = entryOf(this.#table, key)?.check?.(value) ?? null;
    if (wrong !== null && !this.#used.has(key)) {
      const sentence = `${quoted(value)} ${wrong}`;
      this.faults.push(
        this.#option === null ? `${key}: ${sentence}` : `${this.#option}: ${this.#partName(key)}${sentence}`,
      );
    }
    this.#used.add(key);
    return wrong === null ? value : null;
  }

  number(key: string): number | null {
    const text = this.text(key);
    return text === null ? null : Number(text);
  }

  isOn(key: string, otherwise = false): boolean {
    const text = this.text(key);
    return text === null ? otherwise : isOn(text);
  }

  /** A missing option has no parts. */
  parts(key: string): Reading {
    const known = this.#parts.get(key);
    if (known !== undefined) return known;
    const table = entryOf(this.#table, key)?.parts ?? {};
    const values = new Map<string, string>();
    for (const [name, value] of partsOf(this.#values.get(key) ?? '', Object.keys(table)[0] ?? '')) {
      if (values.has(name)) this.faults.push(`${key}: ${name} is set twice; the second value is ${quoted(value)}`);
      values.set(name, value);
    }
    const reading = new Reading(table, values, { option: key, faults: this.faults });
    this.#parts.set(key, reading);
    return reading;
  }

  /** The options `name`0, `name`1 and so on that are present, in the order of their numbers. */
  numbered(name: string): { readonly slot: string; readonly index: number }[] {
    const count = own(this.#table, name)?.count ?? 0;
    const slots = [...this.#values.keys()]
      .filter((key) => key.startsWith(name) && /^(?:0|[1-9][0-9]*)$/.test(key.slice(name.length)))
      .map((slot) => ({ slot, index: Number(slot.slice(name.length)) }));
    const beyond = slots.find(({ index }) => index >= count);
    if (beyond !== undefined) this.faults.push(`${beyond.slot}: the valid range is ${name}0 to ${name}${count - 1}`);
    return slots.filter(({ index }) => index < count).sort((a, b) => a.index - b.index);
  }

  /** Refuses the file. */
  fault(sentence: string): void {
    this.faults.push(this.#option === null ? sentence : `${this.#option}: ${sentence}`);
  }

  /** The code has read this value, and cannot carry it out. */
  drop(key: string): void {
    this.#dropped.push(key);
  }

  /** Lists the options that have no effect: `balloon`, `net0.rate`. Call it after all options were read. */
  unused(): string[] {
    const names = [...this.#values].flatMap(([key, value]) => {
      const parts = this.#parts.get(key);
      if (parts !== undefined) return parts.unused().map((part) => `${key}.${part}`);
      const found = entryOf(this.#table, key);
      const plain = isOn(value) ? '1' : isOff(value) ? '0' : value;
      const needsNoWord = found?.handling === 'kept' || found?.anyway?.includes(plain) === true;
      return this.#used.has(key) || needsNoWord ? [] : [key];
    });
    return [...new Set([...names, ...this.#dropped])];
  }

  /** The first part goes by the name of its option. */
  #partName(key: string): string {
    return key === Object.keys(this.#table)[0] ? '' : `${key} `;
  }
}
