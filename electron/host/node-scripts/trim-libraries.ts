/** Removes the functions and the marked lines of shell libraries that a script does not need. It changes no command that stays. Pure. */

interface Part {
  /** The function or the path constant that it defines; null for all other code, which always stays. */
  readonly name: string | null;
  /** With the comment above it. */
  readonly text: string;
}

/** A function begins and ends in the first column, or is one line. */
const DEFINITION =
  /(?:^#(?!!| shellcheck).*\n)*^(?:(\w+)\(\) (?:\{ .*\}\n|[{(]\n(?:.*\n)*?[})]\n)|(\w+)=\/[\w./-]+\n)\n?/gm;

function splitParts(library: string): Part[] {
  const parts: Part[] = [];
  let end = 0;
  for (const { 0: text, 1: name, 2: constant, index } of library.matchAll(DEFINITION)) {
    parts.push({ name: null, text: library.slice(end, index) }, { name: name ?? constant ?? null, text });
    end = index + text.length;
  }
  return [...parts, { name: null, text: library.slice(end) }];
}

/** Treats every word outside a comment as a possible call, so that a function which may be needed is never removed. */
const listWords = (code: string): string[] => code.replace(/^\s*#.*/gm, '').match(/\w+/g) ?? [];

/** Removes empty lines, and all comment lines but the one that names the interpreter. */
const stripComments = (library: string): string => library.replace(/^ *(?:#(?!!).*)?\n/gm, '');

const MARK = / # only: ([\w-]+)$/;

/**
 * Removes each line that is marked for a missing feature, with the deeper lines below it. When that is the first branch of an
 * `if`, the next branch takes its place.
 */
function omitMarked(library: string, features: Readonly<Record<string, boolean>>): string {
  const lines = library.split('\n');
  const kept: string[] = [];
  for (let line = lines.shift(); line !== undefined; line = lines.shift()) {
    const feature = MARK.exec(line)?.[1];
    if (feature !== undefined && !Object.hasOwn(features, feature)) throw new Error(`Unknown feature: ${line}`);
    if (feature === undefined || features[feature]) {
      kept.push(line.replace(MARK, ''));
      continue;
    }
    const indent = ' '.repeat(line.search(/\S/));
    while (lines[0]?.startsWith(`${indent} `)) lines.shift();
    if (!line.startsWith(`${indent}if `) || /; fi #/.test(line)) continue;
    const next = lines.shift() ?? '';
    if (next.startsWith(`${indent}elif `)) lines.unshift(next.replace('elif', 'if'));
    else if (next !== `${indent}fi`) throw new Error(`Only "elif" or "fi" can follow this branch: ${line}`);
  }
  return kept.join('\n');
}

export interface Trimming {
  /** Whether the script needs the lines that end in `# only: FEATURE`, by the feature. */
  readonly features: Readonly<Record<string, boolean>>;
  /** The bodies that replace functions without an effect, by their names. A stub stays defined, so no call is left without a function. */
  readonly stubs: Readonly<Record<string, string>>;
}

/** `callers`: the code that loads the libraries. A library of which nothing is needed becomes empty. */
export function trimLibraries(
  libraries: Readonly<Record<string, string>>,
  callers: readonly string[],
  { features, stubs }: Trimming,
): Record<string, string> {
  const toStub = (part: Part): Part =>
    part.name !== null && Object.hasOwn(stubs, part.name)
      ? { name: part.name, text: `${part.name}() { ${stubs[part.name]}; } # Not needed for this change.\n` }
      : part;
  const files = Object.entries(libraries).map(([file, text]) => ({
    file,
    parts: splitParts(omitMarked(text, features)).map(toStub),
  }));
  const all = files.flatMap(({ parts }) => parts);
  const used = new Set(
    [...callers, ...all.flatMap(({ name, text }) => (name === null ? text : []))].flatMap(listWords),
  );
  // The iteration of a set also visits the words that it adds.
  for (const word of used)
    for (const { name, text } of all) if (name === word) for (const called of listWords(text)) used.add(called);
  return Object.fromEntries(
    files.map(({ file, parts }) => {
      const kept = parts.filter(({ name }) => name === null || used.has(name));
      const code = stripComments(kept.map(({ text }) => text).join(''));
      return [file, listWords(code).length === 0 ? '' : code];
    }),
  );
}
