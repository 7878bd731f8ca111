/** Loads all proofs and the list of entries that cannot be provoked. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Proof, Unprovoked } from './proof.ts';

async function loadAll<T>(folder: string, name: string): Promise<T[]> {
  const files = globSync(join(import.meta.dirname, folder, '*.ts')).sort();
  const modules = await Promise.all(
    files.map((file) => import(pathToFileURL(file).href) as Promise<Record<string, (T | T[])[] | undefined>>),
  );
  return modules.flatMap((exported) => (exported[name] ?? []).flatMap((item) => item));
}

export const listProvedFaults = async (): Promise<string[]> =>
  (await loadAll<Proof<never>>('proofs', 'PROOFS')).flatMap(({ faults }) => faults);

export const listUnprovoked = (): Promise<Unprovoked[]> => loadAll('unprovoked', 'UNPROVOKED');
