/** A failure drill that has passed was no incident. After one that failed or was stopped, the episodes stay: they show why. */
import type { Timeline } from '../timeline/timeline.ts';
import { duration, type Episode } from './episode.ts';

/** The beginning of a cut is worked out from timeouts, and a node logs for a moment after its return. */
const SLACK_MS = 10_000;

export function withDrills(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const lines = timeline.find('drill', null, -Infinity, Infinity);
  let kept = [...episodes];
  for (const own of Map.groupBy(lines, ({ sign }) => sign.id).values()) {
    const begin = own.find(({ sign }) => sign.lastedMs === null);
    const end = own.find(({ sign }) => sign.lastedMs !== null);
    if (begin === undefined || end === undefined) continue;
    const lastedMs = end.sign.lastedMs ?? 0;
    const endMs = begin.timeMs + lastedMs;
    const caused = kept.filter(({ beginMs }) => beginMs > begin.timeMs - SLACK_MS && beginMs < endMs + SLACK_MS);
    const text = `it passed after ${duration(lastedMs)}`;
    const drill: Episode = {
      nodes: timeline.roster.names.filter((name) => caused.some(({ nodes }) => nodes.includes(name))),
      beginMs: begin.timeMs,
      endMs,
      effect: 'Ringmaster ran a failure drill',
      reasons: [{ causes: ['planned'], text, remedy: null, evidence: [begin, end] }],
      evidence: [],
    };
    if (caused.length > 0) kept = [...kept.filter((episode) => !caused.includes(episode)), drill];
  }
  return kept;
}
