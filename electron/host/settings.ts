/** The stored hosts, and how this app treats their clusters: hosts.json in the settings directory. Holds no secrets. */
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Inferred } from '../../agent/core/inferred.ts';
import { readFileOrNull, replaceFile } from '../../agent/os/durable-file.ts';
import { CLUSTER_COLOURS, type SavedMark } from './cluster-marks.ts';
import type { HostAddress } from './api.ts';
import { oneAtATime, reasonOf, saving } from './saving.ts';

type SavedHost = Inferred<typeof hosts>[number];

export interface Saved {
  readonly hosts: readonly SavedHost[];
  readonly marks: readonly SavedMark[];
  /** For each host in standby, the time at which it began, by the host's id. */
  readonly maintenance: Readonly<Record<string, number>>;
}

const VERSION = 2;
/** The format of secrets.json (ssh/remembered-secrets.ts). */
export const SECRETS_VERSION = 1;
export const EMPTY: Saved = { hosts: [], marks: [], maintenance: {} };

export const savedAddress = z.object({
  name: z.string(),
  address: z.string().min(1),
  port: z.number().int().min(1).max(65535),
  user: z.string(),
  identityFile: z.string().nullable(),
  jump: z.string().optional(),
}) satisfies z.ZodType<HostAddress>;

const hosts = z.array(z.object({ id: z.string().min(1), host: savedAddress }));

const marks = z.array(
  z.object({
    hosts: z.array(z.string().min(1)),
    colour: z.enum(CLUSTER_COLOURS).nullable(),
    readOnly: z.boolean(),
  }),
);

const file = z.discriminatedUnion('version', [
  z.object({ version: z.literal(1), hosts }).transform((old): Saved => ({ ...EMPTY, hosts: old.hosts })),
  z.object({ version: z.literal(VERSION), hosts, marks, maintenance: z.record(z.string(), z.number()).default({}) }),
]);

const FILE = 'hosts.json';

/** Reads the settings. A file that is damaged, or of a newer version, is renamed, and the list starts empty. */
export function loadSettings(
  directory: string,
  { isRefilled = false } = {},
): Saved & {
  /** A sentence for the user when the file could not be used. */
  readonly warning: string | null;
} {
  const path = join(directory, FILE);
  try {
    const found = read(path);
    if (found === null) return { ...EMPTY, warning: null };
    if (!('kind' in found)) return { ...found, warning: null };
    return {
      ...EMPTY,
      warning: `${path} ${describeUnusable(found)}. It is kept as ${putAside(path, found)}${isRefilled ? '' : '; the list of hosts is empty now'}.`,
    };
  } catch (error) {
    return { ...EMPTY, warning: `${path} cannot be read: ${reasonOf(error)}.` };
  }
}

/** Reads the settings and changes nothing. Returns null when there are none, and the fault of a file that cannot be used. */
export const readSettings = (directory: string): Saved | Unusable | null => read(join(directory, FILE));

interface Unusable {
  readonly kind: 'damaged' | 'newer';
  /** It follows the name of the file: `was damaged`. */
  readonly clause: string;
}

const unusable = (newer: number | null, known: number): Unusable =>
  newer === null
    ? { kind: 'damaged', clause: 'was damaged' }
    : { kind: 'newer', clause: `has format ${newer}, but this version of Ringmaster reads format ${known}` };

const describeUnusable = ({ clause, kind }: Unusable): string =>
  kind === 'damaged'
    ? clause
    : `${clause}. To use the file, install the newer version of Ringmaster and restore the original file name`;

/**
 * Renames a file of secrets that is damaged or of a newer version, because the app then begins a new one. Returns a sentence.
 */
export function unusableSecrets(directory: string): string | null {
  const path = join(directory, 'secrets.json');
  try {
    const text = readFileOrNull(path)?.toString('utf8') ?? '{}';
    const newer = newerFormat(text, SECRETS_VERSION);
    if (newer === null && isJson(text)) return null;
    const fault = unusable(newer, SECRETS_VERSION);
    return `${path} ${describeUnusable(fault)}. It was renamed to ${putAside(path, fault)}; you will have to enter your saved passwords again.`;
  } catch (error) {
    return `${path} cannot be read: ${reasonOf(error)}.`;
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns null when there is no file, and the fault when the file cannot be used. */
function read(path: string): Saved | Unusable | null {
  const text = readFileOrNull(path)?.toString('utf8') ?? null;
  if (text === null) return null;
  try {
    const { hosts: listed, marks: marked, maintenance } = file.parse(JSON.parse(text));
    return { hosts: listed, marks: marked, maintenance };
  } catch {
    return unusable(newerFormat(text, VERSION), VERSION);
  }
}

function putAside(path: string, { kind }: Unusable): string {
  const aside = `${path}.${kind}-${Date.now()}`;
  renameSync(path, aside);
  return aside;
}

/** The number of a format that this version does not know yet; null for another text. */
function newerFormat(text: string, known: number): number | null {
  try {
    const { version } = JSON.parse(text) as { version?: unknown };
    return typeof version === 'number' && version > known ? version : null;
  } catch {
    return null;
  }
}

/**
 * Saves `next`. `known`: the settings that this app has loaded or saved last. Where the file differs from them, another running
 * app has changed it, and its changes stay. Throws a sentence, and leaves the file as it was.
 */
export function saveSettings(directory: string, next: Saved, known: Saved): void {
  const path = join(directory, FILE);
  saving(path, () => {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    oneAtATime(path, () => {
      const found = read(path);
      if (found !== null && 'kind' in found) putAside(path, found);
      const saved = found === null || 'kind' in found ? next : merged(found, known, next);
      replaceFile(path, textOf({ version: VERSION, ...saved }), 0o600);
    });
  });
}

const textOf = (contents: object): string => `${JSON.stringify(contents, null, 2)}\n`;

/**
 * Replaces a file of the settings directory, for its owner only. Throws a sentence, and then the file is as it was. `contents` is
 * called when no other app writes the file.
 */
export function writeSettings(directory: string, name: string, contents: () => object): void {
  const path = join(directory, name);
  saving(path, () => {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    oneAtATime(path, () => replaceFile(path, textOf(contents()), 0o600));
  });
}

/** The user's choice that the app stays in the tray. It has a file of its own, which an older release leaves alone. */
export class TraySetting {
  readonly #directory: string;
  #stays = false;

  constructor(directory: string) {
    this.#directory = directory;
    try {
      const text = readFileOrNull(join(directory, 'tray.json'))?.toString('utf8') ?? '{"stays":false}';
      this.#stays = z.object({ stays: z.boolean() }).parse(JSON.parse(text)).stays;
    } catch {
      // With a damaged file the app ends with its window, as at the first start.
    }
  }

  get stays(): boolean {
    return this.#stays;
  }

  /** Throws a sentence, and then nothing has changed. */
  set(stays: boolean): void {
    writeSettings(this.#directory, 'tray.json', () => ({ stays }));
    this.#stays = stays;
  }
}

/** Applies the changes from `known` to `next` to the settings in the file. */
function merged(found: Saved, known: Saved, next: Saved): Saved {
  const byId = ({ hosts: listed }: Saved): Map<string, SavedHost> => new Map(listed.map((one) => [one.id, one]));
  const since = ({ maintenance }: Saved): Map<string, number> => new Map(Object.entries(maintenance));
  // A mark has no id. Each host is in at most one mark, so a changed mark replaces all marks that share a host with it.
  const isIn = (list: readonly SavedMark[], mark: SavedMark): boolean =>
    list.some((one) => isDeepStrictEqual(one, mark));
  const fresh = next.marks.filter((mark) => !isIn(known.marks, mark));
  const former = known.marks.filter((mark) => !isIn(next.marks, mark));
  const changed = new Set([...fresh, ...former].flatMap((mark) => mark.hosts));
  return {
    hosts: [...withChanges(byId(found), byId(known), byId(next)).values()],
    marks: [...found.marks.filter((mark) => !mark.hosts.some((id) => changed.has(id))), ...fresh],
    maintenance: Object.fromEntries(withChanges(since(found), since(known), since(next))),
  };
}

function withChanges<T>(
  found: ReadonlyMap<string, T>,
  known: ReadonlyMap<string, T>,
  next: ReadonlyMap<string, T>,
): Map<string, T> {
  const result = new Map(found);
  for (const id of known.keys()) if (!next.has(id)) result.delete(id);
  for (const [id, value] of next) if (!isDeepStrictEqual(value, known.get(id))) result.set(id, value);
  return result;
}
