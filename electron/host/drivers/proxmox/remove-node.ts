/** Plans the removal of dead nodes from a Proxmox VE cluster with "pvecm delnode". leftovers.ts covers what stays of them. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { mayGoOnElsewhere } from '../../../../agent/core/quorum/absent-votes.ts';
import type { Check } from '../../api.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import type { PlanRemoval } from '../adopted/membership/operations.ts';
import { commandStep, prepareProcedure, type HostStep } from '../adopted/membership/procedure.ts';
import { describeRemoval, findLeaving } from '../adopted/membership/removal-plan.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { NO_QUORUM_FOR_TREE, surveyMembers, whyNotChanged, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { describeLostComments, failIf, passOrFail } from './checks.ts';
import { leftoverWords } from './clean-up.ts';
import { planDisarm } from './disarm.ts';
import { pingNodes } from './ping-nodes.ts';
import { listGuests, readHostState } from './pve-contents.ts';
import { deleteNode, deleteNodeCommand, waitForWritable } from './pvecm-steps.ts';
import { planQDeviceRenewal } from './qdevice-renewal.ts';
import { planGuests } from './removal-guests.ts';
import {
  describeLeftBehind,
  describeStaleVotes,
  planDeletions,
  whyNotRemoved,
  whyQuorumIsLost,
} from './removal-rules.ts';

type Deletions = ReturnType<typeof planDeletions>['deletions'];

/** A reply does not prove that the node runs: a reinstalled host may have its address. */
async function checkAddresses({ present }: Survey, member: SurveyedNode, nodeIds: readonly number[]): Promise<Check[]> {
  const replying = await pingNodes(member.host, present, nodeIds);
  if (replying.length === 0) return [];
  const detail = `A host replies to ping at ${listed(replying)}. Make sure that it is not the node that you are removing, still running with its old configuration.`;
  return [{ id: 'ping', title: 'An address is still in use', state: 'warn', detail }];
}

/** The lock would expire only after 120 s, and pvecm waits 10 s for it (seen with 9.1.6). */
function releaseLockStep({ host }: SurveyedNode, name: string): HostStep {
  const lock = '/etc/pve/priv/lock/file-corosync_conf';
  const title = 'Release the lock left by the previous pvecm delnode';
  const step = commandStep(host, { id: `unlock-${name}`, title, command: `[ ! -d ${lock} ] || rmdir ${lock}` });
  return { ...step, ignoresCancel: true, run: (context) => waitForWritable(host).then(() => step.run(context)) };
}

/** The steps of `ofHa` need quorum, so they come directly before the first deletion. */
function planSteps({ nodes }: Survey, member: SurveyedNode, deletions: Deletions, ofHa: HostStep[]): HostStep[] {
  return deletions.flatMap(({ expectedVotes, hasStaleLock, name }, index) => {
    const removed = deletions.slice(0, index).map((deletion) => deletion.name);
    const state = [
      ...(removed.length === 0 ? [] : [`The removal of ${listed(removed)} is complete.`]),
      ...(expectedVotes === null
        ? []
        : [`The expected votes stay at ${expectedVotes} until Corosync restarts: keep ${name} off.`]),
    ];
    const deletion: HostStep = {
      id: `pvecm-${name}`,
      title: `Remove ${name} with pvecm`,
      where: member.name,
      command: deleteNodeCommand(name),
      commits: true,
      // The cluster must not keep lowered votes, or a node that is listed and cannot return.
      ignoresCancel: index > 0 || expectedVotes !== null,
      run: ({ log }) =>
        deleteNode(member, nodes, name, log).catch((error: unknown) => {
          throw new Error([`Removing ${name} failed: ${fullSentence(error)}`, ...state].join(' '), { cause: error });
        }),
    };
    const preparation = (index === 0 ? ofHa : []).map((step): HostStep => ({
      ...step,
      ignoresCancel: expectedVotes !== null,
      run: (context) => waitForWritable(member.host).then(() => step.run(context)),
    }));
    if (expectedVotes === null) return [...preparation, deletion];
    const command = `pvecm expected ${expectedVotes}`;
    const lowering = commandStep(member.host, { id: `expected-${name}`, title: 'Regain quorum', command });
    return [
      { ...lowering, ignoresCancel: index > 0 },
      ...(hasStaleLock ? [releaseLockStep(member, name)] : []),
      ...preparation,
      deletion,
    ];
  });
}

const afterDeletions = (step: HostStep): HostStep => ({
  ...step,
  ignoresCancel: true,
  run: (context) =>
    step.run(context).catch((error: unknown) => {
      const message = `The nodes were removed, but removing the QDevice failed: ${fullSentence(error)} Fix the cause and remove the QDevice. If the number of nodes is even, add the QDevice again afterwards.`;
      throw new Error(message, { cause: error });
    }),
});

export const planProxmoxRemoval: PlanRemoval = async (fleet, clusterId, wanted) => {
  const survey = await surveyMembers(fleet, clusterId);
  const { nodes, present, status } = survey;
  const nodeIds = findLeaving(survey, wanted).map(({ nodeId }) => nodeId);
  const { after: withoutNodes, deletions } = planDeletions(survey, nodeIds);
  const names = deletions.map(({ name }) => name);
  const obstacle = whyNotChanged(survey);
  const checks = [
    ...failIf('members', `${survey.view.name} can be changed`, obstacle === NO_QUORUM_FOR_TREE ? null : obstacle),
    passOrFail(
      'off',
      'The nodes to remove are offline',
      whyNotRemoved(survey, nodeIds),
      `No cluster member reports ${listed(names)} as online.`,
    ),
  ];
  const [member] = nodes;
  const refusals = checks.filter(({ state }) => state === 'fail').map(({ detail }) => detail);
  // Callers of planRemoval take a plan as the answer that the nodes are off.
  if (member === undefined || refusals.length > 0) throw new Error(refusals.join(' '));

  const [contents, qdevice, pingChecks] = await Promise.all([
    readHostState(member.host),
    planQDeviceRenewal(survey, { after: withoutNodes, staying: nodes }),
    checkAddresses(survey, member, nodeIds),
  ]);
  const disarm = planDisarm(survey, whyQuorumIsLost({ after: withoutNodes, deletions }));
  const guests = planGuests(fleet, survey, findLeaving(survey, wanted));
  const { after } = qdevice;
  const listLeftovers: HostStep = {
    id: 'left',
    title: `Check for leftover entries for ${listed(names)}`,
    where: member.name,
    command: null,
    ignoresCancel: true,
    async run({ log }) {
      for (const name of names) for (const sentence of await leftoverWords(fleet, clusterId, name)) log(sentence);
    },
  };
  const procedure = prepareProcedure({
    tool: 'pvecm',
    checks: [...checks, ...pingChecks, ...disarm.checks, ...qdevice.checks],
    confirmations: [...guests.confirmations, ...qdevice.confirmations],
    losses: [
      ...names.flatMap((name) => describeLeftBehind(contents, name)),
      ...describeLostComments(present),
      ...qdevice.losses,
    ],
    tolerance: compareTolerance(survey, present, after, nodeIds),
    health: guardHealth(survey, { after }),
    steps: [
      backupStep(member.host, 'before-removal', [TREE_CONF]),
      ...qdevice.prepare,
      ...planSteps(survey, member, deletions, [...guests.steps, ...disarm.steps]),
      // "pvecm qdevice remove" refuses while a listed node is offline.
      ...qdevice.remove.map(afterDeletions),
      ...qdevice.setUp,
      listLeftovers,
    ],
  });
  const regainsQuorum = deletions.some(({ expectedVotes }) => expectedVotes !== null);
  const splitBrain = `The removal lowers the expected votes. Unless you keep ${listed(names)} powered off, this can cause split brain: two nodes may run the same guest.`;
  const removal = {
    ...describeRemoval(survey, nodeIds, after),
    guests: names.flatMap((name) => listGuests(contents, name)),
    regainsQuorum,
    mayGoOnElsewhere: regainsQuorum && mayGoOnElsewhere(status),
    warnings: [...describeStaleVotes(after), ...guests.warnings, ...(regainsQuorum ? [splitBrain] : [])],
  };
  return { ...procedure, removal };
};
