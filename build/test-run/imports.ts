/** The files of the project that a test file imports, directly or through others. Paths have forward slashes. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const IMPORT = /^(?:import|export) (type )?[^;]*?from '([^']+)'|^import '([^']+)'|(typeof )?import\('([^']+)'\)/gm;

export interface Source {
  readonly file: string;
  readonly text: string;
  readonly imports: readonly { readonly name: string; readonly isType: boolean }[];
}

const sources = new Map<string, Source>();

/** Begins with the file itself. The tests of planted defects import only the types of what they copy and run. */
export function* reachedFrom(file: string, follows: 'when it runs' | 'with types'): Generator<Source> {
  const reached = new Set([file]);
  for (const one of reached) {
    const source = sources.getOrInsertComputed(one, () => read(one));
    yield source;
    for (const { name, isType } of source.imports)
      if (name.startsWith('.') && name.endsWith('.ts') && (!isType || follows === 'with types'))
        reached.add(posix.join(posix.dirname(one), name));
  }
}

/** Maps each file to the files of the product that import it directly. */
export function importersInProduct(): Map<string, string[]> {
  const importers = new Map<string, string[]>();
  for (const path of globSync('{agent,electron,renderer,build}/**/*.{ts,vue}')) {
    const file = path.replaceAll('\\', '/');
    for (const { name } of (sources.get(file) ?? read(file)).imports) {
      const imported = posix.join(posix.dirname(file), name);
      if (name.startsWith('.')) importers.getOrInsert(imported, []).push(file);
    }
  }
  return importers;
}

function read(file: string): Source {
  // A test may have the import of another program in a string.
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const imports = [...text.matchAll(IMPORT)].map(([, type, named, bare, typeOf, loaded]) => ({
    name: named ?? bare ?? loaded ?? '',
    isType: (type ?? typeOf) !== undefined,
  }));
  return { file, text, imports };
}
