/** Changes the token timeout together with the consensus timeout that depends on it. Pure. */
import { effectiveTimers } from './defaults.ts';
import { setValue } from './edits.ts';
import { model } from './model.ts';
import { parse } from './syntax.ts';

/** The ratio that corosync.conf(5) requires. */
export const leastConsensus = (token: number): number => Math.ceil((token * 6) / 5);

interface TokenEdit {
  readonly text: string;
  /** The lines that change, such as `token: 5000`. */
  readonly lines: readonly string[];
}

/** A file without a consensus timeout keeps deriving it. `consensus` replaces a written one, which otherwise only grows as needed. */
export function setToken(text: string, token: number, consensus?: number): TokenEdit {
  const { totem } = model(parse(text));
  const withToken = setValue(text, 'totem', 'token', String(token));
  const lines = totem.token === token ? [] : [`token: ${token}`];
  if (!totem.consensus) return { text: withToken, lines };
  const wanted = consensus ?? Math.max(totem.consensus, leastConsensus(effectiveTimers(parse(withToken)).token));
  return wanted === totem.consensus
    ? { text: withToken, lines }
    : { text: setValue(withToken, 'totem', 'consensus', String(wanted)), lines: [...lines, `consensus: ${wanted}`] };
}
