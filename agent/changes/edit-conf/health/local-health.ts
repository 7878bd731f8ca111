/** A node's answer to the question for its health. */
import * as z from 'zod/mini';
import type { EngineStatus } from '../../../core/engine/engine.ts';
import { findRejections, mayBeRejected } from '../../../core/health/baseline/rejections.ts';
import { clusterSnapshot, nodeSnapshot, readMembership } from '../../../core/health/baseline/snapshot.ts';
import { isResourceUp, listWorkloads, readHaState } from '../../../core/health/baseline/workloads.ts';
import type { Trial } from '../../../core/rollout/record.ts';
import { FOLDER } from '../../../core/tree/file-calls.ts';
import type { ConfPartPorts, HaAnswer } from '../conf-ports.ts';
import type { Topic } from '../tree-questions.ts';

/** `expected`: the corosync.conf that the node should run. */
const question = z.object({ expected: z.string() });
const answer = z.object({
  node: nodeSnapshot,
  ha: clusterSnapshot.shape.ha,
  resources: clusterSnapshot.shape.workloads,
});
export type HealthAnswer = z.infer<typeof answer>;

export const HEALTH: Topic<z.infer<typeof question>, HealthAnswer> = {
  folder: `${FOLDER}/health-questions`,
  question,
  answer,
};

export const NO_HA: HaAnswer = { ha: null, resources: null };

export async function readLocalHealth(
  ports: ConfPartPorts,
  trial: Trial | null,
  expected: string,
): Promise<HealthAnswer> {
  const { engine, self, stack, tree } = ports;
  const [unread, rejections, services, ha, fileSystem] = await Promise.all([
    engine.status().state.kind === 'operational' ? engine.readBack(expected) : [],
    trial?.change.after === expected ? readRejections(ports, trial) : [],
    stack?.list() ?? [],
    stack?.readHa() ?? NO_HA,
    tree.status(),
  ]);
  const node = {
    ...readMembership(engine.status()),
    name: self.name,
    services: services.map(({ enabled, name, running }) => ({ name, running, enabled })),
    writable: fileSystem?.writability.kind === 'writable',
    // The question has come with it.
    tokenSeen: true,
    rejected: [...unread, ...rejections],
  };
  return { node, ...ha };
}

async function readRejections({ engine, stack }: ConfPartPorts, { change, stagedWallMs }: Trial): Promise<string[]> {
  const { after, before } = change;
  if (stack === undefined || stagedWallMs === undefined) return [];
  if (engine.kind() !== 'corosync' || !mayBeRejected(before, after)) return [];
  return findRejections(await stack.readLog(stagedWallMs), before, after);
}

/** The state of HA as this node's Pacemaker reports it. */
export async function readHa(status: Pick<EngineStatus, 'engine'>): Promise<HaAnswer> {
  if (status.engine !== 'corosync') return NO_HA;
  // It brings an XML parser, which an idle pmxcfs does not need in its memory.
  const { haFacts } = await import('../../dependents/ask.ts');
  const seen = (await haFacts(status))?.seen ?? null;
  if (seen === null) return NO_HA;
  return { ha: readHaState(seen), resources: listWorkloads([], seen.resources.filter(isResourceUp)) };
}
