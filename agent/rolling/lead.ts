/**
 * Plans and leads a run through the ports of one kind of cluster. It has no clock, file or connection of its own, so a node's agent
 * and the app can both run it.
 */
import { err, messageOf } from '../result.ts';
import { Inquiry, keyOf, sentence, type InquiryReply, type Question, type SeenCluster } from './facts.ts';
import type { Fault } from './gates.ts';
import { nextStep } from './next-step.ts';
import { planRun, type RollingPlan, type RollingRequest } from './plan.ts';
import { isUnderWay, type Run } from './run.ts';
import { afterFailure, afterFaults, type Action, type Step, type Wait } from './steps.ts';

export interface Observer {
  look(): Promise<SeenCluster>;
  /** A rejection counts as "unknown". */
  ask(question: Question): Promise<InquiryReply>;
}

export interface LeaderPorts extends Observer {
  read(): Promise<Run | null>;
  /** Stores `next` only if the record still is `present`, and says whether it did. */
  write(present: Run, next: Run): Promise<boolean>;
  /** Resolves to the faults that it has met. Null when the node did nothing, because it is busy or the record has changed. */
  act(action: Action, run: Run): Promise<readonly Fault[] | null>;
  readonly clock: { now(): number; monotonic(): number };
}

/** A check of a migration logs in at its target, and sshd refuses more than ten logins at once (MaxStartups in sshd_config(5)). */
const QUESTIONS_AT_ONCE = 4;

async function withAnswers(
  observer: Observer,
  seen: SeenCluster,
  questions: readonly Question[],
): Promise<SeenCluster> {
  const answers = new Map(seen.answers);
  const left = [...questions];
  const askOn = async (): Promise<void> => {
    for (let question = left.shift(); question !== undefined; question = left.shift())
      answers.set(
        keyOf(question),
        await observer.ask(question).catch((error: unknown) => err(sentence(messageOf(error)))),
      );
  };
  await Promise.all(Array.from({ length: QUESTIONS_AT_ONCE }, askOn));
  return { ...seen, answers };
}

/** Changes nothing. */
export async function makePlan(observer: Observer, request: RollingRequest): Promise<RollingPlan> {
  for (let seen = await observer.look(); ;) {
    const inquiry = new Inquiry(seen);
    const plan = planRun(inquiry, request);
    if (inquiry.open.length === 0) return plan;
    seen = await withAnswers(observer, seen, inquiry.open);
  }
}

/** Counts the time of each wait. A new leader counts from zero, which only delays a pause. */
class WaitClock {
  readonly #topics = new Map<string, { readonly ms: number; readonly progress: number }>();
  #last: { readonly topic: string; readonly atMs: number } | null = null;

  waitedMs({ progress, topic }: Wait, nowMs: number): number {
    const known = this.#topics.get(topic);
    if (known === undefined || progress > known.progress) return 0;
    return known.ms + (this.#last?.topic === topic ? nowMs - this.#last.atMs : 0);
  }

  note(wait: Wait, nowMs: number): void {
    const { progress, topic } = wait;
    const best = Math.max(progress, this.#topics.get(topic)?.progress ?? -Infinity);
    this.#topics.set(topic, { ms: this.waitedMs(wait, nowMs), progress: best });
    this.#last = { topic, atMs: nowMs };
  }
}

export class Leader {
  readonly #ports: LeaderPorts;
  #waits = new WaitClock();
  /** The revision of the last wait. After any other step the waits count anew. */
  #waitedAt = 0;

  constructor(ports: LeaderPorts) {
    this.#ports = ports;
  }

  /** Takes one step. After `waits` the caller sleeps a moment. `rests`: the run is paused or over. Rejects when the record cannot be reached. */
  async step(): Promise<'goes-on' | 'waits' | 'rests'> {
    const ports = this.#ports;
    // The record is read before the look, so that the look shows all actions that the record knows.
    const run = await ports.read();
    if (run?.revision !== this.#waitedAt) this.#waits = new WaitClock();
    if (!isUnderWay(run)) return 'rests';
    const step = await this.#decided(run);
    if (step.run !== run && !(await ports.write(run, step.run))) return 'goes-on';
    if (step.kind === 'wait') this.#waits.note(step.wait, ports.clock.monotonic());
    this.#waitedAt = step.kind === 'wait' ? step.run.revision : 0;
    if (step.kind !== 'act') return step.kind === 'wait' ? 'waits' : 'goes-on';
    const { action, after } = step;
    const next = await ports.act(action, step.run).then(
      (faults) => faults && afterFaults(after, faults),
      (error: unknown) => afterFailure(step.run, action, messageOf(error)),
    );
    if (next === null) return 'waits';
    await ports.write(step.run, next);
    // The effect of an action may show a moment later, and a repetition at once would use up its tries.
    return 'waits';
  }

  async #decided(run: Run): Promise<Exclude<Step, { kind: 'ask' }>> {
    const { clock } = this.#ports;
    const waitedMs = (wait: Wait): number => this.#waits.waitedMs(wait, clock.monotonic());
    for (let seen = await this.#ports.look(); ;) {
      const step = nextStep(run, seen, { nowMs: clock.now(), waitedMs });
      if (step.kind !== 'ask') return step;
      seen = await withAnswers(this.#ports, seen, step.questions);
    }
  }
}
