/**
 * Finds links that keep going down. An engine also counts a link as lost when the node at its other end restarts, pauses or has
 * another key, so only the losses that remain without those say something about the network.
 */
import { listed } from '../../conf/named-node.ts';
import { finding, type Finding, type Remedy } from '../finding.ts';
import type { Pause } from '../../tool-output/read-cmap.ts';

/** Fewer losses than this are not worth a word. */
const MANY_DOWNS = 3;
/** Corosync forgets older pauses (cmap_keys(7)). */
const KEPT_PAUSES = 10;
const MAX_EVIDENCE = 6;
const DAY_S = 86_400;

export interface LinkEnd {
  readonly nodeId: number;
  readonly name: string;
  /** `downs`: how often the engine has lost the link since it started. */
  readonly links: readonly { readonly peer: number; readonly link: number; readonly downs: number }[];
  readonly pauses: readonly Pause[];
  /** Only the counters of Corosync can be reset while it runs. */
  readonly isKnet: boolean;
  /** Seconds since the engine started; null when unknown. */
  readonly runsForS: number | null;
  /** How often that node has left the ring and returned; null when unknown. */
  returnsOf(peer: number): number | null;
}

interface Flap {
  readonly link: number;
  readonly ends: readonly [LinkEnd, LinkEnd | undefined];
  readonly pair: readonly [number, number];
  readonly times: number;
}

const downsOf = ({ links }: LinkEnd, peer: number, link: number): number =>
  links.find((one) => one.peer === peer && one.link === link)?.downs ?? 0;

const pausesOf = ({ pauses }: LinkEnd): number => (pauses.length >= KEPT_PAUSES ? Infinity : pauses.length);

function unexplained(own: LinkEnd, other: LinkEnd | undefined, peer: number, link: number): number {
  const downs = downsOf(own, peer, link);
  // Without the other end, every return of that node may have been a restart or a pause.
  if (other === undefined) return downs - (own.returnsOf(peer) ?? Infinity) - pausesOf(own);
  // A restart, which a change of the key needs too, resets the counters of that end.
  return Math.min(downs, downsOf(other, own.nodeId, link)) - pausesOf(own) - pausesOf(other);
}

/** One finding for each link. */
export function flappingLinks(ends: readonly LinkEnd[], nameOf: (nodeId: number) => string): Finding[] {
  const byId = new Map(ends.map((end) => [end.nodeId, end]));
  const flaps = ends.flatMap((own) =>
    own.links.flatMap(({ downs, link, peer }): Flap[] => {
      const other = byId.get(peer);
      const pair = [own.nodeId, peer] as const;
      if (downs < MANY_DOWNS || (other !== undefined && peer < own.nodeId)) return [];
      const times = unexplained(own, other, peer, link);
      return times < MANY_DOWNS ? [] : [{ link, ends: [own, other], pair, times }];
    }),
  );
  return [...Map.groupBy(flaps, ({ link }) => link)].map(([link, some]) => {
    const common = (some[0]?.pair ?? []).filter((id) => some.every(({ pair }) => pair.includes(id))).map(nameOf);
    const where =
      common.length === 0
        ? `between ${some.length} pairs of nodes`
        : `${common.length === 1 ? 'of' : 'between'} ${listed(common)}`;
    const times = Math.max(...some.map((one) => one.times));
    const message = `Link ${link} ${where} has gone down ${times} times, although no node restart or pause was recorded.`;
    const found = finding('link-flaps', some.every(isRare) ? 'info' : 'warning', message, {
      nodes: common,
      links: [link],
      evidence: some.slice(0, MAX_EVIDENCE).map(({ ends: [own], pair: [, peer] }) => ({
        node: own.name,
        text: `The node has lost link ${link} to ${nameOf(peer)} ${downsOf(own, peer, link)} times since its cluster engine started.`,
      })),
      remedy: adviseOnFlaps(link, some),
    });
    return { ...found, subjects: [`link ${link}`] };
  });
}

const CHECK_NETWORK = 'Check the cable, the switch and the load on that network.';

/** The counters never fall by themselves, so the finding would outlast its cause for days. */
function adviseOnFlaps(link: number, flaps: readonly Flap[]): Remedy | string {
  const ends = [...new Set(flaps.flatMap((flap) => flap.ends.flatMap((end) => end ?? [])))];
  if (!ends.every(({ isKnet }) => isKnet))
    return `${CHECK_NETWORK} The count starts again when the cluster engine of one of these nodes restarts.`;
  return {
    text: `${CHECK_NETWORK} Then reset the counters, so that only new failures are reported.`,
    confirmation: `The cause of the failures of link ${link} is fixed.`,
    steps: ends.map(({ name }) => ({
      node: name,
      title: 'Reset the link statistics',
      command: 'corosync-cmapctl -m stats -C knet',
    })),
  };
}

/** Less than once a day: work on a switch does that to a cluster that runs for months. */
const isRare = ({ ends, times }: Flap): boolean =>
  ends.every((end) => end === undefined || (end.runsForS ?? 0) > times * DAY_S);
