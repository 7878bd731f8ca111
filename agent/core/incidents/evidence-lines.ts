/** Chooses the log lines that an incident quotes, and gives them their published form. */
import type { EvidenceLine, EvidenceSilence } from './incident.ts';
import type { Entry } from './log-file.ts';
import { byTime, distinct } from './timeline/by-time.ts';
import type { Silence } from './timeline/coverage.ts';
import type { Unusual } from './unusual/pick.ts';
import type { KeptLine } from './unusual/samples.ts';

export const iso = (ms: number): string => new Date(Math.round(ms)).toISOString();

/** The first line of each kind and node, then the last ones. */
export function chosen(lines: readonly Entry[], most: number): Entry[] {
  if (lines.length <= most) return [...lines];
  const firsts: Entry[] = [];
  for (const line of lines) {
    const { kind } = line.sign;
    if (firsts.some(({ node, sign }) => node === line.node && sign.kind === kind)) continue;
    if (firsts.push(line) === most) return firsts;
  }
  return distinct([...firsts, ...lines.slice(-2)]).slice(0, most);
}

export const evidenceLine = ({ node, timeMs, program, text }: KeptLine, count = 1): EvidenceLine => ({
  time: iso(timeMs),
  node,
  program,
  text,
  ...(count > 1 && { count }),
});

export const unusualLines = (lines: readonly Unusual[]): EvidenceLine[] =>
  lines.toSorted(byTime).map((line) => evidenceLine(line, line.count));

export const evidenceSilence = ({ node, source, fromMs, toMs }: Silence): EvidenceSilence => ({
  node,
  source,
  from: iso(fromMs),
  to: iso(toMs),
});
