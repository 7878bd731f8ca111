/** Checks all files of the settings directory, and lists the notices about damaged ones until the user dismisses them. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isNewerTask, readTask } from '../../agent/core/task-log/task.ts';
import { ACKNOWLEDGED } from './fleet/acknowledgements.ts';
import { CLUSTER_IDS } from './fleet/cluster-ids.ts';
import { MOVING_HOSTS } from './fleet/moving-hosts.ts';
import { OFF_NODES } from './fleet/off-marks.ts';
import { RECENT_FILES } from './local-files/handles.ts';
import { OPERATION_FOLDER, RECORD_NAME, recordFile } from './operations/record.ts';
import { HOSTS, TRAY } from './settings.ts';
import { SECRETS } from './ssh/remembered-secrets.ts';
import { APPLIES } from './task-log/adopted-history.ts';
import { BROWSER_PORT, WINDOW_PLACE } from './stores/app-stores.ts';
import { checkLines } from './stores/formats.ts';
import { listFolder, NOTICE_SUFFIX, readStore, updateStore, type Store } from './stores/store.ts';

interface DamageNotice {
  readonly message: string;
  /** The file that has this notice, relative to the settings directory. Null if it could not be saved. */
  readonly file: string | null;
}

const TASK_FOLDER = 'tasks';
const KEY_FOLDER = 'shutdown-keys';
const FOLDERS = [TASK_FOLDER, KEY_FOLDER, OPERATION_FOLDER];

const hostKeyStore = (name: string): Store<never> => ({
  name,
  loss: 'You may be asked to verify a host key again.',
  staysDamaged: true,
  decode: checkLines((line) => /^\s*(#|(@\S+\s+)?\S+\s+\S+\s+[A-Za-z0-9+/=]{20})/.test(line)),
});

const taskStore = (name: string): Store<never> => ({
  name,
  loss: 'Some tasks are missing from the task log.',
  staysDamaged: true,
  decode: checkLines((line) => readTask(line) !== null || isNewerTask(line)),
});

/** Checks only the ends of each line, because parsing a log of 16 MiB would slow down every command. */
const commandStore = (name: string): Store<never> => ({
  name,
  loss: 'Some commands are missing from the command log.',
  staysDamaged: true,
  decode: checkLines((line) => line.startsWith('{"format":') && line.endsWith('}')),
});

const listNames = (directory: string, folder: string, pattern: RegExp): string[] =>
  listFolder(directory, folder).names.flatMap((name) => (pattern.test(name) ? join(folder, name) : []));

const DOCUMENTS: readonly Store<unknown>[] = [
  HOSTS,
  CLUSTER_IDS,
  SECRETS,
  OFF_NODES,
  MOVING_HOSTS,
  ACKNOWLEDGED,
  TRAY,
  RECENT_FILES,
  WINDOW_PLACE,
  BROWSER_PORT,
];

const listStores = (directory: string): readonly Store<unknown>[] => [
  ...DOCUMENTS,
  APPLIES,
  ...['commands.jsonl', 'commands.jsonl.1'].map(commandStore),
  ...['known_hosts', ...listNames(directory, KEY_FOLDER, /^[^.]+$/)].map(hostKeyStore),
  ...listNames(directory, TASK_FOLDER, /^\d{4}\.jsonl$/).map(taskStore),
  ...listNames(directory, OPERATION_FOLDER, RECORD_NAME).map(recordFile),
];

/** The notices that any process has saved, and that nobody has dismissed. */
export function listSavedNotices(directory: string): (DamageNotice & { readonly file: string })[] {
  return ['', ...FOLDERS]
    .flatMap((folder) => listNames(directory, folder, new RegExp(`\\${NOTICE_SUFFIX}$`)))
    .flatMap((file) => {
      try {
        return { file, message: readFileSync(join(directory, file), 'utf8').trim() };
      } catch {
        // Another app has just dismissed it.
        return [];
      }
    });
}

/** Reads every file, which saves the copies and the notices. Returns the notices that could not be saved. */
export const checkStores = (directory: string, stores = listStores(directory)): string[] => [
  ...stores.flatMap((store) => readStore(directory, store).unsavedNotice ?? []),
  ...FOLDERS.flatMap((folder) => listFolder(directory, folder).notice ?? []),
];

/** Reduces each damaged file to what can be used. Only the app does that, so that a command changes no setting. */
function repairStores(directory: string): void {
  for (const store of DOCUMENTS) {
    if (readStore(directory, store).fault === null) continue;
    try {
      updateStore(directory, store, ({ value }) => value);
    } catch {
      // The file stays damaged, and its notice is shown anyway.
    }
  }
}

/** A command may find damage while the app is open. */
const POLL_MS = 10_000;

/** The notices for the window. */
export class DamageNotices {
  readonly #directory: string;
  readonly #changed: () => void;
  readonly #timer: NodeJS.Timeout;
  /** The unsaved notices about files that are checked only at the start. */
  readonly #ofStart: readonly string[];
  readonly #dismissed = new Set<string>();
  #all: readonly DamageNotice[];

  /** `warnings`: sentences about settings in other directories. */
  constructor(directory: string, warnings: readonly string[], changed: () => void) {
    this.#directory = directory;
    this.#changed = changed;
    const others = listStores(directory).filter((store) => !DOCUMENTS.includes(store));
    this.#ofStart = [...warnings, ...checkStores(directory, others)];
    repairStores(directory);
    this.#all = this.#list();
    this.#timer = setInterval(() => this.refresh(), POLL_MS).unref();
  }

  get messages(): string[] {
    return this.#all.map(({ message }) => message);
  }

  refresh(): void {
    const before = this.#all;
    this.#all = this.#list();
    if (!isDeepStrictEqual(before, this.#all)) this.#changed();
  }

  /** Deletes the notices, and keeps the copies of the damaged files. */
  dismiss(messages: readonly string[]): void {
    repairStores(this.#directory);
    for (const { file, message } of this.#all.filter((notice) => messages.includes(notice.message))) {
      if (file === null) this.#dismissed.add(message);
      else rmSync(join(this.#directory, file), { force: true });
    }
    this.refresh();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #list(): DamageNotice[] {
    const unsaved = [...new Set([...this.#ofStart, ...checkStores(this.#directory, DOCUMENTS)])];
    return [
      ...listSavedNotices(this.#directory),
      ...unsaved.flatMap((message) => (this.#dismissed.has(message) ? [] : { message, file: null })),
    ];
  }
}
