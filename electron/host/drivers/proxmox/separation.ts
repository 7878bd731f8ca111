/** Plans "Separate a Node Without Reinstalling" of pvecm(1): one script on the node, and then "pvecm delnode" on another. */
import { quorumInEffect } from '../../../../agent/core/conf/quorum-options.ts';
import { configVersionOf, model, parse, removeNode } from '../../../../agent/core/conf/index.ts';
import { proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { hostnameOf } from '../../../../agent/core/health/observation/observation.ts';
import { listMemberIds } from '../../../../agent/core/health/observation/host-state.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import type { ProcedurePlan } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { LOCAL_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { diskTextOf } from '../../read-host/host-reading.ts';
import { noSuchNode, type Features } from '../driver.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import { startProcedure } from '../adopted/membership/operations.ts';
import {
  commandStep,
  prepareProcedure,
  type HostStep,
  type PreparedProcedure,
} from '../adopted/membership/procedure.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { absentOf, surveyCluster, whyNotChanged, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { firstMissing, notSeen, until } from '../adopted/wait.ts';
import { checkOnline, describeLostComments, failIf, refuse } from './checks.ts';
import { planDisarm } from './disarm.ts';
import { withoutDomain } from './former-nodes.ts';
import { deleteNode, deleteNodeCommand } from './pvecm-steps.ts';
import { planQDeviceRenewal } from './qdevice-renewal.ts';
import * as rules from './separation-rules.ts';
import { runSeparationScript, SEPARATION_COMMANDS } from './separation-script.ts';

const ASK_MS = 30_000;
const SETTLE_MS = 90_000;

function separateStep({ facts, link, name }: SurveyedNode, { present }: Survey): HostStep {
  const isOutdated = (configVersionOf(diskTextOf(facts) ?? '') ?? 0) < (configVersionOf(present) ?? 0);
  return {
    id: 'separate',
    title: 'Back up the node and make it standalone, with automatic rollback on failure',
    where: name,
    command: SEPARATION_COMMANDS,
    commits: true,
    run: ({ log }) => runSeparationScript(link, log, { dropsHa: true, isOutdated }),
  };
}

/** `votes`: of the remaining nodes, when these are too few for quorum; otherwise null. */
function deletionSteps(
  leaving: SurveyedNode,
  listedName: string,
  staying: readonly [SurveyedNode, ...SurveyedNode[]],
  votes: number | null,
): HostStep[] {
  const [{ host }] = staying;
  const expect = commandStep(host, { id: 'expected', title: 'Regain quorum', command: `pvecm expected ${votes ?? 0}` });
  const command = deleteNodeCommand(listedName);
  const steps: HostStep[] = [
    {
      id: 'left',
      title: `Wait until ${leaving.name} has left the membership`,
      where: host.name,
      command: 'pvecm nodes',
      run: () =>
        until(SETTLE_MS, () =>
          firstMissing(staying, ({ name }, { observation }) =>
            observation.engine.state === 'known' && !listMemberIds(observation).includes(leaving.nodeId)
              ? null
              : `${name} still sees ${leaving.name}`,
          ),
        ),
    },
    ...(votes === null ? [] : [expect]),
    {
      id: 'delnode',
      title: `Delete ${leaving.name} from the cluster`,
      where: host.name,
      command,
      commits: true,
      run: ({ log }) => deleteNode(staying[0], staying, listedName, log),
    },
  ];
  const remedy = votes === null ? command : `${expect.command}; ${command}`;
  return steps.map((step) => ({
    ...step,
    ignoresCancel: true,
    run: (context) =>
      step.run(context).catch((error: unknown) => {
        const message = `${leaving.name} is standalone now, but the cluster may still list it: ${fullSentence(error)} Fix the cause, and run "${remedy}" on ${host.name}.`;
        throw new Error(message, { cause: error });
      }),
  }));
}

/** `informed`: the node that knows the cluster best. */
async function askNode(
  node: SurveyedNode,
  informed: SurveyedNode,
  others: readonly string[],
): Promise<Pick<ProcedurePlan, 'checks' | 'confirmations' | 'losses'> & { readonly accepted: readonly string[] }> {
  const ask = async ({ host }: SurveyedNode) =>
    rules.readSeparationAnswers(await host.shell(rules.SEPARATION_QUESTIONS, ASK_MS));
  const [own, { guests: clusterGuests, haResourcesCfg, replicationCfg }] = await Promise.all([
    ask(node),
    ask(informed),
  ]);
  const name = withoutDomain(hostnameOf(node.facts.observation));
  const facts = { ...own, others, name, clusterGuests, haResourcesCfg, replicationCfg };
  return {
    checks: rules.checkSeparation(facts),
    confirmations: rules.confirmSharedStorages(facts),
    losses: rules.describeSeparationLosses(facts),
    // The node takes its guests along, so the health check must not miss them.
    accepted: own.guests.flatMap(({ id, node: owner }) => (owner === name ? `guest:${id}` : [])),
  };
}

/** A node that was removed while it was off keeps its old id, which a later node may have got too. */
const findNode = ({ nodes, view }: Survey, nodeId: number): SurveyedNode | undefined => {
  const hostId = view.members.find((member) => member.nodeId === nodeId)?.hostId;
  return nodes.find((node) => node.nodeId === nodeId && (hostId === undefined || hostId === node.link.id));
};

async function planSeparation(fleet: Fleet, clusterId: string, nodeId: number): Promise<PreparedProcedure> {
  const survey = await surveyCluster(fleet, clusterId);
  const { present, status, view } = survey;
  const { nodelist, quorum } = model(parse(present));
  const entry = nodelist.find((node) => node.nodeId === nodeId);
  const leaving = findNode(survey, nodeId);
  if (leaving === undefined && entry === undefined) throw new Error(noSuchNode(view.name, nodeId));
  const listedName = (entry && proxmoxName(entry)) ?? `node ${nodeId}`;
  if (leaving === undefined) {
    const reason = `${listedName} is not connected to this app. Add it as a host. If the node has failed permanently, remove it instead of separating it.`;
    return refuse(failIf('host', 'Connection', reason));
  }
  const rest = nodelist.filter((node) => node !== entry);
  const others = rest.map((node) => proxmoxName(node) ?? `node ${node.nodeId}`);
  // Nothing is left to do in the cluster for its last node, or for one that it has removed already.
  if (entry === undefined || rest.length === 0) {
    const { checks, confirmations, losses } = await askNode(leaving, survey.nodes[0] ?? leaving, others);
    return prepareProcedure({ tool: 'pvecm', checks, confirmations, losses, steps: [separateStep(leaving, survey)] });
  }

  const isOnline = (id: number): boolean =>
    status.members.some((node) => node.nodeId === id && node.state === 'member');
  const staying = survey.nodes.filter((node) => node.nodeId !== nodeId && isOnline(node.nodeId));
  const [first, ...further] = staying;
  const votes = rest.reduce((sum, node) => sum + node.votes, 0);
  const after = removeNode(present, nodeId);
  const checks = [
    ...failIf('cluster', 'Cluster state', whyNotChanged(survey)),
    ...checkOnline(
      absentOf(survey).flatMap((node) => (node.nodeId === nodeId ? [] : node.name)),
      `A node that does not receive the new corosync.conf cannot rejoin, so it must be online or removed first. ${SEE_HEALTH}`,
    ),
    ...failIf(
      'hosts',
      'Hosts',
      first === undefined ? 'No remaining node is connected to this app. Add one as a host first.' : null,
    ),
    ...failIf('conf', 'corosync.conf', after.ok ? null : after.error),
    ...failIf(
      'votes',
      'Votes',
      votes > 0 ? null : 'The remaining nodes have no votes. Assign votes to them under Configuration first.',
    ),
    ...failIf(
      'expected-votes',
      'Expected votes',
      quorum.expectedVotes === null
        ? null
        : `pvecm keeps "expected_votes: ${quorum.expectedVotes}" in corosync.conf, so the cluster would still expect the vote of ${leaving.name}. Remove that line under Configuration first.`,
    ),
  ];
  if (checks.length > 0 || first === undefined || !after.ok) return refuse(checks);

  const isMember = isOnline(nodeId);
  // The QDevice is gone by the time an online node leaves. An offline node is not missed.
  const losesQuorum = isMember && !quorumInEffect(model(parse(present))).twoNode && votes <= entry.votes;
  const [qdevice, findings] = await Promise.all([
    planQDeviceRenewal(survey, { after: after.value, staying, leaving: isMember ? [leaving] : [] }),
    askNode(leaving, first, others),
  ]);
  const reason = `The remaining nodes have no quorum between the departure of ${leaving.name} and its deletion.`;
  const disarm = planDisarm(survey, losesQuorum ? reason : null, [nodeId]);
  const rejoin = {
    id: 'separate-undo',
    title: `Wait until ${leaving.name} is back in the cluster`,
    where: first.name,
    command: 'pvecm nodes',
    run: () => until(SETTLE_MS, () => notSeen([...staying, leaving], nodeId, leaving.name)),
  };
  const change = [
    { ...separateStep(leaving, survey), ...(isMember && { undo: rejoin }) },
    ...deletionSteps(leaving, listedName, [first, ...further], losesQuorum ? votes : null),
  ];
  return prepareProcedure({
    tool: 'pvecm',
    checks: [...findings.checks, ...disarm.checks, ...qdevice.checks],
    confirmations: [...findings.confirmations, ...qdevice.confirmations],
    losses: [...findings.losses, ...qdevice.losses, ...describeLostComments(present)],
    tolerance: compareTolerance(survey, present, qdevice.after, isMember ? [] : [nodeId]),
    health: guardHealth(survey, { after: qdevice.after, accepted: findings.accepted }),
    steps: [
      backupStep(first.host, 'separation', [LOCAL_CONF]),
      ...qdevice.prepare,
      ...disarm.steps,
      ...(isMember ? [...qdevice.remove, ...change] : [...change, ...qdevice.remove]),
      ...qdevice.setUp,
    ],
  });
}

export const separateWith = (plan: typeof planSeparation): Features['separation'] => ({
  planSeparation: async ({ fleet }, clusterId, nodeId) => (await plan(fleet, clusterId, nodeId)).plan,
  separateNode(context, clusterId, nodeId, answers) {
    const { fleet } = context;
    const { members, name: cluster } = fleet.cluster(clusterId);
    const member = members.find((candidate) => candidate.nodeId === nodeId);
    const removed = fleet.adoptedMembers(clusterId).find(({ engine }) => engine?.localNode === nodeId);
    const name = member?.name ?? removed?.entry.name ?? `node ${nodeId}`;
    const hostId = member === undefined ? removed?.id : member.hostId;
    const operation = {
      kind: 'remove-node',
      title: `Separate ${name} from ${cluster}`,
      result: `${name} has left ${cluster} and is now standalone.`,
      clusterId,
      hostIds: hostId === undefined || hostId === null ? [] : [hostId],
    } as const;
    return startProcedure(context, operation, () => plan(fleet, clusterId, nodeId), answers);
  },
});

export const proxmoxSeparation = separateWith(planSeparation);
