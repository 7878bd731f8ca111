/** Keeps the observation of a host up to date, over one connection. agent/core/read-host/observation decides what to ask. */
import { hasAgent, hasHungMount } from '../../../agent/core/health/observation/host-state.ts';
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import type { Answers, Question } from '../../../agent/core/tool-output/sections.ts';
import {
  mayTestLogins,
  hasOutdatedLogins,
  hasRefusedLogin,
} from '../../../agent/core/read-host/observation/outcomes.ts';
import { FENCE_LOGINS } from '../../../agent/core/read-host/observation/fence-logins.ts';
import { pickQuestions, QUESTIONS, type Change } from '../../../agent/core/read-host/observation/questions.ts';
import {
  readObservation,
  readSecrets,
  type TimedAnswers,
} from '../../../agent/core/read-host/observation/read-observation.ts';
import {
  findChanges,
  isBlocked,
  listDueQuestions,
  listSignQuestions,
  readsPmxcfs,
} from '../../../agent/core/read-host/observation/signs.ts';
import { sanitized } from '../agent/received.ts';
import type { Executed, SshConnection } from '../ssh/connection.ts';
import { askDueQuestions, ContactAnswers, HANG_PROBE } from './contact-answers.ts';
import { toReading, type HostReading } from './host-reading.ts';
import { FenceTester, type FenceTestScope } from './fence-tester.ts';
import { HOST_SILENT, ShellSession } from './shell-session.ts';

const MEMBERSHIP_QUESTIONS = pickQuestions('quorum', 'cmap', 'stats');

interface WatcherEvents {
  observed(reading: HostReading): void;
  /** A package was installed or removed. That may be our agent. */
  softwareChanged(): void;
  /** Our agent is reporting the changes of the ring, the services and /etc/pve, so the watcher need not look for them. */
  isAgentReporting?(): boolean;
}

interface Contact {
  isThorough: boolean;
  isComplete: boolean;
  asksRest: boolean;
  asksLogins: boolean;
  retriesLogins: boolean;
  readonly changes: Set<Change>;
  readonly result: Promise<HostReading>;
}

/** What others may ask of a host's watcher. Only the host itself polls and closes it. */
export type WatcherCalls = Pick<
  HostWatcher,
  'ask' | 'exec' | 'inspectAll' | 'inspectRest' | 'renewLogins' | 'testFenceDevices'
>;

export class HostWatcher {
  readonly #ssh: Pick<SshConnection, 'open' | 'silence'>;
  readonly #events: WatcherEvents;
  #session: Promise<ShellSession> | null = null;
  #answers: TimedAnswers = new Map();
  #last: HostReading | null = null;
  #running: Promise<unknown> = Promise.resolve();
  /** The contact that has not begun yet. All who ask meanwhile share it. */
  #next: Contact | null = null;
  #refusedAtMs: readonly number[] = [];
  #isClosed = false;
  readonly #fenceTester: FenceTester;

  constructor(ssh: Pick<SshConnection, 'open' | 'silence'>, events: WatcherEvents) {
    this.#ssh = ssh;
    this.#events = events;
    this.#fenceTester = new FenceTester(ssh);
  }

  /** Reads what may have changed, and what `changes` concern. Rejects when the host does not respond. */
  async poll(changes: readonly Change[] = []): Promise<HostReading> {
    const reading = await this.#schedule(false, changes);
    // Only a poll starts the follower, so one that fails at once cannot cause a loop.
    const { engine } = reading.observation;
    if (engine.state === 'known' && !hasAgent(reading.observation))
      (await this.#open()).followQuorum(engine.value.ringId?.sequence);
    this.testFenceDevices('due').catch(() => undefined);
    return reading;
  }

  /** Logs in to the fence devices that this node tests. */
  async testFenceDevices(scope: FenceTestScope): Promise<void> {
    // Our agent reports a host before its first reading has ended, so a health check may come that early.
    if (this.#last === null) await this.#running;
    const observation = this.#last?.observation;
    if (observation === undefined || this.#isClosed) return;
    if (await this.#fenceTester.test(observation, this.#answers, scope)) await this.#schedule(false);
  }

  /** Reads everything again that a procedure relies on. No answer is older than this call. */
  inspect(): Promise<HostReading> {
    return this.#schedule(true);
  }

  /** Also repeats the expensive and the slow questions, but a refused login only with `retriesLogins`. */
  inspectAll(retriesLogins = false): Promise<HostReading> {
    const reading = this.#schedule(true);
    if (this.#next !== null) {
      this.#next.isComplete = true;
      this.#next.retriesLogins ||= retriesLogins;
    }
    return reading;
  }

  /** For a connection that has just been made: reads what has changed since, and the questions that were never asked. */
  inspectRest(): Promise<HostReading> {
    const reading = this.#schedule(false);
    if (this.#next !== null) this.#next.asksRest = true;
    return reading;
  }

  /** Tests the logins now if the members have changed since the last test. A refused login is left to the schedule. */
  async renewLogins(): Promise<void> {
    if (this.#last === null || !hasOutdatedLogins(this.#last.observation) || this.#refusedAtMs.length > 0) return;
    const reading = this.#schedule(false);
    if (this.#next !== null) this.#next.asksLogins = true;
    await reading;
  }

  async ask(questions: readonly Question[]): Promise<Answers> {
    return (await this.#open()).ask(questions);
  }

  async exec(script: string): Promise<Executed> {
    return (await this.#open()).exec(script);
  }

  close(): void {
    this.#isClosed = true;
    this.#session?.then((session) => session.close()).catch(() => undefined);
  }

  #open(): Promise<ShellSession> {
    if (this.#isClosed) return Promise.reject(new Error(HOST_SILENT));
    const open = (): Promise<ShellSession> =>
      this.#isClosed
        ? Promise.reject(new Error(HOST_SILENT))
        : ShellSession.open(this.#ssh, () => void this.#schedule(false, ['ring']).catch(() => undefined));
    this.#session = this.#session?.then((session) => (session.isOpen ? session : open()), open) ?? open();
    return this.#session;
  }

  #schedule(isThorough: boolean, changes: readonly Change[] = []): Promise<HostReading> {
    const next: Contact = this.#next ?? {
      isThorough,
      isComplete: false,
      asksRest: false,
      asksLogins: false,
      retriesLogins: false,
      changes: new Set(),
      result: this.#running.then(() => {
        this.#next = null;
        return this.#contact(next);
      }),
    };
    this.#next = next;
    this.#running = next.result.catch(() => undefined);
    next.isThorough ||= isThorough;
    for (const change of changes) next.changes.add(change);
    return next.result;
  }

  /** Nothing is stored before all answers are in, so a sign is never used up without its questions. */
  async #contact({
    asksLogins,
    asksRest,
    changes: announced,
    isComplete,
    isThorough,
    retriesLogins,
  }: Contact): Promise<HostReading> {
    const last = this.#last;
    const answers = new ContactAnswers(this.#answers, () => this.#open());
    if (this.#fenceTester.answer !== null) answers.all.set(FENCE_LOGINS, this.#fenceTester.answer);
    const read = (): HostReading =>
      toReading(
        withoutControlCharacters(readObservation(answers.all, Date.now(), last?.observation)),
        readSecrets(answers.all),
      );
    // Pacemaker and pmxcfs are slow to answer while the membership changes, so that is shown before they are asked.
    const isReported = this.#events.isAgentReporting?.() === true;
    if (announced.has('ring') && last !== null && !isReported) {
      await answers.ask(MEMBERSHIP_QUESTIONS);
      const early = read();
      if (early.observation.engine.state === 'known' && !this.#isClosed) this.#events.observed(early);
    }
    const contact = { answers: answers.all, last: last?.observation ?? null, nowMs: Date.now(), isReported };
    const signs = listSignQuestions(contact, isThorough || announced.size > 0);
    await answers.askWithRetry(signs);
    const changes = new Set([...announced, ...findChanges(this.#answers, contact)]);
    const testsLogins =
      isComplete && !retriesLogins
        ? this.#refusedAtMs.length === 0
        : mayTestLogins(this.#refusedAtMs, contact.nowMs, retriesLogins);
    const usual: readonly Question[] = isComplete ? QUESTIONS : listDueQuestions(contact, changes, isThorough);
    const isWanted = (question: Question): boolean =>
      usual.includes(question) ||
      (asksRest && !answers.all.has(question.name)) ||
      (asksLogins && question.name === 'peer-logins');
    const due = QUESTIONS.filter(isWanted).filter(({ name }) => name !== 'peer-logins' || testsLogins);
    const blocked = due.filter((question) => isBlocked(question, signs, answers.all));
    answers.markLate(blocked);
    // A daemon that hangs may leave a minute until a reset, and several of the other questions wait for it too.
    if (last !== null && !isReported && blocked.some(answers.isNewlyLate) && !this.#isClosed) {
      if (blocked.some(readsPmxcfs)) await answers.ask(HANG_PROBE);
      this.#events.observed(read());
    }
    const open = due.filter((question) => !blocked.includes(question));
    await askDueQuestions(answers, open, () => {
      if (last !== null && !hasHungMount(last.observation) && !this.#isClosed) this.#events.observed(read());
    });

    const reading = read();
    if (due.some(({ name }) => name === 'peer-logins'))
      this.#refusedAtMs = hasRefusedLogin(reading.observation) ? [...this.#refusedAtMs.slice(-5), Date.now()] : [];
    [this.#answers, this.#last] = [answers.all, reading];
    if (this.#isClosed) return reading;
    this.#events.observed(reading);
    if (last !== null && changes.has('software')) this.#events.softwareChanged();
    return reading;
  }
}

/** Reads a host in a session of its own. */
export function inspectOnce(ssh: Pick<SshConnection, 'open' | 'silence'>): Promise<HostReading> {
  const watcher = new HostWatcher(ssh, { observed: () => undefined, softwareChanged: () => undefined });
  return watcher.inspect().finally(() => watcher.close());
}

/** The texts of corosync.conf must stay as they are. Throws LimitExceeded for an observation that no real host gives. */
export function withoutControlCharacters({ diskConf, runningConf, sharedConf, ...rest }: Observation): Observation {
  return { ...sanitized(rest), diskConf, runningConf, sharedConf };
}
