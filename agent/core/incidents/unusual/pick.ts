/** Picks the lines that no rule accounts for, and that are rare in their node's log or severe. */
import { visibleLine } from '../../visible-text.ts';
import { withoutSecrets } from '../../tool-output/secrets.ts';
import type { Entry } from '../log-file.ts';
import { chainOf, coveredAt, type Episode } from '../rules/episode.ts';
import { isInService } from '../rules/lone-lines.ts';
import { OWN_PREFIX } from '../signs/ringmaster.ts';
import { byTime, joinByTime, placeIn, within } from '../timeline/by-time.ts';
import { CLUSTER_PROGRAM, type NodeTracks } from '../timeline/roster.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { JOB } from './natures.ts';
import { MOST_BURSTS, type Sample } from './samples.ts';

export type Unusual = Sample & { readonly isRare: boolean };

const MOST_SHOWN = 8;
/** An incident shows the lines of this time before it. */
export const BEFORE_MS = 600_000;
/** A line may also come this long after the beginning, which is only estimated. The kernel needs seconds to notice a fault. */
const LATE_MS = { severe: 8_000, action: 2_000, plain: 2_000, routine: 0 };
/** The points of a rare line in the ranking. */
const POINTS = { severe: 8, action: 7, plain: 4, routine: 0 };

export function quoted({ text }: Sample): string {
  const short = text.replace(/^.*(?=COMMAND=)|^\[[ \d.]+\] /, '').replace(/\s+/g, ' ');
  return `"${visibleLine(short.length > 160 ? `${short.slice(0, 160)}…` : short)}"`;
}

/**
 * The sentence that quotes up to three rare lines as possible causes. `nodes`: the struck nodes that have a log. `seenMs`: when the
 * incident first showed. A later line may be its effect, so it is not quoted.
 */
export function leadsIn(lines: readonly Unusual[], nodes: string[], beginMs: number, seenMs: number): string | null {
  const isLead = ({ isRare, node, template: { nature }, timeMs }: Unusual): boolean =>
    isRare &&
    timeMs <= (nature === 'plain' ? beginMs : seenMs) &&
    timeMs > beginMs - (nature === 'plain' ? 60_000 : 180_000) &&
    (nodes.includes(node) || nature === 'action' || (nodes.length === 0 && nature === 'severe'));
  const leads = lines.filter(isLead).slice(0, 3).sort(byTime);
  const quotes = leads.map((line) => `${line.program} on ${line.node} wrote ${quoted(line)}`);
  return quotes.length === 0 ? null : `Unrecognized messages were logged just before: ${quotes.join(', and ')}.`;
}

/** Ranks the lines, and returns the best one of each template. People publish answers, so passwords are removed. */
function best(lines: readonly Unusual[], bonus: (line: Unusual) => number): Unusual[] {
  // The journal and a syslog of one node have equal templates as separate objects.
  const groups = Map.groupBy(lines, ({ node, program, template }) => `${node} ${program} ${template.words.join()}`);
  const scored = [...groups.values()].map((own) => {
    const line = own.reduce((a, b) => (bonus(b) > bonus(a) ? b : a));
    const count = own.reduce((sum, one) => sum + (one.template === line.template ? one.count : 0), 0);
    const points = (line.isRare ? POINTS[line.template.nature] : -4) - (CLUSTER_PROGRAM.test(line.program) ? 3 : 0);
    return { ...line, count, score: points + bonus(line) };
  });
  const ranked = (): typeof scored => scored.sort((a, b) => b.score - a.score);
  // Each further line of a program loses points, so that one program hides no other.
  for (const own of Map.groupBy(ranked(), ({ program }) => program.split('-')[0]).values())
    own.forEach((line, at) => (line.score -= 2 * at));
  const shown = ranked().slice(0, MOST_SHOWN);
  return shown.map((line) => ({ ...line, text: withoutSecrets(line.text) }));
}

/** The samples of a node that are rare or severe. `begins`: when the incidents began, in order. */
function ofNode(timeline: Timeline, { name: node, tracks }: NodeTracks, begins: readonly number[]): Unusual[] {
  const { activity = [] } = timeline.logs.get(node) ?? {};
  const firstMs = activity[0] ?? 0;
  // A rare template has two bursts, and one more for every three days. So a daily job is not rare in the log of a week.
  const few = Math.min(2 + ((activity.at(-1) ?? 0) - firstMs) / (3 * 86_400_000), 20);
  const nextBegin = ({ timeMs }: Sample): number => begins[placeIn(begins, timeMs - LATE_MS.severe)] ?? NaN;
  const isJustBefore = (line: Sample): boolean => nextBegin(line) - line.timeMs < BEFORE_MS / 2;
  const all = tracks.flatMap(({ samples }) => samples.lines);
  return [...Map.groupBy(all, ({ template }) => template)].flatMap(([{ bursts, nature }, own]) => {
    // One burst before each incident is not counted: a line that precedes many incidents is the very one to show.
    const others = bursts - (bursts > MOST_BURSTS ? 0 : new Set(own.filter(isJustBefore).map(nextBegin)).size);
    return own.flatMap((line) => {
      // A template that is new after an hour of log is rare too, however often it comes afterwards.
      const isNew = line.isFirst && line.timeMs - firstMs > 3_600_000 && isJustBefore(line);
      // The start of a systemd unit counts as rare only if the log has no other start of it, because repeated starts come from a timer.
      // This does not apply to cron: in a short log, even a daily job appears only once.
      const isJob = nature === 'plain' && JOB.test(`${line.program}: ${line.text}`);
      const isOnly = line.program === 'systemd' && (bursts === 1 || others === 0);
      const isRare = isNew || (isJob ? isOnly : others <= few * (nature === 'action' ? 5 : 1));
      return isRare || nature === 'severe' ? Object.assign(line, { node, isRare }) : [];
    });
  });
}

/** The unusual lines of all nodes. Each method returns the most notable line first. */
export class UnusualLines {
  readonly #lines: readonly Unusual[];

  constructor(timeline: Timeline, episodes: readonly Episode[]) {
    const isInIncident = coveredAt(
      episodes
        .flatMap(chainOf)
        .map(({ beginMs, endMs }) => ({ beginMs: beginMs + 1_500, endMs: Math.min(endMs, beginMs + BEFORE_MS) })),
    );
    const begins = episodes.map(({ beginMs }) => beginMs);
    this.#lines = joinByTime(timeline.roster.logs.map((log) => ofNode(timeline, log, begins))).flatMap((line) => {
      const { node, program, template, text, timeMs } = line;
      const isUsualAtStart =
        template.nature === 'plain' || program === 'pmxcfs' || /no active links|\/etc\/pve is read-only/.test(text);
      // During an incident or a start, the lines of the cluster's programs are effects.
      if (CLUSTER_PROGRAM.test(program) || OWN_PREFIX.test(text))
        return isInIncident(timeMs) || (isUsualAtStart && !isInService(line, timeline)) ? [] : line;
      // The kernel and systemd log hundreds of lines at a boot or a shutdown. Only errors stay, with the lowest rank.
      const isOfSystem = /^(?:kernel|systemd)/.test(program);
      const boots = isOfSystem ? timeline.findAny(['boot', 'shutdown'], node, timeMs - 60_000, timeMs + 2_000) : [];
      return boots.length === 0 ? line : isUsualAtStart ? [] : { ...line, isRare: false };
    });
  }

  /** `onsets`: when each part of the incident began. The templates of the `cited` lines are left out, because a rule has used them. */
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
    // A line of a struck node gains points, and a line loses one each time that its distance doubles.
    return best(lines, ({ node, timeMs }) => {
      const apartMs = timeMs > lastMs + LATE_MS.plain ? 120_000 : Math.max(0, beginMs - timeMs);
      return (nodes.includes(node) ? 2 : 0) - Math.log2(1 + apartMs / 15_000);
    });
  }

  /** For logs without an incident. Lines with a sign are left out, because the rules found them harmless. The newest wins a tie. */
  since(sinceMs: number): Unusual[] {
    const lines = within(this.#lines, sinceMs, Infinity).filter(({ hasSign }) => !hasSign);
    return best(lines, ({ timeMs }) => timeMs / 1e14);
  }
}
