/** Keeps, while a log is read, a sample of the lines that no rule may need, and the lines on both sides of its gaps. */
import type { LogGap } from '../incident.ts';
import type { LogLine } from '../lines/parse-lines.ts';
import { copyOf } from '../lines/split-lines.ts';
import { MAX_TEXT, UPTIME } from '../signs/read-sign.ts';
import type { Sign } from '../signs/sign.ts';
import { Templates, type Template } from './templates.ts';

export interface KeptLine {
  timeMs: number;
  /** It rises with the order in which the lines of its track were written. */
  place: number;
  node: string;
  readonly program: string;
  readonly text: string;
}

/** It stands for the lines of its template in half a minute. `hasSign`: a rule may have used it. */
export type Sample = KeptLine & { template: Template; count: number; isFirst: boolean; hasSign: boolean };
export type Gap = { last: KeptLine | null; first: KeptLine | null; kind: LogGap['kind']; ms: number };

/** The rules know these lines, but use them only in certain places. */
const FAULTS = new Set(['no-memory', 'out-of-memory', 'hung', 'disk', 'card', 'trigger', 'retransmit', 'clock']);
/** A template is frequent after so many half minutes. */
export const MOST_MOMENTS = 200;
const MOST_KEPT = 20_000;

function kept({ timeMs, program, message }: LogLine, place: number): KeptLine {
  return { timeMs, place, node: '', program, text: copyOf(message.slice(0, MAX_TEXT).trimEnd()) };
}

export class Samples {
  lines: Sample[] = [];
  gaps: Gap[] = [];
  readonly #templates = new Templates();
  /** These lines come by the million, and have any length. */
  readonly #retransmit = this.#templates.of('corosync', '[TOTEM ] Retransmit List: 0');
  /** The last line of each frequent error. It is kept when a line with a sign follows. */
  readonly #frequent = new Map<Template, [LogLine, number]>();
  #last: LogLine | null = null;
  #leastGapMs = 5_000;

  /** Call this before each line, and with null at the end. `kind`: what the text has since the last line. */
  pass(line: LogLine | null, place: number, kind: Gap['kind']): void {
    const last = this.#last;
    const ms = kind === 'silence' && line && last ? Math.abs(line.timeMs - last.timeMs) : Infinity;
    this.#last = line;
    if (ms < this.#leastGapMs) return;
    this.gaps.push({ last: last && kept(last, place - 1), first: line && kept(line, place), kind, ms });
    // A quiet log has a gap after most lines, so only the longer ones stay.
    if (this.gaps.length < MOST_KEPT) return;
    this.#leastGapMs *= 2;
    this.gaps = this.gaps.filter((gap) => gap.ms >= this.#leastGapMs).slice(-MOST_KEPT / 2);
  }

  add(line: LogLine, place: number, sign: Sign | undefined): void {
    const hasSign = sign !== undefined && sign.kind !== 'mark';
    if (hasSign && (!FAULTS.has(sign.kind) || ('isUp' in sign && sign.isUp))) {
      if (this.#frequent.size === 0) return;
      for (const [template, [last, at]] of this.#frequent) this.#keep(last, at, template, false);
      return this.#frequent.clear();
    }
    const { program, message, timeMs } = line;
    const text = program === 'kernel' && message[0] === '[' ? message.replace(UPTIME, '') : message;
    const template = sign?.kind === 'retransmit' ? this.#retransmit : this.#templates.of(program, text);
    if (template.nature === 'routine') return;
    if (Math.abs(timeMs - template.momentMs) < 30_000) return void (template.sample && (template.sample.count += 1));
    template.momentMs = timeMs;
    template.sample = null;
    if ((template.moments += 1) <= MOST_MOMENTS || hasSign) this.#keep(line, place, template, hasSign);
    else if (template.nature === 'severe') this.#frequent.set(template, [line, place]);
  }

  #keep(line: LogLine, place: number, template: Template, hasSign: boolean): void {
    const { timeMs, node, program, text } = kept(line, place);
    const sample = { timeMs, place, node, program, text, template, count: 1, isFirst: template.moments === 1, hasSign };
    if (this.lines.push((template.sample = sample)) < MOST_KEPT) return;
    // The older lines of frequent templates go first.
    const rare = this.lines.filter((one, at) => one.template.moments <= MOST_MOMENTS || at > MOST_KEPT * 0.9);
    this.lines = rare.slice(-MOST_KEPT / 2);
  }

  all(): KeptLine[] {
    return [...this.lines, ...this.gaps.flatMap(({ last, first }) => [last, first])].filter((line) => line !== null);
  }
}
