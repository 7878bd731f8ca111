import { until } from '../../agent/os/wait.ts';
import { findStalledNodes } from './invariant.ts';
import { readNodes, type NodeState } from './node-state.ts';
import type { Target } from './target.ts';

/** With `token: 30000`, an idle ring passes the token every 6 s. */
const TOKEN_MS = 15_000;
/** Each reading starts about a hundred processes. */
const POLL_MS = 3000;

/** Resolves to nothing once `find` has found nothing twice in a row and the token has arrived since; else to its last findings. */
export async function waitUntilClean(
  target: Target,
  timeoutMs: number,
  find: (nodes: readonly NodeState[]) => string[],
): Promise<string[]> {
  let firstClean = null as NodeState[] | null;
  let found: string[] = [];
  const isClean = async (): Promise<boolean> => {
    const nodes = await readNodes(target);
    found = find(nodes);
    firstClean = found.length > 0 ? null : (firstClean ?? nodes);
    if (firstClean !== null) found = findStalledNodes(nodes, firstClean);
    return found.length === 0;
  };
  // The proof that the token arrives needs a second reading, also when the first clean one was the last in time.
  if (!(await until(isClean, timeoutMs, POLL_MS)) && firstClean !== null) await until(isClean, TOKEN_MS, POLL_MS);
  return found;
}
