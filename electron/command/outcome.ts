/** The end of a subcommand that changes a cluster: one line for each reason, or JSON. */
import { messageOf } from '../../agent/core/result.ts';
import { EXIT, print, printJson, progress } from './output.ts';

export interface Ending<Kind extends string> {
  readonly outcome: Kind;
  readonly message: string;
  /** The message as a terminal shows it, where it has several parts. */
  readonly lines?: readonly string[];
}

const UNCHANGED = 'Nothing was changed.';

export function refuse(...reasons: readonly string[]): Ending<'refused'> {
  const distinct = [...new Set(reasons)];
  const message = [UNCHANGED, ...distinct].join(' ');
  const lines = distinct.length > 1 ? [UNCHANGED, ...distinct.map((reason) => `  ${reason}`)] : [message];
  return { outcome: 'refused', message, lines };
}

export const toUnknown = (error: unknown): Ending<'unknown'> => ({ outcome: 'unknown', message: messageOf(error) });

/** `json` has the further fields for `--json`, or is null without that option. By default, only a success goes to standard output. */
export function printEnding(
  { lines, message, outcome }: Ending<string>,
  exitCode: number,
  json: object | null,
  isResult = exitCode === EXIT.ok,
): void {
  const text = lines?.join('\n') ?? message;
  if (json !== null) printJson({ outcome, message, ...json });
  else if (isResult) print(`${text}\n`);
  else progress(text);
  process.exitCode = exitCode;
}
