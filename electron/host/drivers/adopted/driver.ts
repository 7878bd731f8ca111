/** Each procedure on an adopted cluster, as an operation with live steps where it takes time. */
import { author } from '../../author.ts';
import { followTrial } from '../agent/cluster-operations.ts';
import type { ProcedureContext } from '../agent/cluster-operations.ts';
import type { ApplyOrder, ConfPlan, JoinPreflight, OpenedConf, RemovalPlan } from '../../api.ts';
import { joinAdopted, preflightAdopted } from './add-node.ts';
import { applyAdopted, confirmAdopted, openAdopted, planAdoptedConf, revertAdopted } from './apply.ts';
import { bringBack as bringNodeBack } from './proxmox/bring-back.ts';
import { survey } from './survey.ts';
import type { AdoptedHistory } from './history.ts';
import { expectVotesAdopted, planRemovalAdopted, removeAdopted } from './remove-node.ts';
import { words } from '../../../words/index.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';

export interface AdoptedWorkshop extends ProcedureContext {
  readonly history: AdoptedHistory;
}

export const open = ({ fleet }: AdoptedWorkshop, clusterId: string): Promise<OpenedConf> =>
  openAdopted(fleet, clusterId);

export async function plan(
  { fleet, history }: AdoptedWorkshop,
  clusterId: string,
  wanted: { readonly text: string; readonly baseDigest: string },
): Promise<ConfPlan> {
  const { plan, fencing } = await planAdoptedConf(fleet, history, clusterId, wanted);
  if (fencing === null) return { ...plan, ha: null };
  const { sentence, advice, canDisarm } = fencing;
  return { ...plan, ha: { sentence, advice, canDisarm } };
}

export function apply({ fleet, history, operations }: AdoptedWorkshop, clusterId: string, order: ApplyOrder): string {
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

export const confirm = ({ fleet, history }: AdoptedWorkshop, clusterId: string): Promise<string> =>
  confirmAdopted(fleet, history, clusterId, author());

export const revert = ({ fleet, history }: AdoptedWorkshop, clusterId: string): Promise<string> =>
  revertAdopted(fleet, history, clusterId, author());

export function bringBack({ fleet, operations }: AdoptedWorkshop, clusterId: string, nodeId: number): string {
  const name = fleet.cluster(clusterId).members.find((one) => one.nodeId === nodeId)?.name ?? words.node(nodeId);
  return operations.start(
    {
      kind: 'restart-engine',
      title: words.bringBack(name),
      result: words.inRingAgain(name),
      cancellable: false,
      locks: [clusterId],
      clusterId,
    },
    ({ step, signal }) => bringNodeBack(fleet, clusterId, nodeId, { onStep: step, signal, author: author() }),
  );
}

export async function expectVotes(
  { fleet }: AdoptedWorkshop,
  clusterId: string,
  hostId: string,
  votes: number,
): Promise<void> {
  const ground = await survey(fleet, clusterId);
  const node = ground.nodes.find(({ link }) => link.id === hostId);
  if (node === undefined) throw new Error(words.nodeUnreachable);
  await expectVotesAdopted(ground, node.nodeId, votes);
}

export { maintain } from './standby.ts';

export const preflightJoin = async (
  { fleet }: AdoptedWorkshop,
  clusterId: string,
  hostIds: readonly string[],
): Promise<JoinPreflight> => preflightAdopted(fleet, clusterId, theOnlyHost(fleet, clusterId, hostIds));

function theOnlyHost(fleet: Fleet, clusterId: string, hostIds: readonly string[]): RemoteHost {
  const [hostId] = hostIds;
  if (hostId === undefined || hostIds.length > 1) throw new Error(words.joinOneByOne(fleet.cluster(clusterId).name));
  return fleet.host(hostId);
}

export function join(workshop: AdoptedWorkshop, clusterId: string, hostIds: readonly string[]): string {
  const { fleet, operations } = workshop;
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
      again: () => join(workshop, clusterId, hostIds),
    },
    ({ step, signal }) => joinAdopted(fleet, clusterId, link, { onStep: step, signal, author: author() }),
  );
}

export const planRemoval = (
  { fleet }: AdoptedWorkshop,
  clusterId: string,
  nodeIds: readonly number[],
): Promise<RemovalPlan | null> => planRemovalAdopted(fleet, clusterId, nodeIds);

export function removeNode(
  { fleet, operations }: AdoptedWorkshop,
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
