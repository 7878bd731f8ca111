/** Plans the addition and the removal of a QDevice on Proxmox VE. */
import { deviceOf, model, parse, withDevice, withoutDevice } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isLoopback } from '../../../../agent/core/conf/valid-names.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { addressesOf } from '../../../../agent/core/health/observation/host-state.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import { LOCAL_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import type { QDevicePlanners } from '../adopted/membership/operations.ts';
import { prepareProcedure, type PreparedProcedure } from '../adopted/membership/procedure.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { absentOf, surveyMembers, whyNotChanged, type Survey } from '../adopted/survey.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { checkAllListed, checkOnline, describeLostComments, failIf, refuse } from './checks.ts';
import { askQnetd, findHostsWithCertificates, findTrustedNode, resolveOn, tryMemberLogins } from './qdevice-facts.ts';
import { isSameAddress, mergePreparations, prepareLogin, prepareNodes, prepareServer } from './qdevice-preparation.ts';
import { checkQDeviceConf, checkQnetd, confirmOddNodeCount, listCustomSettings } from './qdevice-rules.ts';
import { deleteOldCertificates, removalSteps, setupSteps } from './qdevice-steps.ts';

const checkCluster = (survey: Survey): Check[] => [
  ...failIf('cluster', 'Cluster state', whyNotChanged(survey)),
  ...checkOnline(
    absentOf(survey).map(({ name }) => name),
    `pvecm changes the QDevice only while all nodes are online. Each node must return or be removed first. ${SEE_HEALTH}`,
  ),
  ...checkAllListed(survey),
];

/** A removed node that still runs reports the cluster too. */
const listMembers = ({ nodes, status }: Survey): TrialHost[] =>
  nodes
    .filter(({ nodeId }) => status.members.some((member) => member.nodeId === nodeId && member.state === 'member'))
    .map(({ host }) => host);

function whyNotServer({ nodes, present }: Survey, server: RemoteHost, address: string | null): string | null {
  const { entry } = server;
  if (address === null) return `The nodes cannot resolve ${entry.address}. Add that host by its IP address.`;
  const taken = [
    ...model(parse(present)).nodelist.flatMap(({ addresses }) => addresses),
    ...nodes.flatMap(({ facts }) => addressesOf(facts.observation)),
  ];
  if (isLoopback(address))
    return `${entry.name} has the loopback address ${address}. Add the host with an address that the nodes can reach.`;
  return nodes.some(({ link }) => link === server) || taken.some((other) => isSameAddress(other.address, address))
    ? `${entry.name} is a node of this cluster. A QDevice must run outside it, or it fails together with that node.`
    : null;
}

async function planAddition(fleet: Fleet, clusterId: string, server: RemoteHost): Promise<PreparedProcedure> {
  if (server.ssh === null) throw new Error(notConnected(server.entry.name));
  const host = new TrialHost(server.entry.name, 0, server.ssh);
  const survey = await surveyMembers(fleet, clusterId);
  const { present, status } = survey;
  const nodes = listMembers(survey);
  const [first] = nodes;
  const device = deviceOf(present);
  const basics = [
    ...checkCluster(survey),
    ...failIf('qdevice', 'QDevice', device && `The cluster already has a QDevice on ${device.host}. Remove it first.`),
    ...checkQDeviceConf(present),
  ];
  if (first === undefined) return refuse(basics);
  const address = await resolveOn(first, server.entry.address);
  const checks = [...basics, ...failIf('qdevice-host', 'QDevice host', whyNotServer(survey, server, address))];
  if (address === null || checks.some(({ state }) => state === 'fail')) return refuse(checks);

  const [qnetd, trusted, withCertificates] = await Promise.all([
    askQnetd(host),
    findTrustedNode(nodes, address, host),
    findHostsWithCertificates(nodes),
  ]);
  const runner = trusted ?? first;
  const [logins, ...parts] = await Promise.all([
    tryMemberLogins(runner, nodes),
    prepareNodes(nodes, address, qnetd.isRunning),
    prepareServer(host, qnetd),
    prepareLogin(runner, host, address),
  ]);
  const preparation = mergePreparations(parts);
  const after = withDevice(present, address);
  return prepareProcedure({
    tool: 'pvecm',
    checks: [...checks, logins, ...checkQnetd(host.name, qnetd, status.clusterName), ...preparation.checks],
    confirmations: [...confirmOddNodeCount(present), ...preparation.confirmations],
    losses: [
      ...describeLostComments(present),
      ...withCertificates.map(
        ({ name }) => `The certificates of an earlier QDevice on ${name} are backed up and deleted.`,
      ),
      ...preparation.losses,
    ],
    tolerance: compareTolerance(survey, present, after),
    health: guardHealth(survey, { after }),
    steps: [
      backupStep(runner, 'qdevice-setup', [LOCAL_CONF]),
      ...preparation.steps,
      ...withCertificates.flatMap(deleteOldCertificates),
      ...setupSteps({ runner, nodes }, address),
    ],
  });
}

async function planRemoval(fleet: Fleet, clusterId: string): Promise<PreparedProcedure> {
  const survey = await surveyMembers(fleet, clusterId);
  const { present } = survey;
  const nodes = listMembers(survey);
  const [runner] = nodes;
  const device = deviceOf(present);
  const checks = [
    ...checkCluster(survey),
    ...failIf('qdevice', 'QDevice', device === null ? 'The cluster has no QDevice.' : null),
  ];
  if (runner === undefined || device === null || checks.length > 0) return refuse(checks);
  const after = withoutDevice(present);
  const settings = listCustomSettings(present);
  return prepareProcedure({
    tool: 'pvecm',
    checks: [await tryMemberLogins(runner, nodes)],
    losses: [
      'The certificate directory /etc/corosync/qdevice is backed up and deleted on every node.',
      ...(settings.length === 0 ? [] : [`These settings are removed with the QDevice: ${listed(settings)}.`]),
      ...describeLostComments(present),
      `Nothing changes on ${device.host}: corosync-qnetd keeps running, and SSH keys of the nodes stay authorized there.`,
    ],
    tolerance: compareTolerance(survey, present, after),
    health: guardHealth(survey, { after }),
    steps: removalSteps({ runner, nodes }, present),
  });
}

export const proxmoxQDevice: QDevicePlanners = { add: planAddition, remove: planRemoval };
