/** Reads the lines of an interfaces(5) file. Pure. */
import { linesOf, type NetworkFile } from './network-file.ts';

export interface Line {
  /** As in the file, with the lines that continue it. */
  readonly raw: string;
  /** Of its last line, from 1. */
  readonly number: number;
  /** Empty for a comment. */
  readonly words: readonly string[];
}

export function parseInterfaces(file: NetworkFile): Line[] {
  const found: Line[] = [];
  let raw = '';
  const lines = linesOf(file);
  for (const [index, line] of lines.entries()) {
    raw += line;
    const isComment = /^\s*(#|$)/.test(raw);
    if (!isComment && line.endsWith('\\') && index < lines.length - 1) {
      raw += '\n';
      continue;
    }
    found.push({ raw, number: index + 1, words: isComment ? [] : raw.replaceAll('\\\n', '').trim().split(/\s+/) });
    raw = '';
  }
  return found;
}

export const isOf = (card: string, name = ''): boolean => name === card || name.startsWith(`${card}:`);

export const configures = (files: readonly NetworkFile[], card: string): boolean =>
  files.flatMap(parseInterfaces).some(({ words }) => words[0] === 'iface' && isOf(card, words[1]));

export const STARTS = /^(auto|allow-.+)$/;

export const STANZA = /^(iface|mapping|auto|allow-.+|rename|source|source-directory|no-auto-down|no-scripts)$/;

export const namePattern = (name: string): RegExp => new RegExp(`(?<![\\w-])${RegExp.escape(name)}(?![\\w-])`, 'g');
