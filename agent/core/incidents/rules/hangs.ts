/** Finds the times in which /etc/pve hung: after a change of its members, pmxcfs takes no write until each of them has answered. */
import type { Entry } from '../log-file.ts';
import { lastBefore } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { causesOf, coveredAt, episodeOf, inRuns, lasted, lastEnd, runsOf, writersOf } from './episode.ts';
import type { Episode, Reason } from './episode.ts';
import * as reasons from './reasons.ts';

/** The members answer within a second, and within the token's timeout when the ring changes once more. */
const LONG_MS = 15_000;

interface Wait {
  readonly beginMs: number;
  readonly endMs: number;
  readonly lines: readonly [Entry, ...Entry[]];
}

/** pmxcfs tries again for a moment at each change of the ring. */
export const isBlocked = ({ sign, flood }: Entry<'writes'>): boolean =>
  !sign.work && (sign.isLong === true || (flood?.count ?? 0) > 2);

function waitsOf(timeline: Timeline, node: string): Wait[] {
  const waits: Wait[] = [];
  let first: Entry | undefined;
  const close = (last: Entry | undefined): void => {
    if (first === undefined) return;
    const isAnswered = last?.sign.kind === 'sync';
    const endMs = isAnswered ? last.timeMs : (timeline.lastLineMs(node, (last?.timeMs ?? Infinity) - 2_000) ?? 0);
    const isShown =
      timeline.coverage.silence(node, 'files', first.timeMs, endMs) !== null ||
      timeline.find('watchdog', node, first.timeMs, endMs + 500).length > 0;
    if (endMs - first.timeMs >= LONG_MS && isShown)
      waits.push({ beginMs: first.timeMs, endMs, lines: isAnswered ? [first, last] : [first] });
    first = undefined;
  };
  for (const entry of timeline.findAny(['sync', 'boot', 'stop', 'orphan', 'quorum'], node, -Infinity, Infinity)) {
    const { sign } = entry;
    if (sign.kind === 'sync' && !sign.isOver) first ??= entry;
    else if (sign.kind !== 'quorum' || !sign.has) close(entry);
  }
  close(undefined);
  return waits;
}

/** A node that begins to compare its data only when the others have waited for long is the one that they waited for. */
function hangOf(timeline: Timeline, waits: readonly [Wait, ...Wait[]]): Episode {
  const [first] = waits;
  const beginMs = first.beginMs;
  const endMs = lastEnd(waits);
  const waiting = timeline.roster.names.filter((name) => waits.some(({ lines }) => lines[0].node === name));
  const lines = waits.flatMap((wait) => wait.lines);
  const late = timeline
    .find('sync', null, endMs - 2_000, endMs)
    .find(
      ({ node, sign }) =>
        !sign.isOver &&
        !waiting.includes(node) &&
        timeline.findAny(['start', 'boot', 'ring'], node, beginMs, endMs).length === 0,
    );
  const silence =
    late &&
    timeline.coverage.silence(
      late.node,
      'files',
      beginMs,
      late.timeMs,
      timeline.find('sync', late.node, beginMs - 1_000, endMs - 2_001),
    );
  const isOver = first.lines.length > 1;
  const effect = `/etc/pve hung on ${listed(waiting)}${lasted(timeline, isOver ? 'for' : 'for at least', endMs - beginMs)}`;
  const stuck = timeline.find('retransmit', null, beginMs, endMs);
  let reason: Reason = {
    ...reasons.unknown('pmxcfs was waiting for a member that did not respond', [first.lines[0], ...lines]),
    decide: 'Look for the node whose pmxcfs did not log "starting data syncronisation" at that time.',
  };
  if (late !== undefined && silence && stuck.length === 0)
    reason = {
      causes: ['stall'],
      text: `requests were waiting for pmxcfs on ${late.node}, which had stalled`,
      remedy: `Check the system disk and memory of ${late.node}. If it hangs again, restart pve-cluster there, not on the nodes that are waiting.`,
      evidence: [late, ...lines],
      silences: [silence],
    };
  const nodes = reason.causes[0] === 'stall' && late !== undefined ? [late.node] : waiting;
  return { ...episodeOf(nodes, { beginMs, endMs }, effect, reason), isHang: true };
}

/** Returns all episodes. One that has set off a hang becomes its prelude. */
export function withHangs(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  // A fault of the network, or a member that stands still, holds pmxcfs up too, and its episode says so.
  const isHolding = (episode: Episode): boolean =>
    causesOf(episode).some((cause) => ['mtu', 'packet-loss', 'stall', 'link-down', 'one-way'].includes(cause));
  const held = coveredAt(
    episodes.filter(isHolding).map((episode) => ({
      beginMs: episode.beginMs,
      endMs:
        episode.effect === null && episode.dropOuts === undefined
          ? Math.min(episode.endMs, episode.beginMs + 60_000)
          : episode.endMs,
    })),
  );
  const any = coveredAt(episodes, 10_000);
  const waits = [...timeline.logs.keys()]
    .flatMap((node) => waitsOf(timeline, node))
    .filter(({ beginMs }) => !held(beginMs + LONG_MS / 2));
  const hangs = inRuns(waits, 0).flatMap(([first, ...rest]) =>
    first === undefined ? [] : hangOf(timeline, [first, ...rest]),
  );
  const inHang = coveredAt(hangs);
  const retries = timeline.all('writes').filter((line) => isBlocked(line) && !any(line.timeMs) && !inHang(line.timeMs));
  const blocked = runsOf(retries, 30_000, () => '').map((run): Episode => {
    const nodes = writersOf(run.lines);
    const why = 'Corosync did not accept messages from pmxcfs, which happens during a membership change or packet loss';
    const reason = reasons.unknown(why, run.lines);
    return { ...episodeOf(nodes, run, `/etc/pve hung on ${listed(nodes)}`, reason), isHang: true };
  });
  if (hangs.length === 0) return [...episodes, ...blocked];
  const rest = new Set(episodes);
  const byTime = episodes.map((episode) => ({ timeMs: episode.beginMs, episode })).sort((a, b) => a.timeMs - b.timeMs);
  const told = hangs.map((hang) => {
    const prelude = lastBefore(byTime, hang.beginMs + 1_000)?.episode;
    return prelude !== undefined && prelude.beginMs > hang.beginMs - 10_000 && rest.delete(prelude)
      ? { ...hang, prelude }
      : hang;
  });
  return [...rest, ...told, ...blocked];
}
