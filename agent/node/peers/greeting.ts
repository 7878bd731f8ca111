/** The greeting, with which an agent tells another node what it can do. */
import * as z from 'zod/mini';
import { quote } from '../../core/shell-word.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';

/**
 * The commands that other nodes call, and `COMMAND CALL` for each call that a command got later. Add a word when another node must
 * know whether this agent has something, and never remove one.
 */
export const ABILITIES = [
  'receive-guest',
  'receive-guest protect',
  'ha-part',
  'ha-part installForGuests',
  'bridge-part',
  'mount-storage',
  'own-report',
  'check-move',
  'rolling-part',
  'rolling-part checkStart',
] as const;

export type Ability = (typeof ABILITIES)[number];

/** A newer agent may say more. */
const greeting = z.object({ abilities: z.array(z.string()) });

/** What `ringmaster-agent greet` prints. */
export const ownGreeting = (version: string): string => JSON.stringify({ version, abilities: ABILITIES });

const said = (...abilities: readonly Ability[]): string => `echo ${quote(JSON.stringify({ abilities }))}`;

/**
 * A script that prints the greeting of a node's agent. The first three releases have none, and exit with 2 for what they do not know.
 * The script speaks for them: only the third knows --version, and the first has no qm.
 */
export const greetingScript = (agent = AGENT_PROGRAM): string => `${agent} greet || {
  [ $? = 2 ] || exit
  if ${agent} --version >/dev/null; then
    ${said('receive-guest', 'receive-guest protect', 'ha-part', 'ha-part installForGuests', 'bridge-part', 'mount-storage', 'own-report')}
  elif ${agent} qm --help >/dev/null; then ${said('receive-guest', 'ha-part')}
  else ${said()}; fi
}`;

/** The abilities in a greeting; null when the line is none. */
export function readGreeting(line: string): ReadonlySet<string> | null {
  try {
    return new Set(greeting.parse(JSON.parse(line)).abilities);
  } catch {
    return null;
  }
}
