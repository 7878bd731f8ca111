/** The nodes and links as the diagram draws them, whether they come from a running cluster, a draft or a log. */
import type { ChangeMark } from '../../../agent/core/conf/line-changes.ts';
import type { LinkRole } from './link-roles.ts';
import type { Subnet } from './subnets.ts';

export interface NodeState {
  readonly key: string;
  readonly label: string;
  /** Set for a member of a running cluster. */
  readonly nodeId?: number;
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
  readonly mark: ChangeMark | null;
  readonly votes: number;
  readonly votesBefore: number | null;
  /** `failed`: in What if. `joining`: a host that is not a node yet. `unknown`: nothing tells its state. */
  readonly status: 'online' | 'offline' | 'off' | 'failed' | 'joining' | 'unknown';
  readonly problem: 'error' | 'warning' | null;
  /** The links on which its own port is faulty. */
  readonly linksDown: readonly number[];
  /** The links on which a path from it is down, and either end may be faulty. */
  readonly linksSuspect?: readonly number[];
  /** The links on which its port is known to work. Missing in a simulation and for a log. */
  readonly linksUp?: readonly number[] | undefined;
  /** The full name, the state and every address, one fact on each line. */
  readonly details: string;
  /** It replaces the votes and the status on the edge of a card. */
  readonly badge?: string | null;
  /** It follows the name, such as `DC`. */
  readonly role?: string | null;
  /** The index of its partition, while the cluster has several. `isSound`: that partition alone has quorum. */
  readonly partition?: { readonly index: number; readonly isSound: boolean };
  /** It will be reset, or runs a second copy of a workload. `atMs`: the time of the reset. */
  readonly alarm?: { readonly text: string; readonly atMs?: number };
  /** The open health check is about this node. */
  readonly isMarked?: boolean;
  /** Attributes of its element. */
  readonly attributes: Readonly<Record<string, string>>;
}

export interface LinkState extends LinkRole {
  readonly key: string;
  readonly mark: ChangeMark | null;
  readonly subnet: Subnet;
  /** `failed` in What if, or its fault on the running cluster. */
  readonly fault: string | null;
}

export interface DeviceState {
  readonly host: string;
  readonly mark: ChangeMark | null;
  /** Its votes, or the reason why it has none. */
  readonly state: string;
  readonly isDown: boolean;
  /** The ids of the nodes that get its vote. Null for a file, whose connections are drawn as they are designed. */
  readonly voters: readonly number[] | null;
  /** Its state on the running cluster, in a word and in a sentence. */
  readonly label?: string;
  readonly details?: string;
}

export const isActive = ({ role }: Pick<LinkRole, 'role'>): boolean => role.endsWith('active');

/** `A` for the first partition. */
export const namePartition = (index: number): string =>
  index < 26 ? String.fromCharCode(65 + index) : String(index + 1);
