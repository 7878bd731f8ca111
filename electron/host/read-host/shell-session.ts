/** One root shell on a host, which stays open: so watching takes one SSH session, one sudo and one entry in the journal. */
import { randomBytes } from 'node:crypto';
import {
  askLine,
  askLinesUntilLate,
  askPreamble,
  readSections,
  type Answers,
  type Question,
} from '../../../agent/core/tool-output/sections.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { runReading } from '../command-scope.ts';
import { SESSION_SHELL } from '../node-scripts/scripts.ts';
import type { Executed, OpenedCommand, SshConnection } from '../ssh/connection.ts';
import { unlessSilent } from '../ssh/silence.ts';

/** For one question, in seconds: a healthy tool answers within a tenth of one. */
const QUESTION_S = 4;
/** No question may take this long, so the shell itself hangs. */
const SILENT_MS = 25_000;
const JOB_SILENT_MS = 90_000;
const MAX_OUTPUT = 16 * 1024 * 1024;

export const HOST_SILENT = 'The host did not respond.';

const askInline = ({ command, name }: Question, mark: string): string =>
  `echo ${quote(`${mark} begin ${name}`)}; {\n${command}\n} </dev/null 2>&1; printf '\\n%s end %s %s\\n' '${mark}' ${quote(name)} "$?"\n`;

/** One output stream of the shell. It carries one request at a time. */
class Lane {
  #text = '';
  #queue: Promise<unknown> = Promise.resolve();
  #onData: (() => void) | null = null;
  #hasEnded = false;

  add(chunk: string, strip: (text: string) => string = (text) => text): void {
    this.#text = strip(this.#text + chunk);
    this.#onData?.();
  }

  end(): void {
    this.#hasEnded = true;
    this.#onData?.();
  }

  /** Resolves to the output, which is incomplete if the shell has ended or fallen silent. */
  request(send: () => void, end: RegExp, silentMs: number): Promise<{ text: string; isComplete: boolean }> {
    const run = (): Promise<{ text: string; isComplete: boolean }> =>
      new Promise((resolve) => {
        const finish = (isComplete: boolean): void => {
          clearTimeout(timer);
          this.#onData = null;
          resolve({ text: this.#text, isComplete });
        };
        const timer = setTimeout(() => finish(false), silentMs);
        this.#text = '';
        this.#onData = () => {
          timer.refresh();
          if (end.test(this.#text.slice(-200))) finish(true);
          else if (this.#hasEnded || this.#text.length > MAX_OUTPUT) finish(false);
        };
        if (this.#hasEnded) finish(false);
        else send();
      });
    const result = this.#queue.then(run);
    this.#queue = result;
    return result;
  }
}

export class ShellSession {
  readonly #mark = `=${randomBytes(12).toString('hex')}=`;
  readonly #shell: OpenedCommand;
  readonly #questions = new Lane();
  readonly #jobs = new Lane();
  #isOpen = true;

  /** `onQuorumChange`: Corosync has reported another membership, or has stopped. */
  static async open(ssh: Pick<SshConnection, 'open' | 'silence'>, onQuorumChange: () => void): Promise<ShellSession> {
    const opening = runReading(() => ssh.open('exec sh'));
    const shell = await unlessSilent(ssh.silence, opening, HOST_SILENT).catch((error: unknown) => {
      opening.then((late) => late.close()).catch(() => undefined);
      throw error;
    });
    const session = new ShellSession(shell, onQuorumChange);
    // An answer that arrives after an outage would be taken for a current one.
    void shell.closed.then(ssh.silence?.watch(() => session.close()));
    return session;
  }

  private constructor(shell: OpenedCommand, onQuorumChange: () => void) {
    this.#shell = shell;
    // The follower writes this line at once, but anywhere between the answers.
    const wake = `${this.#mark} wake\n`;
    const strip = (text: string): string => {
      if (!text.includes(wake)) return text;
      onQuorumChange();
      return text.replaceAll(wake, '');
    };
    shell.stdout.setEncoding('utf8').on('data', (chunk: string) => this.#questions.add(chunk, strip));
    shell.stderr.setEncoding('utf8').on('data', (chunk: string) => this.#jobs.add(chunk));
    shell.stdin.on('error', () => this.close());
    void shell.closed.then(() => this.close());
    shell.stdin.write(`mark=${this.#mark}\n${askPreamble(this.#mark, QUESTION_S)}${SESSION_SHELL}`);
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Rejects when the shell has ended or hangs. */
  ask(questions: readonly Question[]): Promise<Answers> {
    return this.#ask(
      questions.map((question) => (question.isInline ? askInline(question, this.#mark) : askLine(question))).join(''),
    );
  }

  /** The questions after the first one that times out have no answer. */
  askUntilLate(questions: readonly Question[]): Promise<Answers> {
    return this.#ask(askLinesUntilLate(questions));
  }

  async #ask(lines: string): Promise<Answers> {
    const script = `${lines}echo '${this.#mark} done'\n`;
    const end = new RegExp(`${this.#mark} done\\n`);
    return readSections(await this.#request(this.#questions, script, end, SILENT_MS), this.#mark);
  }

  /** Runs a script that changes nothing and limits its own time. Questions are answered meanwhile. */
  async exec(script: string): Promise<Executed> {
    const end = new RegExp(`${this.#mark} exit \\d+\\n`);
    const text = await this.#request(this.#jobs, `run_job ${quote(script)}\n`, end, JOB_SILENT_MS);
    const [stdout = '', stderr = '', code = ''] = text.split(new RegExp(`${this.#mark} (?:errors\\n|exit )`));
    return { stdout, stderr, code: Number.parseInt(code, 10) };
  }

  /** `ring`: the sequence number of the last reading. */
  followQuorum(ring: number | undefined): void {
    if (this.#isOpen) this.#shell.stdin.write(`follow_quorum ${quote(ring?.toString(16) ?? 'unknown')}\n`);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#shell.stdin.end();
    this.#shell.close();
    this.#questions.end();
    this.#jobs.end();
  }

  async #request(lane: Lane, script: string, end: RegExp, silentMs: number): Promise<string> {
    const { isComplete, text } = await lane.request(() => this.#shell.stdin.write(script), end, silentMs);
    if (isComplete) return text;
    // The rest of this output would be taken for the next answer.
    this.close();
    throw new Error(HOST_SILENT);
  }
}
