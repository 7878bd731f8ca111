/** Reads an answer of crm_simulate as the forecast does, for tests that have no cluster around it. */
import { toEffect, type Effect, type NodeLoss } from '../../../agent/core/health/forecast/effects.ts';
import { predictResources } from '../../../agent/core/health/forecast/pacemaker.ts';
import { listWorkloads } from '../../../agent/core/health/pacemaker/workloads.ts';
import { readFailureSimulation } from '../../../agent/core/pacemaker/simulate-failure.ts';

export const shutdownOfNode = (name: string, nodeId: number): NodeLoss => ({
  lost: [{ name, nodeId }],
  isQuorate: true,
  isShutdown: true,
});

/** Every node has all that a resource needs, and can be fenced. */
export function readEffects(printed: string, { isQuorate, isShutdown, lost }: NodeLoss): Effect[] | null {
  const simulation = readFailureSimulation(printed);
  if (simulation === null) return null;
  const { status, transition } = simulation;
  const failed = status.nodes.flatMap(({ name, nodeId }) => (lost.some((node) => node.nodeId === nodeId) ? name : []));
  const { resources } = predictResources(
    {
      status,
      transition,
      workloads: listWorkloads(status),
      failed,
      reset: [],
      isQuorate,
      isShutdown: isShutdown === true,
    },
    {
      constraints: undefined,
      quorumPolicy: 'stop',
      shutdownLock: null,
      inTransientMaintenance: [],
      checkFencing: () => null,
      checkTarget: () => null,
      isStartTested: () => true,
    },
  );
  return resources.map(toEffect);
}
