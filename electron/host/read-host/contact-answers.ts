/** Collects the answers of one contact with a host, and orders the reads that a hung pmxcfs would block. */
import { pickQuestions } from '../../../agent/core/read-host/observation/questions.ts';
import type { TimedAnswers } from '../../../agent/core/read-host/observation/read-observation.ts';
import { PMXCFS_SIGNS, readsPmxcfs } from '../../../agent/core/read-host/observation/signs.ts';
import type { Question } from '../../../agent/core/tool-output/sections.ts';
import type { ShellSession } from './shell-session.ts';

const CONF_READ = pickQuestions('tree-conf');
export const HANG_PROBE = pickQuestions('tree-hangs');

export class ContactAnswers {
  /** The answers of earlier contacts, each replaced as soon as its question is asked again. */
  readonly all;
  readonly #earlier: TimedAnswers;
  readonly #openSession: () => Promise<ShellSession>;

  constructor(earlier: TimedAnswers, openSession: () => Promise<ShellSession>) {
    this.all = new Map(earlier);
    this.#earlier = earlier;
    this.#openSession = openSession;
  }

  async ask(questions: readonly Question[], atMs = Date.now()): Promise<void> {
    if (questions.length === 0) return;
    const session = await this.#openSession();
    for (const [name, answer] of await session.ask(questions)) this.all.set(name, { ...answer, atMs });
  }

  /** Resolves to the first question that has timed out. Those after it were not asked. */
  async askUntilLate(questions: readonly Question[], atMs: number): Promise<Question | undefined> {
    const answers = await (await this.#openSession()).askUntilLate(questions);
    for (const [name, answer] of answers) this.all.set(name, { ...answer, atMs });
    return questions.find(({ name }) => answers.get(name)?.kind === 'late');
  }

  /** On a busy node a question may time out once. One that also timed out in the last contact would only delay this one. */
  async askWithRetry(questions: readonly Question[]): Promise<void> {
    await this.ask(questions);
    await this.ask(questions.filter(this.isNewlyLate));
  }

  readonly isLate = ({ name }: Question): boolean => this.all.get(name)?.kind === 'late';

  readonly isNewlyLate = (question: Question): boolean =>
    this.isLate(question) && this.#earlier.get(question.name)?.kind !== 'late';

  /** Records a timeout for questions that are not sent, because the daemon that answers them hangs. */
  markLate(questions: readonly Question[]): void {
    for (const { name } of questions) this.all.set(name, { kind: 'late', atMs: Date.now() });
  }
}

/**
 * Asks the questions that are due. pmxcfs may begin to hang at any time, so its reads stop at the first one that times out,
 * instead of each waiting for its timeout. `onHungWrite` is called as soon as a write to /etc/pve is known to hang: the remaining reads
 * may wait for that write, which would delay the alarm.
 */
export async function askDueQuestions(
  answers: ContactAnswers,
  questions: readonly Question[],
  onHungWrite: () => void,
): Promise<void> {
  const reads = questions.filter(readsPmxcfs);
  const firstRead = reads.slice(0, 1);
  const otherReads = reads.slice(1);
  const askedAtMs = Date.now();
  const reportHungWrite = (): void => {
    const probes = HANG_PROBE.map(({ name }) => answers.all.get(name));
    if (probes.some((probe) => probe?.kind === 'said' && probe.text !== '')) onHungWrite();
  };
  const skipReads = (): Promise<void> => {
    answers.markLate([PMXCFS_SIGNS, ...CONF_READ, ...otherReads]);
    return answers.ask(HANG_PROBE);
  };

  await answers.askWithRetry([...questions.filter((question) => !reads.includes(question)), ...firstRead]);
  if (firstRead.some(answers.isLate)) return skipReads();
  reportHungWrite();
  for (let rest = otherReads; rest.length > 0;) {
    const question = await answers.askUntilLate(rest, askedAtMs);
    if (question === undefined) return;
    rest = rest.slice(rest.indexOf(question) + 1);
    if (!answers.isNewlyLate(question)) continue;
    // The read of a small file tells a hung pmxcfs from one slow question.
    await answers.ask(CONF_READ);
    if (CONF_READ.some(answers.isLate)) return skipReads();
    await answers.ask(HANG_PROBE);
    reportHungWrite();
    await answers.ask([question]);
  }
}
