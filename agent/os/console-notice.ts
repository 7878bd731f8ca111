/** Shows a sentence above the login prompt of the machine's console (agetty(8)). */
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { visibleLine } from '../core/visible-text.ts';
import type { NodeLayout } from './layout.ts';
import { runProgram } from './run-program.ts';

export interface ConsoleNotice {
  /** Null removes it. */
  show(sentence: string | null): void;
}

/** `name`: each notice has a file of its own. Does nothing on a lab node without root: that console is the machine's. */
export function consoleNotice({ root }: Pick<NodeLayout, 'root'>, name: string): ConsoleNotice {
  const file = `/etc/issue.d/${name}.issue`;
  let shown: string | null | undefined;
  return {
    show: (sentence) => {
      if (root !== '' || sentence === shown) return;
      shown = sentence;
      if (sentence === null && !existsSync(file)) return;
      try {
        mkdirSync(dirname(file), { recursive: true });
        if (sentence === null) rmSync(file);
        else {
          // agetty replaces \n and others by facts about the machine. It reads only *.issue, and never sees half a file.
          writeFileSync(`${file}.new`, `${visibleLine(sentence).replaceAll('\\', '\\\\')}\n\n`);
          renameSync(`${file}.new`, file);
        }
        // A prompt that nobody has answered yet is drawn again.
        runProgram('agetty', ['--reload']).catch(() => undefined);
      } catch {
        // A disk that is full or read-only.
      }
    },
  };
}
