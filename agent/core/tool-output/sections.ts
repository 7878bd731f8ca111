/**
 * Many questions to a host in one command: each answer between two lines that nothing else can print. What does not
 * answer in time, or is not installed, is one section that says so; the others stand. Pure.
 */
import { quote } from '../shell-word.ts';

export interface Question {
  readonly name: string;
  /** A line of POSIX shell. */
  readonly command: string;
  /** A time limit of its own; 0 for none. */
  readonly seconds?: number;
  /** A shell that stays open runs it itself, which saves the processes of a time limit. It must neither block nor exit. */
  readonly isInline?: true;
  /**
   * For a command that mostly sleeps: the name of a later question. `askScript` runs this command in the background, and waits
   * for it before it starts that later question.
   */
  readonly endsBefore?: string;
}

export type Answer =
  /** The command ended; `text` is what it said, to the byte. */
  | { readonly kind: 'said'; readonly code: number; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'late' }
  /** The conversation broke off before its end. */
  | { readonly kind: 'cut' };

export type Answers = ReadonlyMap<string, Answer>;

/** Exit codes of timeout(1) and of the shell for a command that is not there. */
const LATE = 124;
/** It has timed out, and ignored the first signal. */
const KILLED = 137;
const IS_IN_TIME = `[ "$ask_code" != ${LATE} ] && [ "$ask_code" != ${KILLED} ]`;
const NOT_FOUND = 127;

/** The exit code of a question whose file does not exist. */
export const NO_FILE = 44;

/** Runs the command with the path in `$file`. A lab node without root has its files below RINGMASTER_ROOT. */
export const ifExists = (path: string, command: string): string =>
  `file="$RINGMASTER_ROOT"${quote(path)}; [ -e "$file" ] || exit ${NO_FILE}; ${command}`;

export const readFile = (path: string): string => ifExists(path, 'cat "$file"');

/**
 * Prepares a shell for `askLine`. `mark` is a word that no answer contains.
 * @param seconds how long each question may take
 */
// shellcheck allow unquoted mark: The callers make it of letters, digits and equals signs.
export const askPreamble = (mark: string, seconds: number): string =>
  [
    // An account's PATH may leave out the sbin directories; the tools' words are read in English.
    'PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; LC_ALL=C; export PATH LC_ALL',
    // -k: a tool that waits for a hung engine may not end on the first signal.
    `if command -v timeout >/dev/null 2>&1; then limit='timeout -k 1 ${seconds}'; else limit=; fi`,
    `ask() { printf '%s begin %s\\n' ${mark} "$1"; $limit sh -c "$2" 2>&1; ask_code=$?; printf '\\n%s end %s %s\\n' ${mark} "$1" "$ask_code"; }`,
    '',
  ].join('\n');

const withLimit = ({ seconds }: Question, line: string): string =>
  seconds === undefined ? line : `([ -z "$limit" ] || limit='timeout -k 1 ${seconds}'; ${line})`;

const askCall = ({ command, name }: Question): string => `ask ${quote(name)} ${quote(command)} </dev/null`;

export const askLine = (question: Question): string => `${withLimit(question, askCall(question))}\n`;

/** The shell skips the questions after the first one that times out. */
export const askLinesUntilLate = (questions: readonly Question[]): string =>
  `${questions.map((question) => withLimit(question, `${askCall(question)} && ${IS_IN_TIME}`)).join(' &&\n')}\n`;

// shellcheck allow syntax: The lines of the questions end with a line end.
function askLines(questions: readonly Question[]): string {
  const first = questions.findIndex(({ endsBefore }) => endsBefore !== undefined);
  const sleeper = questions[first];
  const end = questions.findIndex(({ name }) => name === sleeper?.endsBefore);
  const linesOf = (from?: number, to?: number): string => questions.slice(from, to).map(askLine).join('');
  if (sleeper === undefined || end <= first + 1) return linesOf();
  // Its answer is held back, because it would otherwise land inside another one.
  return `${linesOf(0, first)}{ held=$({
${askLine(sleeper)}} & {
${linesOf(first + 1, end)}} >&3; wait); } 3>&1
printf '%s\\n' "$held"
${linesOf(end)}`;
}

export const askScript = (questions: readonly Question[], mark: string, seconds: number): string =>
  `${askPreamble(mark, seconds)}${askLines(questions)}exit 0\n`;

/** The answers by name. A question whose answer did not come whole has none. */
export function readSections(output: string, mark: string): Answers {
  const answers = new Map<string, Answer>();
  let at = 0;
  for (;;) {
    const head = output.indexOf(`${mark} begin `, at);
    if (head < 0) return answers;
    const start = output.indexOf('\n', head) + 1;
    const name = start === 0 ? '' : output.slice(head + mark.length + 7, start - 1);
    const tail = start === 0 ? -1 : output.indexOf(`\n${mark} end ${name} `, start);
    if (tail < 0) {
      if (name !== '') answers.set(name, { kind: 'cut' });
      return answers;
    }
    const from = tail + mark.length + name.length + 7;
    const until = output.indexOf('\n', from);
    const code = Number(output.slice(from, until < 0 ? undefined : until));
    answers.set(name, answerOf(code, output.slice(start, tail)));
    at = from;
  }
}

function answerOf(code: number, text: string): Answer {
  if (code === NOT_FOUND) return { kind: 'missing' };
  if (code === LATE || code === KILLED) return { kind: 'late' };
  return { kind: 'said', code: Number.isInteger(code) ? code : 1, text };
}

/** The output of a command that succeeded; null otherwise. */
export function textOf(answers: Answers, name: string): string | null {
  const answer = answers.get(name);
  return answer?.kind === 'said' && answer.code === 0 ? answer.text : null;
}

/** Also the output of a command that has failed. */
export function outputOf(answers: Answers, name: string): string {
  const answer = answers.get(name);
  return answer?.kind === 'said' ? answer.text : '';
}
