/** Results go to standard output, and progress to standard error. No text of a node can command the terminal. */
import { visibleText } from '../../agent/core/visible-text.ts';

/** The codes of monitoring plugins. Every subcommand uses them, and bad usage is `unknown`. */
export const EXIT = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const;
export type State = keyof typeof EXIT;

export const print = (text: string): void => void process.stdout.write(visibleText(text));

export const printJson = (value: unknown): void => print(`${JSON.stringify(value, null, 2)}\n`);

export const progress = (line: string): void => void process.stderr.write(`${visibleText(line)}\n`);

/** Returns a function that passes each line on only the first time. */
export function tellOnce(report: (line: string) => void): (line: string) => void {
  const told = new Set<string>();
  return (line) => {
    if (!told.has(line)) report(line);
    told.add(line);
  };
}

/** process.exit() drops what a pipe has not taken yet. */
export async function flushOutput(): Promise<void> {
  await Promise.all(
    [process.stdout, process.stderr].map((stream) => new Promise((resolve) => stream.write('', resolve))),
  );
}
