/** An episode is an incident as a rule finds it, before it is put into words. */
import type { IncidentCause } from '../incident.ts';
import type { Entry } from '../log-file.ts';
import type { SignKind } from '../signs/sign.ts';
import type { Silence } from '../timeline/coverage.ts';
import { distinct, lastMsOf, placeOf } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';

/** At least one line. */
export type Lines<Kind extends SignKind = SignKind> = readonly [Entry<Kind>, ...Entry<Kind>[]];

export const hasLines = <Line>(lines: readonly Line[]): lines is readonly [Line, ...Line[]] => lines.length > 0;

/** A part of a sentence. It cannot be made without a line, and what it denies needs a silence. */
export interface Clause {
  readonly text: string;
  readonly evidence: Lines;
  /** When it happened, where that is not the time of its first line. */
  readonly atMs?: number;
  readonly silences?: readonly Silence[];
}

/** Its text is about one node. */
export interface Reason extends Clause {
  readonly causes: readonly IncidentCause[];
  /** It, or the effect of its episode, says that the node has booted or started again. */
  readonly tellsBoot?: boolean;
  /** The effect of its episode is the loss of quorum itself. */
  readonly tellsQuorumLoss?: true;
  /** The clause for several nodes. Without it, each node has an incident of its own. */
  readonly plural?: string;
  /** The nodes that it is about, where the episode has others too. */
  readonly only?: readonly string[];
  readonly remedy: string | null;
  readonly pluralRemedy?: string;
  /** The remedy goes on with what the cluster's links lack. */
  readonly advice?: 'links';
  /** Set when the causes are alternatives. */
  readonly decide?: string;
  /** Other nodes whose logs would decide. */
  readonly needs?: readonly string[];
  /** The machine went down, and its guests with it. */
  readonly isReset?: boolean;
  /** It came at the same time as the reason before it, and is no step of the story. */
  readonly isAside?: boolean;
}

export interface Episode {
  readonly nodes: readonly string[];
  /** The parts of an effect that begins with the numbers of links. */
  readonly linkEffect?: { readonly numbers: readonly number[]; readonly rest: string };
  /** The other end of the one path that has failed. It has stayed in the ring. */
  readonly peer?: string;
  readonly beginMs: number;
  /** Nobody saw it begin: `beginMs` is the last line before it. */
  readonly isUnseen?: boolean;
  /** Infinity while it lasts. */
  readonly endMs: number;
  /** What happened, as a clause. Null: the nodes dropped out of the ring. */
  readonly effect: string | null;
  readonly reasons: readonly Reason[];
  /** How often the nodes dropped out, where that was more than once, or is not the effect. */
  readonly dropOuts?: number;
  /** The lines that show the effect. */
  readonly evidence: readonly Entry[];
  readonly silences?: readonly Silence[];
  /** The episode that has led to this one. It is told first. */
  readonly prelude?: Episode;
  /** The effect is a link that is down. */
  readonly isOfLink?: boolean;
  /** The effect is that /etc/pve hangs. */
  readonly isHang?: boolean;
  /** The nodes are no members of the cluster any more. */
  readonly isRemoved?: boolean;
}

type Span = Pick<Episode, 'beginMs' | 'endMs'>;

/** An episode with one reason. */
export function episodeOf(nodes: readonly string[], { beginMs, endMs }: Span, effect: string, reason: Reason): Episode {
  return { nodes, beginMs, endMs, effect, reasons: [reason], evidence: [] };
}

export function causesOf({ reasons }: { readonly reasons: readonly Pick<Reason, 'causes'>[] }): IncidentCause[] {
  const all: IncidentCause[] = [];
  for (const { causes } of reasons) for (const cause of causes) if (!all.includes(cause)) all.push(cause);
  return all;
}

export const writersOf = (lines: readonly Entry[]): string[] => distinct(lines.map(({ node }) => node));

/** The episode after its preludes. */
export const chainOf = (episode: Episode): Episode[] =>
  episode.prelude === undefined ? [episode] : [...chainOf(episode.prelude), episode];

export const byBegin = (a: Span, b: Span): number => a.beginMs - b.beginMs;

/** Groups what follows each other with at most `gapMs` in between. */
export function inRuns<Item extends Span>(items: readonly Item[], gapMs: number): Item[][] {
  const runs: Item[][] = [];
  let endMs = -Infinity;
  let run: Item[] = [];
  const isSorted = items.every(({ beginMs }, at) => at === 0 || beginMs >= (items[at - 1]?.beginMs ?? 0));
  for (const item of isSorted ? items : items.toSorted(byBegin)) {
    if (item.beginMs > endMs + gapMs) runs.push((run = []));
    run.push(item);
    endMs = Math.max(endMs, item.endMs);
  }
  return runs;
}

interface Run<Line extends Entry> extends Span {
  readonly node: string;
  readonly lines: readonly [Line, ...Line[]];
}

/** Groups the lines of each node that follow each other with at most `gapMs` in between. */
export function runsOf<Line extends Entry>(
  lines: readonly Line[],
  gapMs: number,
  nodeOf = (line: Line): string => line.node,
  beginOf = (line: Line): number => line.timeMs,
): Run<Line>[] {
  return [...Map.groupBy(lines, nodeOf)].flatMap(([node, own]) =>
    inRuns(
      own.map((line) => ({ line, beginMs: beginOf(line), endMs: lastMsOf(line) })),
      gapMs,
    ).flatMap((run) => {
      const ofRun = run.map(({ line }) => line);
      return hasLines(ofRun) ? { node, beginMs: beginOf(ofRun[0]), endMs: lastEnd(run), lines: ofRun } : [];
    }),
  );
}

/** `Math.max(...list)` overflows the stack on a long list. */
export const lastEnd = (items: readonly { readonly endMs: number }[]): number =>
  items.reduce((most, { endMs }) => Math.max(most, endMs), -Infinity);

/** Whether an episode of the node explains what was logged at that time. */
export type Covered = (node: string, timeMs: number) => boolean;

const endOf = ({ endMs }: Span): number => endMs;

/** Whether one of the spans has that time, or has ended at most `marginMs` before it. */
export function coveredAt(spans: readonly Span[], marginMs = 3_000): (timeMs: number) => boolean {
  // Most rules have no line to ask about.
  let joined: Span[] | undefined;
  return (timeMs) => {
    joined ??= inRuns(spans, 0).map((run) => ({ beginMs: run[0]?.beginMs ?? 0, endMs: lastEnd(run) }));
    return (joined[placeOf(joined, timeMs - marginMs, endOf)]?.beginMs ?? NaN) - 2_000 <= timeMs;
  };
}

/** Like `coveredAt`, for the episodes of one node. */
export function coveredBy(episodes: readonly Pick<Episode, 'nodes' | keyof Span>[], marginMs?: number): Covered {
  const ofNodes = new Map<string, (timeMs: number) => boolean>();
  const episodesOn = (node: string): Span[] => episodes.filter(({ nodes }) => nodes.includes(node));
  return (node, timeMs) => {
    const covered = ofNodes.getOrInsertComputed(node, () => coveredAt(episodesOn(node), marginMs));
    return covered(timeMs);
  };
}

/** The node that is in most pairs, or all that are in equally many. */
export function commonNodes(pairs: readonly (readonly string[])[]): string[] {
  const partners = new Map<string, Set<string | undefined>>();
  for (const pair of new Set(pairs))
    pair.forEach((node, at) =>
      partners.set(node, (partners.get(node) ?? new Set<string | undefined>()).add(pair[1 - at])),
    );
  let most = 0;
  for (const { size } of partners.values()) most = Math.max(most, size);
  return [...partners.keys()].filter((node) => partners.get(node)?.size === most).sort();
}

export function duration(ms: number): string {
  if (ms < 950) return 'less than 1 s';
  if (ms < 119_500) return `${Math.round(ms / 1000)} s`;
  if (ms < 2 * 3_600_000) return `${Math.round(ms / 60_000)} min`;
  return ms < 48 * 3_600_000 ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / 86_400_000)} days`;
}

/** ` for 5 s`, to follow an effect. '' for lines without a time, which are put a millisecond apart. */
export const lasted = ({ lacks }: Pick<Timeline, 'lacks'>, words: string, ms: number): string =>
  lacks === 'time' ? '' : ` ${words} ${duration(ms)}`;
