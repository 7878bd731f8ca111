/** The stored hosts, and how this app treats their clusters: hosts.json in the settings directory. Holds no secrets. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Inferred } from '../../agent/core/inferred.ts';
import { CLUSTER_COLOURS, type SavedMark } from './cluster-marks.ts';
import type { HostAddress } from './api.ts';
import { decodeJson } from './stores/formats.ts';
import { readStore, updateStore, type Store } from './stores/store.ts';

type SavedHost = Inferred<typeof hosts>[number];

export interface Saved {
  readonly hosts: readonly SavedHost[];
  readonly marks: readonly SavedMark[];
  /** For each host in standby, the time at which it began, by the host's id. */
  readonly maintenance: Readonly<Record<string, number>>;
}

const VERSION = 2;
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

export const hostsFile = z.object({
  version: z.literal(VERSION),
  hosts,
  marks,
  maintenance: z.record(z.string(), z.number()).default({}),
});

export const HOSTS: Store<Saved & { readonly version: number }> = {
  name: 'hosts.json',
  loss: 'Saved hosts, cluster labels or read-only modes may be missing.',
  decode: decodeJson(hostsFile, VERSION),
};

/** Returns the intact entries of the file. */
export function loadSettings(directory: string): Saved {
  const { hosts: listed, marks: marked, maintenance } = readStore(directory, HOSTS).value ?? EMPTY;
  return { hosts: listed, marks: marked, maintenance };
}

/**
 * Saves `next`. `known`: the settings that this app has loaded or saved last. Where the file differs from them, another running
 * app has changed it, and its changes stay. Throws a sentence, and leaves the file as it was.
 */
export const saveSettings = (directory: string, next: Saved, known: Saved): void =>
  updateStore(directory, HOSTS, ({ fault, value }) => ({
    version: VERSION,
    // An entry that is missing from a damaged file must not count as removed by another app.
    ...(value === null ? next : merged(value, fault === null ? known : EMPTY, next)),
  }));

export const TRAY: Store<{ readonly stays: boolean }> = {
  name: 'tray.json',
  loss: 'The app no longer stays in the tray, so it gives no alerts after you close its window.',
  decode: decodeJson(z.object({ stays: z.boolean() })),
};

/** The user's choice that the app stays in the tray. It has a file of its own, which an older release leaves alone. */
export class TraySetting {
  readonly #directory: string;
  #stays: boolean;

  constructor(directory: string) {
    this.#directory = directory;
    this.#stays = readStore(directory, TRAY).value?.stays ?? false;
  }

  get stays(): boolean {
    return this.#stays;
  }

  /** Throws a sentence, and then nothing has changed. */
  set(stays: boolean): void {
    updateStore(this.#directory, TRAY, () => ({ stays }));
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
