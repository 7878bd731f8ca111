/** Stores the IDs of the results that the user has closed. */

const KEY = 'ringmaster.notices.closed';
/** Release 0.5.0 had one list for drills, and one for rolling runs. */
const FORMER_KEYS = ['ringmaster.drill.closed', 'ringmaster.rolling.closed'];

export const loadClosedNotices = (storage: Storage): string[] =>
  storage.getItem(KEY)?.split(' ') ?? FORMER_KEYS.flatMap((key) => storage.getItem(key)?.split(' ') ?? []);

export const saveClosedNotices = (storage: Storage, ids: readonly string[]): void =>
  storage.setItem(KEY, ids.join(' '));
