/** The changes of membership in the Proxmox VE demo. They follow the rules of the real ones, with fewer steps, and act on the model. */
import { planRename } from '../../../../agent/core/changes/rename/plan-rename.ts';
import { removeNode } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { modelOf } from '../../../../agent/core/conf/read-model.ts';
import { couldNotReturn } from '../../../../agent/core/conf/refusals/adopted.ts';
import { addressesOf } from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import {
  createCluster,
  installConf,
  moveServers,
  renameServer,
  separateServer,
} from '../../../demo/proxmox/changes.ts';
import { ProxmoxDemo } from '../../../demo/proxmox/proxmox-demo.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { listAddressSteps } from '../addresses/address-steps.ts';
import { openAdoptedCluster } from '../addresses/adopted-cluster.ts';
import { changeAddressesWith } from '../addresses/change-addresses.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import { joinWith, removeWith, type PlanJoin, type PlanRemoval } from '../adopted/membership/operations.ts';
import {
  commandStep,
  failOn,
  prepareProcedure,
  type HostStep,
  type PreparedProcedure,
} from '../adopted/membership/procedure.ts';
import { describeRemoval, findLeaving } from '../adopted/membership/removal-plan.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { assignNodeIds } from '../adopted/new-node.ts';
import { checkCluster, renameWith, type PlanRename } from '../adopted/rename.ts';
import { absentOf, surveyCluster, surveyMembers, whyNotChanged } from '../adopted/survey.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { toCreateRequest } from '../creation/design.ts';
import type { Features } from '../driver.ts';
import { failIf, refuse } from './checks.ts';
import { formatCreateCommand } from './creation-rules.ts';
import { predictConf } from './join-forecast.ts';
import { formatAddCommand } from './join-steps.ts';
import { deleteNodeCommand } from './pvecm-steps.ts';
import { planGuests, sortGuests } from './removal-guests.ts';
import { planDeletions, whyNotRemoved } from './removal-rules.ts';
import { separateWith } from './separation.ts';

export function demoOf(fleet: Fleet): ProxmoxDemo {
  const demo = fleet.demos.present?.demo;
  if (demo instanceof ProxmoxDemo) return demo;
  throw new Error('The Proxmox VE demo has ended.');
}

/** The model has no SSH keys and no config.db, so this leaves out the backups and the SSH trust of a real join. */
const planJoin: PlanJoin = async (fleet, clusterId, [link], chosen = {}, nodeIds = {}) => {
  const survey = await surveyCluster(fleet, clusterId);
  const { observation } = (await link?.observe()) ?? {};
  const [member] = survey.nodes;
  if (!link?.ssh || observation === undefined || member === undefined)
    throw new Error('Select a host that is running.');
  const { name } = link.entry;
  const nodeId = nodeIds[link.id] ?? assignNodeIds(survey.status.members, 1, false)[0] ?? 0;
  // Every server of the model lists its networks in the same order.
  const networks = addressesOf(member.observation).map(({ address }) => address);
  const links = modelOf(survey.present).nodelist.find((node) => node.nodeId === member.nodeId)?.addresses ?? [];
  const addresses = links.map((entry) => ({
    link: entry.link,
    address:
      (
        chosen[link.id]?.find((own) => own.link === entry.link) ??
        addressesOf(observation)[networks.indexOf(entry.address)]
      )?.address ?? '',
  }));
  const away = absentOf(survey).map((node) => node.name);
  const refusal =
    whyNotChanged(survey) ??
    (away.length > 0 ? couldNotReturn(away.join(', '), away.length) : null) ??
    (statusOf(observation) === null ? null : `${name} is in a cluster already.`);
  const check: Check = {
    id: 'members',
    title: `${name} can join ${survey.view.name}`,
    state: refusal === null ? 'pass' : 'fail',
    detail: refusal ?? 'The cluster is quorate, and the host has no guests.',
  };
  const after = refusal === null ? predictConf(survey.present, [{ addresses, name, nodeId }]) : survey.present;
  const command = formatAddCommand({ addresses, memberAddress: member.link.entry.address, nodeId, version: null });
  const procedure = prepareProcedure({
    tool: 'pvecm',
    checks: [check],
    tolerance: compareTolerance(survey, survey.present, after),
    health: guardHealth(survey, { after, joining: [link] }),
    steps: [
      commandStep(new TrialHost(name, nodeId, link.ssh), { id: 'pvecm', title: `Join ${name} with pvecm`, command }),
    ],
  });
  return { ...procedure, places: [{ nodeId, addresses }], apart: null };
};

const planRemoval: PlanRemoval = async (fleet, clusterId, wanted) => {
  const survey = await surveyMembers(fleet, clusterId);
  const leaving = findLeaving(survey, wanted);
  const nodeIds = leaving.map(({ nodeId }) => nodeId);
  const running = whyNotRemoved(survey, nodeIds);
  if (running !== null) throw new Error(`${running} In the demo, kill the node in the Lab menu.`);
  const { after, deletions } = planDeletions(survey, nodeIds);
  const where = survey.nodes[0]?.name ?? '';
  const guests = planGuests(fleet, survey, leaving);
  const votes = deletions[0]?.expectedVotes ?? null;
  const lowering = survey.nodes
    .slice(0, votes === null ? 0 : 1)
    .map(({ host }) =>
      commandStep(host, { id: 'expected', title: 'Regain quorum', command: `pvecm expected ${votes}` }),
    );
  const command = deletions.flatMap(({ expectedVotes, name }, index) => [
    ...(index === 0 || expectedVotes === null ? [] : [`pvecm expected ${expectedVotes}`]),
    deleteNodeCommand(name),
  ]);
  const step: HostStep = {
    id: 'pvecm',
    title: `Remove ${listed(deletions.map(({ name }) => name))} with pvecm`,
    where,
    command: command.join('\n'),
    run: () => demoOf(fleet).simulate((cluster) => installConf(cluster, cluster.server(where), after)),
  };
  const procedure = prepareProcedure({
    tool: 'pvecm',
    tolerance: compareTolerance(survey, survey.present, after, nodeIds),
    health: guardHealth(survey, { after }),
    confirmations: guests.confirmations,
    steps: [...lowering, ...guests.steps, step],
  });
  const regainsQuorum = deletions.some(({ expectedVotes }) => expectedVotes !== null);
  return {
    ...procedure,
    removal: { ...describeRemoval(survey, nodeIds, after), regainsQuorum, warnings: guests.warnings },
  };
};

const planNewName =
  (fleet: Fleet): PlanRename =>
  async (survey, node, to) => {
    const facts = { present: survey.present, members: survey.status.members, filesOf: () => [], hostname: node.name };
    const planned = planRename(facts, node.name, to);
    if (!planned.ok) return refuse(failIf('name', 'New name', fullSentence(planned.error)));
    const { after, from } = planned.value;
    const isTaken = demoOf(fleet).hasServer(to);
    const obstacles = [
      ...checkCluster(survey, planned.value),
      ...failOn('name', 'New name', [isTaken && `Another host is named ${to}.`]),
    ];
    if (obstacles.length > 0) return refuse(obstacles);
    const step: HostStep = {
      id: 'rename',
      title: 'Rename the node, and move the configuration of its guests',
      where: from,
      command: null,
      run: () => demoOf(fleet).simulate((cluster) => renameServer(cluster, from, to, after)),
    };
    return prepareProcedure({
      tool: null,
      notes: [
        `The guests of ${from} keep running.`,
        'The demo renames the node in one step. On a real cluster, this plan lists the commands and each setting that gets the new name.',
      ],
      health: guardHealth(survey, { after, accepted: ['ha-nodes'] }),
      steps: [step],
    });
  };

const rename: Features['rename'] = {
  planRename: (context, ...args) => renameWith(planNewName(context.fleet)).planRename(context, ...args),
  renameNode: (context, ...args) => renameWith(planNewName(context.fleet)).renameNode(context, ...args),
};

/** The model has one copy of /etc/pve, and neither Ceph nor replication. */
async function planSeparation(fleet: Fleet, clusterId: string, nodeId: number): Promise<PreparedProcedure> {
  const survey = await surveyCluster(fleet, clusterId);
  const node = survey.nodes.find((candidate) => candidate.nodeId === nodeId);
  const member = survey.nodes.find((other) => other !== node);
  if (node === undefined || member === undefined)
    return refuse(failIf('host', 'Connection', 'The node and one other node must be running.'));
  const { ofHa } = sortGuests(member, node.name);
  const away = absentOf(survey).flatMap((other) => (other.nodeId === nodeId ? [] : other.name));
  const removed = removeNode(survey.present, nodeId);
  const isListed = removed.ok;
  const after = isListed ? removed.value : null;
  const step: HostStep = {
    id: 'separate',
    title: 'Make the node standalone',
    where: node.name,
    command: null,
    run: () => demoOf(fleet).simulate((cluster) => separateServer(cluster, node.name, member.name, after)),
  };
  const checks = failOn('cluster', 'Cluster state', [
    isListed && whyNotChanged(survey),
    isListed && away.length > 0 && couldNotReturn(away.join(', '), away.length),
    ofHa.length > 0 && `HA manages ${listed(ofHa)} on ${node.name}. Migrate each guest first.`,
  ]);
  const notes = [
    'The demo separates the node in one step. On a real cluster, this plan lists the commands and what the node keeps.',
  ];
  return prepareProcedure({ tool: null, checks, notes, steps: [step] });
}

/** The plan and its steps are the real ones. The model makes the whole change in the step that keeps it. */
const addressChange = changeAddressesWith(openAdoptedCluster, ({ fleet }, trial, cluster, plan, signal) =>
  listAddressSteps(trial, cluster, plan, signal).map(({ command, commits = false, id, title, where }) => ({
    command,
    commits,
    id,
    title,
    where,
    async run() {
      await demoOf(fleet).simulate((model) => commits && moveServers(model, plan.moves, plan.files.final));
      await fleet.lab.refresh();
    },
  })),
);

/** A standalone server of the model has no guests, and no files to back up. */
const creation: Features['creation'] = async ({ fleet }, design) => {
  const first = design.nodes.find(({ isMember }) => isMember) ?? design.nodes[0];
  const request = toCreateRequest(design, first);
  const create: HostStep = {
    id: 'create',
    title: 'Create the cluster',
    where: first.name,
    command: formatCreateCommand(request),
    commits: true,
    run: () => demoOf(fleet).simulate((cluster) => createCluster(cluster.server(first.name), request)),
  };
  const memberAddress = first.link.entry.address;
  const joins = design.nodes
    .filter((node) => node !== first && !node.isMember)
    .map((node) => ({ node, command: formatAddCommand({ ...node, memberAddress, version: null }) }));
  return { tool: 'pvecm', first, steps: first.isMember ? [] : [create], joins };
};

export const simulatedChanges = {
  creation,
  join: { ...joinWith(planJoin), takesOneHost: true },
  removal: removeWith(planRemoval),
  separation: separateWith(planSeparation),
  rename,
  addressChange,
} as const;
