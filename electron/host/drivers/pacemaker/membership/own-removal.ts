/**
 * Removes nodes from a cluster that has neither pcs nor crmsh. The nodes stop first. Then the others load a file without
 * them, under their rollback timers.
 */
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { err, type Result } from '../../../../../agent/core/result.ts';
import type { ApplyPlan } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { MEMBERSHIP_SHELL } from '../../../node-scripts/scripts.ts';
import type { PlanRemoval } from '../../adopted/membership/operations.ts';
import { prepareProcedure, type HostStep, type ProcedureParts } from '../../adopted/membership/procedure.ts';
import { describeOfflineNodes, planAdopted, whyNoReloadAdopted } from '../../adopted/plan.ts';
import { absentOf, digestOf, surveyCluster, type Survey } from '../../adopted/survey.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { firstMissing, until } from '../../adopted/wait.ts';
import { checkConfChange, planConfTrial } from './conf-trial.ts';
import { CLUSTER_FILES, refreshConf, scriptStep, STACK_UNITS, STOP_MS, stopStackStep } from './host-steps.ts';
import { predictRemoval } from '../../../../../agent/core/conf/predicted-conf.ts';
import { prepareRemovalGuards, type RemovalGuards, type Restart } from './removal-guards.ts';

/** Corosync notices a clean stop within a second, and a dead node after up to 17 s (measured on nine nodes). */
const GONE_MS = 30_000;
const START_MS = 400_000;

export const planOwnRemoval: PlanRemoval = async (fleet, clusterId, nodeIds) => {
  const guards = await prepareRemovalGuards(fleet, clusterId, nodeIds, null);
  return { ...prepareProcedure(await planOwnRemovalParts(fleet, guards)), removal: guards.removal };
};

export async function planOwnRemovalParts(fleet: Fleet, guards: RemovalGuards): Promise<ProcedureParts> {
  const { leaving, staying, steps, survey } = guards;
  const without = leaving.map(({ nodeId }) => nodeId);
  const reachable = leaving.flatMap(({ node }) => node?.host ?? []);
  const waiting = whyNoReloadAdopted(survey, digestOf);
  const planned = waiting === null ? planConf(survey, without) : err(waiting);
  const isRefused = guards.checks.some(({ state }) => state === 'fail');
  const trial = planConfTrial(staying[0]?.name ?? '', async () => {
    const now = await surveyCluster(fleet, survey.view.id);
    const plan = planConf(now, without);
    if (!plan.ok) throw new Error(plan.error);
    return { survey: now, plan: plan.value, without };
  });
  const offline = absentOf(survey).filter(({ nodeId }) => !without.includes(nodeId));
  return {
    tool: null,
    checks: [...guards.checks, ...(isRefused ? [] : await checkConfChange(survey, planned, without))],
    confirmations: guards.confirmations,
    losses: [
      ...guards.losses,
      ...offline.map(
        ({ name }) =>
          `${name} is offline and keeps its old corosync.conf. Copy the new file to that node before Corosync starts there.`,
      ),
      ...(planned.ok ? describeOfflineNodes(survey, planned.value.text) : []),
    ],
    tolerance: guards.tolerance,
    health: guards.health,
    steps: [
      ...steps.backup,
      ...reachable.map((host) => stopNodeStep(host, guards)),
      waitGoneStep(guards),
      trial.install,
      trial.confirm,
      ...[...steps.forget, ...reachable.map(clearNodeStep), ...steps.clear].map((step) => ({
        ...step,
        ignoresCancel: true,
      })),
    ],
  };
}

/** Plans as if the nodes had stopped already. */
function planConf(survey: Survey, nodeIds: readonly number[]): Result<ApplyPlan, string> {
  const text = predictRemoval(survey.present, nodeIds);
  if (!text.ok) return text;
  const members = survey.status.members.map((member) =>
    nodeIds.includes(member.nodeId) ? { ...member, state: 'absent' as const } : member,
  );
  const wanted = { text: text.value, baseDigest: digestOf(survey.present), editedMs: null };
  return planAdopted({ ...survey, status: { ...survey.status, members } }, wanted, [], digestOf);
}

/** The boot settings stay until the removal is final, so the rollback only starts what was running. */
export function stopNodeStep(host: TrialHost, { startDelayMs, staying }: Restart): HostStep {
  const { name } = host;
  let running: string[] = [];
  return {
    ...stopStackStep(host, `stop-${name}`),
    async run({ log }) {
      const units = (await host.shell(`${MEMBERSHIP_SHELL}\nrunning_stack`, 30_000)).split('\n');
      running = STACK_UNITS.filter((unit) => units.includes(unit));
      if (running.includes('pacemaker'))
        log('Pacemaker moves the resources away first. That may take up to 30 minutes.');
      await host.shell(`${MEMBERSHIP_SHELL}\nstop_stack`, STOP_MS);
    },
    undo: {
      id: `start-${name}`,
      title: `Start the cluster services on ${name} again`,
      where: name,
      command: null,
      async run() {
        await refreshConf(
          host,
          staying.map((node) => node.host),
        );
        const script = `for unit in ${quoteAll(running)}; do start_and_check "$unit" ${120 + Math.ceil(startDelayMs / 1000)} || exit; done`;
        await host.shell(`${MEMBERSHIP_SHELL}\n${script}`, START_MS + startDelayMs);
      },
    },
  };
}

/** It does not wait for quorum: the last node of two gets that only with the new file. */
const waitGoneStep = ({ leaving, staying }: RemovalGuards): HostStep => ({
  id: 'gone',
  title: `Wait until the other nodes no longer report ${listed(leaving.map(({ name }) => name))} as online`,
  where: staying[0]?.name ?? '',
  command: 'corosync-quorumtool -l',
  run: () =>
    until(GONE_MS, () =>
      firstMissing(staying, (node, _facts, { members }) => {
        const seen = leaving.filter(({ nodeId }) =>
          members.some((member) => member.nodeId === nodeId && member.state === 'member'),
        );
        return seen.length === 0 ? null : `${node.name} still sees ${listed(seen.map(({ name }) => name))}`;
      }),
    ),
});

const clearNodeStep = (host: TrialHost): HostStep =>
  scriptStep(host, {
    id: `clear-${host.name}`,
    title: `Disable the cluster services on ${host.name}, and remove its corosync.conf and keys`,
    command: `systemctl disable ${STACK_UNITS.join(' ')} && rm -rf ${CLUSTER_FILES.join(' ')}`,
    script: `set_boot disable ${STACK_UNITS.join(' ')} && rm -rf ${CLUSTER_FILES.join(' ')}`,
  });
