/** Quotes the warnings that were logged when an incident with an open cause began. They prove nothing, but they must not be hidden. */
import { visibleLine } from '../../visible-text.ts';
import { withoutSecrets } from '../../tool-output/secrets.ts';
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { chainOf, hasLines, type Episode, type Reason } from './episode.ts';

/** The other kinds of line have rules that cite them, or are shown as unusual lines. */
const KINDS = ['retransmit', 'card', 'mtu', 'no-mtu', 'no-ring', 'faulty-ring', 'key', 'stall', 'witness'] as const;
const BEFORE_MS = 30_000;
const AFTER_MS = 10_000;
const MOST_QUOTED = 2;
const MOST_CHARACTERS = 80;

type Warning = Entry<(typeof KINDS)[number]>;

/** The kernel's lines on a card are shown as unusual lines. */
const isWarning = ({ program, sign }: Warning): boolean =>
  program === 'corosync' && !('isOver' in sign && sign.isOver) && !('isUp' in sign && sign.isUp);

function quote({ node, text }: Warning): string {
  const words = withoutSecrets(text).replace(/^\s*\[\w+ *\] /, '');
  return `"${visibleLine(words.length > MOST_CHARACTERS ? `${words.slice(0, MOST_CHARACTERS)}…` : words)}" on ${node}`;
}

export function withWarnings(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const isOpen = ({ reasons: [first] }: Episode): boolean => first?.decide !== undefined;
  if (!episodes.some(isOpen)) return [...episodes];
  const cited = new Set(
    episodes.flatMap(chainOf).flatMap(({ reasons }) => reasons.flatMap(({ evidence }) => evidence)),
  );
  return episodes.map((episode) => {
    const [first, ...rest] = episode.reasons;
    if (first === undefined || !isOpen(episode)) return episode;
    const near = timeline
      .findAny(KINDS, null, episode.beginMs - BEFORE_MS, episode.beginMs + AFTER_MS)
      .filter(isWarning);
    const lines = [...Map.groupBy(near, ({ sign }) => sign.kind).values()]
      .flatMap((own) => (own.some((line) => cited.has(line)) ? [] : own.slice(-1)))
      .slice(0, MOST_QUOTED);
    if (!hasLines(lines)) return episode;
    const text = `and at about that time Corosync logged ${lines.map(quote).join(' and ')}`;
    const aside: Reason = { causes: [], text, remedy: null, isAside: true, evidence: lines };
    return { ...episode, reasons: [first, aside, ...rest] };
  });
}
