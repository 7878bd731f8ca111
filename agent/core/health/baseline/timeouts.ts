/** How long a change waits for its evidence. All times grow with the token timeout, and are in milliseconds. */
import { effectiveTimers, parse } from '../../conf/index.ts';

export interface EvidenceTimeouts {
  /** An idle ring passes the token several times within its timeout. */
  readonly tokenMs: number;
  /** knet takes two pongs, half a token timeout in all, to bring a link up. The QDevice client needs some seconds to connect. */
  readonly settleMs: number;
  /** A ring that has lost its token forms a new membership after the token and consensus timeouts. */
  readonly membershipMs: number;
}

/** For a loaded machine. */
const MARGIN_MS = 5_000;

/** Uses the longest timeouts of these files, since a node may run any of them during a change. */
export function evidenceTimeouts(...texts: readonly string[]): EvidenceTimeouts {
  const timers = texts.map((text) => effectiveTimers(parse(text)));
  const token = Math.max(...timers.map((timer) => timer.token));
  const consensus = Math.max(...timers.map((timer) => timer.consensus));
  return { tokenMs: token + MARGIN_MS, settleMs: token + 2 * MARGIN_MS, membershipMs: token + consensus + MARGIN_MS };
}
