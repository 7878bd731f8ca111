/**
 * Divides a bundle of the agent into the modules that all simulated processes share, and those of which each needs its own copy.
 * The start of the demo runs about twenty processes, and each would otherwise build the same schemas and tables again.
 */
import type { Metafile } from 'esbuild';

/** These use nothing of a machine, and their only state is caches. The lint rules keep agent/core so. */
const PURE =
  /^agent\/core\/|(^|\/)node_modules\/(zod|leven|p-limit|yocto-queue|@exodus\/bytes|@xmldom\/xmldom|ipaddr\.js)\//;

/** `code` is esbuild's output with its whitespace, in which a comment names each module. All names are unique in its one scope. */
export function splitSharedModules(code: string, { inputs }: Metafile): { shared: string; own: string } {
  const sharedFiles = findSharedFiles(inputs);
  const shared: string[] = [];
  const own: string[] = [];
  // The helpers of esbuild come first.
  let part = shared;
  for (const line of code.split('\n')) {
    const file = line.startsWith('// ') ? line.slice(3) : '';
    if (Object.hasOwn(inputs, file)) part = sharedFiles.has(file) ? shared : own;
    part.push(line);
  }
  return { shared: shared.join('\n'), own: own.join('\n') };
}

/** A pure module is shared only if all that it imports is shared too. */
function findSharedFiles(inputs: Metafile['inputs']): Set<string> {
  const files = new Set(Object.keys(inputs).filter((file) => PURE.test(file)));
  for (let count = Infinity; files.size < count;) {
    count = files.size;
    for (const file of files)
      if (inputs[file]?.imports.some(({ path, external }) => external !== true && !files.has(path))) files.delete(file);
  }
  return files;
}
