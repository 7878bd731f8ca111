/**
 * Finds out on which link each member gets direct acks, where these travel beside the engine. A firewall may block them, and an agent of
 * an older release does not listen. A path counts only while its member answers pings. An idle cluster sends none.
 */
import type { NodeId } from '../totem/ids.ts';

/** A path that is in use gets a ping after so many milliseconds without an answer. */
const TRUSTED_MS = 500;
/** Milliseconds until the second ping. Each further wait is twice as long, up to LONGEST_WAIT_MS. */
const FIRST_WAIT_MS = 25;
const LONGEST_WAIT_MS = 30_000;
/** After so many unanswered pings, 175 ms, acks go into the total order. That only costs time, so a busy member may be misjudged. */
const PINGS_UNTIL_LOST = 3;
/** After so many, 3 s, the administrator may be told. */
const PINGS_UNTIL_BLOCKED = 7;

interface Path {
  /** Null while no link is known to work. */
  link: number | null;
  answeredAt: number;
  /** Pings since the last answer. */
  pings: number;
  /** When the next ping is due; Infinity for never. */
  pingAt: number;
}

/** A ping goes out on one link, or on all when `link` is null. */
export interface Ping {
  readonly to: NodeId;
  readonly link: number | null;
}

export class AckPaths {
  private paths = new Map<NodeId, Path>();

  /** `others`: the members without this node. A member that has joined is a new process, so its former path proves nothing. */
  view(others: readonly NodeId[], joined: readonly NodeId[], now: number): void {
    const pathTo = (node: NodeId): Path => {
      const known = joined.includes(node) ? undefined : this.paths.get(node);
      return known ?? { link: null, answeredAt: -Infinity, pings: 0, pingAt: now };
    };
    this.paths = new Map(others.map((node) => [node, pathTo(node)]));
  }

  /** Returns the link for an ack to this member, or null. */
  use(to: NodeId, now: number): number | null {
    const path = this.paths.get(to);
    if (path === undefined) return null;
    if (path.pingAt === Infinity && now - path.answeredAt > TRUSTED_MS) path.pingAt = now;
    return path.link;
  }

  answered(from: NodeId, link: number, now: number): void {
    // A ping on all links has several answers, and the first one counts.
    if ((this.paths.get(from)?.pings ?? 0) > 0)
      this.paths.set(from, { link, answeredAt: now, pings: 0, pingAt: Infinity });
  }

  /** When `timer` is due, in the unit of `now`; Infinity for never. */
  deadline(): number {
    let earliest = Infinity;
    for (const { pingAt } of this.paths.values()) earliest = Math.min(earliest, pingAt);
    return earliest;
  }

  /** Returns the pings to send now. */
  timer(now: number): Ping[] {
    const due: Ping[] = [];
    for (const [to, path] of this.paths) {
      if (path.pingAt > now) continue;
      if (path.pings >= PINGS_UNTIL_LOST) path.link = null;
      due.push({ to, link: path.pings === 0 ? path.link : null });
      path.pingAt = now + Math.min(LONGEST_WAIT_MS, FIRST_WAIT_MS * 2 ** path.pings);
      path.pings += 1;
    }
    return due;
  }

  /** The members without a path. */
  get unreached(): NodeId[] {
    return this.membersWhere(({ link }) => link === null);
  }

  /** The members that have answered no ping for seconds. */
  get blocked(): NodeId[] {
    return this.membersWhere(({ pings }) => pings > PINGS_UNTIL_BLOCKED);
  }

  private membersWhere(isTrue: (path: Path) => boolean): NodeId[] {
    return [...this.paths].flatMap(([node, path]) => (isTrue(path) ? node : []));
  }
}
