/** The facts that are known about a cluster while its corosync.conf is edited. No rule draws a conclusion from a missing fact. */
import type { Builds } from './builds.ts';
import type { Votes } from '../quorum/failures.ts';
import type { Dialect } from './rules/report.ts';
import type { FencingSetup } from './watchdogs/fencing-setup.ts';

/** A watchdog that resets its node when that has lost quorum. */
export interface ArmedWatchdog {
  readonly by: 'sbd' | 'Proxmox VE';
  readonly timeoutS: number;
}

export interface KnownMember {
  readonly nodeId: number;
  readonly name: string | null;
  readonly votes: number;
  readonly state: 'member' | 'absent';
  /** It is absent, but runs in another partition. */
  readonly isCutOff?: boolean;
  /** It is off on purpose. The plan of an apply decides whether it could return (refusals/off-nodes.ts). */
  readonly isOff?: boolean;
  /** The number of its guests. */
  readonly guests?: number | null;
  /** Its links to the others. A peer that is not listed is reached. */
  readonly links?: readonly {
    readonly link: number;
    readonly peers: readonly { readonly peer: number; readonly state: string }[];
  }[];
}

/** The current membership. The status of an engine fits this type. */
export interface KnownRing {
  /** Every node of the running file. */
  readonly members: readonly KnownMember[];
  readonly quorum: Votes & { readonly witness?: { readonly host: string } };
  /** The node that has counted these votes. */
  readonly localNode: number;
  /** The links of that node to its peers. An engine reports these in place of the links of each member. */
  readonly links?: readonly { readonly link: number; readonly peer: number; readonly state: string }[];
}

export interface ConfFacts {
  /** The file that the nodes run; null for a file that belongs to no cluster. */
  readonly running: string | null;
  /** `running` is a new design that no cluster has ever run, so its nodes can change freely. */
  readonly isDesign?: boolean;
  readonly dialect: Dialect;
  /** With `corosync3`: the builds that will read the file. */
  readonly builds?: Builds | undefined;
  /** The nodes have our agent and its /etc/pve. */
  readonly hasTree: boolean;
  /** The cluster belongs to Proxmox VE. */
  readonly proxmox?: boolean;
  /** Pacemaker manages the cluster, without our agent. */
  readonly pacemaker?: boolean;
  readonly ring?: KnownRing | undefined;
  /** Nodes that the file adds and that start as soon as it runs. Any other new node counts as absent. */
  readonly joining?: readonly number[] | undefined;
  /** The armed one with the shortest timeout. */
  readonly watchdog?: ArmedWatchdog | null | undefined;
  readonly fencing?: FencingSetup | undefined;
}
