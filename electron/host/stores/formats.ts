/** The two formats of the settings files: a JSON document, and a file of lines. Each keeps what is intact in a damaged file. Pure. */
import { safeParse, type $ZodType } from 'zod/v4/core';
import { counted } from '../../../agent/core/counted.ts';
import type { Store } from './store.ts';

type Decode<Value> = Store<Value>['decode'];

const DAMAGED = { value: null, fault: { clause: 'was damaged' } };

const isRecord = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

export function parseJson(text: string): unknown {
  try {
    // Notepad begins a file with a byte order mark.
    return JSON.parse(text.replace(/^\ufeff/, ''));
  } catch {
    return undefined;
  }
}

/** `version` is the newest format of a file that has the field `version`. The invalid entries of its lists are then left out. */
export const decodeJson =
  <Value>(schema: $ZodType<Value>, version?: number): Decode<Value> =>
  (text) => {
    const document = parseJson(text);
    const whole = safeParse(schema, document);
    if (whole.success) return { value: whole.data, fault: null };
    if (version === undefined || !isRecord(document)) return DAMAGED;
    if (typeof document['version'] === 'number' && document['version'] > version) {
      const clause = `has format ${document['version']}, but this version of Ringmaster reads format ${version}`;
      return { value: null, fault: { clause, isNewer: true } };
    }
    const invalid = new Set(whole.error.issues.map(({ path }) => path.slice(0, 2).map(String).join('.')));
    const intact = Object.entries(document).map(([field, entries]) => {
      if (!isRecord(entries)) return [field, entries];
      const kept = Object.entries(entries).filter(([key]) => !invalid.has(`${field}.${key}`));
      return [field, Array.isArray(entries) ? kept.map(([, entry]) => entry) : Object.fromEntries(kept)];
    });
    const rest = safeParse(schema, Object.fromEntries(intact));
    const clause = `had ${counted(invalid.size, 'damaged entry', 'damaged entries')}`;
    return rest.success ? { value: rest.data, fault: { clause } } : DAMAGED;
  };

/** Only checks the file. Its reader skips the same lines. */
export const checkLines =
  (isIntact: (line: string) => boolean): Decode<never> =>
  (text) => {
    const damaged = text.split(/\r?\n/).filter((line) => line.trim() !== '' && !isIntact(line));
    const fault = { clause: `has ${counted(damaged.length, 'damaged line')}`, part: `${damaged.join('\n')}\n` };
    return { value: null, fault: damaged.length === 0 ? null : fault };
  };
