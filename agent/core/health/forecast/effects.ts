/** The answer of the forecast for the workloads. */
import type { Span } from '../../conf/watchdogs/failure-timeline.ts';

/** A loss as an HA manager sees it, after the votes were counted. */
export interface NodeLoss {
  /** The nodes that fail, and those that are cut off from the rest. */
  readonly lost: readonly { readonly name: string; readonly nodeId: number; readonly isCutOff?: true }[];
  /** The remaining nodes keep quorum. */
  readonly isQuorate: boolean;
  /** The nodes shut down cleanly, so they need no fencing. */
  readonly isShutdown?: true;
}

/** A workload that keeps running where it is has none. */
export interface Effect {
  /** The id of a resource, or of a guest as HA writes it. */
  readonly name: string;
  readonly fate: 'stops' | 'unknown' | 'demoted' | 'moves' | 'promoted' | 'restarts';
  /** The node that takes it over, or the nodes among which HA will choose. */
  readonly to: readonly string[];
  /** A sentence. */
  readonly reason?: string;
  /** The fate is unknown only because no test can tell whether it starts. This is what Pacemaker would try. */
  readonly attempt?: Pick<Effect, 'fate' | 'to'>;
  /** It moves, but nothing has tested its configuration on the new node. */
  readonly isUntested?: true;
  /** Only for a shutdown: Pacemaker does not stop it first. `killed`: nothing else stops it in order either.
   * `blocked`: it is managed, but must stop after an unmanaged resource, so the shutdown hangs.
   * `fenced`: its node's maintenance mode ends when the node leaves, and the next run of the scheduler fences the node. */
  readonly unmanaged?: 'stopped' | 'killed' | 'blocked' | 'fenced';
}

export interface FailureForecast {
  readonly isQuorate: boolean;
  /** The names of the nodes that their watchdogs reset. */
  readonly resets: readonly string[];
  /** The same for the nodes whose watchdog could not be read. Missing without any. */
  readonly possibleResets?: readonly string[];
  readonly effects: readonly Effect[];
  /** The time from the failure until HA starts the workloads that move. Missing when that is unknown. */
  readonly restartsAfter?: Span;
  /** Sentences on the source of the prediction, and on what it assumes. */
  readonly basis: string;
}

/** Leaves out what only the checks need. */
export const toEffect = ({ attempt, fate, isUntested, name, reason, to, unmanaged }: Effect): Effect => ({
  name,
  fate,
  to,
  ...(reason !== undefined && { reason }),
  ...(attempt && { attempt }),
  ...(isUntested && { isUntested }),
  ...(unmanaged && { unmanaged }),
});

/** "pve2 or pve3" */
export const formatTargets = (to: readonly string[]): string =>
  to.length > 3 ? `one of ${to.length} nodes` : to.join(' or ');
