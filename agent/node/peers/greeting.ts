/** The greeting, with which an agent tells another node its version. */
import * as z from 'zod/mini';
import { compareReleases, findVersionGap, OLDEST_COMPATIBLE, type OtherAgent } from '../../core/agent-version.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';

/** The commands that other nodes call. */
const PEER_COMMANDS = [
  'receive-guest',
  'ha-part',
  'bridge-part',
  'mount-storage',
  'own-report',
  'check-move',
  'rolling-part',
] as const;

export type PeerCommand = (typeof PEER_COMMANDS)[number];

/** An agent of 0.5.0 asks for these before it moves a guest to an upgraded node, or continues a rolling update there. */
const ABILITIES = [...PEER_COMMANDS, 'receive-guest protect', 'ha-part installForGuests', 'rolling-part checkStart'];

const greeting = z.object({ version: z.string(), oldestCompatible: z.optional(z.string()) });

type Greeting = z.infer<typeof greeting>;

/** The output of `ringmaster-agent greet`. */
export const ownGreeting = (version: string): string =>
  JSON.stringify({ version, oldestCompatible: OLDEST_COMPATIBLE, abilities: ABILITIES });

/** Every release has the command `version`. */
export const GREETING_SCRIPT = `${AGENT_PROGRAM} greet 2> /dev/null || ${AGENT_PROGRAM} version`;

/** Reads the output of GREETING_SCRIPT. Null when the agent did not start. */
export function readGreeting(line: string): Greeting | null {
  try {
    return /^\d+\.\d+\.\d+\S*$/.test(line) ? { version: line } : greeting.parse(JSON.parse(line));
  } catch {
    return null;
  }
}

/** Null when the two agents can work together, as HA needs them to during an upgrade. The newer one decides that. */
export function findIncompatible(
  name: string,
  { oldestCompatible, version }: Greeting,
  own: string,
): OtherAgent | null {
  const gap = findVersionGap(version, own);
  if (gap === null || gap === 'older') return null;
  return gap === 'newer' && compareReleases(own, oldestCompatible ?? version) >= 0 ? null : { name, version, gap };
}
