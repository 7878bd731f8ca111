/** The procedures on an adopted cluster, as operations with live steps where they take time. */
import type { ApplyConfRequest, ClusterMember, ConfPlan } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { noSuchNode, type ClusterDriver, type Features, type Starts, type DriverContext } from '../driver.ts';
import { CONF_ON_TRIAL, followTrial } from '../follow-trial.ts';
import { applyAdopted, planAdoptedConf } from './apply.ts';
import type { PreparedJoin } from './new-node.ts';
import { stepOf, whyNotWhileArmed } from './self-fencing.ts';
import { surveyCluster, whyNotChanged, type Survey } from './survey.ts';
import { until, type Watch } from './wait.ts';

export async function planConf(
  { fleet, history }: DriverContext,
  clusterId: string,
  text: string,
  baseDigest: string,
): Promise<ConfPlan> {
  const { survey, plan, fencing } = await planAdoptedConf(fleet, history, clusterId, { text, baseDigest });
  if (fencing === null) return { ...plan, ha: null };
  const { sentence, advice, canDisarm } = fencing;
  const armed = survey.manager === 'proxmox' ? whyNotWhileArmed(survey, stepOf(survey, plan)) : null;
  return { ...plan, ha: { sentence, advice, canDisarm, ...(armed !== null && { refusalWhileArmed: armed }) } };
}

export function applyConf(context: DriverContext, clusterId: string, request: ApplyConfRequest): string {
  const { fleet, history, operations } = context;
  const { name } = fleet.cluster(clusterId);
  return operations.start(
    {
      kind: 'apply-conf',
      title: `Apply corosync.conf to ${name}`,
      result: CONF_ON_TRIAL,
      cancellable: true,
      locks: [clusterId],
      clusterId,
    },
    async ({ id, step, signal }) => {
      const [earlier] = history.of(name);
      const watch = { onStep: step, signal };
      await applyAdopted(fleet, history, clusterId, { ...request, author: author() }, watch);
      void followTrial(context, clusterId, id, () => Promise.resolve(history.of(name)), earlier?.id ?? null);
    },
  );
}

function theOnlyHost(fleet: Fleet, clusterId: string, hostIds: readonly string[]): RemoteHost {
  const [hostId] = hostIds;
  if (hostId === undefined || hostIds.length > 1)
    throw new Error(`${fleet.cluster(clusterId).name} does not have our agent. Join hosts to it one by one.`);
  return fleet.host(hostId);
}

/** Finds obstacles, and describes the node as it would be. Changes nothing. */
type Prepare = (fleet: Fleet, clusterId: string, link: RemoteHost) => Promise<PreparedJoin>;

export const joinThrough = (prepare: Prepare): Features['join'] => ({
  takesOneHost: true,
  preflightJoin: async ({ fleet }, clusterId, hostIds) => {
    const { checks, nodeId, addresses } = await prepare(fleet, clusterId, theOnlyHost(fleet, clusterId, hostIds));
    return { checks, places: [{ nodeId, addresses }], apart: null };
  },
  join: (context, clusterId, hostIds) => join(context, clusterId, hostIds, prepare),
});

function join(context: DriverContext, clusterId: string, hostIds: readonly string[], prepare: Prepare): string {
  const { fleet, operations } = context;
  const { name } = fleet.cluster(clusterId);
  const link = theOnlyHost(fleet, clusterId, hostIds);
  return operations.start(
    {
      kind: 'join',
      title: `Join ${link.entry.name} to ${name}`,
      result: `${link.entry.name} has joined ${name}.`,
      cancellable: true,
      locks: [clusterId, link.id],
      clusterId,
      hostIds: [link.id],
      again: () => join(context, clusterId, hostIds, prepare),
    },
    async ({ step, signal }) => {
      const { checks, run } = await prepare(fleet, clusterId, link);
      const failed = checks.filter(({ state }) => state === 'fail');
      if (failed.length > 0) throw new Error(failed.map(({ title, detail }) => `${title}: ${detail}`).join(' '));
      await run({ onStep: step, signal, author: author() });
    },
  );
}

type Remove = (fleet: Fleet, survey: Survey, member: ClusterMember, watch: Watch) => Promise<void>;

export const removalThrough =
  (remove: Remove): Starts<'removeNodes'> =>
  ({ fleet, operations }, clusterId, nodeIds) => {
    const { name, members } = fleet.cluster(clusterId);
    const [nodeId] = nodeIds;
    if (nodeId === undefined || nodeIds.length > 1)
      throw new Error(`${name} does not have our agent. Remove its nodes one by one.`);
    const member = members.find((one) => one.nodeId === nodeId);
    const node = member?.name ?? `node ${nodeId}`;
    const hostId = member?.hostId ?? null;
    return operations.start(
      {
        kind: 'remove-node',
        title: `Remove ${node} from ${name}`,
        result: `${node} was removed from ${name}.`,
        cancellable: true,
        locks: [clusterId],
        clusterId,
        ...(hostId === null ? {} : { hostIds: [hostId] }),
      },
      async ({ step, signal }) => {
        const survey = await surveyCluster(fleet, clusterId);
        const leaving = survey.view.members.find((one) => one.nodeId === nodeId);
        if (leaving === undefined) throw new Error(noSuchNode(survey.view.name, nodeId));
        const why = whyNotChanged(survey);
        if (why !== null) throw new Error(why);
        await remove(fleet, survey, leaving, { onStep: step, signal, author: author() });
      },
    );
  };

/**
 * Sets votequorum's `expected`, on one node and with it in its part of the cluster. `command` takes the votes as its
 * last argument.
 */
export const expectVotesThrough =
  (command: string): ClusterDriver['expectVotes'] =>
  async ({ fleet }, clusterId, hostId, votes) => {
    const node = (await surveyCluster(fleet, clusterId)).nodes.find(({ link }) => link.id === hostId);
    if (node === undefined) throw new Error('This node is unreachable.');
    await node.host.shell(`limited 10 ${command} ${votes} 2>&1`, 20_000);
    await until(5_000, async () => {
      const expected = (await node.link.inspect())?.quorum?.votes?.expected;
      if (expected === undefined) return `${node.name} does not answer`;
      return expected === votes
        ? null
        : `Corosync on ${node.name} expects ${expected} ${expected === 1 ? 'vote' : 'votes'}.`;
    });
  };
