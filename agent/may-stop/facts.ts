/**
 * The facts from which "may this node stop now?" is answered. The command reads them on a node, the app from the reports of its
 * hosts.
 */
import type { Deciding } from '../quorum/failures.ts';

/**
 * `off`: the node is switched off. `pause`: only its engine stops, for some seconds. `leave`: the node also leaves the cluster, which
 * then expects fewer votes.
 */
export type StopKind = 'off' | 'pause' | 'leave';

export interface StopNode {
  readonly nodeId: number;
  readonly name: string;
  readonly votes: number;
  /** `behind`: in the ring, but its /etc/pve does not serve, or lacks the latest files. `away`: not in the ring. */
  readonly state: 'works' | 'behind' | 'away';
}

export interface StopVotes {
  readonly quorate: boolean;
  readonly expectedVotes: number;
  /** Includes the votes that a witness gives. */
  readonly totalVotes: number;
  readonly quorum: number;
  readonly flags: readonly string[];
}

export interface StopGuest {
  readonly vmid: number;
  readonly name: string | null;
  readonly kind: 'vm' | 'container';
  readonly runs: boolean;
  /** The most memory that the guest may have, in bytes. */
  readonly memory: number;
  /** Storages of its disks that no other node has; missing when unknown. */
  readonly ownStorages?: readonly string[];
  /**
   * The software that starts the guest on another node by itself, for instance "HA of Proxmox VE". Missing when none does.
   */
  readonly keptBy?: string;
  /** Why it can migrate to no node, as a sentence. Missing when it can, and when that is unknown. */
  readonly unmovable?: string;
  /** Nodes to which it must not migrate. */
  readonly barred?: readonly string[];
}

/** Free memory of a node. */
export interface NodeRoom {
  readonly node: string;
  /** Bytes; null when unknown. */
  readonly free: number | null;
}

/** The result of Pacemaker's own simulation: where the resources of the node would go. */
export interface Forecast {
  readonly moves: readonly { readonly resource: string; readonly to: string }[];
  /** Resources that would run nowhere. */
  readonly stops: readonly string[];
}

export interface StopFacts {
  readonly kind: StopKind;
  readonly nodeId: number;
  /** All nodes of the cluster. */
  readonly nodes: readonly StopNode[];
  readonly quorum: StopVotes;
  readonly deciding: Deciding;
  /** The nodes share /etc/pve, which needs quorum. Other clusters pause their services without it. */
  readonly hasFiles: boolean;
  /** Pairs of members that reach each other only through a third one. */
  readonly apart: readonly (readonly [number, number])[];
  /** Pairs of members with a link that is down, and its number. */
  readonly linksDown: readonly { readonly nodes: readonly [number, number]; readonly link: number }[];
  /** The witness of the cluster does not vote. */
  readonly witnessAway: boolean;
  /** A sentence for each change of the cluster that is under way. */
  readonly underWay: readonly string[];
  /** The guests of the node; null when they are unknown. */
  readonly guests: readonly StopGuest[] | null;
  /** The other nodes that can take guests. */
  readonly rooms: readonly NodeRoom[];
  /** Null where no Pacemaker runs. A sentence when it cannot tell. */
  readonly pacemaker: Forecast | string | null;
}
