/** Local files in a browser that has the File System Access API, such as Chrome and Edge. The browser itself saves atomically. */
import { shallowRef } from 'vue';
import { MAX_CONF_BYTES } from '../../../../agent/core/conf/index.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { LocalFile, ReadOutcome, WriteOutcome } from '../../../../electron/host/api.ts';
import { bytesToString, stringToBytes } from './file-format.ts';

type Mode = { readonly mode: 'read' | 'readwrite' };
declare global {
  interface Window {
    showOpenFilePicker?(): Promise<FileSystemFileHandle[]>;
    showSaveFilePicker?(options: { suggestedName: string }): Promise<FileSystemFileHandle>;
  }
  interface FileSystemHandle {
    queryPermission(options: Mode): Promise<PermissionState>;
    requestPermission(options: Mode): Promise<PermissionState>;
  }
  interface DataTransferItem {
    getAsFileSystemHandle?(): Promise<FileSystemHandle | null>;
  }
}

interface Entry {
  readonly file: LocalFile;
  readonly native: FileSystemFileHandle;
}

const PREFIX = 'browser-';
const MAX_RECENT = 10;

export const isBrowserHandle = (handle: string): boolean => handle.startsWith(PREFIX);
export const recentInBrowser = shallowRef<readonly LocalFile[]>([]);

const entries = new Map<string, Entry>();
let loading: Promise<void> | undefined;

const resultOf = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(new Error(request.error?.message));
  });

/** IndexedDB is the only storage that can hold a file handle. */
async function withStore<T>(use: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  const opening = indexedDB.open('ringmaster.files');
  opening.onupgradeneeded = () => opening.result.createObjectStore('lists');
  const database = await resultOf(opening);
  try {
    return await resultOf(use(database.transaction('lists', 'readwrite').objectStore('lists')));
  } finally {
    database.close();
  }
}

/** Without storage, as in a private window, the list lasts as long as the page. */
export const loadRecentInBrowser = (): Promise<void> =>
  (loading ??= withStore((store) => store.get('recent') as IDBRequest<Entry[] | undefined>).then(
    (stored = []) => {
      for (const entry of stored) entries.set(entry.file.handle, entry);
      recentInBrowser.value = stored.map(({ file }) => file);
    },
    () => undefined,
  ));

export async function setRecentInBrowser(handle: string, isListed: boolean): Promise<void> {
  const others = recentInBrowser.value.map((file) => file.handle).filter((other) => other !== handle);
  const list = (isListed ? [handle, ...others] : others).slice(0, MAX_RECENT).flatMap((id) => entries.get(id) ?? []);
  recentInBrowser.value = list.map(({ file }) => file);
  await withStore((store) => store.put(list, 'recent')).catch(() => undefined);
}

/** Resolves to null when the user cancels the dialog, or has not chosen a file. */
export async function adoptBrowserFile(
  choice: Promise<FileSystemHandle | null | undefined>,
): Promise<LocalFile | null> {
  const native = await choice.catch((error: unknown) => (hasName(error, 'AbortError') ? null : Promise.reject(error)));
  if (!(native instanceof FileSystemFileHandle)) return null;
  await loadRecentInBrowser();
  let handle = `${PREFIX}${crypto.randomUUID()}`;
  for (const [known, entry] of entries) if (await entry.native.isSameEntry(native)) handle = known;
  const file = { handle, name: native.name, path: '' };
  entries.set(handle, { file, native });
  return file;
}

/** After a reload, the browser asks for permission again. It does so only in response to a click or a key press. */
export async function requestBrowserAccess(handle: string): Promise<void> {
  await entries.get(handle)?.native.requestPermission({ mode: 'read' });
}

export async function getBrowserFile(handle: string): Promise<File> {
  const native = entries.get(handle)?.native;
  if (native === undefined) throw new Error('Access to this file was not granted.');
  return native.getFile();
}

export async function readBrowserFile(handle: string): Promise<ReadOutcome | null> {
  await loadRecentInBrowser();
  const native = entries.get(handle)?.native;
  if (native === undefined) return { kind: 'unknown-handle' };
  try {
    if ((await native.queryPermission({ mode: 'read' })) !== 'granted') return null;
    const data = await readStart(await native.getFile());
    return { kind: 'found', bytes: bytesToString(data), digest: await digestOf(data) };
  } catch (error) {
    if (hasName(error, 'NotFoundError')) return { kind: 'missing' };
    return { kind: 'failed', reason: `${native.name} cannot be read: ${messageOf(error)}` };
  }
}

export async function writeBrowserFile(handle: string, bytes: string, digest: string | null): Promise<WriteOutcome> {
  await loadRecentInBrowser();
  const native = entries.get(handle)?.native;
  if (native === undefined) return { kind: 'unknown-handle' };
  const isAllowed = (await native.requestPermission({ mode: 'readwrite' })) === 'granted';
  const present = isAllowed ? await readBrowserFile(handle) : null;
  if (present === null)
    return { kind: 'failed', reason: `The browser does not have permission to write to ${native.name}.` };
  if (present.kind !== 'missing' && (present.kind !== 'found' || present.digest !== digest)) return present;
  const data = stringToBytes(bytes);
  const stream = await native.createWritable();
  await stream.write(data);
  await stream.close();
  return { kind: 'written', digest: await digestOf(data) };
}

/** One byte more than the limit shows that the file is too large. */
export const readStart = async (file: File): Promise<Uint8Array<ArrayBuffer>> =>
  new Uint8Array(await file.slice(0, MAX_CONF_BYTES + 1).arrayBuffer());

const digestOf = async (data: Uint8Array<ArrayBuffer>): Promise<string> =>
  new Uint8Array(await crypto.subtle.digest('SHA-256', data)).toBase64();

const hasName = (error: unknown, name: string): boolean => error instanceof DOMException && error.name === name;
