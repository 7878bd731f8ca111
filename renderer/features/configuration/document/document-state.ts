/** A corosync.conf of this computer as a state machine: the text, its last saved state, and the file on disk. Pure. */
import {
  configVersionOf,
  detectProgram,
  parse,
  raiseConfigVersion,
  setConfigVersion,
  withoutVersion,
} from '../../../../agent/core/conf/index.ts';
import type { ProfileId } from '../../../../agent/core/conf/profiles.ts';
import { entryAt, sectionsAt } from '../../../../agent/core/conf/syntax.ts';
import type { LocalFile, ReadOutcome } from '../../../../electron/host/api.ts';
import { decodeFile, isSameFormat, savedFormatOf, UNIX_FORMAT, type FileText } from './file-format.ts';

/** The program that the file is validated for; '' detects it from the baseline. */
export type ValidationTarget = '' | 'corosync3' | 'corosync3.2' | 'proxmox' | 'corosync2' | 'bundled';

/** How the file on disk differs from the last read or save. */
type DiskChange =
  | { readonly kind: 'deleted' }
  | { readonly kind: 'unreadable'; readonly reason: string }
  /** `contents` is null when the editor cannot show them. */
  | { readonly kind: 'changed'; readonly digest: string; readonly contents: FileText | null };

export interface LocalDocument extends FileText {
  /** A new id resets the editor. Saving under another name keeps it. */
  readonly id: string;
  readonly name: string;
  /** Null until the text is saved: for an example, pasted text, or an upload in a browser. */
  readonly file: LocalFile | null;
  /** The text as it was opened or last saved. */
  readonly saved: FileText;
  /** The text that changes are reviewed against. It is that of the opened file until the user resets it. */
  readonly baseline: string;
  /** The digest of the file when it was opened or last saved; null if the file did not exist. */
  readonly digest: string | null;
  /** The highest config_version that was opened or saved. Undo and reload never lower it, but a correction does. */
  readonly highestVersion: number | null;
  /** Why `saved` may exist nowhere else. A browser does not report whether a download was cancelled. */
  readonly onlyCopy: 'new' | 'downloaded' | null;
  readonly target: ValidationTarget;
  readonly profile: ProfileId | '';
  readonly isReadOnly: boolean;
  readonly diskChange: DiskChange | null;
  /** The document before its changes were discarded, until the next save. It is not stored. */
  readonly beforeDiscard: LocalDocument | null;
}

export type DocumentEvent =
  | { readonly kind: 'typed'; readonly text: string }
  | { readonly kind: 'converted' }
  | { readonly kind: 'target-chosen'; readonly target: ValidationTarget }
  | { readonly kind: 'profile-chosen'; readonly profile: ProfileId | '' }
  /** The saved text becomes the baseline. */
  | { readonly kind: 'baseline-reset' }
  /** Goes back to the saved text, or to the file on disk if that has changed. */
  | { readonly kind: 'discarded' }
  | { readonly kind: 'discard-undone' }
  | { readonly kind: 'disk-read'; readonly outcome: ReadOutcome }
  | {
      readonly kind: 'saved';
      /** The editor's text when the save started. */
      readonly typed: string;
      readonly written: FileText;
      /** Null for a download. */
      readonly to: { readonly file: LocalFile; readonly digest: string } | null;
    };

export type DocumentSource = Pick<LocalDocument, 'name' | 'text'> &
  Partial<Pick<LocalDocument, 'digest' | 'file' | 'format' | 'isReadOnly' | 'onlyCopy' | 'target'>>;

export function createDocument(id: string, source: DocumentSource): LocalDocument {
  const { format = UNIX_FORMAT, text } = source;
  const defaults = {
    file: null,
    digest: null,
    onlyCopy: null,
    target: '',
    diskChange: null,
    beforeDiscard: null,
  } as const;
  const opened = { saved: { text, format }, baseline: text, highestVersion: configVersionOf(text) };
  return { ...defaults, profile: '', isReadOnly: false, ...source, id, format, ...opened };
}

export function step(document: LocalDocument, event: DocumentEvent): LocalDocument {
  switch (event.kind) {
    case 'typed':
      return event.text === document.text ? document : { ...document, text: event.text };
    case 'converted':
      return { ...document, format: UNIX_FORMAT };
    case 'target-chosen':
      return { ...document, target: event.target };
    case 'profile-chosen':
      return { ...document, profile: event.profile };
    case 'baseline-reset':
      return resetBaseline(document);
    case 'discarded':
      return { ...(reload(document) ?? { ...document, ...document.saved }), beforeDiscard: document };
    case 'discard-undone': {
      const { beforeDiscard, highestVersion } = document;
      return beforeDiscard !== null && canUndoDiscard(document) ? { ...beforeDiscard, highestVersion } : document;
    }
    case 'disk-read':
      return noteDisk(document, event.outcome);
    case 'saved': {
      const { to, typed, written } = event;
      const saved = { text: written.text, format: savedFormatOf(written.format) };
      return {
        ...document,
        ...(to !== null && { ...to, name: to.file.name, diskChange: null, isReadOnly: false }),
        // The user may have kept typing while the file was written.
        text: document.text === typed ? saved.text : document.text,
        format: savedFormatOf(document.format),
        saved,
        beforeDiscard: null,
        // A new file has nothing earlier to be compared with.
        baseline: document.onlyCopy === 'new' || document.baseline === '' ? saved.text : document.baseline,
        highestVersion: correctsVersion({ ...document, text: saved.text })
          ? configVersionOf(saved.text)
          : higherOf(document.highestVersion, configVersionOf(saved.text)),
        onlyCopy: to === null ? 'downloaded' : null,
      };
    }
  }
}

/** The file stays validated for the same program, also if its new baseline suggests another. */
function resetBaseline(document: LocalDocument): LocalDocument {
  const { baseline, saved, target, text } = document;
  const detected = detectProgram(baseline, text);
  const isKept = target !== '' || detected === detectProgram(saved.text, text);
  return { ...document, baseline: saved.text, target: isKept ? target : detected };
}

function noteDisk(document: LocalDocument, outcome: ReadOutcome): LocalDocument {
  const { digest, diskChange } = document;
  const note = (change: DiskChange | null): LocalDocument =>
    JSON.stringify(change) === JSON.stringify(diskChange) ? document : { ...document, diskChange: change };
  switch (outcome.kind) {
    case 'unknown-handle':
      return { ...document, file: null, digest: null, diskChange: null };
    case 'failed':
      return note({ kind: 'unreadable', reason: outcome.reason });
    case 'missing':
      return note(digest === null ? null : { kind: 'deleted' });
    case 'found': {
      const isReadOnly = outcome.isReadOnly === true;
      if (isReadOnly !== document.isReadOnly) return noteDisk({ ...document, isReadOnly }, outcome);
      if (outcome.digest === digest) return note(null);
      const isKnown = diskChange?.kind === 'changed' && diskChange.digest === outcome.digest;
      // An edit that the user has undone must stay reachable by Redo, so a change that was announced is not reloaded later.
      if (isKnown) return document;
      const decoded = decodeFile(outcome.bytes);
      const changed = note({ kind: 'changed', digest: outcome.digest, contents: decoded.ok ? decoded.value : null });
      return hasEdits(document) ? changed : (reload(changed) ?? changed);
    }
  }
}

/** Null unless the file on disk has changed and can be shown. */
function reload(document: LocalDocument): LocalDocument | null {
  const { diskChange, highestVersion } = document;
  if (diskChange?.kind !== 'changed' || diskChange.contents === null) return null;
  const { contents, digest } = diskChange;
  const highest = higherOf(highestVersion, configVersionOf(contents.text));
  return { ...document, ...contents, saved: contents, digest, highestVersion: highest, diskChange: null };
}

const higherOf = (a: number | null, b: number | null): number | null =>
  a === null || b === null ? (a ?? b) : Math.max(a, b);

/** The text on disk, if another program has changed it. */
export const changedTextOf = ({ diskChange }: LocalDocument): string | null =>
  diskChange?.kind === 'changed' ? (diskChange.contents?.text ?? null) : null;

function hasEdits(document: LocalDocument): boolean {
  const { format, saved, text } = document;
  return !isSameFormat(format, saved.format) || (text !== saved.text && textToSave(document, null) !== saved.text);
}

export const canUndoDiscard = (document: LocalDocument): boolean =>
  document.beforeDiscard !== null && !hasEdits(document);

/** The unsaved marker. */
export const isModified = (document: LocalDocument): boolean =>
  hasEdits(document) || document.onlyCopy === 'new' || ['deleted', 'changed'].includes(document.diskChange?.kind ?? '');

/** Closing the document could lose work. */
export const needsConfirmation = (document: LocalDocument): boolean =>
  isModified(document) || document.onlyCopy !== null;

/**
 * The text with the config_version that a save gives it. That version is also higher than the one in `replaced`, the file that is
 * overwritten. A file that never had a version gets none unless its target needs one: pcs and crmsh write none and do not raise it.
 */
export function textToSave(document: LocalDocument, replaced = changedTextOf(document)): string {
  const { highestVersion, onlyCopy, saved, target, text } = document;
  const needsVersion = (target === 'proxmox' || target === 'bundled') && configVersionOf(text) === null;
  const highest = highestVersion ?? (needsVersion ? 0 : null);
  const own = onlyCopy === 'new' || correctsVersion(document) ? text : numberAfter(text, saved.text, highest);
  return replaced === null || configVersionOf(own) === null
    ? own
    : numberAfter(own, replaced, configVersionOf(replaced));
}

/** The user has changed nothing but the number, to take back a mistyped one. The baseline's number comes back by Undo instead. */
function correctsVersion({ baseline, saved, text }: LocalDocument): boolean {
  const typed = configVersionOf(text);
  const before = configVersionOf(saved.text);
  if (typed === null || before === null || typed >= before || typed === configVersionOf(baseline)) return false;
  return withoutVersion(text) === withoutVersion(saved.text);
}

function numberAfter(text: string, previous: string, highest: number | null): string {
  if (text === previous || highest === null || !canHoldVersion(text)) return text;
  const before = configVersionOf(previous);
  const now = configVersionOf(text);
  const isSameFile =
    before !== null && now !== null && now <= before && withoutVersion(text) === withoutVersion(previous);
  return isSameFile ? setConfigVersion(text, before) : raiseConfigVersion(text, highest).text;
}

/** A half-typed file is saved as it is, and does not get a second totem section. */
function canHoldVersion(text: string): boolean {
  const parsed = parse(text);
  return (
    entryAt(parsed, 'totem', 'config_version') !== null ||
    sectionsAt(parsed, 'totem').some(({ closeLine }) => closeLine !== null)
  );
}
