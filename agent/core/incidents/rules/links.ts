/** Finds links that were down without a change of the ring, and the failed rings of Corosync 2. */
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import {
  byBegin,
  causesOf,
  commonNodes,
  hasLines,
  inRuns,
  lasted,
  lastEnd,
  runsOf,
  writersOf,
  type Episode,
  type Lines,
  type Reason,
} from './episode.ts';
import { findFailover } from './failover.ts';
import { cardsDown, cutReason, type Cut } from './paths.ts';
import * as reasons from './reasons.ts';

/** A line that speaks of trouble on the network, and for how long. */
export interface Symptom {
  readonly beginMs: number;
  readonly endMs: number;
  readonly entry: Entry<'retransmit' | 'loss' | 'mtu' | 'link' | 'token' | 'ring'>;
  /** The two ends of the path, where the line names them. */
  readonly pair: readonly string[] | null;
  /** No line ends it. It was over by `endMs`, because it began again then. */
  readonly isEndUnseen?: boolean;
}

/** Symptoms with less time between them belong together. */
export const GAP_MS = 15_000;
/** A link that loses packets is back after a few pings. */
export const FLAP_MS = 8_000;

/** Whether the other end of the path has logged the same change at about the same time. It has, for all we know, if its log does not cover that time. */
export function isMutual(timeline: Timeline, { node, sign, timeMs }: Entry<'link'>): boolean {
  const peer = timeline.nameOf(sign.peer);
  const isSame = (other: Entry<'link'>): boolean =>
    other.sign.isUp === sign.isUp && other.sign.link === sign.link && timeline.nameOf(other.sign.peer) === node;
  return (
    timeline.coverage.silence(peer, 'engine', timeMs, timeMs) === null ||
    timeline.find('link', peer, timeMs - 2_500, timeMs + 2_500).some(isSame)
  );
}

/** knet logs the same when the peer has stopped. The network is to blame if both ends log it, or the ring holds over another link. */
function downReason(timeline: Timeline, run: readonly Symptom[], lines: Lines, isBrief: boolean): Reason {
  const [first] = lines;
  const isLoggedAtBothEnds = run.some(({ pair }) =>
    run.slice(0, 50).some((one) => one.pair?.[0] === pair?.[1] && one.pair?.[1] === pair?.[0]),
  );
  const untilMs = Math.min(run[0]?.endMs ?? Infinity, first.timeMs + GAP_MS);
  const changes = timeline
    .find('ring', first.node, first.timeMs - 5_000, untilMs + 5_000)
    .filter(({ sign }) => sign.left.length + sign.joined.length > 0);
  const silence = timeline.coverage.silence(first.node, 'engine', first.timeMs, untilMs, changes);
  const silences = silence === null ? [] : [silence];
  const failover = first.sign.kind === 'link' ? findFailover(timeline, first as Entry<'link'>) : null;
  if (failover !== null && first.sign.kind === 'link') {
    const evidence: Lines = [...lines, failover.choice, ...(failover.back === undefined ? [] : [failover.back])];
    return {
      ...reasons.failedOver(
        first.sign.link,
        failover,
        run.every(({ endMs }) => endMs < Infinity) && failover.back !== undefined,
        evidence,
      ),
      silences,
    };
  }
  if (!isLoggedAtBothEnds && (silence === null || (untilMs > timeline.endMs && timeline.links < 2)))
    return reasons.linkSilent(
      [...new Set(run.flatMap(({ pair }) => (pair?.[0] === first.node ? (pair[1] ?? []) : [])))],
      isBrief,
      lines,
    );
  const text = 'the network dropped its packets in one or both directions';
  return { ...reasons.cutSomehow(lines), text, plural: text, silences };
}

/** Links that were down while the ring held: over another link, through another node, or because the cut was short. */
export function linkEpisodes(timeline: Timeline, downs: readonly Symptom[]): Episode[] {
  const byLink = Map.groupBy(downs, ({ entry: { sign } }) => (sign.kind === 'link' ? sign.link : 0));
  return [...byLink].flatMap(([link, own]) =>
    inRuns(
      own.map((down) => ({ down, beginMs: down.entry.timeMs, endMs: Math.min(down.endMs, down.entry.timeMs + 5_000) })),
      0,
    ).flatMap((moment): Episode | [] => {
      const run = moment.map(({ down }) => down);
      const lines = run.slice(0, 20).map(({ entry }) => entry);
      if (!hasLines(lines)) return [];
      const pairs = run.flatMap(({ pair }) => (pair === null ? [] : [pair]));
      const beginMs = Math.min(...run.slice(0, 100).map((down) => down.beginMs));
      const ended = run.filter((down) => down.endMs < Infinity);
      const seen = ended.filter(({ isEndUnseen }) => isEndUnseen !== true);
      const endMs = lastEnd([seen, ended].find(hasLines) ?? run);
      const cutOf = (nodes: readonly string[]): Cut => {
        const others = [...new Set(pairs.flat())].filter((node) => !nodes.includes(node));
        return { nodes, others, onsetMs: beginMs - 2_000, seenMs: moment[0]?.beginMs ?? beginMs, endMs };
      };
      const common = commonNodes(pairs);
      const withCard = common.filter((node) => cardsDown(timeline, cutOf([node])).length > 0);
      const nodes = withCard.length > 0 ? withCard : common;
      const [node = ''] = nodes;
      const time =
        endMs === Infinity
          ? 'failed'
          : `failed${lasted(timeline, seen.length > 0 ? 'for' : 'for at most', endMs - beginMs)}`;
      const episode = { beginMs, endMs, isOfLink: true, evidence: lines };
      const paths = new Set(pairs.map((pair) => pair.toSorted().join()));
      const isOnlyLink =
        timeline.links > 1 &&
        timeline.find('link', null, beginMs - 2_000, beginMs + 5_000).every(({ sign }) => sign.link === link);
      const isEverywhere = common.length > 2 && paths.size === (common.length * (common.length - 1)) / 2 && isOnlyLink;
      if (isEverywhere && withCard.length !== 1)
        return {
          ...episode,
          nodes: common,
          ...ofLinks(
            [link],
            `${time} between ${common.length === timeline.roster.names.length ? 'all nodes' : listed(common)}`,
          ),
          reasons: [reasons.deadSwitch(link, lines)],
        };
      const where = `${nodes.length === 1 ? 'of' : 'between'} ${listed(nodes)}`;
      const reason = cutReason(timeline, cutOf([node])) ?? downReason(timeline, run, lines, endMs - beginMs < FLAP_MS);
      // A link that goes down does so at both ends, and on all paths of its node.
      const isOnePath = common.length === 2 && timeline.roster.names.length > 2;
      const isStray =
        endMs - beginMs < FLAP_MS &&
        (isOnePath || run.every(({ entry }) => !isMutual(timeline, entry as Entry<'link'>)));
      const [{ node: writer }] = lines;
      const silent = nodes.filter((one) => one !== writer);
      if (reason.causes.includes('unknown') && silent.length === 1 && endMs - beginMs >= FLAP_MS)
        return {
          ...episode,
          nodes: silent,
          peer: writer,
          ...ofLinks([link], `from ${writer} to ${listed(silent)} ${time}`),
          reasons: [reason],
        };
      const isOpen =
        (reason.decide !== undefined && !reason.causes.includes('unknown')) || reason.causes[0] === 'one-way';
      return {
        ...episode,
        nodes,
        ...ofLinks([link], `${where} ${time}`),
        reasons: [isStray && isOpen ? reasons.lostPackets(false, lines) : reason],
      };
    }),
  );
}

/** Corosync 2 has redundant rings in place of links, and does not log which node has failed on one. */
export function faultyRings(timeline: Timeline): Episode[] {
  const all = timeline.all('faulty-ring');
  return runsOf(
    all.filter(({ sign }) => !sign.isOver),
    60_000,
    ({ sign }) => String(sign.link),
  ).map(({ node: link, beginMs, endMs, lines }) => {
    const over = timeline.next('faulty-ring', null, endMs, ({ sign }) => sign.isOver && String(sign.link) === link);
    const nodes = writersOf(lines);
    const shown = nodes
      .map((node) =>
        cutReason(timeline, { nodes: [node], others: [], onsetMs: beginMs - 10_000, seenMs: beginMs, endMs }),
      )
      .find((one) => one !== null);
    const reason: Reason = {
      ...reasons.lostPackets(false, lines),
      causes: ['link-down', 'packet-loss'],
      text: 'Corosync marked it as faulty, because of packet loss or a failed link on one of the nodes',
      remedy: `Check the NICs and the switch of ring ${link}. Corosync re-enables it automatically, and corosync-cfgtool -s shows its state.`,
    };
    return {
      nodes: shown === undefined ? nodes : [shown.evidence[0].node],
      beginMs,
      endMs: over?.timeMs ?? Infinity,
      effect: `Ring ${link} failed${over === undefined ? '' : lasted(timeline, 'for', over.timeMs - beginMs)} on ${listed(shown === undefined ? nodes : [shown.evidence[0].node])}`,
      reasons: [shown ?? reason],
      evidence: lines,
    };
  });
}

const ofLinks = (numbers: readonly number[], rest: string): Pick<Episode, 'effect' | 'linkEffect'> => ({
  effect: `${numbers.length === 1 ? 'Link' : 'Links'} ${listed(numbers.map(String))} ${rest}`,
  linkEffect: { numbers, rest },
});

/** A node that has stopped loses all its links at once. */
export function inOne(links: readonly Episode[]): Episode[] {
  const result: Episode[] = [];
  for (const episode of links.toSorted(byBegin)) {
    const last = result.at(-1);
    const isSame =
      last?.nodes.join() === episode.nodes.join() &&
      episode.beginMs - last.beginMs < 3_000 &&
      causesOf(last).join() === causesOf(episode).join();
    if (!isSame) result.push(episode);
    else
      result[result.length - 1] = {
        ...last,
        ...(last.linkEffect &&
          ofLinks([...last.linkEffect.numbers, ...(episode.linkEffect?.numbers ?? [])], last.linkEffect.rest)),
        evidence: [...last.evidence, ...episode.evidence],
      };
  }
  return result;
}
