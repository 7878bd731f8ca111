/** A cluster of two or three nodes whose power the test cuts. */
import assert from 'node:assert/strict';
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import type { Choices, Cut } from './cuts.ts';

/** The degraded state in which the app is told that `other` is off on purpose. */
export const OFF_ON_PURPOSE = 'node-off-on-purpose';

export interface Roles {
  readonly victim: Host;
  /** A degraded state begins with this node. */
  readonly other: Host;
  /** It is on throughout, so its tools are the ones that are read. Of two nodes, it is the same as `other`. */
  readonly third: Host;
}

/** One role for each node. */
export const listRoles = ({ other, third }: Roles): (keyof Roles)[] =>
  other === third ? ['victim', 'other'] : ['victim', 'other', 'third'];

export function assignRoles(nodes: readonly Host[], cut: Cut): Roles {
  const first = nodes.findIndex(({ name }) => name === cut.victim);
  const [victim, other, third = other] = [...nodes.slice(first), ...nodes.slice(0, first)];
  assert.ok(victim && other && third);
  return { victim, other, third };
}

export interface Workload {
  /** In the app and in the cluster's tools. */
  readonly name: string;
  /** In the run log. */
  readonly logId: string;
}

export interface ToolReading {
  readonly isQuorate: boolean;
  /** The node on which the cluster's manager reports each workload as running. Null when the manager cannot report. */
  readonly places: ReadonlyMap<string, string> | null;
  /** As the tools have printed it. */
  readonly text: string;
}

/** A cluster in the state of one cut. */
export interface Scene {
  readonly lab: HostLab;
  readonly bundleDirectory?: string;
  readonly roles: Roles;
  readonly workloads: readonly Workload[];
  /** The nodes that were fenced or reset since the state was built. */
  listResets(): string[];
  /** From now on, a fence device cannot switch this host on. */
  unplug?(host: Host): void;
  /** Resolves when the cluster has noticed the loss of these nodes and has nothing more to try. */
  waitForRest(lost: readonly Host[]): Promise<ToolReading>;
  /** Boots the victim, to see what it starts by itself. */
  bootVictim?(): Promise<void>;
}

export interface Target {
  /** Works from whatever the last cut has left. */
  build(cut: Cut, log: (line: string) => void): Promise<Scene>;
  close(): Promise<void>;
}

export interface TargetDefinition extends Choices {
  readonly name: string;
  /** A run without a seed makes one of these cuts. */
  readonly defaultCuts: readonly string[];
  open(): Promise<Target>;
}
