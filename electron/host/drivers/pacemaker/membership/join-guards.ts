/** The checks and steps that every join to a Pacemaker or plain Corosync cluster has, whichever tool adds the node. */
import {
  runsPacemaker,
  packageOf,
  hasSystemd,
  isProxmox,
} from '../../../../../agent/core/health/observation/host-state.ts';
import { readConfiguration, watchdogWaitOf } from '../../../../../agent/core/pacemaker/configuration.ts';
import type { Check, ProcedurePlan, JoinAddresses } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import { guardHealth } from '../../adopted/membership/health-guard.ts';
import type { HealthGuard, HostStep } from '../../adopted/membership/procedure.ts';
import { compareTolerance } from '../../adopted/membership/tolerance.ts';
import { describeNewNodes, labelChecks, type NewNode, type NewNodes } from '../../adopted/new-node.ts';
import { checkWatchdogs } from '../../adopted/self-fencing.ts';
import { checkCib } from './cib-check.ts';
import { clearHostSteps, copyPacemakerKeyStep, setBootStep } from './host-steps.ts';
import { askStack, findBootUnits, type PacemakerTool } from './member-facts.ts';
import { predictJoin } from '../../../../../agent/core/conf/predicted-conf.ts';
import { checkJoinQuorum, checkTwoNode } from './quorum-checks.ts';
import { checkHostSbd, checkTieBreaker, findClusterSbd } from './sbd-checks.ts';
import { askFenceability, checkFencing, holdStep, queryCib, releaseStep, waitOnlineStep } from './standby-steps.ts';
import type { PacemakerMembers } from './standby-steps.ts';

export interface JoinGuards extends NewNodes, Pick<ProcedurePlan, 'losses' | 'tolerance'> {
  /** corosync.conf after the join. The present one when a check says that the nodes cannot be added. */
  readonly after: string;
  readonly health: HealthGuard;
  /** The members have no quorum until the new nodes have started. */
  readonly pausesQuorum: boolean;
  readonly usesSbd: boolean;
  /** The time that a new node may need until Pacemaker lists it as online. */
  readonly startTimeoutMs: number;
  /** The services that the members start at boot. */
  readonly bootUnits: readonly string[];
  /** The nodes on which Pacemaker is to start. */
  readonly withPacemaker: readonly NewNode[];
  /** In this order. The nodes are added after `hold`, and start after `authkey`. */
  readonly steps: Readonly<Record<'clear' | 'hold' | 'authkey' | 'boot' | 'release', readonly HostStep[]>>;
}

/** Pacemaker may first wait 20 s for a DC (dc-deadtime). */
const PACEMAKER_START_MS = 120_000;

export async function prepareJoinGuards(
  fleet: Fleet,
  clusterId: string,
  hosts: readonly RemoteHost[],
  tool: PacemakerTool | null,
  chosen: JoinAddresses = {},
): Promise<JoinGuards> {
  const described = await describeNewNodes(fleet, clusterId, hosts, { reusesIds: tool !== null, chosen });
  const { nodes, survey } = described;
  const members = await Promise.all(survey.nodes.map(askStack));
  const [first, ...others] = survey.nodes.flatMap(({ facts, host }) => (runsPacemaker(facts.observation) ? host : []));
  const pacemaker: PacemakerMembers | null = first === undefined ? null : [first, ...others];
  const cib = pacemaker === null ? null : await queryCib(pacemaker[0]);
  const predicted = predictJoin(survey.present, nodes, { setsTwoNode: tool !== null || pacemaker !== null });
  const after = predicted.ok ? predicted.value : survey.present;
  // With pcs and crmsh the join adds and starts one node after the other.
  const together = tool === null ? nodes : nodes.slice(0, 1);
  const firstConf = tool === null ? predicted : predictJoin(survey.present, together);
  const quorumChecks = firstConf.ok ? checkJoinQuorum(survey, together, firstConf.value, pacemaker !== null) : [];
  const clusterSbd = findClusterSbd(members.map(({ sbd }) => sbd));
  const waitS = cib === null ? 0 : watchdogWaitOf(readConfiguration(cib));
  const withPacemaker = nodes.filter(
    ({ facts }) =>
      pacemaker !== null && (tool !== null || (facts !== null && packageOf(facts.observation, 'pacemaker') !== null)),
  );

  const perHost = await Promise.all(
    nodes.map(async (node) => {
      const { host, name } = node;
      const startsPacemaker = withPacemaker.includes(node);
      const [stack, oldCib] = await Promise.all([
        askStack(node),
        checkCib(
          host,
          members.map((member) => member.host),
        ),
      ]);
      const checks = [
        ...checkManager(node, stack.runsPacemakerRemote, pacemaker !== null && !startsPacemaker),
        oldCib.check,
      ];
      if (tool === null)
        checks.push(...checkHostSbd(name, stack.sbd, { cluster: clusterSbd, after, waitS, startsPacemaker }));
      if (pacemaker !== null && cib !== null && startsPacemaker)
        checks.push(checkFencing(name, await askFenceability(pacemaker, cib, { name, sbd: clusterSbd }), tool));
      return { stack, losses: oldCib.losses, checks: labelChecks(checks, name, nodes.length) };
    }),
  );

  const delayS = Math.max(0, ...[...members, ...perHost.map(({ stack }) => stack)].map(({ sbdDelayS }) => sbdDelayS));
  const startTimeoutMs = PACEMAKER_START_MS + delayS * 1000;
  const bootUnits = findBootUnits(members);
  const keyOwner = members.find(({ hasPacemakerKey }) => hasPacemakerKey)?.host;
  const held = withPacemaker.map(({ host }) => host);
  return {
    ...described,
    after,
    checks: [
      ...described.checks,
      ...perHost.flatMap(({ checks }) => checks),
      ...(predicted.ok
        ? []
        : [
            {
              id: 'nodelist',
              title: 'The new nodes can be added to corosync.conf',
              state: 'fail',
              detail: predicted.error,
            } as const,
          ]),
      ...quorumChecks,
      ...checkTwoNode(survey.running, after, cib),
      ...checkTieBreaker(clusterSbd, after, 'fail'),
      ...(await checkWatchdogs(survey, { before: survey.running, after, restarts: false })),
    ],
    losses: perHost.flatMap(({ losses }) => losses),
    tolerance: predicted.ok ? compareTolerance(survey, survey.running, after) : null,
    health: guardHealth(survey, { after, joining: hosts }),
    pausesQuorum: quorumChecks.length > 0,
    usesSbd: clusterSbd !== null,
    startTimeoutMs,
    bootUnits,
    withPacemaker,
    steps: {
      clear: perHost.flatMap(({ stack }) => clearHostSteps(stack.host, stack.enabled)),
      hold: pacemaker === null ? [] : held.map((host) => holdStep(pacemaker, host)),
      authkey: keyOwner === undefined ? [] : held.map((host) => copyPacemakerKeyStep(keyOwner, host)),
      boot: nodes
        .filter(({ facts }) => facts === null || hasSystemd(facts.observation))
        .map(({ host }) => setBootStep(host, bootUnits)),
      release:
        pacemaker === null || held.length === 0
          ? []
          : [
              waitOnlineStep(
                pacemaker,
                held.map(({ name }) => name),
                startTimeoutMs,
              ),
              ...held.map((host) => releaseStep(pacemaker, host, tool)),
            ],
    },
  };
}

function checkManager({ facts, name }: NewNode, isRemoteNode: boolean, lacksPacemaker: boolean): Check[] {
  if (isRemoteNode) {
    const detail = `Pacemaker Remote is running on ${name}. Remove the host as a remote node first, then run there: systemctl disable --now pacemaker_remote`;
    return [{ id: 'foreign', title: 'The host is not a remote node', state: 'fail', detail }];
  }
  if (facts !== null && isProxmox(facts.observation)) {
    const detail = `${name} is a Proxmox VE host and can join only Proxmox VE clusters.`;
    return [{ id: 'foreign', title: 'The host is not managed by other software', state: 'fail', detail }];
  }
  const detail = `Without Pacemaker, ${name} votes but runs no resources.`;
  return lacksPacemaker
    ? [{ id: 'pacemaker', title: 'Pacemaker is installed on the host', state: 'warn', detail }]
    : [];
}
