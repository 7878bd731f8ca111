/** Finds why running nodes did not reach each other: a cut, another key, or another corosync.conf. */
import { withUpgrade } from './upgrades.ts';
import type { DownLink } from '../incident.ts';
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { hasLines, type Lines, type Reason } from './episode.ts';
import * as reasons from './reasons.ts';
import { isProofOfCut, triggerReason } from './triggers.ts';

/** The engine asks a silent peer several times a second, so a peer that was heard so lately has not stopped sending. */
const JUST_HEARD_MS = 400;

export interface Cut {
  readonly nodes: readonly string[];
  readonly others: readonly string[];
  readonly onsetMs: number;
  /** When the cut was logged. */
  readonly seenMs: number;
  readonly endMs: number;
  /** A card that loses its link after this time has not caused the cut. */
  readonly cardMs?: number;
}

/** One link from a node to a peer. */
export interface Path extends DownLink {
  readonly pair: readonly [string, string];
}

/** Returns a function that gives the same object for all lines on one path, so that it can be the key of a map. */
export function pathFinder(timeline: Timeline): (line: Entry<'link' | 'loss' | 'mtu'>) => Path {
  const known = new Map<string, Path[]>();
  return ({ node: from, sign: { peer, link } }) => {
    const to = timeline.nameOf(peer);
    const own = known.getOrInsert(from, []);
    let path = own.find((one) => one.link === link && one.to === to);
    if (path === undefined) own.push((path = { from, to, link, pair: [from, to] }));
    return path;
  };
}

/** The network cards of these nodes that went down when the cut began. */
export const cardsDown = (
  timeline: Timeline,
  { nodes, onsetMs, seenMs, cardMs = Infinity }: Cut,
): readonly Entry<'card' | 'link' | 'trigger'>[] =>
  nodes.flatMap((node) => [
    ...timeline.find('trigger', node, onsetMs - 5_000, seenMs + 3_000).filter(isProofOfCut),
    ...timeline.find('card', node, onsetMs - 5_000, Math.min(seenMs + 500, cardMs)).filter(({ sign }) => !sign.isUp),
    ...timeline.find('link', node, onsetMs, seenMs + 5_000).filter(({ sign }) => sign.card !== undefined),
  ]);

export const linksDown = (timeline: Timeline, { nodes, others, onsetMs, seenMs, endMs }: Cut): Entry<'link'>[] =>
  timeline.find('link', null, onsetMs - 500, Math.min(seenMs + 5_000, endMs)).filter(({ node, sign }) => {
    const peer = timeline.nameOf(sign.peer);
    return (
      !sign.isUp && ((nodes.includes(node) && others.includes(peer)) || (others.includes(node) && nodes.includes(peer)))
    );
  });

/** The links that went down in that time, less those that were up again well before its end. */
export function stillDown(timeline: Timeline, fromMs: number, toMs: number): Entry<'link'>[] {
  const isHealed = ({ node, sign, timeMs }: Entry<'link'>): boolean =>
    timeline
      .find('link', node, timeMs, toMs - 1_000)
      .some((one) => one.sign.isUp && one.sign.peer === sign.peer && one.sign.link === sign.link);
  return timeline.find('link', null, fromMs, toMs).filter((line) => !line.sign.isUp && !isHealed(line));
}

/** The reason where the lines show how the path has failed. */
export function cutReason(timeline: Timeline, cut: Cut): Reason | null {
  const { nodes, others, onsetMs, seenMs, endMs } = cut;
  const links = linksDown(timeline, cut);
  const cards = cardsDown(timeline, cut);
  const triggers = cards.filter((line): line is Entry<'trigger'> => line.sign.kind === 'trigger');
  if (hasLines(triggers)) return triggerReason(triggers);
  if (hasLines(cards)) {
    const [card] = cards;
    const name = card.sign.kind === 'card' ? card.sign.name : card.sign.kind === 'link' ? (card.sign.card ?? '') : '';
    const ups = timeline
      .find('card', card.node, card.timeMs, endMs)
      .filter(({ sign }) => sign.isUp && sign.name === name);
    return reasons.cardDown(name, [...cards, ...ups.slice(-1)]);
  }
  // Only the bundled engine logs whether the packets of a peer still arrive.
  const lefts = timeline.find('left', null, onsetMs, seenMs + 2_000).filter(({ node, sign }) => {
    const peer = timeline.nameOf(sign.peers[0] ?? '');
    const isAcross = nodes.includes(node) ? others.includes(peer) : nodes.includes(peer);
    return isAcross && (sign.how === 'deaf' || (sign.silentMs ?? 0) > 0);
  });
  const told = links.filter(({ sign }) => sign.arrives !== undefined);
  const heard: Entry[] =
    told.length > 0
      ? told.filter(({ sign }) => sign.arrives)
      : lefts.filter(({ sign }) => sign.how === 'deaf' || (sign.silentMs ?? 0) < JUST_HEARD_MS);
  if (hasLines(heard)) {
    const text = nodes.includes(heard[0].node)
      ? `it received packets from ${listed(others)}, but its own packets did not arrive`
      : 'its packets reached the other nodes, but it received none from them';
    return reasons.cutOneWay(text, heard);
  }
  const all = [...told, ...lefts];
  const hasBothSides = all.some(({ node }) => nodes.includes(node)) && all.some(({ node }) => !nodes.includes(node));
  return hasBothSides && hasLines(all) ? reasons.cutBothWays(all) : null;
}

/**
 * The reason where the lines show only that nodes lost each other. A node that stood still logs the same when it wakes, but all at
 * one moment. `seen` are the lines of the loss.
 */
export function lossReason(timeline: Timeline, cut: Cut, seen: Lines, peer?: string): Reason {
  const { nodes, others, onsetMs, seenMs, endMs } = cut;
  const [node = ''] = nodes;
  const losses = (name: string): Entry[] =>
    timeline
      .findAny(['token', 'link', 'ring', 'members', 'peer'], name, onsetMs - 500, Math.min(seenMs + 5_000, endMs - 500))
      .filter(({ sign }) => !(sign.kind === 'link' && sign.isUp));
  const own = losses(node);
  const theirs = others.flatMap((other) => losses(other).slice(0, 1));
  const first = own[0];
  const last = own.at(-1);
  const isSpread = first !== undefined && last !== undefined && last.timeMs - first.timeMs >= 900;
  const isMutual = first !== undefined && theirs.some(({ timeMs }) => Math.abs(timeMs - first.timeMs) <= 1_500);
  const silence = timeline.coverage.silence(node, 'engine', onsetMs, seenMs);
  const evidence: Lines = [...seen, ...own.slice(0, 1), ...theirs.slice(0, 1)];
  // A restart with another key also gives rings without the others, but no lost token before them.
  const hasNoticed = own.some(({ sign }) => sign.kind !== 'ring' && sign.kind !== 'members');
  if (!(hasNoticed && (isSpread || isMutual)) && silence === null) return reasons.cutOrPaused(evidence);
  const hasRun = (other: string): boolean =>
    timeline.findAny(['ring', 'members', 'peer', 'link', 'token'], other, onsetMs, seenMs + 5_000).length > 0;
  return others.some(hasRun) ? reasons.cutSomehow(evidence, peer) : reasons.lostTheOthers(others, evidence);
}

/** Corosync gives up its membership when the token has brought it no retransmission 2500 times in a row (fail_recv_const). */
export function findMissedMessages(timeline: Timeline, node: string, fromMs: number, toMs: number): Reason | null {
  const lines = timeline.find('token', node, fromMs, toMs).filter(({ sign }) => sign.lacksMessages);
  if (!hasLines(lines)) return null;
  const { timeMs } = lines[0];
  return reasons.missedMessages([lines[0], ...timeline.find('retransmit', node, timeMs - 60_000, timeMs).slice(-2)]);
}

/** The network test of a join is over, and the new node is in the ring, within this time after the trial of its corosync.conf. */
const JOIN_MS = 120_000;

/** The network test of a join sends packets to Corosync's port. Nodes with different keys would form no ring without a restart. */
function isOfJoin(timeline: Timeline, { node, timeMs }: Entry<'key'>): boolean {
  if (!timeline.find('change', null, timeMs - JOIN_MS, timeMs).some(({ sign }) => sign.change === 'conf')) return false;
  const ring = timeline
    .find('ring', node, timeMs - 5_000, timeMs + JOIN_MS)
    .find(({ sign }) => sign.joined.some((peer) => timeline.nameOf(peer) !== node));
  if (ring === undefined) return false;
  const fromMs = timeMs - JOIN_MS / 2;
  const toMs = ring.timeMs;
  return (
    !timeline.find('ring', node, fromMs, toMs).some(({ sign }) => sign.left.length > 0) &&
    !timeline.find('stop', null, timeMs, toMs).some(({ sign }) => sign.daemon === 'engine')
  );
}

/** The packets that failed their check, with the sender where it is known. Those of hosts outside the cluster are left out. */
export function badPackets(
  timeline: Timeline,
  fromMs: number,
  toMs: number,
): { entry: Entry<'key'>; sender: string | null }[] {
  const all = timeline
    .find('key', null, fromMs, toMs)
    .filter((entry) => !isOfJoin(timeline, entry))
    .map((entry) => ({ entry, sender: entry.sign.from === null ? null : timeline.roster.senderOf(entry.sign.from) }));
  // knet logs two lines for a packet, and only the second has the sender.
  const named = new Set(all.filter(({ sender }) => sender !== null).map(({ entry }) => entry.node));
  return all.filter(({ entry, sender }) => (sender === null ? !named.has(entry.node) : sender !== 'stranger'));
}

/** Another key, where it parts the node from most of the others. */
export function keyReason(
  timeline: Timeline,
  node: string,
  others: readonly string[],
  fromMs: number,
  toMs: number,
): Reason | null {
  const packets = badPackets(timeline, fromMs, toMs);
  const own = packets.filter(({ entry, sender }) => entry.node === node || sender === node);
  const partners = new Set(own.map(({ entry, sender }) => (entry.node === node ? sender : entry.node)));
  const lines = own.map(({ entry }) => entry);
  if (hasLines(lines) && (partners.has(null) || partners.size * 2 > others.length))
    return withUpgrade(timeline, [node], reasons.wrongKey(lines));
  const unnamed = packets.filter(({ sender }) => sender === null || !timeline.roster.names.includes(sender));
  const complainers = new Set(unnamed.map(({ entry }) => entry.node));
  const isOnlySuspect =
    !timeline.logs.has(node) &&
    complainers.size > 0 &&
    others.every((one) => complainers.has(one) || !timeline.logs.has(one));
  const complaints = unnamed.map(({ entry }) => entry);
  return isOnlySuspect && hasLines(complaints) ? reasons.wrongKey(complaints) : null;
}

export const oddNodeOf = (timeline: Timeline, { node, sign }: Entry<'version'>): string =>
  sign.peer === null ? node : timeline.nameOf(sign.peer);

export function versionReason(timeline: Timeline, node: string, fromMs: number, toMs: number): Reason | null {
  const lines = timeline.find('version', null, fromMs, toMs).filter((entry) => oddNodeOf(timeline, entry) === node);
  return hasLines(lines) ? reasons.oldConfig(lines) : null;
}
