/** The procedures on an adopted cluster, as operations with live steps where they take time. */
import { quorumRisk } from '../../../../agent/core/conf/watchdogs/quorum-risk.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { withLinkVerdict } from '../../../../agent/core/probe/changed-paths.ts';
import type { ApplyConfRequest, ConfPlan, PlannedCommands } from '../../api.ts';
import { author } from '../../author.ts';
import type { ClusterDriver, DriverContext } from '../driver.ts';
import { CONF_ON_TRIAL, putOnTrial } from '../follow-trial.ts';
import { testLinks } from '../test-links.ts';
import { applyAdopted, planAdoptedConf, prepareApply } from './apply.ts';
import { stepOf, whyNotWhileArmed } from './self-fencing.ts';
import { surveyCluster } from './survey.ts';
import { planTimers } from './trial/dependent-timers.ts';
import { rehearseTrial } from './trial/rehearsal.ts';
import { describeRehearsal } from './trial/trial-commands.ts';
import { until } from './wait.ts';

export async function planConf(
  { fleet, history }: DriverContext,
  clusterId: string,
  text: string,
  baseDigest: string,
): Promise<ConfPlan> {
  const { survey, plan, fencing } = await planAdoptedConf(fleet, history, clusterId, { text, baseDigest });
  const timers = planTimers(survey, plan.text);
  const links = await testLinks(fleet, clusterId, survey.running, plan.text);
  const planned = { ...withLinkVerdict(plan, links), ...(timers !== undefined && { timers }) };
  if (fencing === null) return { ...planned, ha: null };
  const { disarm: _, ...ha } = fencing;
  const step = stepOf(survey, plan);
  const armed = survey.manager === 'proxmox' ? whyNotWhileArmed(survey, step) : null;
  // A disarmed HA recovers no failed node, so a change that cannot cut the ring is safer without that.
  const needsDisarm = ha.canDisarm && quorumRisk(survey.status, step) !== null;
  return { ...planned, ha: { ...ha, needsDisarm, ...(armed !== null && { refusalWhileArmed: armed }) } };
}

export async function planApplyCommands(
  { fleet, history }: DriverContext,
  clusterId: string,
  request: ApplyConfRequest,
): Promise<PlannedCommands> {
  const { survey, trialRequest } = await prepareApply(fleet, history, clusterId, { ...request, author: author() });
  return describeRehearsal(survey.view.name, trialRequest.plan.version, await rehearseTrial(survey, trialRequest));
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
      const apply = () =>
        applyAdopted(fleet, history, clusterId, { ...request, author: author() }, { onStep: step, signal });
      await putOnTrial(context, id, history.of(name), apply);
    },
  );
}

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
      const expected = valueOf((await node.link.inspect())?.observation.engine)?.quorum.expectedVotes;
      if (expected === undefined) return `${node.name} is not responding`;
      return expected === votes
        ? null
        : `Corosync on ${node.name} expects ${expected} ${expected === 1 ? 'vote' : 'votes'}.`;
    });
  };
