/**
 * Plans and leads a run through the ports of one kind of cluster. It has no clock, file or connection of its own, so a node's agent
 * and the app can both run it.
 */
import pLimit from 'p-limit';
import { err, messageOf } from '../result.ts';
import { withFullStop } from '../typography.ts';
import { Inquiry, keyOf, type InquiryReply, type Question, type SeenCluster } from './facts.ts';
import { nextStep, showsCrash, stepBeside } from './next-step.ts';
import { planRun, type RollingPlan, type RollingRequest } from './plan.ts';
import { isUnderWay, type Run } from './run.ts';
import { isByShell } from './scripts.ts';
import { afterFailure, type Action, type Step, type Times, type Wait } from './steps.ts';

export interface Observer {
  look(): Promise<SeenCluster>;
  /** A rejection counts as "unknown". */
  ask(question: Question): Promise<InquiryReply>;
}

export interface LeaderPorts extends Observer {
  read(): Promise<Run | null>;
  /** Stores `next` only if the record still is `present`, and says whether it did. */
  write(present: Run, next: Run): Promise<boolean>;
  /** False when the outcome is unknown, or the node did nothing because it is busy or the record has changed. */
  act(action: Action, run: Run): Promise<boolean>;
  /** `sleep` ends early at its signal. */
  readonly clock: { now(): number; monotonic(): number; sleep(ms: number, signal: AbortSignal): Promise<unknown> };
}

/** A check of a migration logs in at its target, and sshd refuses more than ten logins at once (MaxStartups in sshd_config(5)). */
const QUESTIONS_AT_ONCE = 4;

async function withAnswers(
  observer: Observer,
  seen: SeenCluster,
  questions: readonly Question[],
): Promise<SeenCluster> {
  const answers = new Map(seen.answers);
  const limit = pLimit(QUESTIONS_AT_ONCE);
  const ask = async (question: Question): Promise<void> => {
    const answer = await observer.ask(question).catch((error: unknown) => err(withFullStop(messageOf(error))));
    answers.set(keyOf(question), answer);
  };
  await Promise.all(questions.map((question) => limit(ask, question)));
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

/** The leader looks at the cluster so often while an action runs. */
const WATCH_MS = 5_000;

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
    const ending = ports.act(action, step.run).then(
      (isDone) => (isDone ? after : null),
      (error: unknown) => afterFailure(step.run, action, messageOf(error)),
    );
    // A script has a time limit of its own, and no later look would show that it still runs.
    if (!isByShell(action) && !(await this.#watch(step.run, ending))) return 'goes-on';
    const next = await ending;
    if (next === null || (next.pause !== null && (await this.#hasCrashed(step.run)))) return 'waits';
    await ports.write(step.run, next);
    // The effect of an action may show a moment later, and a repetition at once would use up its tries.
    return 'waits';
  }

  /** Resolves to true when the action has ended, and to false when the run does not wait for it any more. The node then goes on alone. */
  async #watch(begun: Run, ending: Promise<unknown>): Promise<boolean> {
    const ended = new AbortController();
    const hasEnded = (): boolean => ended.signal.aborted;
    void ending.then(() => ended.abort());
    this.#waits = new WaitClock();
    for (;;) {
      await this.#ports.clock.sleep(WATCH_MS, ended.signal).catch(() => undefined);
      if (hasEnded()) return true;
      // The record and the nodes are out of reach while the ring changes.
      if (!(await this.#stillWaits(begun).catch(() => true))) return false;
    }
  }

  async #stillWaits(begun: Run): Promise<boolean> {
    const ports = this.#ports;
    const run = await ports.read();
    if (!isUnderWay(run) || (run.abort?.givenUp && run.revision !== begun.revision)) return false;
    const step = stepBeside(run, begun.doing ?? '', await ports.look(), this.#times());
    // Any other write would void the action, whose node checks the revision.
    if (step?.kind === 'write') return !(await ports.write(run, step.run));
    if (step?.kind === 'wait') this.#waits.note(step.wait, ports.clock.monotonic());
    return true;
  }

  /** A node that dies makes questions and actions fail. The pause must then tell of the crash, and offer no guest's shutdown. */
  #hasCrashed(run: Run): Promise<boolean> {
    return this.#ports.look().then(
      (seen) => showsCrash(run, seen, this.#times()),
      () => false,
    );
  }

  #times(): Times {
    const { clock } = this.#ports;
    return { nowMs: clock.now(), waitedMs: (wait) => this.#waits.waitedMs(wait, clock.monotonic()) };
  }

  async #decided(run: Run): Promise<Exclude<Step, { kind: 'ask' }>> {
    for (let seen = await this.#ports.look(); ;) {
      const step = nextStep(run, seen, this.#times());
      if (step.kind === 'ask') seen = await withAnswers(this.#ports, seen, step.questions);
      else if (step.run.pause !== null && seen.answers && (await this.#hasCrashed(run)))
        seen = await this.#ports.look();
      else return step;
    }
  }
}
