/** Open, Save and Close for the local documents. All input and output goes through `FileEdges`, so this runs without a page. */
import { readerOf } from './validation-target.ts';
import { detectProgram, findEngineErrors } from '../../../../agent/core/conf/index.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { LocalFile, LocalFilesApi, ReadOutcome } from '../../../../electron/host/api.ts';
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
  readonly kind: 'unsaved' | 'downloaded' | 'overwrite' | 'invalid' | 'replace-draft';
  readonly name: string;
  /** For `invalid`: the first error. */
  readonly detail?: string;
}
export type FileAnswer = 'save' | 'discard' | 'cancel';

export interface FileAccess extends Pick<LocalFilesApi, 'addRecent' | 'removeRecent' | 'write'> {
  /** Null when a browser may not read the file until the user allows it again. */
  read(handle: string): Promise<ReadOutcome | null>;
  /** `download`: this browser cannot write to a file. */
  chooseToSave(name: string, near: string | null): Promise<LocalFile | 'download' | null>;
  download(name: string, bytes: string): void;
}

export interface OpenDocuments {
  readonly all: readonly LocalDocument[];
  /** The one in the editor; null when none is open. */
  readonly activeId: string | null;
}

interface FileEdges {
  readonly access: FileAccess;
  readonly documents: { value: OpenDocuments };
  ask(question: FileQuestion): Promise<FileAnswer>;
  notify(tone: 'good' | 'bad', title: string, detail: string | null): void;
  /** Brings the editor to the screen. */
  show(): void;
  newId(): string;
}

/** Each action reports its own failure, and resolves to whether it has succeeded. Without an id it acts on the active document. */
interface FileActions {
  send(event: DocumentEvent, id?: string): void;
  activate(id: string): void;
  openText(source: DocumentSource): Promise<boolean>;
  openFile(file: LocalFile, ifMissing?: 'create' | 'fail'): Promise<boolean>;
  save(): Promise<boolean>;
  saveAs(): Promise<boolean>;
  /** Stops at the first document that is not saved. */
  saveAll(): Promise<boolean>;
  /** Saves over a file that has changed on disk, after the user has seen the notice. */
  overwrite(): Promise<boolean>;
  close(id?: string): Promise<boolean>;
  /** The documents that were closed without saving, the last one first. */
  listClosed(): readonly LocalDocument[];
  reopen(id: string): void;
  /** Drops all edits before the window closes. */
  discardAll(): void;
  checkDisk(): Promise<void>;
}

const MAX_CLOSED = 5;

/** The first error that a save would newly put on the disk. A file that was broken before is saved without a question. */
function findNewError(text: string, { baseline, saved, target }: LocalDocument): string | null {
  const reader = readerOf(target || detectProgram(baseline, text));
  const [error] = findEngineErrors(text, reader);
  if (error === undefined || findEngineErrors(saved.text, reader).length > 0) return null;
  return `Line ${error.line}: ${error.message}`;
}

export function createFileActions({ access, ask, documents, newId, notify, show }: FileEdges): FileActions {
  // The user can switch tabs while an action waits, so each action keeps to the id that it began with.
  const activeId = (): string => documents.value.activeId ?? '';
  const find = (id: string): LocalDocument | undefined => documents.value.all.find((document) => document.id === id);

  let closed: readonly LocalDocument[] = [];

  function send(event: DocumentEvent, id = activeId()): void {
    const before = find(id);
    const after = before && step(before, event);
    if (after === undefined || after === before) return;
    documents.value = { ...documents.value, all: documents.value.all.map((own) => (own === before ? after : own)) };
  }

  function activate(id: string): void {
    documents.value = { ...documents.value, activeId: id };
    show();
  }

  function remove(id: string): void {
    const index = documents.value.all.findIndex((document) => document.id === id);
    const all = documents.value.all.filter((document) => document.id !== id);
    documents.value = { all, activeId: id === activeId() ? ((all[index] ?? all.at(-1))?.id ?? null) : activeId() };
  }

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

  async function mayDiscard(id: string): Promise<boolean> {
    const document = find(id);
    if (document === undefined || !needsConfirmation(document)) return true;
    const answer = await ask({ kind: isModified(document) ? 'unsaved' : 'downloaded', name: document.name });
    if (answer !== 'save') return answer === 'discard';
    // A download may still be cancelled, so it is followed by its own question.
    return (await saveChecked(id, save)) && mayDiscard(id);
  }

  async function saveChecked(id: string, write: (id: string) => Promise<boolean>): Promise<boolean> {
    const document = find(id);
    if (document === undefined) return false;
    const detail = findNewError(textToSave(document), document);
    if (detail !== null && (await ask({ kind: 'invalid', name: document.name, detail })) !== 'save') return false;
    return write(id).catch(reportSaveFailure);
  }

  function reportSaveFailure(error: unknown): false {
    notify('bad', 'Could not save the file', `${messageOf(error)} Your changes are still in the editor.`);
    return false;
  }

  async function openText(source: DocumentSource): Promise<boolean> {
    const document = createDocument(newId(), source);
    documents.value = { all: [...documents.value.all, document], activeId: document.id };
    show();
    return true;
  }

  async function openFile(file: LocalFile, ifMissing: 'create' | 'fail'): Promise<boolean> {
    const { handle, name } = file;
    const known = documents.value.all.find((document) => document.file?.handle === handle);
    if (known !== undefined) {
      noteDisk(known.id, await access.read(handle));
      activate(known.id);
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
    await openText({ name, file, digest: found.digest, isReadOnly: found.isReadOnly === true, ...decoded.value });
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
  async function save(id: string, seenDigest?: string): Promise<boolean> {
    const document = find(id);
    if (document === undefined) return false;
    const { digest, file, format, name } = document;
    if (file === null) return saveAs(id);
    if (digest !== null && !isModified(document) && isSameFormat(format, savedFormatOf(format))) {
      // The file may have been deleted or changed since the last check.
      noteDisk(id, await access.read(file.handle));
      if (!isModified(find(id) ?? document)) return true;
    }
    const { bytes, event } = prepare(document);
    const outcome = await access.write(file.handle, bytes, seenDigest ?? digest);
    if (outcome.kind === 'failed') throw new Error(outcome.reason);
    if (outcome.kind === 'written') return finishSave(id, { ...event, to: { file, digest: outcome.digest } });
    noteDisk(id, outcome);
    if (outcome.kind === 'unknown-handle') return saveAs(id);
    // A document without edits has been reloaded.
    if (find(id)?.diskChange?.kind !== 'changed') return save(id);
    return (await ask({ kind: 'overwrite', name })) === 'save' && save(id, outcome.digest);
  }

  async function saveAs(id: string): Promise<boolean> {
    const before = find(id);
    if (before === undefined) return false;
    // A text that cannot be written fails before the user has chosen a place.
    const { bytes: copy, event: downloaded } = prepare(before);
    const file = await access.chooseToSave(before.name, before.file?.handle ?? null);
    if (file === null) return false;
    if (file === 'download') {
      access.download(before.name, copy);
      // The file that is open stays as it is, so its edit is still unsaved.
      if (before.file === null) send({ ...downloaded, to: null }, id);
      return true;
    }
    // The dialog has asked before replacing an existing file.
    const present = await read(file);
    const replaced = present.kind === 'found' ? decodeFile(present.bytes) : null;
    const { bytes, event } = prepare(find(id) ?? before, replaced?.ok === true ? replaced.value.text : null);
    const outcome = await access.write(file.handle, bytes, present.kind === 'found' ? present.digest : null);
    if (outcome.kind === 'written') return finishSave(id, { ...event, to: { file, digest: outcome.digest } });
    throw new Error(outcome.kind === 'failed' ? outcome.reason : `Another program has just changed ${file.name}.`);
  }

  async function finishSave(id: string, event: Extract<DocumentEvent, { kind: 'saved' }>): Promise<true> {
    send(event, id);
    if (event.to !== null) await access.addRecent(event.to.file.handle);
    return true;
  }

  function noteDisk(id: string, outcome: ReadOutcome | null): void {
    const before = find(id);
    if (before === undefined || outcome === null) return;
    send({ kind: 'disk-read', outcome }, id);
    if (outcome.kind === 'found' && before.digest !== outcome.digest && find(id)?.digest === outcome.digest)
      notify('good', `Reloaded ${before.name}`, 'Another program changed the file on disk.');
  }

  function saveActive(write: (id: string) => Promise<boolean>): Promise<boolean> {
    const id = activeId();
    return enqueue('Could not save the file', () => saveChecked(id, write));
  }

  return {
    send,
    activate,
    openText: (source) => enqueue('Could not open the file', () => openText(source)),
    openFile: (file, ifMissing = 'fail') => enqueue('Could not open the file', () => openFile(file, ifMissing)),
    save: () => saveActive(save),
    saveAs: () => saveActive(saveAs),
    saveAll: () =>
      enqueue('Could not save the file', async () => {
        for (const { id } of documents.value.all.filter(isModified)) {
          if (await saveChecked(id, save)) continue;
          activate(id);
          return false;
        }
        return true;
      }),
    overwrite: () => {
      const change = find(activeId())?.diskChange;
      return saveActive((id) => save(id, change?.kind === 'changed' ? change.digest : undefined));
    },
    close: (id = activeId()) =>
      enqueue('Could not close the file', async () => {
        if (!(await mayDiscard(id))) return false;
        const document = find(id);
        if (document !== undefined && needsConfirmation(document)) closed = [document, ...closed].slice(0, MAX_CLOSED);
        remove(id);
        return true;
      }),
    listClosed: () => closed,
    reopen: (id) => {
      const all = [...documents.value.all, ...closed.filter((document) => document.id === id)];
      closed = closed.filter((document) => document.id !== id);
      documents.value = { all, activeId: id };
      show();
    },
    discardAll: () => {
      for (const { id } of documents.value.all) send({ kind: 'discarded' }, id);
      for (const { id } of documents.value.all.filter(isModified)) remove(id);
    },
    checkDisk: async () => {
      const id = activeId();
      const handle = find(id)?.file?.handle;
      if (handle === undefined || pending > 0) return;
      const startedBefore = started;
      const outcome = await access.read(handle).catch(() => null);
      if (started === startedBefore && find(id)?.file?.handle === handle) noteDisk(id, outcome);
    },
  };
}
