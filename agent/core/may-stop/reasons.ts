/** Makes the findings for and against stopping a node. */
import { finding, type Finding, type Remedy } from '../health/finding.ts';

/** Programs read these from `pvecm may-stop --json`. */
export type StopFindingId =
  | 'away'
  | 'backup'
  | 'behind'
  | 'ceph'
  | 'change'
  | 'cluster'
  | 'corosync'
  | 'disks'
  | 'drained'
  | 'drbd'
  | 'guests'
  | 'killed'
  | 'links'
  | 'nodes'
  | 'packages'
  | 'quorum'
  | 'reboot'
  | 'removal'
  | 'replica'
  | 'replication'
  | 'repository'
  | 'room'
  | 'services'
  | 'stale-lock'
  | 'store-failed'
  | 'unchecked'
  | 'unknown'
  | 'witness';

export interface StopFinding extends Finding<StopFindingId> {
  /** The message without the names, for a terminal, which has one line for each guest. `note` fits one guest and several. */
  readonly ofGuests?: { readonly names: readonly string[]; readonly note: string };
}

/** The node must not stop now. `summary`: the clause for the headline, when this is the first finding. */
export const prevents = (
  id: StopFindingId,
  summary: string,
  message: string,
  remedy: Remedy | string | null = null,
): StopFinding => finding(id, 'error', message, { summary, remedy });

/** Something stops with the node. */
export const costs = (
  id: StopFindingId,
  summary: string,
  message: string,
  remedy: Remedy | string | null = null,
): StopFinding => finding(id, 'warning', message, { summary, remedy });

/** It is good to know. */
export const fact = (id: StopFindingId, message: string): StopFinding => finding(id, 'info', message);
