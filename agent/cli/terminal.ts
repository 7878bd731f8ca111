/** Input and output at a terminal. Control characters in printed texts are escaped, so that none can command it. */
import { createInterface as openLines } from 'node:readline/promises';
import { visibleText } from '../core/visible-text.ts';

/** To standard output. */
export const print = (text: string): void => void process.stdout.write(visibleText(text));
/** To standard error. */
export const complain = (text: string): void => void process.stderr.write(visibleText(text));

/** Asks a question that is answered with y or n. False for every other answer, and when `withinMs` are over. */
export async function agreed(question: string, withinMs?: number): Promise<boolean> {
  const lines = openLines({ input: process.stdin, output: process.stdout });
  const signal = withinMs === undefined ? {} : { signal: AbortSignal.timeout(withinMs) };
  try {
    return /^y(es)?$/i.test((await lines.question(visibleText(`${question} [y/N] `), signal)).trim());
  } catch {
    print('\n');
    return false;
  } finally {
    lines.close();
  }
}
