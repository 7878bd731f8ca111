/** Works out the ring before an episode and at its worst moment, and whether it had quorum. */
import type { RingState } from './incident.ts';
import type { Entry } from './log-file.ts';
import type { Clause, Episode } from './rules/episode.ts';
import { pathFinder, type Path } from './rules/paths.ts';
import { SAME_MOMENT_MS, type Rings, type View } from './timeline/splits.ts';
import { byTime, isSameList, lastBefore, within } from './timeline/by-time.ts';
import type { Timeline } from './timeline/timeline.ts';

/** Call `before` in the order of the beginnings: the state of the links is carried from one episode to the next. */
export class RingStates {
  readonly #timeline: Timeline;
  readonly #rings: Rings;
  readonly #linksDown = new Set<Path>();
  readonly #pathOf: (line: Entry<'link'>) => Path;
  #linksRead = 0;

  constructor(timeline: Timeline, rings: Rings) {
    this.#timeline = timeline;
    this.#rings = rings;
    this.#pathOf = pathFinder(timeline);
  }

  /**
   * The clause that these nodes had quorum from `fromMs` until `toMs`. The engine logs only changes of the quorum.
   * `seen`: the line of an episode without a new ring. Otherwise only a node that has logged the new ring can tell.
   */
  keptQuorum(members: readonly string[], fromMs: number, toMs: number, seen: Entry | null): Clause | null {
    const timeline = this.#timeline;
    const { listed } = timeline.roster;
    const isMajority = listed.length > 0 && members.filter((node) => listed.includes(node)).length * 2 > listed.length;
    for (const node of members) {
      const told = lastBefore(timeline.all('quorum', node), fromMs);
      if (told?.sign.has === false || (told === undefined && !isMajority)) continue;
      const ends = [
        ...timeline.find('quorum', node, fromMs, toMs + 1_000).filter(({ sign }) => !sign.has),
        ...timeline.find('boot', node, fromMs, toMs),
        ...timeline.find('stop', node, fromMs, toMs).filter(({ sign }) => sign.daemon === 'engine'),
      ];
      // Corosync logs a change of the quorum after a ring, and before the members of that ring.
      const rings = timeline.find('ring', node, fromMs, toMs);
      if (seen === null && rings[0]?.program === 'corosync' && rings[0].sign.left.length === 0) continue;
      const ring = rings.findLast(({ program }) => program === 'corosync');
      const settled =
        ring &&
        timeline.find('members', node, ring.timeMs, ring.timeMs + 60_000).find(({ sign }) => sign.of === 'quorum');
      const line =
        ring === undefined
          ? (seen ??
            timeline
              .find('ring', node, fromMs, toMs)
              .find(({ sign }) => sign.members?.length === members.length || sign.left.length > 0))
          : settled;
      if (line === undefined) continue;
      const silence = timeline.coverage.silence(
        node,
        'engine',
        isMajority ? (rings[0]?.timeMs ?? fromMs) : (told?.timeMs ?? fromMs),
        settled?.timeMs ?? toMs,
        ends,
      );
      if (silence !== null) return { text: 'the cluster kept quorum', evidence: [line], silences: [silence] };
    }
    return null;
  }

  #state(members: readonly string[], quorate: boolean | null, down: Iterable<Path>): RingState {
    const { names } = this.#timeline.roster;
    return {
      members: names.filter((name) => members.includes(name)),
      absent: names.filter((name) => !members.includes(name)),
      quorate,
      linksDown: [...down].map(({ from, to, link }) => ({ from, to, link })),
    };
  }

  /** A majority of the nodes of corosync.conf has quorum unless one of them has logged otherwise. */
  #quorate(members: readonly string[], timeMs: number): boolean | null {
    const timeline = this.#timeline;
    let told: Entry<'quorum'> | undefined;
    for (const node of members) {
      const own = lastBefore(timeline.all('quorum', node), timeMs);
      if (own !== undefined && own.timeMs >= (told?.timeMs ?? -Infinity)) told = own;
    }
    if (told !== undefined) return told.sign.has;
    const { listed } = timeline.roster;
    return listed.length > 0 && members.length * 2 > listed.length ? true : null;
  }

  before({ beginMs }: Episode): RingState {
    const timeline = this.#timeline;
    const links = timeline.all('link');
    for (
      let entry = links[this.#linksRead];
      entry !== undefined && entry.timeMs < beginMs - 500;
      entry = links[(this.#linksRead += 1)]
    ) {
      const path = this.#pathOf(entry);
      if (!entry.sign.isUp) this.#linksDown.add(path);
      // One end may not log that the link is up again.
      else
        for (const down of this.#linksDown)
          if (down === path || (down.link === path.link && down.from === path.to && down.to === path.from))
            this.#linksDown.delete(down);
    }
    const members = this.#largestRing(beginMs);
    return this.#state(members, this.#quorate(members, beginMs), this.#linksDown);
  }

  #largestRing(timeMs: number): readonly string[] {
    const { names } = this.#timeline.roster;
    const last = names.map((node) => lastBefore(this.#rings.views.get(node) ?? [], timeMs));
    const views = last.filter((view) => view !== undefined);
    // A ring is over when one of its members has logged another.
    const rings = views
      .map(({ members }) => members)
      .filter((ring) => views.every(({ node, members }) => !ring.includes(node) || isSameList(members, ring)));
    // Nodes that have logged no ring yet are in the one that their first change ends.
    const quiet = names.filter(
      (node, at) =>
        last[at] === undefined && !views.some(({ members, left }) => members.includes(node) || left.includes(node)),
    );
    const first = quiet.flatMap((node) => this.#rings.views.get(node)?.[0] ?? []).sort(byTime)[0];
    const earlier =
      first !== undefined && first.left.length > 0 ? [...new Set([...first.members, ...first.left])] : quiet;
    return [...rings, earlier].reduce((largest, ring) => (ring.length > largest.length ? ring : largest));
  }

  /** The worst moment: the largest part of the ring without the nodes that dropped out. */
  during({ nodes, beginMs, effect, dropOuts }: Episode, before: RingState, untilMs: number): RingState {
    const timeline = this.#timeline;
    const linksDown = new Set(this.#linksDown);
    for (const entry of timeline.find('link', null, beginMs - 500, untilMs)) {
      if (entry.sign.isUp) continue;
      const path = this.#pathOf(entry);
      if (nodes.includes(path.from) || nodes.includes(path.to)) linksDown.add(path);
    }
    if (effect !== null && dropOuts === undefined) return this.#state(before.members, before.quorate, linksDown);
    const firsts = [...this.#rings.views].flatMap(([node, views]): View | [] => {
      const smaller = within(views, beginMs, untilMs).filter(
        ({ members, left }) => left.length > 0 && members.length < before.members.length,
      );
      // The nodes of one incident may leave one after the other.
      const own = nodes.includes(node) ? [] : smaller.filter(({ left }) => left.some((one) => nodes.includes(one)));
      return own.sort((a, b) => a.members.length - b.members.length)[0] ?? smaller[0] ?? [];
    });
    const isOfRest = ({ node }: View): number => Number(!nodes.includes(node));
    const [worst] = firsts.sort((a, b) => isOfRest(b) - isOfRest(a) || a.members.length - b.members.length);
    const [view] = firsts
      .filter(({ timeMs }) => Math.abs(timeMs - (worst?.timeMs ?? 0)) < SAME_MOMENT_MS)
      .sort((a, b) => isOfRest(b) - isOfRest(a) || b.members.length - a.members.length);
    const rest = before.members.filter((node) => !nodes.includes(node));
    if (view !== undefined && (isOfRest(view) === 1 || view.members.length >= rest.length))
      return this.#state(
        view.members,
        this.#quorate(view.members, Math.min(view.timeMs + 1_000, Math.max(untilMs, view.timeMs + 20))),
        linksDown,
      );
    const isMajority = rest.length * 2 > timeline.roster.names.length;
    return this.#state(rest, rest.length === 0 ? false : isMajority ? before.quorate : null, linksDown);
  }
}
