/**
 * Calls Ceph's command line on a node, through a POSIX script that needs nothing of ours there, and splits the script's output.
 * Every call has a time limit, because `ceph` waits five minutes for monitors without quorum, and for ever for a manager.
 */
import type * as z from 'zod/mini';
import { readScript } from '../../os/read-script.ts';
import { messageOf } from '../result.ts';
import { quoteAll, withValues } from '../shell-word.ts';
import { withFullStop } from '../typography.ts';

/** Runs a POSIX script as root on a node, and resolves to its standard output. */
export type RootShell = (script: string) => Promise<string>;

/** `none`: the node has no daemon of Ceph. A `reason` has whole sentences. */
export type CephAnswer<Facts = unknown> =
  | { readonly kind: 'none' }
  | ({ readonly kind: 'yes' } & Facts)
  | { readonly kind: 'no' | 'unknown'; readonly reason: string; readonly uncleanGroups?: number };

const CALL_S = 10;
const SCRIPT_S = 25;
/** A `RootShell` must give a script this long. */
export const CEPH_SCRIPT_MS = 40_000;

const FIND_DAEMONS = readScript('find-daemons.sh', import.meta.url);

const FUNCTIONS = withValues(readScript('ask.sh', import.meta.url), { call_s: CALL_S });

/** The line of a script that calls `ceph` with these arguments. `keep`: only the matches of this expression of grep(1) are printed. */
export const call = (section: string, args: readonly string[], keep?: string): string =>
  `${keep === undefined ? '' : `keep=${quoteAll([keep])}; `}ask ${quoteAll([section, ...args])}`;

/** Returns lines of shell that ask all these daemons for their version at once, and print the names of those that answer. */
export const callEach = (section: string, daemons: readonly string[]): string => `printf '\\f${section} 0\\n'
for one in ${quoteAll(daemons)}; do { ! limited_ceph tell "$one" version >/dev/null || echo "$one"; } & done
wait`;

/** The lines run only on a node with daemons. The section `end` shows that the output is whole. */
export const cephScript = (lines: readonly string[], seconds = SCRIPT_S): string => `(
${FIND_DAEMONS}
[ -n "$found" ] || exit 0
script_s=${seconds}
${FUNCTIONS}
${lines.join('\n')}
)
printf '\\fend 0\\n'`;

/** Ceph has not given an answer that can be used. The message has whole sentences. */
export class NoAnswer extends Error {}

/** The exit codes of timeout(1), without and with SIGKILL. */
const LATE = [124, 137];
const NOT_FOUND = 127;
/** The manager serves these calls, and the monitors serve all others. */
const OF_MANAGER = ['pg ls', 'osd ok-to-stop'];

export class Output {
  readonly #sections = new Map<string, { readonly code: number; readonly text: string }>();

  /** A section is named by its command. Throws `NoAnswer` when the output is not whole. */
  constructor(printed: string) {
    for (const [, name = '', code, text = ''] of printed.matchAll(/\f([^\n\f]+) (\d+)\n([^\f]*)/g))
      this.#sections.set(name, { code: Number(code), text });
    if (!this.has('daemons') || !this.has('end')) throw new NoAnswer('The response from the node was incomplete.');
  }

  has(section: string): boolean {
    return this.#sections.has(section);
  }

  /** Ceph's words, if it has ended this call with that error number. */
  refusal(section: string, errno: number): string | null {
    const found = this.#sections.get(section);
    return found?.code === errno ? lastWords(found.text) : null;
  }

  /** Throws `NoAnswer` with the reason of the call at which the script has ended, if it has not got further. */
  text(section: string): string {
    const found = this.#sections.get(section);
    if (found?.code === 0) return found.text;
    const [name, { code, text }] = [...this.#sections].find(([, one]) => one.code !== 0) ?? [
      section,
      { code: 1, text: '' },
    ];
    if (code === NOT_FOUND) throw new NoAnswer('The node has Ceph daemons, but the "ceph" command is missing.');
    if (!LATE.includes(code)) throw new NoAnswer(`"ceph ${name}" failed: ${lastWords(text) || 'no reason was given'}.`);
    const cause = OF_MANAGER.includes(name) ? 'there may be no active manager' : 'the monitors may have no quorum';
    throw new NoAnswer(`"ceph ${name}" timed out: ${cause}.`);
  }

  /** Warnings may stand around the JSON. Reef before 18.2.5 prints a pool's read balance as a bare `inf` (Ceph's tracker, 66215). */
  json<T>(section: string, schema: z.ZodMiniType<T>): T {
    const [text = ''] = /^\{.*\}$/m.exec(this.text(section)) ?? /^\{[^]*^\}/m.exec(this.text(section)) ?? [];
    try {
      return schema.parse(JSON.parse(text.replace(/(?<=": ?)-?(?:inf|nan)(?=[,}\n])/g, 'null')));
    } catch {
      throw new NoAnswer(`The output of "ceph ${section}" has an unknown format.`);
    }
  }
}

const lastWords = (text: string): string =>
  (text.split('\n').findLast((line) => line.trim() !== '' && !line.startsWith('{')) ?? '')
    .replace(/^Error E[A-Z]+: /, '')
    .replace(/\.?\s*$/, '')
    .slice(0, 300);

export const runCeph = async (shell: RootShell, lines: readonly string[]): Promise<Output> =>
  new Output(await shell(cephScript(lines)));

/** Turns each failure into a reason. */
export async function orUnknown<Facts>(work: () => Promise<CephAnswer<Facts>>): Promise<CephAnswer<Facts>> {
  try {
    return await work();
  } catch (error) {
    const words = withFullStop(messageOf(error));
    return { kind: 'unknown', reason: error instanceof NoAnswer ? words : `The node could not be queried: ${words}` };
  }
}
