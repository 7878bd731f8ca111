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

export interface Coverage {
  /** The faults whose fix has run as the app shows it. */
  readonly fixed: readonly string[];
  /** The faults that a test provokes, and then ends in a way of its own. */
  readonly detected: readonly string[];
  readonly unprovoked: readonly Unprovoked[];
}

/** Every exported proof counts, because `npm run check:unused` fails on one that no test imports. */
export async function loadCoverage(): Promise<Coverage> {
  const proofs = (await loadExports('proofs')).filter(isProof);
  const listFaults = (kind: 'fix' | 'detection'): string[] => [
    ...new Set(
      proofs.flatMap(({ byHand, faults, proves = byHand ? 'detection' : 'fix' }) => (proves === kind ? faults : [])),
    ),
  ];
  const fixed = listFaults('fix');
  return {
    fixed,
    detected: listFaults('detection').filter((fault) => !fixed.includes(fault)),
    unprovoked: (await loadExports('unprovoked')) as Unprovoked[],
  };
}
