/** The procedures on an adopted cluster, as operations with live steps where they take time. */
import { words } from '../../../words/index.ts';
import type { ApplyOrder, ConfPlan } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { DriverContext } from '../driver.ts';
import { followTrial } from '../follow-trial.ts';
import { joinAdopted } from './add-node.ts';
import { applyAdopted, planAdoptedConf } from './apply.ts';
import { expectVotesAdopted, removeAdopted } from './remove-node.ts';
import { survey } from './survey.ts';

export async function planConf(
  { fleet, history }: DriverContext,
  clusterId: string,
  text: string,
  baseDigest: string,
): Promise<ConfPlan> {
  const { plan, fencing } = await planAdoptedConf(fleet, history, clusterId, { text, baseDigest });
  if (fencing === null) return { ...plan, ha: null };
  const { sentence, advice, canDisarm } = fencing;
  return { ...plan, ha: { sentence, advice, canDisarm } };
}

export function applyConf({ fleet, history, operations }: DriverContext, clusterId: string, order: ApplyOrder): string {
  const { name } = fleet.cluster(clusterId);
  return operations.start(
    {
      kind: 'apply-conf',
      title: words.applyConf(name),
      result: words.onTrial,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async ({ id, step, signal }) => {
      const [earlier] = history.of(name);
      const watch = { onStep: step, signal };
      await applyAdopted(fleet, history, clusterId, { ...order, author: author() }, watch);
      void followTrial(operations, id, () => Promise.resolve(history.of(name)), earlier?.id ?? null);
    },
  );
}

export async function expectVotes(
  { fleet }: DriverContext,
  clusterId: string,
  hostId: string,
  votes: number,
): Promise<void> {
  const ground = await survey(fleet, clusterId);
  const node = ground.nodes.find(({ link }) => link.id === hostId);
  if (node === undefined) throw new Error(words.nodeUnreachable);
  await expectVotesAdopted(ground, node.nodeId, votes);
}

export function theOnlyHost(fleet: Fleet, clusterId: string, hostIds: readonly string[]): RemoteHost {
  const [hostId] = hostIds;
  if (hostId === undefined || hostIds.length > 1) throw new Error(words.joinOneByOne(fleet.cluster(clusterId).name));
  return fleet.host(hostId);
}

export function join(context: DriverContext, clusterId: string, hostIds: readonly string[]): string {
  const { fleet, operations } = context;
  const { name } = fleet.cluster(clusterId);
  const link = theOnlyHost(fleet, clusterId, hostIds);
  return operations.start(
    {
      kind: 'join',
      title: words.join(link.entry.name, name),
      result: words.joined(link.entry.name, name),
      cancellable: true,
      locks: [clusterId, link.id],
      clusterId,
      hostIds: [link.id],
      again: () => join(context, clusterId, hostIds),
    },
    ({ step, signal }) => joinAdopted(fleet, clusterId, link, { onStep: step, signal, author: author() }),
  );
}

export function removeNodes(
  { fleet, operations }: DriverContext,
  clusterId: string,
  nodeIds: readonly number[],
): string {
  const { name, members } = fleet.cluster(clusterId);
  const [nodeId] = nodeIds;
  if (nodeId === undefined || nodeIds.length > 1) throw new Error(words.removeOneByOne(name));
  const member = members.find((one) => one.nodeId === nodeId);
  const node = member?.name ?? words.node(nodeId);
  const hostId = member?.hostId ?? null;
  return operations.start(
    {
      kind: 'remove-node',
      title: words.removeNode(node, name),
      result: words.nodeRemoved(node, name),
      cancellable: true,
      locks: [clusterId],
      clusterId,
      ...(hostId === null ? {} : { hostIds: [hostId] }),
    },
    ({ step, signal }) => removeAdopted(fleet, clusterId, nodeId, { onStep: step, signal, author: author() }),
  );
}
