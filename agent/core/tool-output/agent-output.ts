/** Reads what a resource agent or a fence agent has written into the log of Pacemaker. Pure. */
import { visibleText } from '../visible-text.ts';
import { withoutSecrets } from './secrets.ts';

interface OutputLine {
  readonly tool?: string;
  readonly text: string;
}

/** The fence agents end each error with empty lines and a hint at their usage. */
const IS_NOISE = /^$|^Please use '-h'|^ocf-exit-reason:/;
const NAMES_ERROR = /error|failed/i;

/** The last line counts, unless only an earlier one calls itself an error. */
export function chooseLine(
  earlier: OutputLine | undefined,
  tool: string | undefined,
  line: string,
): OutputLine | undefined {
  const text = withoutSecrets(visibleText(line.trim()));
  if (IS_NOISE.test(text) || (NAMES_ERROR.test(earlier?.text ?? '') && !NAMES_ERROR.test(text))) return earlier;
  return { ...(tool !== undefined && { tool }), text };
}

/** Takes the messages of pacemaker-fenced in order. A fence agent writes before the fencer logs the result of its action. */
export class FencerReader {
  readonly #ofPid = new Map<string, OutputLine | undefined>();

  /** Returns the action that this message ends. Only a fencing has a `target`, and only a failure a `line`. */
  read(output: string): { device: string; target: string | undefined; line: OutputLine | undefined } | undefined {
    const [, tool, writer, text = ''] = /(\S+)\[(\d+)\] stderr: \[(.*?)\]?$/.exec(output) ?? [];
    if (writer !== undefined) this.#ofPid.set(writer, chooseLine(this.#ofPid.get(writer), tool, text));
    const [, pid, device] = /^\w+: Operation '\w+' \[(\d+)\].* (?:using |device ')([^\s']+)/.exec(output) ?? [];
    if (pid === undefined || device === undefined) return undefined;
    const line = / returned:? 0\b/.test(output) ? undefined : this.#ofPid.get(pid);
    return { device, target: / (?:targeting |for host ')([^\s']+)/.exec(output)?.[1], line };
  }
}
