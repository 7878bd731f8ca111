/**
 * Stores which guests are still to start after this boot, and says why they wait. The file is in /run, which a reboot empties.
 */
import * as z from 'zod/mini';
import { join } from 'node:path';
import type { EngineStatus, MemberStatus } from '../../core/engine/engine.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { monotonicMs } from '../../os/monotonic.ts';

/** Raised when another agent version would misread the file during the same boot. */
const FORMAT = 1;

const starts = z.object({
  format: z.literal(FORMAT),
  /** When the service began to wait, by the monotonic clock. */
  sinceMs: z.number(),
  /** The list was made with quorum. A list from before that may come from an old tree. */
  isSettled: z.boolean(),
  /** Numbers of guests of this node. */
  pending: z.array(z.number()),
});

export type BootStarts = Omit<z.infer<typeof starts>, 'format'>;

const fileIn = ({ run }: Pick<NodeLayout, 'run'>): string => join(run, 'guests-to-start.json');

/** Null before the service has run since the boot. */
export function readBootStarts(layout: Pick<NodeLayout, 'run'>): BootStarts | null {
  const text = readFileOrNull(fileIn(layout))?.toString('utf8');
  try {
    return text === undefined ? null : starts.parse(JSON.parse(text));
  } catch {
    // A damaged file counts as an empty list: starting all guests again would be worse than starting none.
    return { sinceMs: monotonicMs(), isSettled: true, pending: [] };
  }
}

export const writeBootStarts = (layout: Pick<NodeLayout, 'run'>, next: BootStarts): void =>
  replaceFile(fileIn(layout), `${JSON.stringify({ format: FORMAT, ...next })}\n`);

/** Does nothing while the file does not exist. */
export function changeBootStarts(layout: Pick<NodeLayout, 'run'>, change: (present: BootStarts) => BootStarts): void {
  const present = readBootStarts(layout);
  if (present !== null) writeBootStarts(layout, change(present));
}

/** The guest has started, or is not to start any more. */
export const endBootStart = (layout: Pick<NodeLayout, 'run'>, vmid: number): void =>
  changeBootStarts(layout, (present) => ({ ...present, pending: present.pending.filter((one) => one !== vmid) }));

/** Why the guests of this node have not started, in one sentence; null when none waits for quorum. */
export function guestsWaiting(layout: Pick<NodeLayout, 'run'>, status: EngineStatus | null): string | null {
  const found = status === null ? null : readBootStarts(layout);
  if (status === null || found === null) return null;
  return waitingForQuorum(status, found.pending.length, monotonicMs() - found.sinceMs);
}

const MAX_NAMED = 4;

interface SeenVotes {
  readonly members: readonly Pick<MemberStatus, 'name' | 'nodeId' | 'state' | 'votes'>[];
  readonly quorum: Pick<EngineStatus['quorum'], 'quorate' | 'quorum' | 'totalVotes'>;
}

/**
 * Says in one sentence why the guests of a node have not started. The console, pvecm and the app all show this sentence. Pure.
 * `count`: how many guests wait. `sinceMs`: for how long. Null while there is quorum, or when no guest waits.
 */
export function waitingForQuorum({ members, quorum }: SeenVotes, count: number, sinceMs: number): string | null {
  // An engine that reports a quorum of 0 has not read its configuration yet.
  if (quorum.quorate || quorum.quorum === 0 || count === 0) return null;
  const missing = Math.max(quorum.quorum - quorum.totalVotes, 1);
  const away = members.filter(({ state, votes }) => state !== 'member' && votes >= missing);
  const names = away.length > MAX_NAMED ? '' : away.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
  const votes = missing === 1 ? 'one more vote' : `${missing} more votes`;
  const guests = count === 1 ? '1 guest is waiting' : `${count} guests are waiting`;
  const wanted = names === '' ? votes : `${names} or ${votes}`;
  return `${quorum.totalVotes} of ${quorum.quorum} votes; ${guests} for ${wanted}, since ${durationOf(sinceMs)}`;
}

function durationOf(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}
