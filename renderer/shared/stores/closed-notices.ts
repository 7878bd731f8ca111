/** Remembers in the browser which result notices the user has closed, so that they do not appear again after a reload. */

const KEY = 'ringmaster.notices.closed';
/** Release 0.5.0 stored the closed notices under these keys. They are read until KEY has been written for the first time. */
const FORMER_KEYS = ['ringmaster.drill.closed', 'ringmaster.rolling.closed'];

export const loadClosedNotices = (storage: Storage): string[] =>
  storage.getItem(KEY)?.split(' ') ?? FORMER_KEYS.flatMap((key) => storage.getItem(key)?.split(' ') ?? []);

export const saveClosedNotices = (storage: Storage, ids: readonly string[]): void =>
  storage.setItem(KEY, ids.join(' '));
