/** Plans the removal of nodes with `pcs cluster node remove`. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { runsPacemaker } from '../../../../../agent/core/health/observation/host-state.ts';
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { PlanRemoval } from '../../adopted/membership/operations.ts';
import { commandStep, prepareProcedure, type HostStep } from '../../adopted/membership/procedure.ts';
import { refreshConf, STOP_MS } from '../membership/host-steps.ts';
import { prepareRemovalGuards, type LeavingNode, type Restart } from '../membership/removal-guards.ts';
import { checkConf, checkVersions, describeRewrite, skipOffline } from './checks.ts';
import { collectNodes, listUnreachable, PCS_PACKAGE, planPackages } from './collect.ts';
import { isAtLeast, type PcsHost } from './facts.ts';
import { checkAlgorithm, checkTieBreakerNode } from './qdevice-checks.ts';
import { CONF_FILE, PCS_MS, scriptOnEach } from './steps.ts';
import { planTrust } from './trust.ts';

export const planPcsRemoval: PlanRemoval = async (fleet, clusterId, nodeIds) => {
  const guards = await prepareRemovalGuards(fleet, clusterId, nodeIds, 'pcs');
  const { leaving, staying, survey } = guards;
  const reachable = leaving.flatMap(({ node }) => node ?? []);
  const [leader, ...rest] = await collectNodes(survey, [...staying, ...reachable]);
  const members = [leader, ...rest.slice(0, staying.length - 1)] as const;
  const others = rest.slice(staying.length - 1);
  const installation = await planPackages([...members, ...others], [PCS_PACKAGE]);
  const trust = planTrust({ members, others });
  const offline = listUnreachable(survey).filter(({ nodeId }) => !nodeIds.includes(nodeId));
  const skipped = skipOffline(survey.present, offline);
  const remove = commandStep(leader.host, {
    id: 'remove',
    title: `Remove ${listed(leaving.map(({ name }) => name))} from the cluster`,
    command: formatRemoval(leaving, skipped.flags),
    timeoutMs: PCS_MS,
  });
  return {
    removal: guards.removal,
    ...prepareProcedure({
      tool: 'pcs',
      checks: [
        ...guards.checks,
        ...checkVersions([...members, ...others]),
        ...checkConf(survey),
        ...checkTieBreakerNode(survey.present, leaving),
        ...checkAlgorithm(guards.after),
        ...installation.checks,
        ...trust.checks,
      ],
      confirmations: [...guards.confirmations, ...installation.confirmations, ...skipped.confirmations],
      passwords: trust.passwords,
      losses: [
        ...guards.losses,
        ...describeRewrite(survey.present),
        ...skipped.losses,
        describeTokens(leaving.map(({ name }) => name)),
      ],
      tolerance: guards.tolerance,
      health: guards.health,
      steps: [
        ...installation.steps,
        ...trust.steps,
        ...guards.steps.backup,
        ...reachable
          .filter(({ facts }) => runsPacemaker(facts.observation))
          .map(({ host }) => stopPacemaker(host, guards)),
        { ...remove, commits: true },
        ...[...others.map(checkDestroyed), ...guards.steps.forget].map((step) => ({ ...step, ignoresCancel: true })),
      ],
    }),
  };
};

/** pcs asks the leaving nodes whether quorum is at risk, and needs --force when none responds. The plan has checked the votes itself. */
export function formatRemoval(
  leaving: readonly Pick<LeavingNode, 'name' | 'state'>[],
  flags: readonly string[],
): string {
  const hasDead = leaving.some(({ state }) => state === 'absent');
  const options = new Set([...flags, ...(hasDead ? ['--skip-offline', '--force'] : [])]);
  return `pcs cluster node remove ${quoteAll([...leaving.map(({ name }) => name), ...options])}`;
}

const describeTokens = (names: readonly string[]): string =>
  `The pcsd tokens on ${listed(names)} stay valid, and give full control of the cluster. To revoke them, run "pcs pcsd deauth" on every node, and then "pcs cluster auth".`;

/** pcs waits only 60 s for a node to stop, and then takes it out of corosync.conf while its resources may still run. */
export function stopPacemaker(host: PcsHost['host'], { startDelayMs, staying }: Restart): HostStep {
  const start = commandStep(host, {
    id: `undo-stop-${host.name}`,
    title: 'Start the cluster services again',
    command: 'pcs cluster start',
    timeoutMs: PCS_MS + startDelayMs,
  });
  return {
    ...scriptOnEach([host], {
      id: `stop-${host.name}`,
      title: 'Move the resources away and stop Pacemaker',
      command: 'systemctl stop pacemaker',
      script: 'stop_service pacemaker',
      timeoutMs: STOP_MS,
    }),
    undo: {
      ...start,
      async run(context) {
        const check = `[ -e ${CONF_FILE} ] || { echo 'pcs has already deleted its cluster files. Run the removal again.'; exit 1; }`;
        await host.shell(check, PCS_MS);
        await refreshConf(
          host,
          staying.map((node) => node.host),
        );
        await start.run(context);
      },
    },
  };
}

/** pcs only warns when it could not stop a node and delete its files. */
function checkDestroyed({ facts, host }: PcsHost): HostStep {
  const destroy = `pcs cluster destroy${isAtLeast(facts.version, '0.12.0') ? ' --yes' : ''}`;
  const command = `if [ -e ${CONF_FILE} ]; then ${destroy}; fi`;
  const title = 'Make sure that pcs has deleted the cluster files';
  return commandStep(host, { id: `destroy-${host.name}`, title, command, timeoutMs: PCS_MS });
}
