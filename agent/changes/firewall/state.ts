/** The firewall of all nodes as the app and `pvecm firewall status` show it. Types only. */
import type { Action } from '../../core/firewall/conf/index.ts';
import type { Flow } from '../../core/firewall/rules/flows.ts';
import type { Surroundings } from '../../core/firewall/rules/surroundings.ts';
import type { FirewallRefusal } from '../../core/rollout/kinds/firewall-change.ts';

/** A file of the firewall in the tree: `firewall/cluster.fw`, `nodes/NODE/host.fw` or `firewall/VMID.fw`. */
export interface FirewallText {
  readonly path: string;
  /** Null removes the file. */
  readonly text: string | null;
  /** SHA-256 of the file that it replaces, in hexadecimal; null when there is none. */
  readonly seen: string | null;
}

export interface FirewallRequest {
  readonly files: readonly FirewallText[];
  /** The person who asks, for the record: `root@laptop`. */
  readonly author: string;
  /** Milliseconds in which it must be confirmed once every node has the rules. */
  readonly confirmWithinMs: number;
}

export interface NodeFirewall {
  readonly node: string;
  /** `unknown`: the node is away, or has not reported it yet. */
  readonly state: 'on' | 'off' | 'unknown';
  /** Since when, in milliseconds since 1970, by that node's clock. */
  readonly sinceMs: number | null;
  readonly refusal: FirewallRefusal | null;
  /** The facts that its given rules are made from. Missing when that is not known. */
  readonly surroundings?: Surroundings;
}

/** A change of the firewall that is not over yet. */
export interface OpenFirewallChange {
  readonly id: string;
  readonly author: string;
  /** The node on which it was begun, and when by its clock. */
  readonly leader: string;
  readonly startedMs: number;
  readonly paths: readonly string[];
  readonly phase: 'check' | 'load' | 'confirm' | 'undo';
  /** Milliseconds until this node rolls back by its own clock; null where nothing is on trial. */
  readonly remainingMs: number | null;
  /** Warnings to show before the confirmation, such as an open connection that the new rules would block. Absent when there are none. */
  readonly warnings?: readonly string[] | undefined;
}

/** How the last change ended. */
interface EndedFirewallChange {
  readonly id: string;
  readonly outcome: 'confirmed' | 'reverted' | 'refused';
  readonly reason: string;
  /** The person who ended it, or the node whose clock did. */
  readonly by: string;
}

export interface GuestFirewall {
  readonly vmid: number;
  readonly name: string | null;
  readonly node: string;
  readonly cards: readonly { readonly slot: string; readonly hasFirewall: boolean }[];
  /** The guest has a `firewall/VMID.fw`. */
  readonly hasFile: boolean;
  /** `unknown`: its node has not reported on the present files. */
  readonly state: 'on' | 'off' | 'unknown';
  /** Why the guest keeps older rules. Unless its file is held, a person cannot start it. */
  readonly refusal: Omit<FirewallRefusal, 'sinceMs'> | null;
  /** Its file is from before an upgrade, and is not in force until a person applies or changes it. */
  readonly isHeld?: true;
}

export interface FirewallState {
  /** The flows that the nodes need, and that a rule may block. */
  readonly flows?: readonly Flow[];
  readonly nodes: readonly NodeFirewall[];
  /** Missing where the agent is older, and on Proxmox VE. */
  readonly guests?: readonly GuestFirewall[];
  readonly change: OpenFirewallChange | null;
  /** Null while one is open, and when there was none. */
  readonly lastChange: EndedFirewallChange | null;
}

/** A question: would a new connection from `source` reach this port of the node? */
export interface ReachQuestion {
  /** An address. */
  readonly source: string;
  /** The name of a node, or the number of a guest. */
  readonly node: string;
  /** `8006`, `53/udp`, `ssh` or `ping`. */
  readonly port: string;
  /** Texts that are not applied yet. The tree provides the other files. */
  readonly files?: readonly Pick<FirewallText, 'path' | 'text'>[];
}

export interface ReachAnswer {
  readonly action: Action;
  /** `Yes: line 12 of cluster.fw lets it through.` */
  readonly sentence: string;
  /** The line that decides; null for the policy, and for what is always let through. */
  readonly by: { readonly path: string; readonly line: number } | null;
}
