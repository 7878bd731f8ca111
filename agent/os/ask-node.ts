/** Puts the questions of a check-up to one node, and compares its clock with this machine's. The app and `pvecm doctor` use it. */
import { randomBytes } from 'node:crypto';
import type { Readable, Writable } from 'node:stream';
import { askScript, readSections, type Question } from '../core/tool-output/sections.ts';
import { withinOr } from './wait.ts';
import { err, messageOf, ok, type Result } from '../core/result.ts';
import { QUESTION_S, type NodeAnswers } from '../core/read-host/full-check/questions.ts';

/** A script that runs as root on the node. */
export interface OpenScript {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Resolves at its end, to the reason if there is one. */
  readonly ended: Promise<string>;
  close(): void;
}
const SLOW_QUESTION_S = 20;
const FIRST_ANSWER_MS = 15_000;
const ALL_MS = 60_000;
export const CLOCK_ROUNDS = 6;
const MAX_OUTPUT = 16 * 1024 * 1024;

const nowMs = (): number => performance.timeOrigin + performance.now();

/** Never rejects. The error is a clause on why the node did not answer. */
export async function askNode(
  open: (script: string) => OpenScript | Promise<OpenScript>,
  questions: readonly Question[],
  slowQuestions: readonly Question[] = [],
): Promise<Result<NodeAnswers, string>> {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const script = `cd /
for _ in $(seq ${CLOCK_ROUNDS}); do echo "${mark} clock $(date +%s.%N)"; read -r _; done
(${askScript(questions, mark, QUESTION_S)})
(${askScript(slowQuestions, mark, SLOW_QUESTION_S)})
echo "${mark} done"`;
  const silence = `no response within ${FIRST_ANSWER_MS / 1000} s`;
  try {
    const clock = new ClockBounds();
    const running = await withinOr(Promise.resolve(open(script)), FIRST_ANSWER_MS, null);
    if (running === null) return err(silence);
    const heard = listen(running, mark, clock);
    try {
      const reason = await withinOr(Promise.race([heard.begun, running.ended]), FIRST_ANSWER_MS, silence);
      if (reason !== null) return err(reason || 'the connection closed without a response');
      // A question that hangs in the kernel keeps the output open, so the last line counts and not the end.
      await withinOr(Promise.race([heard.done, running.ended]), ALL_MS, null);
      return ok(heard.answers());
    } finally {
      running.close();
    }
  } catch (error) {
    return err(messageOf(error));
  }
}

/** The node reads its clock after it was asked and before its answer arrives. Each round narrows that down. */
export class ClockBounds {
  #askedMs = nowMs();
  #leastMs = -Infinity;
  #mostMs = Infinity;

  noteQuestion(): void {
    this.#askedMs = nowMs();
  }

  noteAnswer(seconds: string): void {
    const nodeMs = Number(seconds.trim() || Number.NaN) * 1000;
    this.#leastMs = Math.max(this.#leastMs, nodeMs - nowMs());
    this.#mostMs = Math.min(this.#mostMs, nodeMs - this.#askedMs);
  }

  /** Null where date(1) knows no %N. */
  result(): NodeAnswers['clock'] {
    return Number.isFinite(this.#leastMs + this.#mostMs) ? { leastMs: this.#leastMs, mostMs: this.#mostMs } : null;
  }
}

function listen({ stdin, stdout }: OpenScript, mark: string, clock: ClockBounds) {
  const begun = Promise.withResolvers<null>();
  const done = Promise.withResolvers<null>();
  let text = '';
  let rounds = 0;
  stdin.on('error', () => undefined);
  stdout.setEncoding('utf8').on('data', (part: string) => {
    text += part;
    if (text.length > MAX_OUTPUT || text.slice(-part.length - 64).includes(`${mark} done`)) done.resolve(null);
    if (text.length > MAX_OUTPUT) stdout.pause();
    const told =
      rounds < CLOCK_ROUNDS ? [...text.matchAll(new RegExp(`${mark} clock (.*)\n`, 'g'))][rounds] : undefined;
    if (told === undefined) return;
    clock.noteAnswer(told[1] ?? '');
    clock.noteQuestion();
    rounds += 1;
    stdin.write('\n');
    begun.resolve(null);
  });
  const answers = (): NodeAnswers => ({ answers: readSections(text, mark), clock: clock.result() });
  return { begun: begun.promise, done: done.promise, answers };
}
