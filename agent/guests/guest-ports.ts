/** The parts of a node that every operation on a guest uses. open-guests.ts makes them. */
import type { AsksNode } from '../os/layout.ts';
import type { TreeAccess } from '../node/node.ts';
import type { Peers } from '../node/peers/peers.ts';
import type { TaskLog } from '../node/task-log/record-task.ts';
import type { GuestKind } from '../core/guests/conf/guest-file.ts';
import type { Clock } from '../core/procedure.ts';
import type { GuestRunner } from './guest-runner.ts';

export interface GuestPorts extends AsksNode {
  readonly tree: TreeAccess;
  readonly clock: Clock;
  readonly runners: Readonly<Record<GuestKind, GuestRunner>>;
  /** Names of the nodes in the ring. */
  present(): ReadonlySet<string>;
  readonly peers: Peers;
  /** The folder for sockets and the like, gone after a restart of the machine. */
  readonly run: string;
  /** The folder of the journals of migrations, which survives a restart. */
  readonly journals: string;
  readonly tasks: TaskLog;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

/** Says in Proxmox VE's words why nothing can be written to the tree now; null when it can. */
export async function whyReadOnly(tree: Pick<TreeAccess, 'status'>): Promise<string | null> {
  const status = await tree.status();
  if (status === null) return 'pmxcfs is not running';
  return status.writability.kind === 'writable'
    ? null
    : `cluster not ready - no quorum? (${status.writability.reason})`;
}

/** Rejects with a sentence while the tree is read-only. Call it first, because everything after it would have to be undone. */
export async function needWrites(tree: Pick<TreeAccess, 'status'>): Promise<void> {
  const reason = await whyReadOnly(tree);
  if (reason !== null) throw new Error(reason);
}
