/** Compares the incidents that were found with the faults that were provoked. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SavedFile } from '../../../agent/core/incidents/explain-files.ts';
import type { Incident, IncidentCause } from '../../../agent/core/incidents/incident.ts';

/** What was done, and when. */
export interface Provoked {
  readonly fault: string;
  readonly beginMs: number;
  readonly endMs: number;
  readonly suffered: readonly { readonly node: string; readonly cause: IncidentCause }[];
}

/** `open`: the true cause is named beside another one, with what would decide. */
type Verdict = 'right' | 'open' | 'wrong';

export interface Judged {
  readonly fault: string;
  readonly verdict: Verdict;
  readonly found: string;
}

/** The beginning of an incident is worked out from the token's timeout, and may lie so much before the fault. */
const EARLY_MS = 2_500;

/** Where no node saw the beginning, it is the last line before the fault. */
const timeOf = ({ begin, end, headline }: Incident): number => Date.parse(headline.includes('at most') ? end : begin);

export function judge(done: readonly Provoked[], incidents: readonly Incident[]): Judged[] {
  return done.map(({ fault, beginMs, suffered }, at) => {
    const nextMs = done[at + 1]?.beginMs ?? Infinity;
    const own = incidents.filter((one) => timeOf(one) >= beginMs - EARLY_MS && timeOf(one) < nextMs - EARLY_MS);
    const matches = suffered.map(({ node, cause }) =>
      own.filter(({ nodes, causes }) => nodes.includes(node) && causes.includes(cause)),
    );
    const isStruck = (node: string): boolean => fault.startsWith('all-') || suffered.some((one) => one.node === node);
    // The bundled engine heals an old corosync.conf at once, so putting the file back is a restart of its own.
    const others = own.filter(
      (one) => !matches.flat().includes(one) && !(fault === 'old-config' && one.causes.join() === 'restart'),
    );
    const isFound =
      matches.every((found) => found.length === 1 && found[0]?.nodes.every(isStruck)) && others.length === 0;
    const named = matches
      .flat()
      .filter(({ causes }) => causes.some((cause) => !suffered.some((one) => one.cause === cause)));
    const verdict =
      !isFound || named.some(({ decide }) => decide === null) ? 'wrong' : named.length > 0 ? 'open' : 'right';
    return {
      fault,
      verdict,
      found: own.map(({ nodes, causes }) => `${nodes.join('+')}: ${causes.join(' or ')}`).join('; '),
    };
  });
}

export const doneIn = (folder: string): Provoked[] =>
  JSON.parse(readFileSync(join(folder, 'done.json'), 'utf8')) as Provoked[];

/** The texts of a folder's files, by name. */
export const textsIn = (folder: string): Record<string, string> =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));

export const asFiles = (texts: Readonly<Record<string, string | Uint8Array>>, writtenMs: number): SavedFile[] =>
  Object.entries(texts).map(([name, text]) => ({ name, writtenMs, read: () => [Buffer.from(text)] }));
