/** An address change replaces links and restarts pmxcfs on purpose, which the other rules take for faults. */
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { causesOf, lastEnd, type Episode } from './episode.ts';

/** The links are in their final state after this time, even if a node never logs the end. */
const LONGEST_MS = 600_000;
/** Corosync logs a link as down a few pings after the peer has removed it. */
const LATE_MS = 5_000;

interface Change {
  readonly begin: Entry<'address-change'>;
  readonly ends: Entry<'address-change'>[];
}

/** Each node logs the beginning and the end, so a beginning after an end is that of the next change. */
function listChanges(timeline: Timeline): Change[] {
  const changes: Change[] = [];
  for (const line of timeline.all('address-change')) {
    const last = changes.at(-1);
    const isOpen = last !== undefined && line.timeMs < last.begin.timeMs + LONGEST_MS;
    if (line.sign.state !== 'begun') (isOpen ? last.ends : []).push(line);
    else if (!isOpen || last.ends.length > 0) changes.push({ begin: line, ends: [] });
  }
  return changes;
}

const endOf = ({ begin, ends }: Change): number => ends.at(-1)?.timeMs ?? begin.timeMs + LONGEST_MS;

/** A node that drops out, a pmxcfs that dies, and a link that the change does not touch are still faults. */
function isPartOf(change: Change, episode: Episode): boolean {
  const { begin } = change;
  const { beginMs, dropOuts, effect, endMs, evidence, isOfLink, prelude } = episode;
  // The beginning of a link failure is estimated, and may lie a little early.
  if (beginMs < begin.timeMs - 2_000 || beginMs > endOf(change) + LATE_MS) return false;
  if (effect === null || dropOuts !== undefined || prelude !== undefined) return false;
  if (isOfLink !== true) return causesOf(episode).join() === 'restart' && endMs < Infinity;
  return evidence.every(({ sign }) => sign.kind !== 'link' || begin.sign.links.includes(sign.link));
}

function merge(timeline: Timeline, change: Change, own: readonly Episode[]): Episode {
  const { begin, ends } = change;
  const restarts = own.filter(({ isOfLink }) => isOfLink !== true);
  const nodesOf = (episodes: readonly Episode[]): string[] =>
    timeline.roster.names.filter((name) => episodes.some(({ nodes }) => nodes.includes(name)));
  const effects = [
    ...(restarts.length < own.length ? ['replaced Corosync links'] : []),
    ...(restarts.length > 0 ? [`restarted pmxcfs on ${listed(nodesOf(restarts))}`] : []),
  ];
  const beginMs = Math.min(...own.map((one) => one.beginMs));
  const isRolledBack = ends.some(({ sign }) => sign.state === 'rolled-back');
  return {
    nodes: nodesOf(own),
    beginMs,
    // The temporary link never comes up again.
    endMs: Math.max(beginMs, Math.min(lastEnd(own), endOf(change))),
    effect: `Ringmaster ${isRolledBack ? 'tried an address change and then rolled it back' : 'changed node addresses'}`,
    reasons: [{ causes: ['planned'], text: `that ${listed(effects)}`, remedy: null, evidence: [begin, ...ends] }],
    evidence: own.flatMap(({ evidence, reasons }) => [...evidence, ...reasons.flatMap((reason) => reason.evidence)]),
  };
}

export function withAddressChanges(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const changes = listChanges(timeline);
  const groups = Map.groupBy(episodes, (episode) => changes.findLast((change) => isPartOf(change, episode)));
  return [...groups].flatMap(([change, own]) => (change === undefined ? own : merge(timeline, change, own)));
}
