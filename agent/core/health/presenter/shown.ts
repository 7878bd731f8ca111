/** The input of the presenter. The app's view of a cluster has these fields, and a command has the first two. */
import type { ReportedFacts } from '../cluster/facts.ts';
import type { Placement } from '../cluster/workloads.ts';
import type { Topology } from '../topology/topology.ts';
import type { Verdict } from '../verdict.ts';
import type { KnownGuest } from './names.ts';

export interface AssessedCluster {
  readonly facts: ReportedFacts;
  readonly health: Verdict;
  readonly workloads?: readonly Placement[];
  readonly topology?: Pick<Topology, 'nodes' | 'stopped'>;
  readonly capabilities?: { readonly runsWorkloads: boolean };
}

/** Adds the data that only the page has. It supplies names and effects, and never changes the status of the cluster. */
export interface ShownCluster extends AssessedCluster {
  readonly guests?: readonly KnownGuest[];
  /** The time of the last answer. It is set only while the nodes are slow to respond. */
  readonly asOfMs?: number | null;
  /** A sentence from each node whose guests wait for quorum to start. */
  readonly guestsWaiting?: readonly string[];
}
