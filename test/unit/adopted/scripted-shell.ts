/** The shell of a watched host, whose answers come from a function. */
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import type { OpenedCommand } from '../../../electron/host/ssh/command.ts';

export interface ScriptedAnswer {
  readonly text: string;
  readonly code: number;
}

/** `wake` reports a new membership. */
export function openScriptedShell(
  answer: (question: string) => ScriptedAnswer,
  onScript?: (script: string) => void,
): { readonly command: OpenedCommand; readonly wake: () => void } {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  let mark = '';
  stdin.setEncoding('utf8').on('data', (script: string) => {
    onScript?.(script);
    mark ||= /=[0-9a-f]{24}=/.exec(script)?.[0] ?? '';
    for (const [, name = ''] of script.matchAll(/(?:\bask '?|= begin )([a-z][a-z-]+)[' ;]/g)) {
      const { code, text } = answer(name);
      stdout.write(`${mark} begin ${name}\n${text}\n${mark} end ${name} ${code}\n`);
      if (code === 124 && script.includes('&& [ "$ask_code" != 124 ]')) break;
    }
    if (script.includes(`${mark} done`)) stdout.write(`${mark} done\n`);
  });
  const closed = once(stdin, 'end').then(() => 0);
  return {
    command: { stdin, stdout, stderr: new PassThrough(), closed, close: () => undefined },
    wake: () => void stdout.write(`${mark} wake\n`),
  };
}
