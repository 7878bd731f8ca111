/**
 * Moves everything that Pacemaker runs on a node to other nodes, live where possible. Pacemaker by itself would stop and
 * restart it.
 */
import type { Clock } from '../node/node.ts';
import { lookAtPacemaker, setStandby } from './pacemaker.ts';

/** Guests with much memory take a while to migrate. Milliseconds. */
const TIMEOUT_MS = 900_000;
const POLL_MS = 1_000;

export interface HandedOver {
  /** The resources that have moved, by the names that people use. */
  readonly gone: readonly string[];
  /** Resources that are still on the node when the time is over. */
  readonly left: readonly string[];
}

/** `how`: whether the node takes resources again by itself after its next restart. */
export async function handOver(
  clock: Clock,
  node: string,
  how: 'for good' | 'until it restarts',
  say: (line: string) => void,
): Promise<HandedOver> {
  const here = async (): Promise<string[]> => {
    const { isPaused, resources } = await lookAtPacemaker();
    if (isPaused) return [];
    const movable = resources.filter(({ isManaged, state }) => isManaged && state !== 'blocked');
    return movable.filter(({ nodes }) => nodes.includes(node)).map(({ name }) => name);
  };
  const before = await here();
  if (before.length > 0) say(`${node} hands over ${before.join(', ')}`);
  else if (how === 'until it restarts') return { gone: [], left: [] };
  await setStandby(node, true, how);
  for (const last = clock.monotonic() + TIMEOUT_MS; ; await clock.sleep(POLL_MS)) {
    const left = await here();
    if (left.length === 0 || clock.monotonic() > last)
      return { gone: before.filter((one) => !left.includes(one)), left };
  }
}
