/** Finds faults of the network that need not change the ring: lost packets, packets that are too large, and links that are down. */
import type { Entry } from '../log-file.ts';
import type { Rings } from '../timeline/splits.ts';
import { lastBefore, lastMsOf, placeOf, sortedTimes } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import {
  byBegin,
  causesOf,
  commonNodes,
  coveredBy,
  episodeOf,
  hasLines,
  inRuns,
  lasted,
  lastEnd,
  runsOf,
  writersOf,
  type Covered,
  type Episode,
  type Reason,
} from './episode.ts';
import { findFailover } from './failover.ts';
import { faultyRings, FLAP_MS, GAP_MS, inOne, isMutual, linkEpisodes, type Symptom } from './links.ts';
import { cardsDown, cutReason, pathFinder, type Path } from './paths.ts';
import * as reasons from './reasons.ts';

/** After a pause this long, they may be those of another fault. */
const PAUSE_MS = 3_000;
/** Single retransmits are normal. So many different messages, or separate moments, are not. */
const MANY = { heads: 4, moments: 3 };

type OfPath = Entry<'link' | 'loss' | 'mtu'>;

/**
 * A link is up only when pings return, which takes both directions. So the line of the peer stands in for one that this node has not
 * logged. Null when the peer has no such line, or this node has logged the same a moment later.
 */
function findReturnAtPeer(timeline: Timeline, { node, sign, timeMs }: OfPath, nextMs: number): number | null {
  if (sign.kind !== 'link' || nextMs - timeMs < FLAP_MS) return null;
  const isOfPath = (line: Entry<'link'>): boolean =>
    line.sign.link === sign.link && timeline.nameOf(line.sign.peer) === node;
  const peer = timeline.nameOf(sign.peer);
  const lines = timeline.find('link', peer, timeMs, nextMs).filter(isOfPath);
  // With lost packets, a link may come up at one end only, and go down again.
  const up = lines.find((line, at) => line.sign.isUp && (lines[at + 1]?.timeMs ?? nextMs) - line.timeMs >= FLAP_MS);
  return up?.timeMs ?? null;
}

/** Each state of a path from its first line to the line that ends it. A new start of the engine ends all of them. */
function lasting<Kind extends 'link' | 'loss' | 'mtu'>(
  timeline: Timeline,
  kind: Kind,
  isOver: (entry: Entry<Kind>) => boolean,
): Symptom[] {
  const found: Symptom[] = [];
  const close = (entry: OfPath, pair: readonly string[], nextMs: number, isRepeated = false): void => {
    const { node, sign, timeMs } = entry;
    const overMs = findReturnAtPeer(timeline, entry, nextMs) ?? nextMs;
    const restart = timeline
      .find('start', node, timeMs, overMs)
      .slice(0, 5)
      .find((one) => one.sign.daemon === 'engine');
    const earlierMs =
      sign.kind === 'loss' ? Math.min(sign.ms, PAUSE_MS) : sign.kind === 'link' ? (sign.silentMs ?? 0) : 0;
    const endMs = Math.max(timeMs, Math.min(overMs, restart?.timeMs ?? Infinity));
    const isEndUnseen = isRepeated && sign.kind === 'link' && endMs === nextMs;
    found.push({ beginMs: timeMs - earlierMs, endMs, entry, pair, isEndUnseen });
  };
  const pathOf = pathFinder(timeline);
  const open = new Map<Path, OfPath>();
  for (const one of timeline.all(kind)) {
    const entry = one as OfPath;
    const path = pathOf(entry);
    const first = open.get(path);
    const nextMs = entry.timeMs - (entry.sign.kind === 'loss' ? entry.sign.ms : 0);
    if (first !== undefined) close(first, path.pair, nextMs, !isOver(one));
    if (isOver(one)) open.delete(path);
    else open.set(path, entry);
  }
  for (const [{ pair }, entry] of open) close(entry, pair, Infinity);
  return found;
}

/** An excerpt may lack the line that says that a link is up. A link that becomes active again is up too. */
function endAtFailback(timeline: Timeline, down: Symptom): Symptom {
  if (down.endMs < Infinity || down.entry.sign.kind !== 'link') return down;
  return { ...down, endMs: findFailover(timeline, down.entry as Entry<'link'>)?.back?.timeMs ?? Infinity };
}

const at = (entry: Symptom['entry']): Symptom => ({ beginMs: entry.timeMs, endMs: lastMsOf(entry), entry, pair: null });

/** Sorts symptoms by their lines. A link that is up counts apart: see `falseReturn`. */
function byKind(run: readonly Symptom[]): Record<'retransmit' | 'loss' | 'mtu' | 'token' | 'up' | 'down', Symptom[]> {
  const kinds: ReturnType<typeof byKind> = { retransmit: [], loss: [], mtu: [], token: [], up: [], down: [] };
  for (const symptom of run) {
    const { sign } = symptom.entry;
    if (sign.kind === 'link') (sign.isUp ? kinds.up : kinds.down).push(symptom);
    else kinds[sign.kind === 'ring' ? 'token' : sign.kind].push(symptom);
  }
  return kinds;
}

/** How many lines were logged at each separate moment. */
function moments(symptoms: readonly Symptom[], gapMs: number): number[] {
  const counts: number[] = [];
  let lastMs = -Infinity;
  for (const timeMs of sortedTimes(symptoms.map(({ entry }) => entry.timeMs))) {
    counts.push(timeMs - lastMs > gapMs ? 1 : (counts.pop() ?? 0) + 1);
    lastMs = timeMs;
  }
  return counts;
}

/** A link that came up at one end only, and went down again. A cut lets no ping through, so that is loss. */
function falseReturn(timeline: Timeline, { entry, pair }: Symptom): Symptom | [] {
  const { node, sign, timeMs } = entry;
  if (sign.kind !== 'link' || entry.program !== 'corosync') return [];
  const up = timeline
    .find('link', node, timeMs - FLAP_MS, timeMs)
    .findLast((one) => one.sign.isUp && one.sign.peer === sign.peer && one.sign.link === sign.link);
  if (up === undefined || isMutual(timeline, up)) return [];
  // Just after Corosync starts, one of the two nodes may not log "link is up" for a working link. That is not packet loss.
  const hasJustStarted = (end: string): boolean =>
    timeline.find('start', end, up.timeMs - FLAP_MS, up.timeMs).some((one) => one.sign.daemon === 'engine');
  return pair?.some(hasJustStarted) === true ? [] : { beginMs: up.timeMs, endMs: timeMs, entry: up, pair };
}

/**
 * A node logs "Retransmit List" when the token brings it a request, and the node before it in the ring has made that request. Where
 * all but one lack a message, that one has sent it.
 */
function lackingNodes(timeline: Timeline, rings: Rings, retransmits: readonly Symptom[]): string[] {
  const [first] = retransmits;
  if (first === undefined) return [];
  const members = lastBefore(rings.views.get(first.entry.node) ?? [], first.beginMs)?.members ?? timeline.roster.names;
  const ring = timeline.roster.names.filter((name) => members.includes(name));
  const counts = new Map<string, number>();
  for (const { entry } of retransmits)
    counts.set(entry.node, (counts.get(entry.node) ?? 0) + (entry.flood?.count ?? 1));
  if (ring.length < 3 || ring.some((name) => timeline.roster.idOf(name) === null)) return ring;
  const most = Math.max(...counts.values());
  const lacking = ring.filter((_, index) => (counts.get(ring[(index + 1) % ring.length] ?? '') ?? 0) >= most / 2);
  return lacking.length === ring.length - 1 ? ring.filter((name) => !lacking.includes(name)) : lacking;
}

/** The link is named where the cluster has several, and all lines are of one. */
function faultyPath(timeline: Timeline, nodes: readonly string[], ms: number, lines: readonly Entry[]): string {
  const [link, ...others] = new Set(lines.flatMap(({ sign }) => ('link' in sign ? sign.link : [])));
  const on = link !== undefined && others.length === 0 && (link > 0 || timeline.links > 1) ? ` on link ${link}` : '';
  const where =
    nodes.length > 2 ? 'The cluster network' : `The path ${nodes.length === 2 ? 'between' : 'to'} ${listed(nodes)}`;
  return `${where} was faulty${on}${ms === Infinity ? '' : lasted(timeline, 'for', ms)}`;
}

interface Weighed extends Readonly<
  Record<'retransmits' | 'stuck' | 'flaps' | 'losses' | 'sizes' | 'tokens', Symptom[]>
> {
  readonly nodes: readonly string[];
  readonly pairs: readonly (readonly string[])[];
  /** The numbers of links that went down at each moment. */
  readonly flapping: readonly number[];
  readonly isScattered: boolean;
  readonly isLossy: boolean;
}

/** Weighs a run of symptoms, and finds the nodes that they point to. Null when they show no fault. */
function weighed(timeline: Timeline, rings: Rings, run: readonly Symptom[]): Weighed | null {
  const { retransmit: retransmits, down: flaps, mtu: sizes, token: tokens, loss, up } = byKind(run);
  const stuck = retransmits.filter(({ entry }) => entry.flood?.isStuck === true);
  const losses = loss.concat(up);
  const headsOf = new Map<string, number>();
  for (const { entry } of retransmits)
    headsOf.set(entry.node, (headsOf.get(entry.node) ?? 0) + (entry.flood?.heads ?? 0));
  const heads = Math.max(0, ...headsOf.values());
  const isScattered = heads >= MANY.heads && lastEnd(retransmits) - (retransmits[0]?.beginMs ?? 0) >= 3_000;
  const flapping = moments(flaps, 1_500);
  // A cut makes the token late once, at the same time as the links go down.
  const lateTokens = moments(tokens, 4_000).length;
  const isLossy =
    losses.length > 0 ||
    isScattered ||
    flapping.length >= MANY.moments ||
    lateTokens >= MANY.moments ||
    (flapping.length + lateTokens > 2 && heads > 1);
  if (stuck.length === 0 && sizes.length === 0 && !isLossy) return null;

  const pairs = losses
    .concat(flaps, sizes)
    .map(({ pair }) => pair)
    .filter((pair) => pair !== null);
  const ends = commonNodes(pairs);
  const lacking = ends.length === 1 ? ends : lackingNodes(timeline, rings, stuck.length > 0 ? stuck : retransmits);
  const both = ends.filter((node) => lacking.includes(node));
  const nodes = [both, ends, lacking].find(({ length }) => length > 0) ?? [
    ...new Set(run.map(({ entry }) => entry.node)),
  ];
  return { nodes, pairs, retransmits, stuck, flaps, losses, sizes, tokens, flapping, isScattered, isLossy };
}

function lossIn(timeline: Timeline, rings: Rings, run: readonly Symptom[]): Episode | null {
  const found = weighed(timeline, rings, run);
  if (found === null) return null;
  const { nodes, pairs, retransmits, stuck, flaps, losses, sizes, tokens, flapping, isScattered, isLossy } = found;
  const isFlapping = flapping.length >= MANY.moments;
  const beginMs = run[0]?.beginMs ?? 0;
  let endMs = lastEnd(run);
  const cut = { nodes, others: [], onsetMs: beginMs, seenMs: Math.min(endMs, timeline.endMs), endMs };
  const cards = cardsDown(timeline, cut);
  const shown = stuck.concat(sizes, losses, retransmits, flaps, tokens).map(({ entry }) => entry);
  if (!hasLines(shown)) return null;
  const bytes =
    sizes.map(({ entry: { sign } }) => (sign.kind === 'mtu' ? sign.bytes : null)).findLast((one) => one !== null) ??
    null;
  let reason: Reason;
  if (stuck.length > 0 && !isFlapping) {
    const isOfCorosync2 =
      timeline.hasMark('multicast') || lastBefore(timeline.all('ring'), beginMs)?.sign.id.includes(':') === true;
    const isKnet = !isOfCorosync2 && (timeline.all('link').length > 0 || timeline.roster.listed.length > 0);
    reason = isKnet || sizes.length > 0 ? reasons.tooLarge(bytes, shown) : reasons.neverArrived(shown);
  } else if (!isLossy) {
    reason = reasons.tooLarge(bytes, shown);
    const over = timeline
      .find('mtu', sizes[0]?.entry.node ?? null, beginMs, endMs + 3_600_000)
      .find(({ sign }) => sign.isOver);
    endMs = over?.timeMs ?? endMs;
  } else if (isFlapping && hasLines(cards) && cards[0].sign.kind !== 'link')
    reason = cutReason(timeline, cut) ?? reasons.lostPackets(false, shown);
  else {
    // A link that goes down takes all paths of its node with it. Loss strikes them one by one.
    const isCertain = losses.length > 0 || isScattered || !isFlapping || new Set(flapping).size > 1;
    reason = reasons.lostPackets(isCertain, shown);
    // Without the rings, a node that restarts or stands still again and again looks the same.
    if (
      retransmits.length === 0 &&
      losses.length === 0 &&
      timeline.coverage.silence(shown[0].node, 'engine', shown[0].timeMs, shown[0].timeMs) === null
    )
      reason = {
        ...reasons.lostPackets(false, shown),
        causes: ['packet-loss', 'link-down', 'unknown'],
        text: 'a node repeatedly failed to respond, most likely because the network lost packets',
      };
  }
  // Retransmits show who lacks a message. Only the logs of all nodes show whether the others lack it too.
  const lacks =
    pairs.length > 0
      ? []
      : timeline.roster.names.filter(
          (name) => timeline.coverage.silence(name, 'engine', beginMs, Math.min(endMs, timeline.endMs)) === null,
        );
  if (lacks.length > 0 && reason.decide === undefined)
    reason = {
      ...reason,
      decide: 'Logs from all nodes are needed to determine which end of the path is faulty.',
      needs: lacks,
    };
  const isLocated =
    pairs.length > 0 ||
    (timeline.roster.names.length > 2 && timeline.roster.names.every((name) => timeline.logs.has(name)));
  const effect =
    isLocated || retransmits.length === 0
      ? faultyPath(timeline, nodes, endMs - beginMs, shown)
      : `The cluster had to retransmit messages${lasted(timeline, 'for', Math.min(endMs, timeline.endMs) - beginMs)}`;
  return episodeOf(nodes, { beginMs, endMs }, effect, reason);
}

/** Cuts a run of symptoms at each pause after which they point to another node, or to another kind of fault. */
function bySuspect(timeline: Timeline, rings: Rings, run: readonly Symptom[]): Symptom[][] {
  const bursts = inRuns(run, PAUSE_MS);
  if (bursts.length === 1) return bursts;
  const parts: Symptom[][] = [];
  let part: Symptom[] = [];
  let suspect: string | null = null;
  for (const burst of bursts) {
    // Which node logs the most of a few retransmits is chance.
    const isStuck = burst.some(({ entry }) => entry.flood?.isStuck === true);
    const nodes = isStuck || burst.some(({ pair }) => pair !== null) ? weighed(timeline, rings, burst)?.nodes : [];
    const own = nodes?.length === 1 ? `${nodes.join()} ${isStuck}` : null;
    if (parts.length === 0 || (own !== null && suspect !== null && own !== suspect)) parts.push((part = []));
    for (const symptom of burst) part.push(symptom);
    suspect = own ?? suspect;
  }
  return parts;
}

/** Light loss takes a path down only now and then. Such flaps belong to the loss next to them. */
function withStrayFlaps(timeline: Timeline, faults: readonly Episode[], links: readonly Episode[]): Episode[] {
  const isLoss = (episode: Episode): boolean => causesOf(episode)[0] === 'packet-loss';
  const strays = new Set(links.filter(isLoss));
  const merged: Episode[] = [];
  for (const episode of [...faults.filter(isLoss), ...strays].sort(byBegin)) {
    const last = merged.at(-1);
    const nodes = episode.nodes.filter((node) => last?.nodes.includes(node));
    if (
      last === undefined ||
      nodes.length === 0 ||
      episode.beginMs > last.endMs + 3 * GAP_MS ||
      !(strays.has(last) || strays.has(episode))
    ) {
      merged.push(episode);
      continue;
    }
    const [main, stray] = strays.has(episode) ? [last, episode] : [episode, last];
    const beginMs = last.beginMs;
    const endMs = lastEnd([last, episode]);
    const kept = main.effect === null ? main.nodes : nodes;
    const lines = [main, stray].flatMap(({ reasons: [first] }) => first?.evidence.slice(0, 100) ?? []);
    const effect = main.effect === null ? null : faultyPath(timeline, kept, endMs - beginMs, lines);
    const both = {
      ...main,
      nodes: kept,
      beginMs,
      endMs,
      effect,
      evidence: [...main.evidence, ...stray.evidence].slice(0, 40),
    };
    merged[merged.length - 1] = both;
    if (strays.has(main)) strays.add(both);
  }
  return [...merged, ...[...faults, ...links].filter((episode) => !isLoss(episode))];
}

const isOfNetwork = (episode: Episode): boolean =>
  ['link-down', 'one-way', 'packet-loss'].includes(causesOf(episode)[0] ?? '');

/** Returns all episodes: an outage during lost packets becomes part of that episode. */
export function withNetworkFaults(timeline: Timeline, rings: Rings, episodes: readonly Episode[]): Episode[] {
  const byNode = coveredBy(episodes.filter((episode) => !isOfNetwork(episode)));
  const byAny = coveredBy(episodes);
  const isFree =
    (covered: Covered) =>
    ({ entry, pair }: Symptom): boolean =>
      !(pair ?? timeline.roster.names).some((node) => covered(node, entry.timeMs));
  // A node that has been away for long does not explain what happens among the others.
  const byFresh = coveredBy(
    episodes.map(({ nodes, beginMs, endMs }) => ({ nodes, beginMs, endMs: Math.min(endMs, beginMs + 30_000) })),
  );
  const downs = lasting(timeline, 'link', ({ sign }) => sign.isUp)
    .filter(isFree(byNode))
    .map((down) => endAtFailback(timeline, down));
  const tokens = [...timeline.all('token'), ...timeline.all('ring').filter(({ sign }) => sign.isTokenLost === true)]
    .map(at)
    .filter(isFree(byFresh));
  const symptoms = [
    ...timeline.all('retransmit').map(at),
    ...lasting(timeline, 'loss', ({ sign }) => sign.isOver).filter(isFree(byNode)),
    ...lasting(timeline, 'mtu', ({ sign }) => sign.isOver)
      .filter(isFree(byAny))
      // knet measures each path every 30 s, each at its own time.
      .map((one) => ({
        ...one,
        endMs: Math.min(one.endMs, one.beginMs + (one.entry.program === 'corosync' ? 20_000 : 0)),
      })),
    ...downs
      .filter(({ entry, endMs }) => endMs - entry.timeMs < FLAP_MS)
      .filter((down) => down.entry.program === 'corosync' || isFree(byAny)(down)),
    ...downs.flatMap((down) => falseReturn(timeline, down)),
    ...tokens,
  ];
  const faults = inRuns(symptoms, GAP_MS)
    .flatMap((run) => bySuspect(timeline, rings, run))
    .flatMap((run) => lossIn(timeline, rings, run) ?? []);

  const absorbed = new Map<Episode, Episode[]>();
  const kept = episodes.filter((episode) => {
    const fault = faults[placeOf(faults, episode.beginMs - 2_000, ({ endMs }) => endMs)];
    const hasCard =
      episode.reasons[0]?.evidence.some(
        ({ sign }) =>
          sign.kind === 'card' || sign.kind === 'trigger' || (sign.kind === 'link' && sign.card !== undefined),
      ) === true;
    if (fault === undefined || !isOfNetwork(episode) || episode.endMs < fault.beginMs - 2_000) return true;
    if (hasCard && causesOf(fault)[0] !== 'link-down') return true;
    if (!absorbed.has(fault)) absorbed.set(fault, []);
    absorbed.get(fault)?.push(episode);
    return false;
  });
  const whole = faults.map((fault): Episode => {
    const own = (absorbed.get(fault) ?? []).sort(byBegin);
    if (own.length === 0) return fault;
    const later = own.flatMap((episode) => episode.reasons.slice(1));
    const out = [...new Set(own.flatMap(({ nodes }) => nodes))];
    const suspects = fault.nodes.filter((node) => out.includes(node));
    return {
      nodes: suspects.length > 0 ? suspects : [...new Set([...out, ...(fault.nodes.length === 1 ? fault.nodes : [])])],
      beginMs: Math.min(fault.beginMs, own[0]?.beginMs ?? Infinity),
      endMs: lastEnd([fault, ...own]),
      effect: null,
      dropOuts: inRuns(own, 0).length,
      reasons: [...fault.reasons, ...new Map(later.map((reason) => [reason.text, reason])).values()],
      evidence: own.flatMap(({ evidence }) => evidence.filter(({ sign }) => sign.kind === 'ring')),
    };
  });

  // A fault of one link shows only when the link before it has failed.
  const taken = new Set<Symptom>();
  const longDowns =
    timeline.links > 1 ? downs.filter(({ entry, endMs }) => endMs - entry.timeMs >= FLAP_MS).sort(byBegin) : [];
  const told = whole.map((fault): Episode => {
    const from = placeOf(longDowns, fault.beginMs - GAP_MS, ({ beginMs }) => beginMs);
    const own = longDowns
      .slice(
        from,
        placeOf(longDowns, fault.beginMs + 2_000, ({ beginMs }) => beginMs),
      )
      .filter(({ endMs }) => endMs > fault.beginMs);
    const [prelude, ...more] = fault.effect === null ? [] : linkEpisodes(timeline, own);
    if (prelude === undefined || more.length > 0) return fault;
    for (const down of own) taken.add(down);
    const nodes = prelude.nodes.length === 1 && fault.nodes.length > 1 ? prelude.nodes : fault.nodes;
    const down = own[0]?.entry.sign;
    const link =
      timeline.links === 2 && down?.kind === 'link' && down.link < 2 ? `Link ${1 - down.link}` : 'The next link';
    return {
      ...fault,
      nodes,
      prelude,
      effect: `${link} took over, but was itself faulty${lasted(timeline, 'for', fault.endMs - fault.beginMs)}`,
    };
  });
  const explained = coveredBy([...kept, ...whole]);
  // Nodes that do not agree on a ring try again, so a link may be down for several timeouts before its node drops out.
  const isOut = coveredBy([...kept, ...whole].filter(({ effect }) => effect === null));
  const leadsToOutage = ({ pair, entry, endMs }: Symptom): boolean =>
    pair?.some((node) => isOut(node, Math.min(endMs - 2_000, entry.timeMs + GAP_MS))) === true;
  const links = linkEpisodes(
    timeline,
    downs.filter((down) => !taken.has(down) && isFree(explained)(down) && !leadsToOutage(down)),
  );
  const isAlone = isFree(
    coveredBy([...whole, ...links.map((episode) => ({ ...episode, endMs: episode.beginMs + 10_000 }))]),
  );
  const lost = tokens
    .filter(({ entry: { sign } }) => sign.kind === 'ring' || (sign.kind === 'token' && sign.isLost))
    .filter(isAlone)
    .map(({ entry }) => entry);
  const reformed = runsOf(lost, GAP_MS, () => '').flatMap((run): Episode | [] => {
    const [{ node, timeMs }] = run.lines;
    const [ring] = timeline.find('ring', node, timeMs, run.endMs + 60_000);
    if (ring === undefined || ring.sign.left.length + ring.sign.joined.length > 0) return [];
    // An old Corosync does not log who has left with the ring, but with a list of members.
    const before = lastBefore(rings.views.get(node) ?? [], timeMs);
    const after = lastBefore(rings.views.get(node) ?? [], ring.timeMs + 1);
    const isSame =
      /Members$/.test(ring.text) ||
      ring.program === 'engine' ||
      (before !== undefined && before.members.join() === after?.members.join());
    if (!isSame) return [];
    const effect = 'The membership re-formed with the same nodes';
    return { ...episodeOf(writersOf(run.lines), run, effect, reasons.tokenLost(run.lines)), evidence: [ring] };
  });
  return [
    ...kept,
    ...withStrayFlaps(timeline, told, inOne(links)),
    ...reformed,
    ...faultyRings(timeline).filter(
      ({ beginMs }) => !timeline.roster.names.some((node) => isOut(node, beginMs + 5_000)),
    ),
  ];
}
