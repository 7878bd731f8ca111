/** Searches the lines of all nodes, on the corrected clock. */
import { matchesSearch } from '../../search-text.ts';
import type { EvidenceLine, ExplainedNode } from '../incident.ts';
import { eachLine } from '../lines/lines-around.ts';
import { copyOf } from '../lines/split-lines.ts';
import { OWN_PREFIX } from '../signs/ringmaster.ts';
import { byTime } from '../timeline/by-time.ts';
import { logText, type NodeLogs } from './read-nodes.ts';

export interface LineQuery {
  readonly sinceMs: number;
  /** Null: until now. */
  readonly untilMs: number | null;
  /** Names. Empty for all nodes. */
  readonly nodes: readonly string[];
  /** Words that a line must all have, in any case. */
  readonly text: string;
  readonly most: number;
}

export interface FoundLines {
  /** The newest ones that match, oldest first. */
  readonly lines: readonly EvidenceLine[];
  /** Older lines match too. */
  readonly more: boolean;
}

export async function findLines(
  logs: readonly NodeLogs[],
  nodes: readonly ExplainedNode[],
  query: LineQuery,
  nowMs: number,
): Promise<FoundLines> {
  let found: { timeMs: number; node: string; program: string; text: string }[] = [];
  let more = false;
  const trim = (): void => {
    // The agent's daemons write each line to the journal and to their event log.
    const isCopy = ({ node, text, timeMs }: (typeof found)[number], at: number): boolean =>
      OWN_PREFIX.test(text) &&
      found
        .slice(Math.max(0, at - 8), at)
        .some((one) => one.node === node && one.text === text && timeMs - one.timeMs < 500);
    const single = found.sort(byTime).filter((line, at) => !isCopy(line, at));
    more ||= single.length > query.most;
    found = single.slice(-query.most);
  };
  for (const log of logs.filter(({ node }) => query.nodes.length === 0 || query.nodes.includes(node))) {
    const aheadMs = nodes.find(({ name }) => name === log.node)?.clockAheadMs ?? 0;
    await eachLine(logText(log), nowMs, ({ timeMs: loggedMs, program, message }) => {
      const timeMs = loggedMs - aheadMs;
      if (timeMs < query.sinceMs || timeMs > (query.untilMs ?? Infinity)) return;
      if (query.text !== '' && !matchesSearch(`${program}: ${message}`, query.text)) return;
      if (found.push({ timeMs, node: log.node, program, text: message }) > query.most + 20_000) trim();
    });
  }
  trim();
  return {
    lines: found.map(({ timeMs, text, ...line }) => ({
      time: new Date(timeMs).toISOString(),
      ...line,
      text: copyOf(text.trimEnd()),
    })),
    more,
  };
}
