/** Defines a call of the page. Even a compromised page can do no more than its calls allow (guarded-api.ts). */
import type { z } from 'zod';
import type { Action } from '../../../agent/core/guard/actions.ts';
import type { Attempt } from '../../../agent/core/guard/guard.ts';
import type { ChangeStage } from '../../../agent/core/health/change-gate.ts';
import { adviseOnReturn } from '../../../agent/core/health/faults/return-advice.ts';
import type { BackendApi, HostEvent, ProcedureId, Snapshot } from '../api.ts';
import type { OpenCaptures } from '../captures/open-captures.ts';
import type { Consoles } from '../consoles.ts';
import type { Drills } from '../drill/drills.ts';
import { requireFeature } from '../drivers/capabilities.ts';
import { checkGate } from '../drivers/check-gate.ts';
import type { ClusterDriver, DriverContext, Features, Method } from '../drivers/driver.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import type { Shutdowns } from '../drivers/shutdown/shutdowns.ts';
import type { Acknowledgements } from '../fleet/acknowledgements.ts';
import type { OffMarks } from '../fleet/off-marks.ts';
import type { Screens } from '../guests/screens.ts';
import type { Uploads } from '../guests/uploads.ts';
import type { LinkHistories } from '../network/link-history.ts';
import type { NetworkTests } from '../network/network-tests.ts';
import type { RollingRuns } from '../rolling/rolling-runs.ts';
import type { CommandLog } from '../task-log/command-log.ts';
import type { OwnTasks } from '../task-log/own-tasks.ts';

/** The state of the back end. */
export interface CallContext extends DriverContext {
  readonly captures: OpenCaptures;
  readonly commandLog: CommandLog;
  readonly consoles: Consoles;
  readonly drills: Drills;
  readonly screens: Screens;
  readonly uploads: Uploads;
  readonly networkTests: NetworkTests;
  readonly linkHistories: LinkHistories;
  readonly offMarks: OffMarks;
  readonly acknowledgements: Acknowledgements;
  readonly ownTasks: OwnTasks;
  readonly rolling: RollingRuns;
  readonly shutdowns: Shutdowns;
  events(): HostEvent[];
  dismissDamage(notices: readonly string[]): void;
  snapshot(): Snapshot;
  /** Pushes the present state to every page soon. */
  changed(): void;
}

/**
 * A call that is `always` allowed changes no node. Any other is an action on the subject of its first argument, which the guard must
 * allow (agent/core/guard). A function chooses the action by the arguments, and returns null when they change nothing.
 */
export type Permission<Args extends readonly unknown[]> =
  | 'always'
  | Action
  | ((...args: Args) => Omit<Attempt, 'id'> | null);

interface Call<Args extends readonly unknown[], Value> {
  readonly input: z.ZodType<Args>;
  readonly permission: Permission<Args>;
  readonly run: (context: CallContext, ...args: Args) => Value | Promise<Value>;
}

/** The compiler holds each schema and each handler against the call of that name in api.ts. */
export type Calls = {
  readonly [Name in keyof BackendApi]: Call<Parameters<BackendApi[Name]>, Awaited<ReturnType<BackendApi[Name]>>>;
};

/** A handler that leaves the call to the driver of the cluster in its first argument. */
export const byDriver =
  <Args extends readonly unknown[], Value>(
    method: (driver: ClusterDriver) => Method<Args, Value>,
  ): Method<Args, Value> =>
  (context, clusterId, ...args) =>
    method(driverOf(context.fleet.cluster(clusterId)))(context, clusterId, ...args);

/** The same for a method of an optional feature. Without the feature, the call rejects with the reason and the native command. */
export const byFeature =
  <Id extends keyof Features, Args extends readonly unknown[], Value>(
    id: Id,
    method: (feature: Features[Id]) => Method<Args, Value>,
    procedure: ProcedureId = id,
  ): Method<Args, Value> =>
  (context, clusterId, ...args) => {
    const cluster = context.fleet.cluster(clusterId);
    return method(requireFeature(driverOf(cluster), id, () => cluster.name, procedure))(context, clusterId, ...args);
  };

/**
 * A method that runs only on a cluster that can carry a change (agent/core/health/change-gate.ts). `leaving` picks the nodes that it removes
 * from its first argument.
 */
export const gated =
  <Args extends readonly unknown[], Value>(
    stage: ChangeStage,
    method: Method<Args, Value | Promise<Value>>,
    leaving?: (first: NoInfer<Args>[0]) => readonly number[],
  ): Method<Args, Promise<Value>> =>
  async (context, clusterId, ...args) => {
    const { fleet, operations } = context;
    // The steps of this app pass through the states that the gate refuses. A second start is refused with the name of that operation.
    const isAtWork = operations.whyRunning(clusterId) !== null && !fleet.cluster(clusterId).facts.operation?.expects;
    const refusal = stage === 'keep' || isAtWork ? null : await operations.lock.findRefusal(clusterId);
    if (refusal !== null) throw new Error(refusal);
    if (stage === 'keep' || !isAtWork) await checkGate(fleet, clusterId, stage, leaving?.(args[0]));
    return method(context, clusterId, ...args);
  };

/** The plan of a change that needs every node. Its own refusal would ask for the offline nodes, also while quorum is forced. */
export const needingAllNodes =
  <Args extends readonly unknown[], Value>(method: Method<Args, Value>): Method<Args, Value> =>
  (context, clusterId, ...args) => {
    const { contest } = context.fleet.cluster(clusterId).facts;
    if (contest?.kind === 'forced-quorum')
      throw new Error(`This change needs all nodes, and quorum is forced. ${adviseOnReturn(contest)}`);
    return method(context, clusterId, ...args);
  };

/** A handler that answers with the operation that `start` has started. */
export const starts =
  <Args extends readonly unknown[]>(start: (context: CallContext, ...args: Args) => string | Promise<string>) =>
  async (context: CallContext, ...args: Args): Promise<{ operation: string }> => ({
    operation: await start(context, ...args),
  });
