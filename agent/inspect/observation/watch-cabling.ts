/** Keeps the network devices of the agent's own node at hand, so that no report waits for a program. */
import type { EngineStatus } from '../../health/observation/engine-status.ts';
import { known, unreadable, type Fact } from '../../health/observation/observation.ts';
import { CABLING_SHELL, readCabling } from '../../health/readers/read-cabling.ts';
import type { Cabling } from '../../health/topology/cabling.ts';
import { tryProgram } from '../../os/run-program.ts';
import { messageOf } from '../../result.ts';

const EVERY_MS = 120_000;
const TIMEOUT_MS = 8_000;

let latest: Fact<Cabling> | undefined;
let asked: { readonly sign: string; readonly atMs: number } | null = null;
let isReading = false;

async function read(atMs: number): Promise<void> {
  isReading = true;
  try {
    latest = known(
      readCabling((await tryProgram('sh', ['-c', CABLING_SHELL], { timeoutMs: TIMEOUT_MS })).stdout),
      atMs,
    );
  } catch (error) {
    latest = unreadable(messageOf(error), atMs);
  } finally {
    isReading = false;
  }
}

/** Returns the last reading, and begins another one if that is old or a link has changed. Undefined outside of a cluster. */
export function watchCabling(status: EngineStatus | null, nowMs: number): Fact<Cabling> | undefined {
  if (status === null) return undefined;
  const sign = `${status.configVersion} ${status.links.map(({ state }) => state).join()}`;
  if (!isReading && (asked?.sign !== sign || Math.abs(nowMs - asked.atMs) > EVERY_MS)) {
    asked = { sign, atMs: nowMs };
    void read(nowMs);
  }
  return latest;
}
