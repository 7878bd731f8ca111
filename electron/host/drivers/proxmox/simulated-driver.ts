/** The Proxmox VE demo uses the driver of Proxmox VE, without the features that its model lacks, and with a shorter join. */
import { couldNotReturn } from '../../../../agent/core/conf/refusals/adopted.ts';
import { addressesOf } from '../../../../agent/core/health/observation/host-state.ts';
import { statusOf } from '../../../../agent/core/health/observation/observation.ts';
import { ProxmoxDemo } from '../../../demo/proxmox/proxmox-demo.ts';
import { NOT_SIMULATED } from '../../../demo/proxmox/scripts.ts';
import type { Check } from '../../api.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import { joinWith, type PlanJoin } from '../adopted/membership/operations.ts';
import { commandStep, prepareProcedure } from '../adopted/membership/procedure.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { assignNodeIds } from '../adopted/new-node.ts';
import { absentOf, surveyCluster, whyNotChanged } from '../adopted/survey.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import type { ClusterDriver, DriverContext, Method, Starts } from '../driver.ts';
import { startGuestOperation } from '../guest-operation.ts';
import { proxmoxDriver as real } from './driver.ts';
import { proxmoxState } from './ha.ts';
import { predictConf } from './join-forecast.ts';
import { formatAddCommand } from './join-steps.ts';

/** The model has no SSH keys and no config.db, so this leaves out the backups and the SSH trust of a real join. */
const planJoin: PlanJoin = async (fleet, clusterId, [link]) => {
  const survey = await surveyCluster(fleet, clusterId);
  const { observation } = (await link?.observe()) ?? {};
  if (!link?.ssh || observation === undefined) throw new Error('Select a host that is running.');
  const { name } = link.entry;
  const [nodeId = 0] = assignNodeIds(survey.status.members, 1, false);
  const addresses = addressesOf(observation).map(({ address }, number) => ({ link: number, address }));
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
  const memberAddress = survey.nodes[0]?.link.entry.address ?? '';
  const command = formatAddCommand({ addresses, memberAddress, nodeId, version: null });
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

/** The model starts every guest by itself, so it can only migrate them. */
const migrateGuests: Starts<'changeGuests'> = async (context, clusterId, request) => {
  const demo = context.fleet.demos.present?.demo;
  if (request.kind !== 'move' || !(demo instanceof ProxmoxDemo)) throw new Error(NOT_SIMULATED);
  const { guests } = await proxmoxState(context.fleet, clusterId, true);
  return startGuestOperation(context, clusterId, request, {
    guests,
    cancellable: false,
    prepare: ({ node, vmid }) => ({ hostId: node, run: () => demo.migrate(vmid, request.target) }),
  });
};

/** The applies of the demo must not enter the history of a real cluster with its name. */
const withOwnHistory =
  <Args extends readonly unknown[], Value>(method: Method<Args, Value>): Method<Args, Value> =>
  (context: DriverContext, clusterId, ...args) =>
    method({ ...context, history: context.fleet.demos.historyOf(clusterId) ?? context.history }, clusterId, ...args);

export const simulatedProxmoxDriver: ClusterDriver = {
  type: 'demo',
  traits: { ...real.traits, realMachines: false, shareFiles: false },
  lacksNetworkTest: true,

  openConf: withOwnHistory(real.openConf),
  planConf: withOwnHistory(real.planConf),
  planApplyCommands: withOwnHistory(real.planApplyCommands),
  applyConf: withOwnHistory(real.applyConf),
  confirmConf: withOwnHistory(real.confirmConf),
  rollBackConf: withOwnHistory(real.rollBackConf),
  applyHealth: withOwnHistory(real.applyHealth),
  confHistory: withOwnHistory(real.confHistory),

  expectVotes: real.expectVotes,
  forecastFailure: real.forecastFailure,
  askBeforeStop: real.askBeforeStop,
  haState: real.haState,
  standby: real.standby,

  drill: true,
  join: { ...joinWith(planJoin), takesOneHost: true },
  ...(real.shutdown && { shutdown: real.shutdown }),
  ...(real.haControl && { haControl: real.haControl }),
  ...(real.guests && { guests: { ...real.guests, changeGuests: migrateGuests } }),
};
