/** From the logs of a cluster's nodes to its incidents. */
import type { ConfNode } from '../conf/index.ts';
import { Describer } from './describe.ts';
import { unusualLines } from './evidence-lines.ts';
import type { ExplainedNode, Explanation } from './incident.ts';
import type { LogFile } from './log-file.ts';
import { withAddressChanges } from './rules/address-change.ts';
import { withChanges } from './rules/changes.ts';
import { withDrills } from './rules/drills.ts';
import { listed } from '../conf/named-node.ts';
import { byBegin, coveredBy, duration, type Episode } from './rules/episode.ts';
import { withFencingCauses, withFencings, withStopAdvice } from './rules/fencing.ts';
import { withHangs } from './rules/hangs.ts';
import { decisiveLines, standaloneFaults, lesserLines, withLeadUps } from './rules/lone-lines.ts';
import { withNetworkFaults } from './rules/network.ts';
import { outages } from './rules/outages.ts';
import { together } from './rules/together.ts';
import { withTriggers } from './rules/triggers.ts';
import { otherTroubles, shortStalls, withDiskFaults } from './rules/troubles.ts';
import { unrecognised } from './rules/unrecognised.ts';
import { withWarnings } from './rules/warnings.ts';
import { correctClocks } from './timeline/clocks.ts';
import { rosterOf, type Roster } from './timeline/roster.ts';
import { followRings, type Rings } from './timeline/splits.ts';
import { Timeline } from './timeline/timeline.ts';
import { UnusualLines } from './unusual/pick.ts';

/** Older incidents keep only the lines that decide their cause. */
const MOST_IN_FULL = 1_000;

export interface ExplainOptions {
  /** The nodes of corosync.conf. Without them, the logs must give the names. */
  readonly nodelist: readonly ConfNode[];
  /** Leaves out what was over before this time. */
  readonly sinceMs?: number | undefined;
  /** The caller says itself which nodes have given no log, and why. */
  readonly namesMissingLogs?: boolean;
}

export const REFUSALS = {
  monotonic:
    'has timestamps relative to boot, which cannot be compared with other nodes. Save it with journalctl -o short-iso-precise.',
  'no-log': 'has no lines with a journalctl or syslog timestamp.',
} as const;

function notesOn(
  files: readonly LogFile[],
  nodes: readonly ExplainedNode[],
  { listed: configured, strangers, unnamed }: Roster,
  namesMissingLogs: boolean,
): string[] {
  // A node that corosync.conf no longer has cannot be asked for its log.
  const isCurrent = (name: string): boolean => configured.length === 0 || configured.includes(name);
  const missing = [
    ...nodes.flatMap(({ name, lines }) => (lines === null && !unnamed.includes(name) && isCurrent(name) ? name : [])),
    ...(unnamed.length > 0 ? [unnamed.length === 1 ? 'another node' : `${unnamed.length} other nodes`] : []),
  ];
  return [
    ...files.flatMap(({ name, refusal }) => (refusal === null ? [] : `${name} ${REFUSALS[refusal]}`)),
    ...files.flatMap(({ name, losses }) => losses.map((loss) => `${name} ${loss}`)),
    ...(missing.length > 0 && !namesMissingLogs ? [`There is no log from ${listed(missing)}.`] : []),
    ...strangers.map(
      (name) => `The log of ${name} was skipped: corosync.conf has no such node, and the log has no cluster messages.`,
    ),
    ...nodes
      .filter(({ clockAheadMs }) => Math.abs(clockAheadMs) >= 1_000)
      .map(
        ({ name, clockAheadMs: ms }) =>
          `The clock of ${name} was ${duration(Math.abs(ms))} ${ms > 0 ? 'ahead' : 'behind'}. Its timestamps were adjusted.`,
      ),
  ];
}

/** Each step takes the lines that the steps before it have not accounted for. Returns the episodes in the order of their beginnings. */
function episodesOf(timeline: Timeline, rings: Rings): Episode[] {
  const out = withDiskFaults(timeline, outages(timeline, rings));
  const ofRing = withNetworkFaults(timeline, rings, [...out, ...shortStalls(timeline, coveredBy(out))]);
  const faults = withFencings(timeline, together([...ofRing, ...otherTroubles(timeline, rings, ofRing)]));
  const told = withChanges(
    timeline,
    withAddressChanges(timeline, together(faults, true)).map((episode) => withTriggers(timeline, episode)),
  );
  const known = withHangs(timeline, told);
  const chains = withLeadUps(timeline, withFencingCauses([...known, ...decisiveLines(timeline, known)]));
  const all = withWarnings(timeline, [...chains.map(withStopAdvice), ...lesserLines(timeline, chains)]);
  return withDrills(timeline, [...all, ...standaloneFaults(timeline)]).sort(byBegin);
}

/** The files must have ended. Their entries get the corrected times, so they serve for one call. */
export function explain(
  files: readonly LogFile[],
  { namesMissingLogs = false, nodelist, sinceMs = -Infinity }: ExplainOptions,
): Explanation {
  const roster = rosterOf(files, nodelist);
  const ahead = correctClocks(roster.logs);
  const timeline = new Timeline(
    roster,
    files.map(({ parser }) => parser.lacks).find((lacks) => lacks !== null) ?? null,
  );
  const rings = followRings(timeline);
  const all = episodesOf(timeline, rings);
  const unusual = new UnusualLines(timeline, all);
  const isAsked = ({ endMs }: Episode): boolean => endMs >= sinceMs;
  const loose = all.some(isAsked) ? [] : unusual.since(sinceMs);
  const episodes = (all.length > 0 ? all : unrecognised(timeline, loose)).filter(isAsked);
  const nextMs = ({ nodes: own }: Episode, at: number): number =>
    episodes.slice(at + 1, at + 9).find((one) => one.nodes.some((node) => own.includes(node)))?.beginMs ?? Infinity;
  const describer = new Describer(timeline, rings, unusual);
  const nodes = roster.names.map((name) => ({
    name,
    nodeId: roster.idOf(name),
    lines: timeline.logs.get(name)?.lines ?? null,
    clockAheadMs: Math.round(ahead.get(name) ?? 0),
  }));
  return {
    incidents: episodes.map((episode, at) =>
      describer.describe(episode, at < episodes.length - MOST_IN_FULL, nextMs(episode, at)),
    ),
    unusual: episodes.length > 0 ? [] : unusualLines(loose),
    nodes,
    notes: notesOn(files, nodes, roster, namesMissingLogs),
  };
}
