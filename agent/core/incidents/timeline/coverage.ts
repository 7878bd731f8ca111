/**
 * Works out for which times a log has all lines of a source. People cut and filter logs, so a missing line proves nothing outside
 * of those times.
 */
import type { EvidenceSilence } from '../incident.ts';
import type { Track } from '../log-file.ts';
import { placeIn, sortedTimes } from './by-time.ts';
import type { NodeTracks } from './roster.ts';

export type Source = EvidenceSilence['source'];

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

declare const PROOF: unique symbol;

/** Proof that a log would have a line if a thing had happened. Only this file can make one. */
export type Silence = Span & { readonly node: string; readonly source: Source; readonly [PROOF]: true };

/** A source counts as unfiltered when the log has its routine lines, which nobody searches for, or was read from the node itself. */
function sourcesOf({ marks, programs, entries }: Track, isRead: boolean): Source[] {
  const has = (kind: string): boolean => entries.some(({ sign }) => sign.kind === kind);
  const hasCron = programs.has('kernel') && ['CRON', 'CROND'].some((name) => programs.has(name));
  const hasSystem =
    (marks.has('unit-started') && marks.has('unit-ended')) || hasCron || (isRead && programs.has('systemd'));
  const isWhole = hasSystem || isRead;
  const isOwn = programs.has('engine') && (isRead || (has('ring') && has('quorum') && has('writes')));
  const hasEngine =
    (marks.has('ring-routine') && has('ring') && has('members')) || (isWhole && programs.has('corosync'));
  const hasFiles =
    marks.has('files-routine') ||
    (programs.has('supervisor') && programs.has('pmxcfs')) ||
    (isWhole && programs.has('pmxcfs'));
  return [
    ...(hasSystem ? (['system'] as const) : []),
    ...(hasEngine || isOwn ? (['engine'] as const) : []),
    ...(hasFiles || isOwn ? (['files'] as const) : []),
  ];
}

/** From the first line to the last one, less the places at which the text shows that lines were left out. */
function spansOf({ activity, entries }: Track, isRead: boolean): Span[] {
  const marks: number[] = [];
  const lines: number[] = [];
  for (const { sign, timeMs } of entries) (sign.kind === 'gap' ? marks : lines).push(timeMs);
  const gaps = sortedTimes(marks);
  const lists = [sortedTimes(activity), sortedTimes(lines)];
  const spans = [-Infinity, ...gaps].map((gapMs, at) => ({
    fromMs: Math.min(...lists.map((times) => times[placeIn(times, gapMs)] ?? Infinity)),
    toMs: Math.max(...lists.map((times) => times[placeIn(times, gaps[at] ?? Infinity) - 1] ?? -Infinity)),
  }));
  const last = spans.at(-1);
  if (last !== undefined && isRead) last.toMs = Infinity;
  return spans;
}

export class Coverage {
  readonly #spans: Record<Source, Map<string, Span[]>> = { engine: new Map(), files: new Map(), system: new Map() };

  constructor(logs: readonly NodeTracks[]) {
    for (const { name, tracks, isRead } of logs) {
      for (const track of tracks) {
        const sources = sourcesOf(track, isRead);
        const spans = sources.length > 0 ? spansOf(track, isRead) : [];
        for (const source of sources) this.#spans[source].set(name, [...this.#of(name, source), ...spans]);
      }
    }
  }

  #of(node: string, source: Source): readonly Span[] {
    return this.#spans[source].get(node) ?? [];
  }

  /** Null when the log does not cover all of that time, or has one of the lines that would break the silence. */
  silence(
    node: string,
    source: Source,
    fromMs: number,
    toMs: number,
    breaking: readonly unknown[] = [],
  ): Silence | null {
    const isCovered = this.#of(node, source).some((span) => span.fromMs <= fromMs && toMs <= span.toMs);
    return isCovered && breaking.length === 0 ? ({ node, source, fromMs, toMs } as Silence) : null;
  }
}
