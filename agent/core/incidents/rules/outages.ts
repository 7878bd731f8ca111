/** Makes an episode of each node that dropped out of the ring. */
import type { Entry } from '../log-file.ts';
import { reunionMs, SAME_MOMENT_MS, type Parting, type Rings, type Split } from '../timeline/splits.ts';
import { lastBefore, within } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { byBegin, causesOf, episodeOf, type Episode, type Reason } from './episode.ts';
import { BOOT_LINES_MS, fateOf, findRefusal, LONGEST_SPLIT_MS, resetDuring, type Absence, type Fate } from './fate.ts';
import { cardsDown, cutReason, keyReason, linksDown, lossReason, stillDown, versionReason, type Cut } from './paths.ts';
import * as reasons from './reasons.ts';

/** A running engine finds the others within seconds. After this time something else keeps it out. */
const REJOIN_MS = 20_000;
/** A drop-out from load is over within this time. */
const LOAD_MS = 20_000;
/** The token timeout of Corosync 2, which does not log it. */
const USUAL_TOKEN_MS = 1_650;

const otherOf = ({ nodes }: Parting, node: string): string => (nodes[0] === node ? nodes[1] : nodes[0]);

/** When the nodes of a split last got the token, or heard each other. */
function onsetOf(timeline: Timeline, { timeMs, partings }: Split): number {
  const [first] = partings;
  if (first === undefined) return timeMs;
  const fromMs = Math.max(timeMs - LONGEST_SPLIT_MS, ...partings.map(({ sinceMs }) => sinceMs));
  const { sign } = first.entry;
  if (!['ring', 'members', 'peer', 'left', 'boot', 'start'].includes(sign.kind)) return timeMs;
  const silentMs = Math.max(
    0,
    ...timeline.find('left', null, timeMs - 100, timeMs + SAME_MOMENT_MS).map((entry) => entry.sign.silentMs ?? 0),
  );
  if (silentMs > 0) return Math.max(fromMs, timeMs - Math.min(silentMs, 5_000));
  // Only the nodes whose own timeout expires log a lost token: the others hear of it from them.
  const losses = timeline.find('token', null, fromMs, timeMs).filter((entry) => entry.sign.isLost);
  const lost = losses.find((entry) => entry.timeMs >= (losses.at(-1)?.timeMs ?? 0) - (entry.sign.ms ?? USUAL_TOKEN_MS));
  if (lost !== undefined) return Math.max(fromMs, lost.timeMs - (lost.sign.ms ?? USUAL_TOKEN_MS));
  const gone = partings.map(({ nodes }) => nodes[1]);
  const down = stillDown(timeline, Math.max(fromMs, timeMs - 15_000), timeMs).find((entry) =>
    gone.includes(timeline.nameOf(entry.sign.peer)),
  );
  if (down !== undefined && sign.kind !== 'boot' && sign.kind !== 'start' && down.program === 'corosync')
    return down.timeMs;
  // Nobody saw the nodes go, so the last line of any of them is the best that is known.
  if (sign.kind === 'boot') {
    const lastLines = partings.map(
      ({ entry }) => timeline.lastLineMs(entry.node, entry.timeMs - BOOT_LINES_MS) ?? -Infinity,
    );
    return Math.min(timeMs, Math.max(first.sinceMs, ...lastLines, timeMs - 86_400_000));
  }
  return sign.kind === 'start' ? Math.max(first.sinceMs, timeMs - 3_000) : timeMs;
}

/** The lines that show how the ring changed, from one node of each side. */
function ringLines(partings: readonly Parting[]): Entry[] {
  const reunions = partings.flatMap(({ reunion }) => reunion?.entry ?? []);
  return [...new Set([...partings.map(({ entry }) => entry).slice(0, 3), ...reunions.slice(0, 1)])];
}

class SplitJudge {
  readonly #timeline: Timeline;
  readonly #rings: Rings;
  readonly #split: Split;
  readonly #onsetMs: number;

  constructor(timeline: Timeline, rings: Rings, split: Split) {
    this.#timeline = timeline;
    this.#rings = rings;
    this.#split = split;
    this.#onsetMs = onsetOf(timeline, split);
  }

  episodes(): Episode[] {
    const timeline = this.#timeline;
    const partings = this.#split.partings.filter((parting) => !this.#isRemoval(parting));
    const nodes = [...new Set(partings.flatMap((parting) => parting.nodes))];
    const fates = new Map(
      nodes.flatMap((node) => {
        const fate = fateOf(timeline, this.#absence(node, partings));
        return fate === null ? [] : [[node, fate] as const];
      }),
    );
    // A node without a log is blamed only for what no other node's own log explains, and only if it was on the smaller side.
    const isSure = (node: string): boolean =>
      fates.get(node)?.reason.evidence.some((entry) => entry.node === node) === true;
    const unexplained = partings.filter((parting) => !parting.nodes.some(isSure));
    const losers = this.#losers(unexplained);
    for (const [node, { reason }] of fates) {
      const isSilent = timeline.logs.has(node) && reason.causes[0] !== 'unknown' && reason.causes[0] !== 'restart';
      const isNeeded = unexplained.some((parting) => parting.nodes.includes(node));
      const hasSaidGoodbye = reason.causes[0] === 'restart' && unexplained.some(({ nodes: [, left] }) => left === node);
      if (
        !isSure(node) &&
        !(
          isNeeded &&
          (losers.has(node) || hasSaidGoodbye || (isSilent && this.#mayBeSilent(node, unexplained, losers)))
        )
      )
        fates.delete(node);
    }
    const episodes = [...fates].map(([node, fate]) => {
      const own = partings.filter((parting) => parting.nodes.includes(node));
      const withRunning = own.filter((parting) => !fates.has(otherOf(parting, node)));
      const isAmongRunning = withRunning.length > 0 && !this.#hasReturnedBefore(node, own, withRunning);
      return this.#ofFate(this.#absence(node, isAmongRunning ? withRunning : own), fate, own, isAmongRunning);
    });
    const cut = partings.filter((parting) => !parting.nodes.some((node) => fates.has(node)));
    const cutOff = this.#losers(cut);
    return [...episodes, ...[...cutOff].flatMap((node) => this.#ofCut(node, cut, cutOff, episodes.length > 0))];
  }

  /** After a shutdown of all nodes, the last one to stop may return late. The others are back when they have formed a majority. */
  #hasReturnedBefore(node: string, own: readonly Parting[], withRunning: readonly Parting[]): boolean {
    const timeline = this.#timeline;
    const isMajority = ({ reunion }: Parting): boolean =>
      (reunion?.members.length ?? 0) * 2 > timeline.roster.names.length;
    const backMs = Math.min(...own.filter(isMajority).map(reunionMs));
    const isAway = (parting: Parting): boolean => {
      const other = otherOf(parting, node);
      const hasStopped = timeline
        .find('stop', other, parting.timeMs, backMs)
        .some(({ sign }) => sign.daemon === 'engine');
      return reunionMs(parting) > backMs + REJOIN_MS && (hasStopped || !timeline.logs.has(other));
    };
    return withRunning.every(isAway) && this.#mismatch(this.#absence(node, withRunning)).length === 0;
  }

  /** A log that ends early proves nothing when the node on the other side has lost its own card, or all of its peers at once. */
  #mayBeSilent(node: string, partings: readonly Parting[], losers: ReadonlySet<string>): boolean {
    const others = partings.filter((parting) => parting.nodes.includes(node)).map((parting) => otherOf(parting, node));
    return !others.some(
      (other) => losers.has(other) && cardsDown(this.#timeline, this.#cut([other], [node], Infinity)).length > 0,
    );
  }

  #isRemoval({ nodes, timeMs }: Parting): boolean {
    return this.#timeline
      .find('left', null, timeMs - SAME_MOMENT_MS, timeMs + SAME_MOMENT_MS)
      .some(
        ({ sign }) => sign.how === 'removed' && sign.peers.some((peer) => nodes.includes(this.#timeline.nameOf(peer))),
      );
  }

  #absence(node: string, partings: readonly Parting[]): Absence {
    const own = partings.filter((parting) => parting.nodes.includes(node));
    return {
      node,
      others: own.map((parting) => otherOf(parting, node)),
      seen: (own.find(({ entry }) => entry.node !== node) ?? own[0] ?? this.#split.partings[0]).entry,
      sinceMs: Math.max(...own.map(({ sinceMs }) => sinceMs)),
      onsetMs: this.#onsetMs,
      splitMs: Math.min(...own.map(({ timeMs }) => timeMs)),
      backMs: Math.min(...own.map(reunionMs)),
      views: this.#rings.views.get(node) ?? [],
      isSeenInRing: own.some(({ entry: { sign } }) => ['ring', 'members', 'peer', 'left'].includes(sign.kind)),
    };
  }

  #cut(nodes: readonly string[], others: readonly string[], endMs: number): Cut {
    return { nodes, others, onsetMs: this.#onsetMs, seenMs: this.#split.timeMs, endMs, cardMs: this.#onsetMs + 5_000 };
  }

  /** Picks the node of each parting that was in the smaller ring. Its card, links, quorum and fencing break a tie; otherwise both count. */
  #losers(partings: readonly Parting[]): Set<string> {
    const timeline = this.#timeline;
    const losers = new Set<string>();
    for (const parting of partings) {
      const [a = 0, b = 0] = parting.nodes.map((node) => {
        const other = otherOf(parting, node);
        // When the fault is over, the nodes may find each other in any order.
        const untilMs = Math.max(
          parting.timeMs + SAME_MOMENT_MS,
          Math.min(reunionMs(parting) - 4_000, parting.timeMs + 60_000),
        );
        const views = within(
          this.#rings.views.get(node) ?? [],
          parting.timeMs - SAME_MOMENT_MS,
          Math.min(untilMs, reunionMs(parting)),
        );
        const hearsThird = timeline
          .find('link', node, parting.timeMs, untilMs)
          .some(({ sign }) => sign.isUp && timeline.nameOf(sign.peer) !== other);
        const apart = views.filter(({ members }) => !members.includes(other));
        // A node that was away before does not count for the side that it returns to.
        const earlier = lastBefore(this.#rings.views.get(node) ?? [], this.#onsetMs)?.members;
        const sizes = apart.map(({ members }) => members.filter((one) => earlier?.includes(one) ?? true).length);
        const hasCard = cardsDown(timeline, this.#cut([node], [other], Infinity)).length === 0;
        const hasQuorum = !timeline
          .find('quorum', node, parting.timeMs - 500, parting.timeMs + 15_000)
          .some(({ sign }) => !sign.has);
        const hasSurvived = !timeline
          .find('fence', null, parting.timeMs, Math.min(reunionMs(parting), parting.timeMs + LONGEST_SPLIT_MS))
          .some(
            ({ sign }) =>
              ['done', 'confirmed'].includes(sign.state) && sign.peer !== null && timeline.nameOf(sign.peer) === node,
          );
        // A log that lists no members may be of a ring of any size.
        const isOpen =
          hasQuorum && apart.length > 0 && apart.every(({ isGuessed }) => isGuessed) && !timeline.logs.has(other);
        const size = isOpen
          ? 1_000
          : apart.length > 0
            ? Math.max(...sizes)
            : partings.filter((one) => one.nodes.includes(other)).length;
        return [hasCard, hearsThird, apart.length > 0, hasQuorum, hasSurvived].reduce(
          (rank, is) => rank * 2 + Number(is),
          size,
        );
      });
      if (a <= b) losers.add(parting.nodes[0]);
      if (b <= a) losers.add(parting.nodes[1]);
    }
    return losers;
  }

  #mismatch({ node, others, onsetMs, backMs }: Absence): Reason[] {
    const timeline = this.#timeline;
    return [
      keyReason(timeline, node, others, onsetMs, backMs),
      versionReason(timeline, node, onsetMs - 1_000, backMs + 1_000),
    ].flatMap((reason) => reason ?? []);
  }

  /** Only pmxcfs has logged the split. A loss of quorum, a link or a fencing would show that Corosync has seen it too. */
  #isOnlyOfFiles({ sign, timeMs }: Entry): boolean {
    const kinds = ['quorum', 'link', 'token', 'peer', 'fence'] as const;
    return (
      sign.kind === 'members' &&
      sign.of === 'files' &&
      this.#timeline.findAny(kinds, null, timeMs - 15_000, timeMs + LONGEST_SPLIT_MS).length === 0
    );
  }

  #ofFate(
    absence: Absence,
    { reason, beginMs, runsMs }: Fate,
    partings: readonly Parting[],
    hasRunningPeer: boolean,
  ): Episode {
    const timeline = this.#timeline;
    const { node, others, onsetMs, backMs } = absence;
    const [cause] = reason.causes;
    const { seen } = absence;
    if (cause === 'unknown' && seen.node !== node && this.#isOnlyOfFiles(seen)) {
      const effect = `pmxcfs on ${seen.node} lost contact with ${node}`;
      return episodeOf([node], { beginMs, endMs: backMs }, effect, reasons.leftFiles(node, [seen]));
    }
    const refusal = findRefusal(timeline, node, beginMs, backMs, reason);
    const mismatch = [...(refusal === null ? [] : [refusal]), ...this.#mismatch(absence)];
    // A wrong key or file is the cause. The restart that brought it into use, and Corosync's exit because of it, are left out.
    const isReplaced =
      mismatch.length > 0 &&
      (cause === 'restart' ||
        cause === 'unknown' ||
        mismatch.some(
          ({ causes, evidence }) =>
            causes[0] === 'old-config' && Math.abs((evidence[0]?.timeMs ?? 0) - beginMs) < 5_000,
        ));
    const reset = cause === 'fenced' ? null : resetDuring(timeline, absence, cause === 'stall');
    const stillOutMs = Math.min(backMs, timeline.endMs) - runsMs;
    const arePeersUp = others.some(
      (other) =>
        timeline.find('start', other, beginMs, backMs).length === 0 &&
        timeline.find('stop', other, beginMs, backMs).length === 0,
    );
    const isKeptOut = hasRunningPeer && arePeersUp && mismatch.length === 0 && reset === null && stillOutMs > REJOIN_MS;
    const views = within(absence.views, runsMs, backMs - 1);
    const [alone] = views.every(({ members }) => members.length === 1) ? views : [];
    // The other nodes may have been off themselves.
    const hasRun = (other: string): boolean =>
      (timeline.lastLineMs(other, Math.min(backMs, timeline.endMs + 1)) ?? 0) > onsetMs &&
      timeline.find('boot', other, beginMs, backMs).length === 0;
    const silence =
      isKeptOut && others.some(hasRun) ? timeline.coverage.silence(node, 'engine', runsMs, runsMs + REJOIN_MS) : null;
    const cut: Reason[] =
      silence === null || alone === undefined
        ? []
        : [
            cutReason(timeline, { ...this.#cut([node], others, backMs), seenMs: runsMs, cardMs: Infinity }) ?? {
              ...reasons.cutSomehow([alone.entry]),
              text: 'the node was running again, but could not reach the other nodes',
              silences: [silence],
            },
          ];
    // When a node loses every other node that its log names, that log does not show which side was cut off.
    const lonely = within(
      this.#rings.views.get(others[0] ?? '') ?? [],
      onsetMs,
      absence.splitMs + SAME_MOMENT_MS,
    ).filter(({ members }) => members.length === 1);
    const isOpen = timeline.roster.names.length === 2 || lonely.some(({ isGuessed }) => isGuessed);
    const [other] = others.length === 1 && cause === 'unknown' && !timeline.logs.has(node) && isOpen ? others : [];
    const isAlone = lonely.some(({ isGuessed }) => !isGuessed);
    const own =
      other === undefined
        ? reason
        : {
            ...reason,
            text: `${other} lost contact with it${isAlone ? ' and was left isolated' : ''}, and no known cause was found on either side`,
            plural: `${other} lost contact with all of these nodes at once, so it may itself have been isolated; no known cause was found on either side`,
            needs: [other],
          };
    // The lines that show a power loss are those of the next boot. It came after the node's last line.
    const lastMs =
      cause === 'power-loss' ? timeline.lastLineMs(node, Math.min(absence.splitMs, runsMs) - BOOT_LINES_MS) : null;
    const atMs = Math.min(own.atMs ?? Math.max(beginMs, lastMs ?? 0), Math.max(beginMs, absence.splitMs));
    const found = [...(isReplaced ? [] : [{ ...own, atMs }]), ...mismatch, ...cut, ...(reset === null ? [] : [reset])];
    const evidence = [...ringLines(partings), ...(isReplaced ? reason.evidence : [])];
    const isUnseen = beginMs === this.#onsetMs && this.#split.partings[0]?.entry.sign.kind === 'boot';
    return { nodes: [node], beginMs, endMs: backMs, isUnseen, effect: null, reasons: found, evidence };
  }

  #ofCut(node: string, all: readonly Parting[], cutOff: ReadonlySet<string>, hasCulprit: boolean): Episode[] {
    const timeline = this.#timeline;
    const own = all.filter((parting) => parting.nodes.includes(node));
    const withRest = own.filter((parting) => !cutOff.has(otherOf(parting, node)));
    const absence = this.#absence(node, withRest.length > 0 ? withRest : own);
    const cut = this.#cut([node], absence.others, absence.backMs);
    const links = linksDown(timeline, cut);
    const mismatch = this.#mismatch(absence);
    const isBrief = absence.backMs - absence.splitMs < 2 * (absence.splitMs - absence.onsetMs) + SAME_MOMENT_MS;
    // A ring needs a path between every two members, so one of the two ends of a broken path is left out.
    const ends = new Set(
      links.flatMap((entry) => [entry.node, timeline.nameOf(entry.sign.peer)]).filter((one) => one !== node),
    );
    const [peer] =
      ends.size === 1 && absence.others.length > 1 && links.some((entry) => entry.node === node) && !isBrief
        ? ends
        : [];
    const reason = cutReason(timeline, cut) ?? lossReason(timeline, cut, [absence.seen, ...links], peer);
    // knet logs each link that fails. Nodes that part briefly without that only failed to agree on a ring in time.
    const hasOnlyDisagreed =
      isBrief &&
      links.length === 0 &&
      reason.decide !== undefined &&
      timeline.all('link').length > 0 &&
      timeline.coverage.silence(node, 'engine', this.#onsetMs, absence.splitMs) !== null;
    if (hasOnlyDisagreed && hasCulprit) return [];
    // Overloaded nodes miss each other's packets too. The bundled engine logs a link as down when the network is at fault.
    const isOfLoad =
      absence.seen.program === 'engine' &&
      links.length === 0 &&
      cardsDown(timeline, cut).length === 0 &&
      absence.backMs - this.#onsetMs < LOAD_MS;
    const isWhole = timeline.coverage.silence(node, 'engine', this.#onsetMs, absence.splitMs) !== null;
    const open = isWhole ? reasons.tokenLost([absence.seen]) : reasons.cutOrPaused([absence.seen]);
    const reset = resetDuring(timeline, absence, true);
    const first =
      mismatch.length > 0 && reason.decide !== undefined
        ? mismatch
        : [hasOnlyDisagreed || isOfLoad ? open : reason, ...mismatch];
    const token = lastBefore(timeline.all('token', node), absence.splitMs);
    return [
      {
        nodes: [node],
        ...(peer !== undefined && { peer }),
        beginMs: Math.min(this.#onsetMs, ...cardsDown(timeline, cut).map(({ timeMs }) => timeMs)),
        endMs: absence.backMs,
        effect: null,
        reasons: [...first, ...(reset === null ? [] : [reset])],
        evidence: [
          ...ringLines(own),
          ...links.slice(0, 4),
          ...(token !== undefined && token.timeMs >= this.#onsetMs ? [token] : []),
        ],
      },
    ];
  }
}

const isMismatch = (episode: Episode): boolean =>
  causesOf(episode).some((cause) => cause === 'old-config' || cause === 'wrong-key');

function joined(before: Episode, next: Episode, found: readonly Reason[]): Episode {
  const evidence = [before, next].flatMap((one) => [
    ...one.evidence,
    ...one.reasons.filter((reason) => !found.includes(reason)).flatMap((reason) => reason.evidence),
  ]);
  const once = found.filter(({ text }, at) => found.findIndex((one) => one.text === text) === at);
  return { ...before, endMs: Math.max(before.endMs, next.endMs), reasons: once, evidence: evidence.slice(0, 40) };
}

/** A node that is in the ring for a moment only, and leaves it for the same reason, has one incident. */
function withoutRelapses(episodes: readonly Episode[]): Episode[] {
  const result: Episode[] = [];
  const lastOf = new Map<string, number>();
  for (const episode of episodes.toSorted(byBegin)) {
    const [node = ''] = episode.nodes;
    const at = lastOf.get(node) ?? -1;
    const before = result[at];
    const gapMs = episode.beginMs - (before?.endMs ?? -Infinity);
    const isSame = before !== undefined && causesOf(before).join() === causesOf(episode).join();
    const isRestart = (one: Episode): boolean => causesOf(one).join() === 'restart';
    if (before !== undefined && isSame && gapMs < (isMismatch(before) ? 5_000 : 1_000) && !isRestart(before))
      result[at] = joined(before, episode, before.reasons);
    else if (before !== undefined && isMismatch(episode) && gapMs < 5_000)
      result[at] = joined(before, episode, [...(isRestart(before) ? [] : before.reasons), ...episode.reasons]);
    else lastOf.set(node, result.push(episode) - 1);
  }
  return result;
}

export const outages = (timeline: Timeline, rings: Rings): Episode[] =>
  withoutRelapses(rings.splits.flatMap((split) => new SplitJudge(timeline, rings, split).episodes()));
