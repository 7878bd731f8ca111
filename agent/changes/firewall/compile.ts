/**
 * Turns the files of a node into rules, in a process of its own. Thousands of rules take a second, and the ring, which runs in
 * pmxcfs, must not stop for that time.
 */
import { nftText } from '../../core/firewall/rules/nft-text.ts';
import { newMeaningOf, planFirewall, type FirewallTexts, type Mistake } from '../../core/firewall/rules/plan.ts';
import type { Surroundings } from '../../core/firewall/rules/surroundings.ts';
import { trySetPriority } from '../../os/priority.ts';
import { ownCommand } from '../../os/program.ts';
import { outputOf, startProgram } from '../../os/run-program.ts';
import { ok, type Result } from '../../core/result.ts';
import type { Judged, JudgeRequest } from './judge-on-node.ts';

export type Around = Omit<Surroundings, 'loggedIn'>;

export interface Compiled {
  readonly isOn: boolean;
  /** For nft(8), without the addresses of administrators. */
  readonly text: string;
  /** A line that earlier agents read in another way. */
  readonly newMeaning?: Mistake;
}

/** Rejects when it cannot be found out. */
export type Compile = (texts: FirewallTexts, around: Around) => Promise<Result<Compiled, Mistake>>;

/** The command that the process runs. */
const COMPILE_COMMAND = 'firewall-rules';
const ANSWER_MS = 60_000;
/** Results to remember: a node asks for its present rules every second, and now and then for former ones. */
const MAX_KNOWN = 4;

export function compileHere(texts: FirewallTexts, around: Around): Result<Compiled, Mistake> {
  const plan = planFirewall(texts, { ...around, loggedIn: [] });
  if (!plan.ok) return plan;
  const newMeaning = plan.value === 'off' ? null : newMeaningOf(texts, around);
  return ok({ isOn: plan.value !== 'off', text: nftText(plan.value), ...(newMeaning !== null && { newMeaning }) });
}

export function compileApart(): Compile {
  const known = new Map<string, Promise<Result<Compiled, Mistake>>>();
  return (texts, around) => {
    const request = JSON.stringify({ texts, around });
    const found =
      known.get(request) ?? ask<Result<Compiled, Mistake>>(request, 'the firewall rules could not be compiled');
    known.delete(request);
    known.set(request, found);
    for (const old of [...known.keys()].slice(0, -MAX_KNOWN)) known.delete(old);
    found.catch(() => known.delete(request));
    return found;
  };
}

/** Rejects when it cannot be found out. */
export const judgeApart = (judge: JudgeRequest): Promise<Judged> =>
  ask(
    JSON.stringify({ judge }),
    'the files could not be validated against storages, fence devices and open connections',
  );

async function ask<Answer>(request: string, failure: string): Promise<Answer> {
  const [program = '', ...args] = ownCommand(COMPILE_COMMAND);
  const started = startProgram(program, args, { input: request, timeoutMs: ANSWER_MS, inheritsEnv: true });
  // pmxcfs has a high priority, for the token of the ring.
  if (started.child.pid !== undefined) trySetPriority(10, started.child.pid);
  const { bytes, code } = await outputOf(started);
  if (code === 0) return JSON.parse(bytes.toString('utf8')) as Answer;
  throw new Error(`${failure}: the process ended with code ${code ?? 'unknown'}`);
}
