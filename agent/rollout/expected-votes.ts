/**
 * Both engines forget at a reload what "pvecm expected" has set. The last node of a cluster would lose its quorum with each
 * change that it makes, so the votes expected before a reload are expected after it too.
 */
import { listedNodes } from '../core/engine/settings.ts';
import type { Clock } from '../core/procedure.ts';
import { type CountedVotes, loweredVotes } from '../core/quorum/absent-votes.ts';
import { isMajority } from '../core/quorum/majority.ts';

interface Ports {
  readonly clock: Clock;
  status(): CountedVotes;
  setExpectedVotes(votes: number): Promise<void>;
}

/** Corosync counts the votes anew a moment after it has taken the file. Milliseconds. */
const SETTLE_MS = 1_000;
const POLL_MS = 20;

export async function withExpectedVotes<T>(ports: Ports, reload: () => Promise<T>): Promise<T> {
  const lowered = loweredVotes(ports.status());
  const reloaded = await reload();
  if (lowered === null) return reloaded;
  for (
    const end = ports.clock.monotonic() + SETTLE_MS;
    ports.clock.monotonic() < end;
    await ports.clock.sleep(POLL_MS)
  ) {
    const { members, quorum } = ports.status();
    if (quorum.quorate) continue;
    const present = members.filter(({ state }) => state === 'member').reduce((sum, { votes }) => sum + votes, 0);
    await ports.setExpectedVotes(Math.max(lowered, present));
    break;
  }
  return reloaded;
}

/**
 * A file with fewer nodes is back, because those that were to join did not come. Corosync counts the votes anew; the bundled engine
 * keeps waiting for the votes that it has missed. A majority of all votes of the file cannot be without the others' knowledge.
 */
export async function regainVotes(engine: Pick<Ports, 'status' | 'setExpectedVotes'>, text: string): Promise<void> {
  const { members, quorum } = engine.status();
  const all = listedNodes(text).nodes.reduce((sum, { votes }) => sum + votes, 0);
  const present = members.reduce((sum, { state, votes }) => sum + (state === 'member' ? votes : 0), 0);
  if (!quorum.quorate && isMajority(present, all)) await engine.setExpectedVotes(all);
}
