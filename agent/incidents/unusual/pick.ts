/** Picks the lines that no rule accounts for, and that are rare in their node's log or severe. */
import { visibleLine } from '../../visible-text.ts';
import type { Entry } from '../log-file.ts';
import { chainOf, coveredAt, type Episode } from '../rules/episode.ts';
import { isAtStartOrStop } from '../rules/lone-lines.ts';
import { byTime, joinByTime, placeOf, within } from '../timeline/by-time.ts';
import { CLUSTER_PROGRAM } from '../timeline/roster.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { MOST_MOMENTS, type Sample } from './samples.ts';

export type Unusual = Sample & { readonly isRare: boolean };

const MOST_SHOWN = 8;
export const BEFORE_MS = 600_000;
/** The beginning of an incident is worked out from timeouts, and the kernel needs some seconds to notice a fault. */
const LATE_MS = { severe: 8_000, action: 2_000, plain: 2_000, routine: 0 };
const WEIGHTS = { severe: 8, action: 7, plain: 4, routine: 0 };

export function quoted({ text }: Sample): string {
  const short = text.replace(/^.*(?=COMMAND=)|^\[[ \d.]+\] /, '').replace(/\s+/g, ' ');
  return `"${visibleLine(short.length > 160 ? `${short.slice(0, 160)}…` : short)}"`;
}

/** Quotes up to three lines beside an open cause. A later line may be an effect. `nodes`: those that were struck and have a log. */
export function leadsIn(
  lines: readonly Unusual[],
  nodes: readonly string[],
  beginMs: number,
  seenMs: number,
): string | null {
  const isLead = ({ isRare, node, template: { nature }, timeMs }: Unusual): boolean =>
    isRare &&
    timeMs <= (nature === 'plain' ? beginMs : seenMs) &&
    timeMs > beginMs - (nature === 'plain' ? 60_000 : 180_000) &&
    (nodes.includes(node) || nature === 'action' || (nodes.length === 0 && nature === 'severe'));
  const leads = lines.filter(isLead).slice(0, 3).sort(byTime);
  const quotes = leads.map((line) => `${line.program} on ${line.node} wrote ${quoted(line)}`);
  return quotes.length === 0 ? null : `I do not understand what was logged just before: ${quotes.join(', and ')}.`;
}

/** The best line of each template. Each further line of one program counts less, so that a flood hides no other program. */
function best(lines: readonly Unusual[], bonus: (line: Unusual) => number): Unusual[] {
  // The journal and a syslog have the same lines, with templates of their own.
  const groups = Map.groupBy(lines, ({ node, program, template }) => `${node} ${program} ${template.words.join()}`);
  const scored = [...groups.values()].map((own) => {
    const line = own.reduce((a, b) => (bonus(b) > bonus(a) ? b : a));
    const count = own.reduce((sum, one) => sum + (one.template === line.template ? one.count : 0), 0);
    const weight = (line.isRare ? WEIGHTS[line.template.nature] : -4) - (CLUSTER_PROGRAM.test(line.program) ? 3 : 0);
    return { ...line, count, score: weight + bonus(line) };
  });
  const ranked = (): typeof scored => scored.sort((a, b) => b.score - a.score);
  for (const own of Map.groupBy(ranked(), ({ program }) => program.split('-')[0]).values())
    own.forEach((line, at) => (line.score -= 2 * at));
  return ranked().slice(0, MOST_SHOWN);
}

/** `begins`: those of the episodes, in order. */
function ofNode(timeline: Timeline, node: string, samples: readonly Sample[], begins: readonly number[]): Unusual[] {
  const { activity = [] } = timeline.logs.get(node) ?? {};
  const firstMs = activity[0] ?? 0;
  // A daily job is no rare thing in the log of a week.
  const few = Math.min(2 + ((activity.at(-1) ?? 0) - firstMs) / (3 * 86_400_000), 20);
  const beginAfter = ({ timeMs }: Sample): number =>
    begins[placeOf(begins, timeMs - LATE_MS.severe, (ms) => ms)] ?? NaN;
  const isJustBefore = (line: Sample): boolean => beginAfter(line) - line.timeMs < BEFORE_MS / 2;
  return [...Map.groupBy(samples, ({ template }) => template)].flatMap(([{ moments, nature }, own]) => {
    // A line that comes before each of many incidents is the very one to show, and so is the beginning of a flood.
    const others = moments - (moments > MOST_MOMENTS ? 0 : new Set(own.filter(isJustBefore).map(beginAfter)).size);
    return own.flatMap((line) => {
      const isNew = line.isFirst && line.timeMs - firstMs > 6 * BEFORE_MS && isJustBefore(line);
      const isRare = isNew || others <= few * (nature === 'action' ? 5 : 1);
      return isRare || nature === 'severe' ? Object.assign(line, { node, isRare }) : [];
    });
  });
}

/** Each method returns the most notable line first. */
export class UnusualLines {
  readonly #lines: readonly Unusual[];

  constructor(timeline: Timeline, episodes: readonly Episode[]) {
    const isInIncident = coveredAt(
      episodes
        .flatMap(chainOf)
        .map(({ beginMs, endMs }) => ({ beginMs: beginMs + 1_500, endMs: Math.min(endMs, beginMs + BEFORE_MS) })),
    );
    const begins = episodes.map(({ beginMs }) => beginMs);
    const all = timeline.roster.logs.map(({ name, tracks }) =>
      ofNode(
        timeline,
        name,
        tracks.flatMap(({ samples }) => samples.lines),
        begins,
      ),
    );
    // The cluster's programs log much as an effect of an incident or of a start, and the system logs much at a boot.
    this.#lines = joinByTime(all).flatMap((line) => {
      const { node, program, template, text, timeMs } = line;
      const isUsualAtStart = template.nature === 'plain' || program === 'pmxcfs' || text.includes('no active links');
      if (CLUSTER_PROGRAM.test(program))
        return isInIncident(timeMs) || (isUsualAtStart && isAtStartOrStop(line, timeline)) ? [] : line;
      if (
        !/^(?:kernel|systemd)/.test(program) ||
        timeline.findAny(['boot', 'shutdown'], node, timeMs - 60_000, timeMs + 2_000).length === 0
      )
        return line;
      return isUsualAtStart ? [] : { ...line, isRare: false };
    });
  }

  /** `onsets`: when each part of the incident began. `cited`: the lines that the answer rests on. */
  before(nodes: readonly string[], onsets: readonly number[], cited: readonly Entry[]): Unusual[] {
    const beginMs = Math.min(...onsets);
    const lastMs = Math.max(...onsets);
    const near = within(this.#lines, beginMs - BEFORE_MS, lastMs + LATE_MS.severe);
    const isCited = (line: Sample): boolean =>
      line.hasSign && cited.some(({ node, text }) => node === line.node && line.text.endsWith(text));
    const told = new Set(near.filter(isCited).map(({ template }) => template));
    const lines = near.filter(
      ({ template, timeMs }) => !told.has(template) && timeMs <= lastMs + LATE_MS[template.nature],
    );
    return best(lines, ({ node, timeMs }) => {
      const apartMs = timeMs > lastMs + LATE_MS.plain ? 120_000 : Math.max(0, beginMs - timeMs);
      return (nodes.includes(node) ? 2 : 0) - Math.log2(1 + apartMs / 15_000);
    });
  }

  /** For logs without an incident. The rules have passed over the lines with a sign, because nothing followed. */
  since(sinceMs: number): Unusual[] {
    const lines = within(this.#lines, sinceMs, Infinity).filter(({ hasSign }) => !hasSign);
    return best(lines, ({ timeMs }) => timeMs / 1e14);
  }
}
