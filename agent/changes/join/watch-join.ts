/**
 * Finishes a join whose leading process has died, for instance by a power cut: the host stays a member, or becomes what it was.
 * Runs inside pmxcfs of that host.
 */
import { allowanceOf } from '../../core/engine/allowance.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { isLiving } from '../../os/process-state.ts';
import { TREE_CONF } from '../../node/conf-write.ts';
import type { News } from '../../rollout/news/news.ts';
import type { TreeAccess } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import type { JoinDisk } from '../../node/join-note.ts';
import { lateBy, newcomersStep } from './newcomer.ts';
import { lastRollout } from '../../rollout/store.ts';
import type { Instant } from '../../core/stored-deadline.ts';

export interface JoinWatchPorts {
  readonly disk: JoinDisk;
  readonly tree: TreeAccess;
  status(): EngineStatus;
  /** Asks the nodes listed in corosync.conf, also those outside the ring. */
  ask(): Promise<readonly News[]>;
  /** Stops the engine and starts pmxcfs anew, which puts the host's own files back. */
  startAnew(): Promise<void>;
  instant(): Instant;
  /** Milliseconds since this process began. */
  waitedMs(): number;
  log(severity: 'notice' | 'warning', message: string): void;
}

/** Call this regularly until the join has ended. */
export async function lookAfterJoin({
  ask,
  disk,
  instant,
  log,
  startAnew,
  status,
  tree,
  waitedMs,
}: JoinWatchPorts): Promise<void> {
  const join = disk.read();
  if (join === null || isLiving(join.process)) return;
  const state = await tree.status();
  const isCurrent = state?.mode === 'cluster' && state.synced && state.writability.kind === 'writable';
  const lateMs = lateBy(join, instant(), waitedMs() - allowanceOf(status()));
  const step = newcomersStep(join, {
    isCurrent,
    lateMs,
    isMet: status().members.some(({ local, state: ring }) => !local && ring === 'member'),
    rollout: state === null ? null : await lastRollout(tree),
    treeConf: state === null ? null : await readOrNull(tree, TREE_CONF),
    answers: isCurrent || lateMs < 0 ? [] : await ask(),
  });
  if (step === 'stay') {
    disk.forget();
    log('notice', 'this node has joined the cluster, although its join was interrupted');
  } else if (step === 'go-back' || join.isGoingBack) {
    log('warning', 'the join of this node was interrupted: restoring its previous state');
    disk.write({ ...join, isGoingBack: true });
    await startAnew();
  }
}

/**
 * Notes that this host may have told the cluster of its arrival. Called before it writes anything into the tree, because the
 * members may take that for the arrival.
 */
export function noteTold(disk: JoinDisk): void {
  const join = disk.read();
  if (join?.hasTold === false) disk.write({ ...join, hasTold: true });
}
