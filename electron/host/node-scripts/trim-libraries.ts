/** Removes the functions of shell libraries that a script never calls. It changes no command of the functions that stay. Pure. */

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
    // The comment at the top of a file describes the file.
    const header = index === library.indexOf('\n') + 1 ? (/^(?:#.*\n)*/.exec(text)?.[0] ?? '') : '';
    parts.push({ name: null, text: library.slice(end, index) + header });
    parts.push({ name: name ?? constant ?? null, text: text.slice(header.length) });
    end = index + text.length;
  }
  return [...parts, { name: null, text: library.slice(end) }];
}

/** Treats every word outside a comment as a possible call, so that a function which may be needed is never removed. */
const listWords = (code: string): string[] => code.replace(/^\s*#.*/gm, '').match(/\w+/g) ?? [];

/** Keeps the first paragraph, which describes the file, and removes all other comment lines and empty lines. */
function stripComments(library: string): string {
  const [header = ''] = /^(?:#(?! shellcheck).+\n)*/.exec(library) ?? [];
  return header + library.slice(header.length).replace(/^ *(?:#.*)?\n/gm, '');
}

/**
 * `callers`: the code that loads the libraries. `stubs`: the bodies that replace functions which have no effect on this cluster,
 * by their names. A stub stays defined, so no call is left without a function.
 */
export function trimLibraries(
  libraries: Readonly<Record<string, string>>,
  callers: readonly string[],
  stubs: Readonly<Record<string, string>>,
): Record<string, string> {
  const toStub = (part: Part): Part =>
    part.name !== null && Object.hasOwn(stubs, part.name)
      ? { name: part.name, text: `${part.name}() { ${stubs[part.name]}; } # Not needed for this change.\n` }
      : part;
  const files = Object.entries(libraries).map(([file, text]) => ({ file, parts: splitParts(text).map(toStub) }));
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
      const isOnlyStubs = kept.every(({ name, text }) =>
        name === null ? listWords(text).length === 0 : name in stubs,
      );
      return [
        file,
        stripComments(kept.flatMap(({ name, text }) => (isOnlyStubs && name === null ? [] : text)).join('')),
      ];
    }),
  );
}
