/** The Proxmox VE HA settings that restrict the nodes on which a guest may run. */
import type { NodeMeans, StartNeeds } from './guest-needs.ts';

export interface AffinityRule {
  readonly id: string;
  /** `only`: a strict node affinity, or a restricted group. `other`: a kind of a newer version. */
  readonly kind: 'only' | 'prefer' | 'together' | 'apart' | 'other';
  readonly isGroup: boolean;
  readonly sids: readonly string[];
  /** The highest priority first. */
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** A negative node affinity: the rule is for all nodes but these. */
  readonly isNegative?: true;
  /** Only a group has this. It is null for a rule, where each resource has its own. */
  readonly failback: boolean | null;
  /** Why the manager does not apply it; null when it does. */
  readonly unused: string | null;
}

export interface HaRules {
  readonly rules: readonly AffinityRule[];
  /** The requested state of each resource, so that a new request is a change of this fact. */
  readonly requests: readonly string[];
}

/** The facts that tie a guest to some nodes. HA knows none of them. */
export interface Ties {
  readonly localStorages: readonly string[];
  readonly replicas: readonly string[];
  /** It uses a device of its node without a mapping. */
  readonly hasDevices: boolean;
  /** Missing in older captures and recordings. */
  readonly needs?: StartNeeds;
}

/** The files and mapped devices of all HA guests, as one node has them. */
export type GuestMeans = Required<Pick<NodeMeans, 'files' | 'mappings'>> & Pick<NodeMeans, 'notExecutable'>;
