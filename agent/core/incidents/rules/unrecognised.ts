/** Makes one episode for saved logs in which no rule has found any. */
import type { Entry } from '../log-file.ts';
import { CLUSTER_PROGRAM } from '../timeline/roster.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { quoted, type Unusual } from '../unusual/pick.ts';
import { episodeOf, type Episode } from './episode.ts';
import { withoutStop } from './fate.ts';
import { isInService } from './lone-lines.ts';
import { unexplained } from './reasons.ts';

const isExcerpt = (timeline: Timeline, { node, timeMs }: Pick<Entry, 'node' | 'timeMs'>): boolean =>
  timeline.logs.get(node)?.isRead !== true && withoutStop(timeline, node, timeMs, timeMs) === null;

/** An excerpt may have only the ring that ends a split. A whole log has Corosync's last line on each ring. */
function loneJoin(timeline: Timeline): Episode[] {
  const ring = timeline.all('ring').find((line) => {
    const { program, sign } = line;
    return program === 'corosync' && sign.joined.length > 0 && isExcerpt(timeline, line) && isInService(line, timeline);
  });
  if (ring === undefined || timeline.all('change').length > 0) return [];
  const { node, sign, timeMs } = ring;
  if (sign.joined.every((peer) => timeline.nameOf(peer) === node)) return [];
  const reason = unexplained('they had been separated', [ring]);
  const effect = `${node} formed a membership with ${sign.joined.length > 1 ? 'other nodes' : 'another node'}`;
  return [episodeOf([node], { beginMs: timeMs, endMs: timeMs }, effect, reason)];
}

/**
 * People save a log because something went wrong, so "No incident" under an error would mislead.
 * A log that was read from a node gets no episode, because programs take each for a fault. `lines`: the most notable first.
 */
export function unrecognised(timeline: Timeline, lines: readonly Unusual[]): Episode[] {
  const saved = lines.filter(({ node, isRare }) => isRare && timeline.logs.get(node)?.isRead !== true);
  const severe = lines.find(
    (line) => line.template.nature === 'severe' && (saved.includes(line) || isExcerpt(timeline, line)),
  );
  // An error within 5 s of a join is no incident of its own. The join is reported, and shows the error as an unusual line.
  const join = loneJoin(timeline).filter(({ beginMs }) => Math.abs((severe?.timeMs ?? beginMs) - beginMs) < 5_000);
  const isOdd = (one: Unusual): boolean => !CLUSTER_PROGRAM.test(one.program) && !one.text.startsWith('Start');
  const line = severe ?? saved.find((one) => isOdd(one) && isExcerpt(timeline, one));
  if (line === undefined || join.length > 0) return join;
  const { node, program, timeMs } = line;
  const entry: Entry = { ...line, sign: { kind: 'unusual' }, flood: null };
  const reason = {
    ...unexplained(`${program} wrote ${quoted(line)}`, [entry]),
    decide: `Ringmaster has no rule for this message, so look it up in the documentation of the program that wrote it. The lines around it may also show the cause.`,
  };
  const effect = `${node} logged ${severe === undefined ? 'something unusual' : 'an error'}`;
  return [episodeOf([node], { beginMs: timeMs, endMs: timeMs }, effect, reason)];
}
