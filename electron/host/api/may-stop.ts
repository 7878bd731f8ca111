/** Types for the answer to "may this node stop now?". The page knows the rest from the cluster and its guests. */
import type { Forecast } from '../../../agent/may-stop/facts.ts';

export interface GuestLimits {
  /** Why it can migrate to no node, as a sentence; null when it can. */
  readonly unmovable: string | null;
  /** The nodes to which HA would not migrate it for good. */
  readonly barred: readonly string[];
  /** Another node could start it after this one is gone. */
  readonly canRestart: boolean;
}

/** Facts that only the nodes know, and that the app asks them for. */
export interface StopDetails {
  /** Null where no Pacemaker runs. A sentence when it cannot tell. */
  readonly pacemaker: Forecast | string | null;
  /** Free memory of each node in bytes, by its name. Only on Proxmox VE. */
  readonly free: Readonly<Record<string, number>>;
  /** Storages that only the guest's node has, by the number of the guest. Only on Proxmox VE. */
  readonly ownStorages: Readonly<Record<string, readonly string[]>>;
  /** What restricts the migration of a guest, by its number. Only on Proxmox VE. */
  readonly limits?: Readonly<Record<string, GuestLimits>>;
}
