/** Loads all proofs and the list of entries that cannot be provoked. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Proof, Unprovoked } from './proof.ts';

export const listProofs = async (): Promise<Proof<never>[]> => (await loadExports('proofs')).filter(isProof);

async function loadExports(folder: string): Promise<unknown[]> {
  const files = globSync(join(import.meta.dirname, folder, '*.ts')).sort();
  const modules = await Promise.all(
    files.map((file) => import(pathToFileURL(file).href) as Promise<Record<string, unknown>>),
  );
  return modules.flatMap((exported) => Object.values(exported).flat(2));
}

const isProof = (value: unknown): value is Proof<never> =>
  typeof value === 'object' && value !== null && 'faults' in value;

/** Every exported proof counts, because `npm run check:unused` fails on one that no test imports. */
export const listProvedFaults = async (): Promise<string[]> =>
  (await loadExports('proofs')).filter(isProof).flatMap(({ faults }) => faults);

export const listUnprovoked = async (): Promise<Unprovoked[]> => (await loadExports('unprovoked')) as Unprovoked[];
