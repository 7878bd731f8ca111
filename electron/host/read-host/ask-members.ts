/** Asks a cluster over SSH: one member after the other, until one answers. */
import { withFullStop } from '../../../agent/core/typography.ts';
import { within } from '../../../agent/os/wait.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { runReading } from '../command-scope.ts';
import type { SshConnection } from '../ssh/connection.ts';
import { HOST_SILENT } from './shell-session.ts';
import { NODE_SHELL } from '../node-scripts/scripts.ts';

export interface Member {
  readonly name: string;
  readonly ssh: Pick<SshConnection, 'exec'>;
}

/** A node that has lost its power keeps its connection for a while, and ends no command. */
const ANSWER_MS = 45_000;

/**
 * Runs a script that changes nothing. `read` throws on an answer that is of no use, and returns null where the member has nothing
 * to tell. Resolves to null when no member has. Rejects with the reason of each member that failed.
 */
export async function askMembers<T>(
  members: readonly Member[],
  script: string,
  read: (printed: string, member: Member) => T,
): Promise<T> {
  const reasons: string[] = [];
  let nothing: T | undefined;
  for (const member of members) {
    try {
      const answer = read(await runReading(() => runOn(member, script, ANSWER_MS)), member);
      if (answer !== null) return answer;
      nothing = answer;
    } catch (error) {
      reasons.push(`${member.name}: ${withFullStop(messageOf(error))}`);
    }
  }
  if (reasons.length > 0 || nothing === undefined) throw new Error(`No node responded. ${reasons.join(' ')}`);
  return nothing;
}

/** Resolves to what the script printed. Rejects with its last line when it fails. */
export async function runOn({ ssh }: Member, script: string, withinMs: number): Promise<string> {
  const running = ssh.exec(`${NODE_SHELL}\n${script}`);
  const { code, stderr, stdout } = await within(running, withinMs, HOST_SILENT);
  if (code === 0) return stdout;
  const last = (stderr.trim() || stdout.slice(stdout.lastIndexOf('\f') + 1).trim()).split('\n').at(-1) ?? '';
  throw new Error(last === '' ? `a step failed (exit code ${code})` : last);
}
