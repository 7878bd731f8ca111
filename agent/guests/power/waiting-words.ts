/**
 * Says in one sentence why the guests of a node have not started. The console, pvecm and the app all show this sentence. Pure.
 */
import type { EngineStatus, MemberStatus } from '../../engine/engine.ts';

const MAX_NAMED = 4;

interface SeenVotes {
  readonly members: readonly Pick<MemberStatus, 'name' | 'nodeId' | 'state' | 'votes'>[];
  readonly quorum: Pick<EngineStatus['quorum'], 'quorate' | 'quorum' | 'totalVotes'>;
}

/** `count`: how many guests wait. `sinceMs`: for how long. Null while there is quorum, or when no guest waits. */
export function waitingForQuorum({ members, quorum }: SeenVotes, count: number, sinceMs: number): string | null {
  // An engine that reports a quorum of 0 has not read its configuration yet.
  if (quorum.quorate || quorum.quorum === 0 || count === 0) return null;
  const missing = Math.max(quorum.quorum - quorum.totalVotes, 1);
  const away = members.filter(({ state, votes }) => state !== 'member' && votes >= missing);
  const names = away.length > MAX_NAMED ? '' : away.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
  const votes = missing === 1 ? 'one more vote' : `${missing} more votes`;
  const guests = count === 1 ? '1 guest waits' : `${count} guests wait`;
  const wanted = names === '' ? votes : `${names} or ${votes}`;
  return `${quorum.totalVotes} of ${quorum.quorum} votes; ${guests} for ${wanted}, since ${durationOf(sinceMs)}`;
}

function durationOf(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
}
