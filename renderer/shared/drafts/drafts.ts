/**
 * Texts that somebody edits and has not saved: corosync.conf and files of /etc/pve. They survive a reload and a restart. Pure;
 * `useDrafts` in store.ts keeps them in this browser's storage.
 */
import { isSecretPath } from '../../../agent/core/secret-path.ts';

export interface DraftText {
  readonly text: string;
  /** Identifies the file that was edited, to notice that it has changed in the meantime. */
  readonly baseDigest: string;
  /** The text of that file, if the edit may have to be merged into a newer one. */
  readonly baseText?: string;
  /** More state of the editor that owns the draft, in that editor's format. */
  readonly details?: string;
  /** Now, unless it is an older draft that gets another key. */
  readonly savedMs?: number;
}

export interface Draft extends DraftText {
  readonly key: string;
  /** The cluster's id. */
  readonly cluster: string;
  /** Relative to /etc/pve. */
  readonly path: string;
  readonly savedMs: number;
}

export interface Drafts {
  /** `false`: it lasts only as long as the page, because it is secret or too large. */
  save(key: string, draft: DraftText): boolean;
  load(key: string): Draft | null;
  remove(key: string): void;
  /** The newest first. */
  list(): Draft[];
  /** Are there drafts that would be lost with the page? */
  hasUnstored(): boolean;
  /** Reads the storage again after another window has written to it. */
  reload(): void;
}

/** The key of a draft. `path` is relative to /etc/pve. */
export const draftKey = (cluster: string, path: string): string => `${encodeURIComponent(cluster)}/${path}`;

/** The paths under which the edits of corosync.conf are kept. configuration/edit-state.ts explains the three. */
export const CONF_DRAFTS = {
  edit: 'corosync.conf',
  applied: 'corosync.conf (applied)',
  earlier: 'corosync.conf (earlier)',
} as const;

/** Browsers store about 5 million characters for a page. */
const MAX_TOTAL_SIZE = 3_000_000;
const MAX_AGE_MS = 90 * 24 * 60 * 60 * 1000;
const PREFIX = 'ringmaster.draft.';
/** Raise this number when an older version would misread a draft. Drafts of the first release have no number. */
const FORMAT = 1;

export type Stored = Pick<Storage, 'length' | 'key' | 'getItem' | 'setItem' | 'removeItem'>;

export function openDrafts(storage: Stored, now: () => number): Drafts {
  const drafts = new Map<string, Draft>();
  /** The length of each stored draft. */
  const stored = new Map<string, number>();

  function reload(): void {
    for (const key of stored.keys()) drafts.delete(key);
    stored.clear();
    const names = Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? '');
    for (const name of names.filter((one) => one.startsWith(PREFIX))) {
      const key = name.slice(PREFIX.length);
      const line = storage.getItem(name) ?? '';
      if (isNewer(line)) continue;
      const draft = read(key, line);
      if (draft === null || now() - draft.savedMs > MAX_AGE_MS) {
        storage.removeItem(name);
        continue;
      }
      drafts.set(key, draft);
      stored.set(key, line.length);
    }
  }

  /** False when it is secret, too large, or the storage is full. */
  function store({ key, path, cluster: _, ...rest }: Draft): boolean {
    const line = JSON.stringify({ format: FORMAT, ...rest });
    const total = [...stored].reduce((sum, [other, length]) => sum + (other === key ? 0 : length), line.length);
    // Private keys and passwords are never written to this computer's disk.
    if (isSecretPath(path) || total > MAX_TOTAL_SIZE || isNewer(storage.getItem(PREFIX + key))) return false;
    try {
      storage.setItem(PREFIX + key, line);
    } catch {
      return false;
    }
    stored.set(key, line.length);
    return true;
  }

  function forget(key: string): void {
    if (!isNewer(storage.getItem(PREFIX + key))) storage.removeItem(PREFIX + key);
    stored.delete(key);
  }

  reload();
  return {
    reload,
    load: (key) => drafts.get(key) ?? null,
    save: (key, text) => {
      const draft = { savedMs: now(), ...text, ...named(key) };
      drafts.set(key, draft);
      if (store(draft)) return true;
      // An older edition of the draft must not come back later.
      forget(key);
      return false;
    },
    remove: (key) => {
      drafts.delete(key);
      forget(key);
    },
    list: () => [...drafts.values()].sort((a, b) => b.savedMs - a.savedMs),
    hasUnstored: () => drafts.size > stored.size,
  };
}

function named(key: string): Pick<Draft, 'key' | 'cluster' | 'path'> {
  const end = key.indexOf('/');
  return { key, cluster: decodeURIComponent(key.slice(0, end)), path: key.slice(end + 1) };
}

/** The draft of a newer version stays in the storage for that version. */
function isNewer(line: string | null): boolean {
  try {
    const stored: unknown = JSON.parse(line ?? '');
    const format = typeof stored === 'object' && stored !== null && 'format' in stored ? stored.format : FORMAT;
    return typeof format === 'number' && format > FORMAT;
  } catch {
    return false;
  }
}

/** Null when another program wrote something else there. */
function read(key: string, line: string): Draft | null {
  try {
    const stored: unknown = JSON.parse(line);
    if (typeof stored !== 'object' || stored === null) return null;
    const { text, baseDigest, baseText, details, savedMs } = stored as Partial<Record<keyof Draft, unknown>>;
    if (typeof text !== 'string' || typeof baseDigest !== 'string' || typeof savedMs !== 'number') return null;
    return {
      ...named(key),
      text,
      baseDigest,
      ...(typeof baseText === 'string' && { baseText }),
      ...(typeof details === 'string' && { details }),
      savedMs,
    };
  } catch {
    return null;
  }
}
