/** The form of a dependent: something that relies on the names, addresses, members, key or engine of the cluster. Pure. */
import { listed } from '../../core/conf/named-node.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import type { PublishedGuests } from '../../guests/reports/published-guests.ts';
import type { Configuration } from '../../core/pacemaker/configuration.ts';
import type { Sbd } from '../../core/pacemaker/fencing/sbd.ts';
import type { SeenState } from '../../core/pacemaker/monitor.ts';
import type { WrittenDevice } from '../../core/pacemaker/written.ts';
import type { Result } from '../../core/result.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';
import type { AddressChange, ChangeKind, ShapeChange, DependentVerdict } from '../../core/changes/dependents/change.ts';

export interface HaFacts {
  readonly configuration: Configuration;
  /** Null while Pacemaker does not answer on this node. The configuration is then that on its disk. */
  readonly seen: SeenState | null;
}

/** The facts that cost something are functions, so that a change pays only for those that concern it. */
export interface Facts {
  readonly status: EngineStatus;
  /** The name of this node. */
  readonly self: string;
  /** The corosync.conf that this node runs. */
  readonly conf: string;
  guests(): Promise<readonly GuestFile[]>;
  published(node: string): Promise<PublishedGuests>;
  nodes(): Promise<readonly NodeFacts[]>;
  /** A file of the tree; empty when it is missing. */
  text(path: string): Promise<string>;
  /** The paths of all firewall files: of the cluster, of nodes and of guests. */
  firewallFiles(): Promise<readonly string[]>;
  /** Null where Pacemaker manages nothing, and has no fencing. */
  ha(): Promise<HaFacts | null>;
  /** Of this node. Every other node asks about its own in the first stage of a rollout. */
  sbd(): Promise<Sbd | null>;
  /** Asks a fence device for the state of a node, and switches nothing. Fails with the reason why it cannot fence that node. */
  tryDevice(device: WrittenDevice): Promise<Result<unknown, string>>;
}

export interface Said {
  readonly verdict: DependentVerdict;
  readonly sentence: string;
}

export const follows = (sentence: string): Said[] => [{ verdict: 'follows', sentence }];
export const warns = (sentence: string): Said[] => [{ verdict: 'warns', sentence }];
/** The sentence names the way out. */
export const refuses = (sentence: string): Said[] => [{ verdict: 'refuses', sentence }];

/** Returns an empty list when the change does not affect this dependent. */
export type Answering<Kind extends ChangeKind> = (change: ShapeChange<Kind>, facts: Facts) => Said[] | Promise<Said[]>;

export interface Dependent {
  /** A field of --json. */
  readonly id: string;
  readonly title: string;
  readonly to: { readonly [Kind in ChangeKind]: Answering<Kind> };
}

/** Names the kinds of change that never concern a dependent. */
export const unconcernedBy = <Kind extends ChangeKind>(...kinds: readonly Kind[]): Record<Kind, () => Said[]> =>
  Object.fromEntries(kinds.map((kind) => [kind, () => []])) as Record<Kind, () => never[]>;

/** The addresses that no link has afterwards. */
export const givenUp = (changes: readonly AddressChange[]): string[] =>
  changes.flatMap(({ from }) => (from === null || changes.some(({ to }) => to === from) ? [] : from));

export const idsOf = (all: readonly { readonly id: string }[]): string => listed(all.map(({ id }) => id));
