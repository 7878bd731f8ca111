/** The facts that only a partial capture has: one that was made from a report or from pasted status output. */
import type { NetworkEvidence } from '../link-causes/evidence.ts';
import type { PrintedTrouble } from './printed-trouble.ts';
import type { StorageStatus } from './proxmox-status.ts';

/** A node whose id the files lack gets one from here on. Corosync derives no such id from an address, because 240.0.0.0/4 is reserved. */
export const STAND_IN_ID = 0xf0000000;

/** Stands for the name of a host that has none in the text. */
export const UNNAMED_NODE = 'the node';
/** Stands for the address of a QDevice that only a table of members shows. */
export const UNKNOWN_QDEVICE = '(address unknown)';

export const isStandInId = (nodeId: number): boolean => nodeId >= STAND_IN_ID;

export interface PartialFacts {
  readonly isProxmox: boolean;
  readonly major: 1 | 2 | 3 | null;
  /** Status output may show only some links, so this needs a whole corosync.conf. */
  readonly hasAllLinks: boolean;
  /** The links as corosync-cfgtool has listed them. */
  readonly links: readonly {
    readonly link: number;
    readonly peers: readonly { readonly nodeId: number; readonly connected: boolean }[];
  }[];
  /** By the name of the process, where an output shows whether it runs. `sign` quotes the error of a tool. */
  readonly daemons: Readonly<Record<string, { readonly runs: boolean; readonly sign?: string }>>;
  /** Those of all outputs of the cluster, so each of its hosts has the same. */
  readonly troubles: readonly PrintedTrouble[];
  /** The engine lists the nodes with these ids as members, but the files do not show whether they are. */
  readonly unsure: readonly number[];
  /** Pacemaker or HA calls these nodes offline, and the files do not say which ids they have. */
  readonly offline: readonly string[];
  /** The votes are unknown, and there may be further nodes. The engine then needs 0 votes. */
  readonly lacksVotes?: true;
  /** The files have some lines of HA, and do not say whether there is quorum. The engine has it, so that the rules for HA apply. */
  readonly lacksQuorumState?: true;
  /** Empty without a whole output of `ip address`. */
  readonly network: Pick<NetworkEvidence, 'nics' | 'stacks'>;
  /** As `pvesm status` has listed them. */
  readonly storages: readonly StorageStatus[];
}
