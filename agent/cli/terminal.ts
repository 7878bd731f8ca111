/** Input and output at a terminal. Control characters in printed texts are escaped, so that none can command it. */
import { openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { createInterface as openLines } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { visibleText } from '../core/visible-text.ts';

/** To standard output. */
export const print = (text: string): void => void process.stdout.write(visibleText(text));
/** To standard error. */
export const complain = (text: string): void => void process.stderr.write(visibleText(text));

/** Asks for a password without showing it. Resolves to null without a terminal, and after Ctrl-C or Ctrl-D. */
export function askPassword(question: string): Promise<string | null> {
  let terminal: number;
  try {
    // Not standard input, which may be a file.
    terminal = openSync('/dev/tty', 'r+');
  } catch {
    return Promise.resolve(null);
  }
  const input = new ReadStream(terminal);
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  // `terminal: true` turns off the terminal's echo; readline's own output is discarded.
  const line = createInterface({ input, output: nowhere, terminal: true, historySize: 0 });
  writeSync(terminal, question);
  return new Promise((resolve) => {
    let typed: string | null = null;
    line.once('line', (text) => {
      typed = text;
      line.close();
    });
    line.once('SIGINT', () => line.close());
    line.once('close', () => {
      writeSync(terminal, '\n');
      input.destroy();
      resolve(typed);
    });
  });
}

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
