/**
 * Reads Proxmox VE's files that consist of sections, such as storage.cfg and jobs.cfg: "TYPE: ID", below it indented options, and
 * an empty line at the end. Pure.
 */
import { lineName, linesOf, listed, withoutComment } from './lines.ts';

export interface Section {
  readonly type: string;
  readonly id: string;
  /** The values of a list such as `exclude-path` are joined by newlines. A key without a value has '1'. */
  readonly options: ReadonlyMap<string, string>;
  /** The index of its first line, and of the line of each option. */
  readonly line: number;
  readonly lineOf: ReadonlyMap<string, number>;
}

export interface Sections {
  readonly sections: readonly Section[];
  /** Names the lines that cannot be read or belong to no section; null without any. Nothing is deleted while there is one. */
  readonly unread: string | null;
}

const HEADER = /^([a-z][a-z0-9-]*)[ \t]*:[ \t]*([A-Za-z0-9_][A-Za-z0-9_.-]*)$/;
const OPTION = /^([a-z][a-z0-9_-]*)(?:\s(.*))?$/s;
const LISTS = ['exclude-path'];
/** Texts for people, in which a hash begins no comment, and which may be empty. */
const TEXTS = ['comment', 'notes-template'];

export function readSections(text: string): Sections {
  type Open = Section & { readonly options: Map<string, string>; readonly lineOf: Map<string, number> };
  const sections = new Map<string, Open>();
  const unread: string[] = [];
  let open: Open | null = null;
  /** The options below a broken header are not named, because that header is the mistake. */
  let isBelowBroken = false;
  for (const [index, whole] of linesOf(text).entries()) {
    const line = whole.trim();
    const [, type, id] = HEADER.exec(withoutComment(line)) ?? [];
    const [, key, rest = ''] = (/^\s/.test(whole) ? OPTION.exec(line) : null) ?? [];
    if (key !== undefined && isBelowBroken) continue;
    isBelowBroken = false;
    if (line === '') open = null;
    else if (line.startsWith('#')) {
      // The lines below a header that is commented out do not belong to the section above.
      if (HEADER.test(withoutComment(line.replace(/^#+/, '').trim()))) open = null;
    } else if (type !== undefined && id !== undefined && !sections.has(id)) {
      open = { type, id, options: new Map(), line: index, lineOf: new Map() };
      sections.set(id, open);
    } else if (open !== null && key !== undefined && (!open.options.has(key) || LISTS.includes(key))) {
      const value = TEXTS.includes(key) ? rest.trim() : withoutComment(` ${rest}`).trim() || '1';
      open.options.set(key, open.options.has(key) ? `${open.options.get(key)}\n${value}` : value);
      open.lineOf.set(key, index);
    } else {
      unread.push(lineName(index, line));
      // It may be a header with a mistake.
      if (key === undefined && (!/^\s/.test(whole) || line.includes(':'))) {
        open = null;
        isBelowBroken = true;
      }
    }
  }
  return { sections: [...sections.values()], unread: unread.length === 0 ? null : listed(unread) };
}
