/** The types of findings, and what the rules share. */
import editDistance from 'leven';
import { keepComments } from '../comments.ts';
import type { Builds } from '../builds.ts';
import { deletionOfLines, type TextEdit } from '../edits.ts';
import { editsBetween } from '../line-changes.ts';
import { print, type ConfDocument, type PlaceOfKey, type Range } from '../syntax.ts';

export interface PathFact {
  readonly kind: 'missing' | 'file' | 'folder' | 'unreadable';
  /** The size of a file. */
  readonly bytes?: number;
}

/** The machine that is to read the file. */
export interface Environment {
  readonly hostname: string;
  /** Its addresses. A prefix length (`10.0.0.1/24`) also tells the broadcast address of the network. */
  readonly ips: readonly string[];
  /** The names it can resolve, with their addresses. namesToResolve lists the names of a file. */
  readonly hosts: Readonly<Record<string, string>>;
  /** Does /etc/corosync/authkey exist? */
  readonly authkey: boolean;
  /** The paths that pathsToLookAt lists for a file. Rules skip paths that are missing here. */
  readonly paths?: Readonly<Record<string, PathFact>>;
}

/** The program that is to read the file: Corosync 3, Corosync 2 or older, or the bundled engine. */
export type Dialect = 'corosync3' | 'corosync2' | 'bundled';

export interface Fix {
  /** The text of a button: Remove the line. */
  readonly title: string;
  readonly edits: readonly TextEdit[];
}

/** Makes a fix keep the comments in the text that it removes, because its title does not mention them. */
export const keepingComments = (text: string, fix: Fix): Fix => ({ ...fix, edits: keepComments(text, fix.edits) });

/** The programs besides Corosync that read the file. */
type OtherReader = 'corosync-qdevice' | 'Proxmox VE' | 'Pacemaker';

/** `error`: a program rejects the file, now or at its next start. `warning`: accepted, but probably not intended. */
export interface Diagnostic extends Range {
  /** Stable name of the rule. */
  readonly rule: string;
  readonly severity: 'error' | 'warning' | 'info';
  /** The setting that it is about where the place alone does not say it, because the file leaves it out. */
  readonly key: string | null;
  /** The mistake. */
  readonly message: string;
  /** Its consequence. */
  readonly why: string;
  readonly fix: Fix | null;
  /** An error that a running Corosync does not check: a reload accepts the file, and the next start fails. */
  readonly timeBomb: boolean;
  /** Set for an error with which Corosync itself runs. */
  readonly rejectedBy?: OtherReader;
  /** Set for an error that lies in the change, and not in the file: an apply refuses it. */
  readonly isRefusal?: true;
  /** The message of the misspelled name that causes it. */
  readonly causedBy?: string;
  /** The directory that is missing. */
  readonly folder?: string;
  /** Set where the rule alone does not tell that it is about the time until a new membership forms, or about a changed nodeid. */
  readonly topic?: 'stall' | 'nodeid';
  /** The advice of the change that it is about, where `why` ends with that. */
  readonly advice?: string;
}

export interface Mistake {
  readonly rule: string;
  readonly at: Range | PlaceOfKey;
  readonly message: string;
  readonly why: string;
  readonly fix?: Fix | null;
  /** Tried in order when `fix` is missing or would cause another error. */
  readonly fallbacks?: readonly Fix[];
  readonly timeBomb?: boolean;
  readonly topic?: 'stall' | undefined;
  readonly rejectedBy?: OtherReader;
  readonly folder?: string | undefined;
}

export interface Report {
  error(mistake: Mistake): void;
  warn(mistake: Mistake): void;
  info(mistake: Mistake): void;
}

export interface Subject {
  readonly document: ConfDocument;
  readonly dialect: Dialect;
  readonly builds: Builds;
  /** The machine that is to read the file; null when it is not known. */
  readonly environment: Environment | null;
  /** Is this a cluster of Proxmox VE, whose own tools read the file too? */
  readonly proxmox: boolean;
  /** Is Pacemaker known to manage the cluster? */
  readonly pacemaker: boolean;
  /** Does Ringmaster's own /etc/pve follow this file? */
  readonly hasTree: boolean;
}

/** A fix that replaces a range. */
export const replacing = (title: string, { line, column, endLine, endColumn }: Range, text: string): Fix => ({
  title,
  edits: [{ line, column, endLine, endColumn, text }],
});

/** A fix by one of the edits that the diagram and the form use too (edits.ts). */
export function editing(title: string, document: ConfDocument, edit: (text: string) => string): Fix {
  const text = print(document);
  return { title, edits: editsBetween(text, edit(text)) };
}

/** A fix that removes whole lines, `first` to `last`. */
export const removingLines = (title: string, first: number, last: number): Fix => ({
  title,
  edits: [deletionOfLines(first, last)],
});

export const removingLine = ({ line }: { readonly line: number }): Fix => removingLines('Remove the line', line, line);

/** The most similar of `words`, if at most three letters differ; else null. */
export function nearest(word: string, words: readonly string[]): string | null {
  const limit = word.length > 7 ? 3 : word.length > 3 ? 2 : 1;
  let best: string | null = null;
  let distance = limit + 1;
  for (const candidate of words) {
    // So many letters differ at least.
    if (Math.abs(candidate.length - word.length) >= distance) continue;
    const away = editDistance(word.toLowerCase(), candidate.toLowerCase());
    if (away < distance) [best, distance] = [candidate, away];
  }
  return best;
}
