/**
 * Decides how a host's join ends, whatever fails: the host is a member, or it is again what it was. It stays a member when the
 * cluster has kept the file that lists it. Pure: join-note.ts has the host's notes on its disk.
 */
import { listedNodes } from '../../core/engine/settings.ts';
import type { News } from '../../rollout/news/news.ts';
import { COME_MS } from '../../node/join-note.ts';
import { SYNC_MS } from '../../rollout/joining.ts';
import { isOpen, joiningOf, type Rollout } from '../../core/rollout/record.ts';
import { timeLeft, type Instant, type StoredDeadline } from '../../core/stored-deadline.ts';

/** The host rolls back at the deadline, unless it has told the cluster before that it arrived. */
export interface JoinUnderWay extends StoredDeadline {
  readonly nodeId: number;
  /**
   * The host may have told the cluster that it arrived. From then on the cluster may have kept the file, and only the cluster
   * knows.
   */
  readonly hasTold: boolean;
}

export interface SeenByNewcomer {
  /** Milliseconds since the deadline; negative before it. */
  readonly lateMs: number;
  /** The ring has other nodes besides this host. */
  readonly isMet: boolean;
  /** The tree is in sync and writable, so its contents are those of now. */
  readonly isCurrent: boolean;
  readonly rollout: Rollout | null;
  readonly treeConf: string | null;
  /** Answers of nodes outside the ring. They are asked once the host's time is over. */
  readonly answers: readonly News[];
}

/** `waitedMs`: the age of this process, for a host whose clock was reset by a power cut. */
export const lateBy = (join: JoinUnderWay, now: Instant, waitedMs: number): number =>
  Math.max(-timeLeft(join, now), waitedMs - COME_MS);

export function newcomersStep(
  join: Pick<JoinUnderWay, 'hasTold' | 'nodeId'>,
  seen: SeenByNewcomer,
): 'wait' | 'stay' | 'go-back' {
  const { answers, isCurrent, isMet, lateMs, rollout, treeConf } = seen;
  const { hasTold, nodeId } = join;
  if (isCurrent && treeConf !== null) {
    const isDeciding = isOpen(rollout) && joiningOf(rollout).some((one) => one.nodeId === nodeId);
    if (isDeciding) return rollout.undo === null ? 'wait' : 'go-back';
    return listedNodes(treeConf).nodes.some((one) => one.nodeId === nodeId) ? 'stay' : 'go-back';
  }
  if (lateMs < (isMet ? SYNC_MS : 0)) return 'wait';
  if (answers.some(({ kind }) => kind === 'member')) return 'wait';
  return !hasTold || answers.some(({ kind }) => kind === 'removed') ? 'go-back' : 'wait';
}
