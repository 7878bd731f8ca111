/** The facts from which "may this node stop now?" is answered: those of the cluster, and those of the node's guests and services. */
import type { ClusterFacts } from '../health/cluster/facts.ts';
import type { KilledGuests } from '../health/cluster/killed-guests.ts';
import type { Effect } from '../health/forecast/effects.ts';
import type { Finding } from '../health/finding.ts';
import type { NodeWork } from './gates/list.ts';

/**
 * `off`: the node is switched off. `pause`: only its engine stops, for some seconds. `leave`: the node also leaves the cluster, which
 * then expects fewer votes.
 */
export type StopKind = 'off' | 'pause' | 'leave';

/** How a node that is switched off goes down. `either` counts the worse of the two. */
export type StopEnding = 'power-off' | 'reboot' | 'either';

export interface StopGuest {
  readonly vmid: number;
  readonly name: string | null;
  readonly kind: 'vm' | 'container';
  readonly runs: boolean;
  /** The most memory that the guest may have, in bytes. */
  readonly memory: number;
  /** Storages of its disks that no other node has; missing when unknown. */
  readonly ownStorages?: readonly string[];
  /** The HA manager of the guest, and the forecast for it. Missing for a guest without HA. */
  readonly ha?: { readonly by: 'Pacemaker' | 'Proxmox VE HA' } & Pick<Effect, 'fate' | 'reason'> &
    Partial<Pick<Effect, 'to'>>;
  /** Why it can migrate to no node, as a sentence. Missing when it can, and when that is unknown. */
  readonly unmovable?: string;
  /** Nodes to which it must not migrate. */
  readonly barred?: readonly string[];
  /** Why a migration to a node would fail, whatever the HA rules say, by the name of the node. */
  readonly obstacles?: Readonly<Record<string, string>>;
  /** The nodes that have a replica of all its local disks. */
  readonly replicas?: readonly string[];
  /** The keys of the lines of its file that are not known to work on another node. */
  readonly unchecked?: readonly string[];
}

/** Free memory of a node. */
export interface NodeRoom {
  readonly node: string;
  /** Bytes; null when unknown. */
  readonly free: number | null;
}

export interface GuestLimits extends Pick<StopGuest, 'obstacles' | 'replicas' | 'unchecked'> {
  /** Why it can migrate to no node, as a sentence; null when it can. */
  readonly unmovable: string | null;
  /** The nodes to which HA would not migrate it for good. */
  readonly barred: readonly string[];
  /** What HA does with it after this node is gone. Missing when there is no forecast for it. */
  readonly recovery?: Effect;
}

/** Facts that are in no report, because they cost time. They are read when somebody asks. */
export interface StopDetails {
  /** Null where no Pacemaker runs. A sentence when it cannot tell. */
  readonly pacemaker: readonly Effect[] | string | null;
  /** Free memory of each node in bytes, by its name, from the file `.rrd` of /etc/pve. */
  readonly free: Readonly<Record<string, number>>;
  /** Our pmxcfs has written `free`, so a node that is missing there has no working /etc/pve. */
  readonly isFromPmxcfs?: boolean;
  /** Storages that only the guest's node has, by the number of the guest. Only on Proxmox VE. */
  readonly ownStorages: Readonly<Record<string, readonly string[]>>;
  /** The restrictions on the migration of each guest, by its number. Only on Proxmox VE. */
  readonly limits?: Readonly<Record<string, GuestLimits>>;
  /** The shutdown policy of Proxmox VE is "migrate". `untested`: the nodes that could not be tested on the migration network. */
  readonly migratesAtShutdown?: { readonly untested: readonly string[] };
  /** The HA of Proxmox VE may freeze the guests at a reboot, although it recovers them after a power-off. */
  readonly atReboot?: 'freezes' | 'recovers';
  /** Missing when nobody has asked for it. */
  readonly work?: NodeWork | undefined;
}

export interface StopFacts extends ClusterFacts {
  readonly kind: StopKind;
  readonly nodeId: number;
  /** A power-off by default. */
  readonly ending?: StopEnding;
  readonly atReboot?: StopDetails['atReboot'];
  /** The workloads of the cluster that nothing monitors. */
  readonly unmonitored?: readonly string[];
  /** The other nodes that stop at the same time. */
  readonly alongWith?: readonly number[];
  /** No node answers, so the other facts are the last known ones. */
  readonly isUnreachable?: boolean;
  /** These findings put the cluster at risk, or may keep HA from recovering a guest (health/verdict.ts). */
  readonly faults?: readonly Finding[];
  /** The findings on managed units that the node would start again at its boot. */
  readonly doubleStarts?: readonly Finding[];
  /** The guests of the node; null when they are unknown. */
  readonly guests: readonly StopGuest[] | null;
  /** The guests that would get no shutdown. A rolling run leaves this out, because it reboots only an empty node. */
  readonly killed?: KilledGuests | undefined;
  readonly migratesAtShutdown?: { readonly untested: readonly string[] };
  /** The other nodes that can take guests. */
  readonly rooms: readonly NodeRoom[];
  readonly work?: NodeWork;
  /** Null where no Pacemaker runs. A sentence when it cannot tell. */
  readonly pacemaker: readonly Effect[] | string | null;
}
