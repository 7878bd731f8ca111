/** The settings of Pacemaker and pcs that a fix must know, because it changes them. Older recordings have none of them. */
import type { Floating } from '../../conf/floating-address.ts';

/** An attribute that keeps Pacemaker from managing a resource, or from using a node. */
export interface Switch {
  /** `transient`: an attribute of a node that lasts until its Pacemaker restarts. */
  readonly scope: 'defaults' | 'resource' | 'bundle' | 'node' | 'transient';
  /** The id of the resource, or the name of the node. */
  readonly owner: string;
  readonly name: 'is-managed' | 'maintenance' | 'standby';
}

/** The location constraints with a negative score, by their ids and by those of their rules, with the node attributes that they test. */
export type Exclusions = Readonly<
  Record<string, { readonly constraint: string; readonly attributes: readonly string[] }>
>;

/** The other settings that can keep resources from running. */
export interface Limits {
  /** The meta attributes of clones, such as promoted-max, that are 0. */
  readonly zeros: readonly { readonly owner: string; readonly name: string }[];
  /** The resources that need free capacity on their node. Empty with the default placement-strategy. */
  readonly sized: readonly string[];
  /** The #health attributes of the nodes that are neither green nor positive. */
  readonly health: readonly {
    readonly node: string;
    readonly name: string;
    readonly value: string;
    readonly isTransient: boolean;
  }[];
}

export interface CibSettings {
  readonly limits?: Limits;
  readonly switches?: readonly Switch[];
  /** The resource defaults set a resource-stickiness. */
  readonly isSticky?: true;
  /** The resources whose monitor operations are all disabled, with the ids of these. */
  readonly disabledMonitors?: readonly { readonly resource: string; readonly operations: readonly string[] }[];
  /** The resources without an enabled, recurring monitor operation. A promoted instance needs one of its own. */
  readonly withoutMonitor?: Readonly<Record<'started' | 'promoted', readonly string[]>>;
  readonly exclusions?: Exclusions;
  /** By the id of each resource with a floating address. It has one entry for each interface that its rules may choose. */
  readonly floating?: Readonly<Record<string, readonly Floating[]>>;
  /** The address or host name of each remote node. */
  readonly remoteAddresses?: Readonly<Record<string, string>>;
}

export interface PcsdState {
  readonly state: 'online' | 'offline' | 'unauthenticated';
  /** The address and port at which its pcsd has responded. With `offline`, pcs uses another address. */
  readonly respondsAt?: string;
}

/** The state of each node, as pcs on this host sees it. */
export type PcsdStates = Readonly<Record<string, PcsdState>>;
