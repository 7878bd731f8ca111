/**
 * A log is read as a stream, before anybody knows its incidents. So this keeps what an incident may want to show: one line of each
 * burst of a template, and the lines on both sides of each gap.
 */
import type { LogGap } from '../incident.ts';
import type { LogLine } from '../lines/parse-lines.ts';
import { copyOf } from '../lines/split-lines.ts';
import { MAX_TEXT, UPTIME } from '../signs/read-sign.ts';
import type { Sign } from '../signs/sign.ts';
import { Templates, type Template } from './templates.ts';

export interface KeptLine {
  timeMs: number;
  /** The number of the line in its track. It keeps the order where a clock was set back. */
  place: number;
  node: string;
  readonly program: string;
  readonly text: string;
}

/** The first line of a burst of `count` lines. `isFirst`: the template has no earlier burst. `hasSign`: a rule may have used it. */
export type Sample = KeptLine & { template: Template; count: number; isFirst: boolean; hasSign: boolean };
export type Gap = { last: KeptLine | null; first: KeptLine | null; kind: LogGap['kind']; ms: number };

/** A rule quotes these faults only for the incidents that they explain. Any other incident shows them as unusual lines. */
const FAULTS = new Set(['no-memory', 'out-of-memory', 'hung', 'disk', 'card', 'trigger', 'retransmit', 'clock']);
const BURST_MS = 30_000;
/** A template with more bursts is frequent, and gets no more samples. */
export const MOST_BURSTS = 200;
const MOST_KEPT = 20_000;

function kept({ timeMs, program, message }: LogLine, place: number): KeptLine {
  return { timeMs, place, node: '', program, text: copyOf(message.slice(0, MAX_TEXT).trimEnd()) };
}

export class Samples {
  lines: Sample[] = [];
  gaps: Gap[] = [];
  readonly #templates = new Templates();
  /** Retransmit lists have any length, which would give them many templates. */
  #retransmit: Template | undefined;
  /** The newest line of each frequent error. It becomes a sample only when an event of the cluster follows. */
  readonly #frequent = new Map<Template, [LogLine, number]>();
  #last: LogLine | null = null;
  #leastGapMs = 5_000;

  /** Call this for each line, and with null at the end. `kind` is `silence` unless a mark stands before the line. */
  noteGap(line: LogLine | null, place: number, kind: Gap['kind']): void {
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
    const kind = sign?.kind;
    if (kind === 'mark' && sign?.mark.endsWith('routine')) return;
    const hasSign = kind !== undefined && kind !== 'mark';
    const isOfCluster = hasSign && (!FAULTS.has(kind) || (kind === 'card' && sign?.isUp));
    if (isOfCluster) {
      if (this.#frequent.size === 0) return;
      for (const [template, [last, at]] of this.#frequent) this.#keep(last, at, template, false);
      return this.#frequent.clear();
    }
    const { program, message, timeMs } = line;
    const text = program === 'kernel' && message[0] === '[' ? message.replace(UPTIME, '') : message;
    const template =
      kind === 'retransmit'
        ? (this.#retransmit ??= this.#templates.of(program, '[TOTEM ] Retransmit List: 0'))
        : this.#templates.of(program, text, text === message ? line.byteAt : -1);
    if (template.nature === 'routine') return;
    if (Math.abs(timeMs - template.burstMs) < BURST_MS) return void (template.sample && (template.sample.count += 1));
    template.burstMs = timeMs;
    template.sample = null;
    if ((template.bursts += 1) <= MOST_BURSTS || hasSign) this.#keep(line, place, template, hasSign);
    else if (template.nature === 'severe') this.#frequent.set(template, [line, place]);
  }

  #keep(line: LogLine, place: number, template: Template, hasSign: boolean): void {
    const { timeMs, node, program, text } = kept(line, place);
    const sample = { timeMs, place, node, program, text, template, count: 1, isFirst: template.bursts === 1, hasSign };
    if (this.lines.push((template.sample = sample)) < MOST_KEPT) return;
    // The older samples of the most frequent templates go first, so that an early incident keeps its rare lines.
    const newest = this.lines.splice(MOST_KEPT * 0.9);
    for (let most = MOST_BURSTS; most >= 1 && this.lines.length > MOST_KEPT * 0.4; most >>= 1)
      this.lines = this.lines.filter((one) => one.template.bursts <= most);
    this.lines = this.lines.concat(newest).slice(-MOST_KEPT / 2);
  }

  /** Every line that was kept, for correcting its time or place. */
  all(): KeptLine[] {
    return [...this.lines, ...this.gaps.flatMap(({ last, first }) => [last, first])].filter((line) => line !== null);
  }
}
