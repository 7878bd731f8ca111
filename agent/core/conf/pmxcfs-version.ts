/**
 * The config_version as pmxcfs of Proxmox VE reads it: the first match anywhere in the text, also in a comment (cluster_config_version
 * in its cfs-utils.c). It installs a file only if that number is not below the one that it reads in the node's own file.
 */
import { parse, type Range } from './syntax.ts';

const VERSION = /config_version\s*:\s*(\d+)/g;

/** Null when pmxcfs finds none. */
export function pmxcfsVersionOf(text: string): number | null {
  const [first] = text.matchAll(VERSION);
  return first === undefined ? null : Number(first[1]);
}

/** The word `config_version` of every match, in the order of the text. */
export function findVersionMatches(
  text: string,
): { readonly at: Range; readonly offset: number; readonly version: string }[] {
  return [...text.matchAll(VERSION)].map(({ index: offset, 1: version = '' }) => {
    const line = text.slice(0, offset).split('\n').length;
    const column = offset - text.lastIndexOf('\n', offset);
    return { at: { line, column, endLine: line, endColumn: column + 'config_version'.length }, offset, version };
  });
}

/** Reads the same to a person, and has the same length. */
export const HARMLESS_WORDS = 'config version';

/** Rewrites the comments that pmxcfs could take for the version. No setting changes. */
export function neutralizeVersionComments(text: string): string {
  const { lines } = parse(text);
  return findVersionMatches(text)
    .filter(({ at }) => lines[at.line - 1]?.kind === 'comment')
    .reduce(
      (done, { offset }) => done.slice(0, offset) + HARMLESS_WORDS + done.slice(offset + HARMLESS_WORDS.length),
      text,
    );
}
