/** High availability (HA) of a cluster with our agent, which drives Pacemaker. */
import { until } from '../../../../agent/os/wait.ts';
import type { AgentClient } from '../../agent/client.ts';
import { sanitized } from '../../agent/received.ts';
import type { HaPlan, HaView } from '../../api.ts';
import { author } from '../../author.ts';
import type { Answers, ClusterDriver, Starts, DriverContext } from '../driver.ts';
import { cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

/** The window has fields in place of the flags of the command line. */
export const forTheWindow = (checks: HaPlan['checks']): HaPlan['checks'] =>
  checks.map((check) => ({ ...check, detail: check.detailInApp ?? check.detail }));

export async function haState({ fleet }: DriverContext, clusterId: string): Promise<HaView> {
  const state = sanitized(await memberOf(fleet, clusterId).haState());
  return { ...state, checks: forTheWindow(state.checks), by: 'pacemaker', canChange: true };
}

export const planHa: Answers<'planHa'> = async ({ fleet }, clusterId, request) => {
  const plan = sanitized(await memberOf(fleet, clusterId).planHa(request));
  return { ...plan, checks: forTheWindow(plan.checks) };
};

export const fenceParameters: Answers<'fenceParameters'> = async ({ fleet }, clusterId, agent) =>
  sanitized(await memberOf(fleet, clusterId).fenceParameters(agent));

export const addToHa: Starts<'addToHa'> = (context, clusterId, request) => {
  const about =
    request.names.length === 0
      ? { title: 'Set up fencing', result: 'The cluster can fence each of its nodes.' }
      : {
          title: `Add ${request.names.join(', ')} to HA`,
          result: 'HA restarts a managed resource if the resource or its node fails.',
        };
  return start(context, clusterId, about, (agent, id) => agent.addToHa(id, { order: request, author: author() }));
};

export const removeFromHa: Starts<'removeFromHa'> = (context, clusterId, names) => {
  const about = {
    title: `Remove ${names.join(', ')} from HA`,
    result: 'The resource keeps running, but HA will not restart it if the resource or its node fails.',
  };
  return start(context, clusterId, about, (agent, id) => agent.removeFromHa(id, { names, author: author() }));
};

export const clearHaError: Answers<'clearHaError'> = async ({ fleet }, clusterId, name) =>
  sanitized(await memberOf(fleet, clusterId).clearHaError({ name, author: author() }));

function start(
  { fleet, operations }: DriverContext,
  clusterId: string,
  { result, title }: { readonly title: string; readonly result: string },
  work: (agent: AgentClient, operation: string) => Promise<void>,
): string {
  const member = memberOf(fleet, clusterId);
  const about = { kind: 'keep-running', title, result, cancellable: true, locks: [clusterId], clusterId } as const;
  return operations.start(about, (running) => cancellable(running, [member], () => work(member, running.id)));
}

/** The next report of the agents comes within this time, in milliseconds. */
const REPORTED_MS = 5000;

export const standby: ClusterDriver['standby'] = async ({ fleet }, clusterId, { name: node }, begins) => {
  const agent = fleet.reachableMembers(clusterId)[0]?.client ?? null;
  // Where no member answers, the cluster is off already.
  if (agent === null) return;
  const { nodes, resources } = await agent.haState();
  const present = nodes.find(({ name }) => name === node)?.state;
  // Somebody may have put the node into standby already.
  const isNeeded = begins ? present === 'online' && resources.length !== 0 : present === 'standby';
  const request = { node, isStandby: begins, author: author() };
  if (isNeeded) await agent.standbyHa(request);
  const isStored = (): boolean =>
    fleet.cluster(clusterId).members.some(({ name, standby: stored }) => name === node && stored !== undefined);
  const { writability } = fleet.cluster(clusterId);
  // This app keeps a standby that the cluster cannot store. One that the cluster has must end there.
  if (writability !== 'writable' && (begins || !isStored())) return;
  await agent.markStandby(request);
  await until(() => isStored() === begins, REPORTED_MS);
};
