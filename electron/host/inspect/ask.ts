/** Asks a host without an agent, over SSH. What comes in time counts; the rest is known to be missing. */
import { randomBytes } from 'node:crypto';
import { withinOr } from '../../../agent/os/wait.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { readFacts, readStanding, withLoad, withRetransmits, type AdoptedFacts } from './facts.ts';
import { BRIEF, RUNNING, WHOLE } from './questions.ts';
import { askScript, readSections, type Answers, type Question } from '../../../agent/health/readers/sections.ts';

type Connection = Pick<SshConnection, 'open'>;

/** For one question, in seconds: a healthy tool answers within a tenth of one. */
const QUESTION_S = 4;
/** For all of them together, in milliseconds. */
const ALL_MS = 20_000;
const MAX_OUTPUT = 8 * 1024 * 1024;

/**
 * Null where neither Corosync nor a file of it is. Unless `whole` is set, `before` spares the questions whose answers hardly
 * change. Rejects when the connection is lost before the first answer.
 */
export async function askHost(
  ssh: Connection,
  before: AdoptedFacts | null,
  whole = before === null,
): Promise<AdoptedFacts | null> {
  const answers = await askAgainIfLate(ssh, await answersOf(ssh, whole ? WHOLE : BRIEF));
  const facts = readFacts(answers, whole || before === null ? readStanding(answers) : before);
  return facts && withLoad(withRetransmits(facts, before), before);
}

export const HOST_SILENT = 'The host did not respond.';

/** Retries the query for the running services if it timed out, as it can on a busy node. Without its answer, the app refuses changes. */
async function askAgainIfLate(ssh: Connection, answers: Answers): Promise<Answers> {
  if (answers.get(RUNNING.name)?.kind !== 'late') return answers;
  return new Map([...answers, ...(await answersOf(ssh, [RUNNING]).catch(() => []))]);
}

async function answersOf(ssh: Connection, questions: readonly Question[]): Promise<Answers> {
  const mark = `=${randomBytes(12).toString('hex')}=`;
  const command = await ssh.open(askScript(questions, mark, QUESTION_S));
  const chunks: Buffer[] = [];
  let size = 0;
  command.stderr.resume();
  command.stdin.end();
  command.stdout.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size > MAX_OUTPUT) command.close();
    else chunks.push(chunk);
  });
  const timer = setTimeout(() => command.close(), ALL_MS);
  try {
    await withinOr(command.closed, ALL_MS + 1000, null);
  } finally {
    clearTimeout(timer);
  }
  if (chunks.length === 0) throw new Error(HOST_SILENT);
  return readSections(Buffer.concat(chunks).toString('utf8'), mark);
}
