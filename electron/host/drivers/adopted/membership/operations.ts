/** Turns the planners of one kind of cluster into driver methods. Each method plans again when it starts, and then runs that plan. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { hasOrHave } from '../../../../../agent/core/counted.ts';
import type { JoinPreflight, OperationKind, PlanAnswers, ProcedurePlan } from '../../../api.ts';
import type { JoinAddresses, RemovalPlan, QDevicePlan, QDeviceServer } from '../../../api.ts';
import { author } from '../../../author.ts';
import { runReading } from '../../../command-scope.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import type { DriverContext, Features, JoinNodeIds, Method } from '../../driver.ts';
import { describeAddition } from '../../qdevice-request.ts';
import { NO_ANSWERS, type PreparedProcedure } from './procedure.ts';
import { checkCopiedHa, checkListedHosts } from './strays.ts';

// A planner changes nothing. It rejects when it cannot make a plan at all, and otherwise reports obstacles as failed checks.

interface PreparedJoin extends PreparedProcedure, Pick<JoinPreflight, 'apart' | 'places'> {}
export type PlanJoin = (
  fleet: Fleet,
  clusterId: string,
  hosts: readonly RemoteHost[],
  addresses?: JoinAddresses,
  nodeIds?: JoinNodeIds,
) => Promise<PreparedJoin>;

export interface PreparedRemoval extends PreparedProcedure {
  readonly removal: Omit<RemovalPlan, 'procedure'>;
}
export type PlanRemoval = (fleet: Fleet, clusterId: string, nodeIds: readonly number[]) => Promise<PreparedRemoval>;

export interface PlannedServer {
  readonly address: string;
  /** The plan can go on only with the output of the server. */
  readonly needsAnswer: boolean;
}

export interface QDevicePlanners {
  add(fleet: Fleet, clusterId: string, server: QDeviceServer): Promise<PreparedProcedure & PlannedServer>;
  remove(fleet: Fleet, clusterId: string): Promise<PreparedProcedure>;
}

interface Operation {
  readonly kind: OperationKind;
  readonly title: string;
  readonly result: string;
  /** Missing where there is no cluster yet. */
  readonly clusterId?: string;
  readonly hostIds: readonly string[];
  readonly canRetry?: false;
  /** In place of the cluster and the hosts. */
  readonly locks?: readonly string[];
}

export function startProcedure(
  context: DriverContext,
  operation: Operation,
  prepare: () => Promise<PreparedProcedure>,
  answers: PlanAnswers = NO_ANSWERS,
): string {
  const { canRetry: isRepeatable = true, ...described } = operation;
  const { clusterId, hostIds } = operation;
  const { fleet, operations } = context;
  // A retry would keep the passwords in memory for as long as the operation is listed.
  const canRetry = isRepeatable && Object.keys(answers.passwords).length === 0;
  return operations.start(
    {
      ...described,
      cancellable: true,
      locks: operation.locks ?? (clusterId === undefined ? hostIds : [clusterId, ...hostIds]),
      ...(canRetry && { again: () => startProcedure(context, operation, prepare, answers) }),
    },
    async ({ addToResult, signal, step }) => {
      const members = clusterId === undefined ? [] : fleet.adoptedMembers(clusterId);
      const hosts = new Set([...members, ...hostIds.map((id) => fleet.host(id))]);
      const { run } = await runReading(prepare);
      try {
        await run({ onStep: step, signal, author: author(), onOutcome: addToResult }, answers);
      } finally {
        await Promise.allSettled([...hosts].map((host) => host.inspect()));
      }
    },
  );
}

export function joinWith(planJoin: PlanJoin): Features['join'] {
  const prepare = (
    fleet: Fleet,
    clusterId: string,
    hostIds: readonly string[],
    addresses?: JoinAddresses,
    nodeIds?: JoinNodeIds,
  ): Promise<PreparedJoin> =>
    planJoin(
      fleet,
      clusterId,
      [...new Set(hostIds)].map((id) => fleet.host(id)),
      addresses,
      nodeIds,
    );
  return {
    async preflightJoin({ fleet }, clusterId, hostIds, addresses) {
      const { apart, places, plan } = await prepare(fleet, clusterId, hostIds, addresses);
      const checks = [...checkListedHosts(fleet, clusterId, hostIds), ...plan.checks];
      return { checks, places, apart, procedure: { ...plan, checks } };
    },
    join(context, clusterId, hostIds, answers, addresses, nodeIds) {
      const { fleet } = context;
      const { name } = fleet.cluster(clusterId);
      const names = hostIds.map((id) => fleet.host(id).entry.name);
      const title = `Join ${listed(names)} to ${name}`;
      const result = `${listed(names)} ${hasOrHave(names)} joined ${name}.`;
      const [refusal] = checkListedHosts(fleet, clusterId, hostIds);
      if (refusal !== undefined) throw new Error(refusal.detail);
      const operation = { kind: 'join', title, result, clusterId, hostIds } as const;
      return startProcedure(context, operation, () => prepare(fleet, clusterId, hostIds, addresses, nodeIds), answers);
    },
  };
}

interface RemovalMethods {
  readonly planRemoval: Method<[nodeIds: readonly number[]], Promise<RemovalPlan>>;
  readonly removeNodes: Method<[nodeIds: readonly number[], isOff: boolean, answers?: PlanAnswers], string>;
}

export const removeWith = (planRemoval: PlanRemoval): RemovalMethods => ({
  async planRemoval({ fleet }, clusterId, nodeIds) {
    const { plan, removal } = await planRemoval(fleet, clusterId, nodeIds);
    return {
      ...removal,
      procedure: { ...plan, checks: [...plan.checks, ...checkCopiedHa(fleet, clusterId, nodeIds)] },
    };
  },
  removeNodes(context, clusterId, nodeIds, isOff, answers) {
    const { fleet } = context;
    const { members, name } = fleet.cluster(clusterId);
    const leaving = nodeIds.map((id) => members.find(({ nodeId }) => nodeId === id));
    const names = leaving.map((member, index) => member?.name ?? `node ${nodeIds[index] ?? 0}`);
    const title = `Remove ${listed(names)} from ${name}`;
    const result = `${listed(names)} ${names.length === 1 ? 'was' : 'were'} removed from ${name}.`;
    const hostIds = leaving.flatMap((member) => member?.hostId ?? []);
    const prepare = async (): Promise<PreparedRemoval> => {
      const prepared = await planRemoval(fleet, clusterId, nodeIds);
      if (prepared.removal.regainsQuorum === true && !isOff)
        throw new Error(
          `${name} has no quorum. Confirm that there is no possibility of ${listed(names)} still running; otherwise, the removal can cause split brain.`,
        );
      return prepared;
    };
    return startProcedure(context, { kind: 'remove-node', title, result, clusterId, hostIds }, prepare, answers);
  },
});

interface QDeviceMethods {
  readonly planQDevice: Method<[server: QDeviceServer], Promise<QDevicePlan>>;
  readonly addQDevice: Method<[server: QDeviceServer, answers?: PlanAnswers], string>;
  readonly planQDeviceRemoval: Method<[], Promise<ProcedurePlan>>;
  readonly removeQDevice: Method<[answers?: PlanAnswers], string>;
}

export const changeQDeviceWith = (planners: QDevicePlanners): QDeviceMethods => ({
  async planQDevice({ fleet }, clusterId, server) {
    const { address, needsAnswer, plan } = await planners.add(fleet, clusterId, server);
    return {
      host: address,
      needsAnswer,
      clusterName: fleet.cluster(clusterId).name,
      engine: 'corosync',
      changes: true,
      sentences: [],
      steps: plan.steps,
      procedure: plan,
    };
  },
  addQDevice(context, clusterId, server, answers) {
    const { fleet } = context;
    const operation = describeAddition(fleet, clusterId, server);
    return startProcedure(context, operation, () => planners.add(fleet, clusterId, server), answers);
  },
  planQDeviceRemoval: async ({ fleet }, clusterId) => (await planners.remove(fleet, clusterId)).plan,
  removeQDevice(context, clusterId, answers) {
    const { fleet } = context;
    const { name } = fleet.cluster(clusterId);
    const title = `Remove the QDevice from ${name}`;
    const result = `The QDevice was removed from ${name}.`;
    const operation = { kind: 'remove-qdevice', title, result, clusterId, hostIds: [] } as const;
    return startProcedure(context, operation, () => planners.remove(fleet, clusterId), answers);
  },
});
