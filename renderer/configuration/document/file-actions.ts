/** Open, Save and Close for the local document. All input and output goes through `FileEdges`, so this runs without a page. */
import { messageOf } from '../../../agent/result.ts';
import type { LocalFile, LocalFilesApi, ReadOutcome } from '../../../electron/host/api.ts';
import {
  createDocument,
  isModified,
  needsConfirmation,
  step,
  textToSave,
  type DocumentEvent,
  type DocumentSource,
  type LocalDocument,
} from './document-state.ts';
import { decodeFile, encodeFile, isSameFormat, savedFormatOf } from './file-format.ts';

export interface FileQuestion {
  readonly kind: 'unsaved' | 'downloaded' | 'overwrite' | 'replace-draft';
  readonly name: string;
}
export type FileAnswer = 'save' | 'discard' | 'cancel';

export interface FileAccess extends Pick<LocalFilesApi, 'addRecent' | 'removeRecent' | 'write'> {
  /** Null when a browser may not read the file until the user allows it again. */
  read(handle: string): Promise<ReadOutcome | null>;
  /** `download`: this browser cannot write to a file. */
  chooseToSave(name: string, near: string | null): Promise<LocalFile | 'download' | null>;
  download(name: string, bytes: string): void;
}

interface FileEdges {
  readonly access: FileAccess;
  readonly state: { value: LocalDocument | null };
  ask(question: FileQuestion): Promise<FileAnswer>;
  notify(tone: 'good' | 'bad', title: string, detail: string | null): void;
  /** Brings the editor to the screen. */
  show(): void;
  newId(): string;
}

/** Each action reports its own failure, and resolves to whether it has succeeded. */
interface FileActions {
  send(event: DocumentEvent): void;
  openText(source: DocumentSource): Promise<boolean>;
  openFile(file: LocalFile, ifMissing?: 'create' | 'fail'): Promise<boolean>;
  save(): Promise<boolean>;
  saveAs(): Promise<boolean>;
  /** Saves over a file that has changed on disk, after the user has seen the notice. */
  overwrite(): Promise<boolean>;
  close(): Promise<boolean>;
  /** Drops the edit before the window closes. */
  discard(): void;
  checkDisk(): Promise<void>;
}

export function createFileActions({ access, ask, newId, notify, show, state }: FileEdges): FileActions {
  const send = (event: DocumentEvent): void => void (state.value &&= step(state.value, event));

  /** Actions run one at a time. The count also tells a slow check of the disk that its result is out of date. */
  let started = 0;
  let pending = 0;
  let last = Promise.resolve(true);
  function enqueue(failure: string, action: () => Promise<boolean>): Promise<boolean> {
    started += 1;
    pending += 1;
    last = last
      .then(action)
      .catch((error: unknown) => {
        notify('bad', failure, messageOf(error));
        return false;
      })
      .finally(() => (pending -= 1));
    return last;
  }

  async function mayDiscard(): Promise<boolean> {
    const document = state.value;
    if (document === null || !needsConfirmation(document)) return true;
    const answer = await ask({ kind: isModified(document) ? 'unsaved' : 'downloaded', name: document.name });
    // A download may still be cancelled, so it is followed by its own question.
    return answer === 'save' ? (await save().catch(reportSaveFailure)) && mayDiscard() : answer === 'discard';
  }

  function reportSaveFailure(error: unknown): false {
    notify('bad', 'Could not save the file', `${messageOf(error)} Your changes are still in the editor.`);
    return false;
  }

  async function openText(source: DocumentSource): Promise<boolean> {
    if (!(await mayDiscard())) return false;
    state.value = createDocument(newId(), source);
    show();
    return true;
  }

  async function openFile(file: LocalFile, ifMissing: 'create' | 'fail'): Promise<boolean> {
    const { handle, name } = file;
    if (state.value?.file?.handle === handle) {
      noteDisk(await access.read(handle));
      show();
      return true;
    }
    const found = await read(file);
    if (found.kind === 'missing') {
      if (ifMissing === 'create') return openText({ name, file, text: '' });
      await access.removeRecent(handle);
      throw new Error(`${file.path || name} no longer exists.`);
    }
    const decoded = decodeFile(found.bytes);
    if (!decoded.ok) throw new Error(`${name} ${decoded.error}`);
    if (!(await openText({ name, file, digest: found.digest, ...decoded.value }))) return false;
    await access.addRecent(handle);
    return true;
  }

  async function read({ handle, name }: LocalFile): Promise<Extract<ReadOutcome, { kind: 'found' | 'missing' }>> {
    const outcome = await access.read(handle);
    if (outcome === null || outcome.kind === 'unknown-handle') throw new Error(`Access to ${name} was not granted.`);
    if (outcome.kind === 'failed') throw new Error(outcome.reason);
    return outcome;
  }

  function prepare(document: LocalDocument, replaced?: string | null) {
    const written = { text: textToSave(document, replaced), format: document.format };
    const bytes = encodeFile(written);
    if (!bytes.ok) throw new Error(bytes.error);
    return { bytes: bytes.value, event: { kind: 'saved', typed: document.text, written } as const };
  }

  /** `seenDigest`: the user has agreed to overwrite this version of the file. */
  async function save(seenDigest?: string): Promise<boolean> {
    const document = state.value;
    if (document === null) return false;
    const { digest, file, format, name } = document;
    if (file === null) return saveAs();
    if (digest !== null && !isModified(document) && isSameFormat(format, savedFormatOf(format))) {
      // The file may have been deleted or changed since the last check.
      noteDisk(await access.read(file.handle));
      if (state.value !== null && !isModified(state.value)) return true;
    }
    const { bytes, event } = prepare(document);
    const outcome = await access.write(file.handle, bytes, seenDigest ?? digest);
    if (outcome.kind === 'failed') throw new Error(outcome.reason);
    if (outcome.kind === 'written') return finishSave({ ...event, to: { file, digest: outcome.digest } });
    noteDisk(outcome);
    if (outcome.kind === 'unknown-handle') return saveAs();
    // A document without edits has been reloaded.
    if (state.value?.diskChange?.kind !== 'changed') return save();
    return (await ask({ kind: 'overwrite', name })) === 'save' && save(outcome.digest);
  }

  async function saveAs(): Promise<boolean> {
    const before = state.value;
    if (before === null) return false;
    // A text that cannot be written fails before the user has chosen a place.
    const { bytes: copy, event: downloaded } = prepare(before);
    const file = await access.chooseToSave(before.name, before.file?.handle ?? null);
    if (file === null) return false;
    if (file === 'download') {
      access.download(before.name, copy);
      // The file that is open stays as it is, so its edit is still unsaved.
      if (before.file === null) send({ ...downloaded, to: null });
      return true;
    }
    // The dialog has asked before replacing an existing file.
    const present = await read(file);
    const replaced = present.kind === 'found' ? decodeFile(present.bytes) : null;
    const { bytes, event } = prepare(state.value ?? before, replaced?.ok === true ? replaced.value.text : null);
    const outcome = await access.write(file.handle, bytes, present.kind === 'found' ? present.digest : null);
    if (outcome.kind === 'written') return finishSave({ ...event, to: { file, digest: outcome.digest } });
    throw new Error(outcome.kind === 'failed' ? outcome.reason : `Another program has just changed ${file.name}.`);
  }

  async function finishSave(event: Extract<DocumentEvent, { kind: 'saved' }>): Promise<true> {
    send(event);
    if (event.to !== null) await access.addRecent(event.to.file.handle);
    return true;
  }

  function noteDisk(outcome: ReadOutcome | null): void {
    const before = state.value;
    if (before === null || outcome === null) return;
    send({ kind: 'disk-read', outcome });
    if (outcome.kind === 'found' && before.digest !== outcome.digest && state.value?.digest === outcome.digest)
      notify('good', `Reloaded ${before.name}`, 'Another program changed the file on disk.');
  }

  const saving = (action: () => Promise<boolean>) => (): Promise<boolean> =>
    enqueue('Could not save the file', () => action().catch(reportSaveFailure));

  return {
    send,
    openText: (source) => enqueue('Could not open the file', () => openText(source)),
    openFile: (file, ifMissing = 'fail') => enqueue('Could not open the file', () => openFile(file, ifMissing)),
    save: saving(save),
    saveAs: saving(saveAs),
    overwrite: () => {
      const change = state.value?.diskChange;
      return saving(() => save(change?.kind === 'changed' ? change.digest : undefined))();
    },
    close: () =>
      enqueue('Could not close the file', async () => {
        if (!(await mayDiscard())) return false;
        state.value = null;
        return true;
      }),
    discard: () => {
      send({ kind: 'discarded' });
      if (state.value !== null && isModified(state.value)) state.value = null;
    },
    checkDisk: async () => {
      const handle = state.value?.file?.handle;
      if (handle === undefined || pending > 0) return;
      const startedBefore = started;
      const outcome = await access.read(handle).catch(() => null);
      if (started === startedBefore && state.value?.file?.handle === handle) noteDisk(outcome);
    },
  };
}
