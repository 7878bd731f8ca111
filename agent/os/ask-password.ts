/** Reads a secret at the terminal. */
import { openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { ReadStream } from 'node:tty';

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
