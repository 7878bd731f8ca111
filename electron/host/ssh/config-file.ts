/** Reads ~/.ssh/config with the files that it includes (ssh_config(5)), and knows when one of them has changed. */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';

/** The settings that follow a `Host` or `Match` line, in their order. */
interface Section {
  /**
   * Conditions that must all hold. A file that is included within a section applies only to the hosts of that section.
   */
  readonly conditions: readonly Condition[];
  readonly settings: readonly (readonly [keyword: string, values: readonly string[]])[];
}

export interface Condition {
  readonly keyword: 'host' | 'match';
  readonly values: readonly string[];
}

export interface ConfigFile {
  readonly sections: readonly Section[];
  /** All files and folders that were read, or are missing. */
  readonly files: readonly string[];
}

/** ssh(1) follows 16 levels. */
const MAX_LEVELS = 16;

export function parseConfig(text: string): ConfigFile {
  const files: string[] = [];
  return { sections: parse(text, [], 0, files), files };
}

/** A missing file counts as empty. */
export function readConfig(file: string): ConfigFile {
  const files: string[] = [];
  return { sections: read(file, [], 0, files), files };
}

/** Changes when one of the files does. */
export const stateOf = (files: readonly string[]): string =>
  files
    .map((file) => {
      try {
        const { ino, size, mtimeNs } = statSync(file, { bigint: true });
        return `${ino} ${size} ${mtimeNs}`;
      } catch {
        return '';
      }
    })
    .join();

function read(file: string, conditions: readonly Condition[], level: number, files: string[]): Section[] {
  files.push(file);
  try {
    return parse(readFileSync(file, 'utf8'), conditions, level, files);
  } catch {
    return [];
  }
}

function parse(text: string, outer: readonly Condition[], level: number, files: string[]): Section[] {
  const sections: Section[] = [];
  let conditions = outer;
  let settings: [string, readonly string[]][] = [];
  const begin = (next: readonly Condition[]): void => {
    conditions = next;
    settings = [];
    sections.push({ conditions, settings });
  };
  begin(outer);
  for (const line of text.split('\n')) {
    const [, name = '', rest = ''] = /^\s*"?([A-Za-z]\w*)"?(?:\s*=\s*|\s+)(.*?)\s*$/.exec(line) ?? [];
    const keyword = name.toLowerCase();
    if (keyword === 'host' || keyword === 'match') begin([...outer, { keyword, values: wordsOf(rest) }]);
    else if (keyword === 'include') {
      if (level === MAX_LEVELS) continue;
      for (const file of wordsOf(rest).flatMap((pattern) => filesOf(pattern, files))) {
        sections.push(...read(file, conditions, level + 1, files));
      }
      begin(conditions);
    } else if (keyword !== '') {
      // The value of ProxyCommand is the whole rest of the line, for a shell.
      settings.push([keyword, keyword === 'proxycommand' ? [rest] : wordsOf(rest)]);
    }
  }
  return sections.filter((section) => section.settings.length > 0 || section.conditions.at(-1)?.keyword === 'host');
}

/** Splits a line into words, which may stand in quotation marks, up to a comment. */
function wordsOf(text: string): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';
  for (let at = 0; at < text.length; at += 1) {
    const [character = '', next = ''] = text.slice(at, at + 2);
    if (character === '\\' && (/["'\\]/.test(next) || (next === ' ' && quote === ''))) {
      word = (word ?? '') + next;
      at += 1;
    } else if (quote === '' ? /["']/.test(character) : character === quote) {
      word ??= '';
      quote = quote === '' ? character : '';
    } else if (quote === '' && /\s/.test(character)) {
      if (word !== null) words.push(word);
      word = null;
    } else if (character === '#' && word === null) {
      return words;
    } else {
      word = (word ?? '') + character;
    }
  }
  return word === null ? words : [...words, word];
}

/** The files of a pattern such as `config.d/*`, in the order of their names. */
function filesOf(pattern: string, files: string[]): string[] {
  const path = pattern.replace(/^~(?=\/)/, homedir());
  const [first = '', ...rest] = (isAbsolute(path) ? path : join(homedir(), '.ssh', path)).split(/[/\\]/);
  let found = [first];
  for (const part of rest) {
    found = found.flatMap((folder) => {
      if (!/[*?[]/.test(part)) return [`${folder}/${part}`];
      files.push(`${folder}/`);
      return namesIn(`${folder}/`, part).map((name) => `${folder}/${name}`);
    });
  }
  return found;
}

/** Finds files as glob(7) does: a pattern does not match names that begin with a dot. */
function namesIn(folder: string, pattern: string): string[] {
  const expression = pattern
    .replace(/[.+^${}()|\\]/g, '\\$&')
    .replace(/\*/g, '.*')
    .replace(/\?/g, '.')
    .replace(/\[!/g, '[^');
  try {
    const wanted = new RegExp(`^${expression}$`);
    return readdirSync(folder)
      .filter((name) => wanted.test(name) && (!name.startsWith('.') || pattern.startsWith('.')))
      .sort();
  } catch {
    return [];
  }
}
