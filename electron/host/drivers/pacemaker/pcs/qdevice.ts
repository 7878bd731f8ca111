/** Plans `pcs quorum device add` and `pcs quorum device remove`. Neither ever deletes the setup of corosync-qnetd. */
import { deviceOf, withDevice } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import { quoteAll } from '../../../../../agent/core/shell-word.ts';
import type { Check } from '../../../api.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import { guardHealth } from '../../adopted/membership/health-guard.ts';
import type { QDevicePlanners } from '../../adopted/membership/operations.ts';
import { mergeInstallations } from '../../adopted/membership/packages.ts';
import {
  commandStep,
  prepareProcedure,
  failOn,
  type HostAction,
  type HostStep,
} from '../../adopted/membership/procedure.ts';
import { compareTolerance } from '../../adopted/membership/tolerance.ts';
import { checkWatchdogs } from '../../adopted/self-fencing.ts';
import { absentOf, surveyMembers, whyNotChanged, type Survey } from '../../adopted/survey.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { QDEVICE_CERTIFICATES } from '../membership/host-steps.ts';
import { checkTieBreaker, findClusterSbd } from '../membership/sbd-checks.ts';
import { checkConf, checkVersions, describeRewrite, skipOffline } from './checks.ts';
import { collectNodes, collectServer, listUnreachable, PCS_PACKAGE, planPackages } from './collect.ts';
import { planServerPackages, QDEVICE_PACKAGE } from './collect.ts';
import type { PcsHost } from './facts.ts';
import { checkAddition, checkDeviceRemoval, chooseAlgorithm } from './qdevice-checks.ts';
import { describeDroppedOptions, predictDeviceRemoval } from './qdevice-checks.ts';
import { backupWithUndo, commandOnEach, CONF_FILE, PCS_MS, restoreConf, scriptOnEach } from './steps.ts';
import { waitForVote, withAdvice } from './steps.ts';
import { planTrust } from './trust.ts';

const QNETD_PACKAGE = { program: 'corosync-qnetd', package: 'corosync-qnetd' };
const QNETD_CERTIFICATES = '/etc/corosync/qnetd/nssdb';
const QNETD_PORT = 5403;
const SERVICE_MS = 240_000;

const checkCluster = async (survey: Survey, hosts: readonly PcsHost[], after: string): Promise<Check[]> => [
  ...failOn('members', `${survey.view.name} can be changed`, [whyNotChanged(survey)]),
  ...checkVersions(hosts),
  ...checkConf(survey),
  ...(await checkWatchdogs(survey, { before: survey.running, after, restarts: false })),
];

const add: QDevicePlanners['add'] = async (fleet, clusterId, link) => {
  const survey = await surveyMembers(fleet, clusterId);
  const { present, running } = survey;
  const { address } = link.entry;
  const isMember = survey.view.members.some(({ hostId }) => hostId === link.id);
  const [members, server] = await Promise.all([
    collectNodes(survey, survey.nodes, [address]),
    collectServer(link, address),
  ]);
  const installation = mergeInstallations(
    await Promise.all([
      planServerPackages(server, [QNETD_PACKAGE]),
      planPackages(members, [PCS_PACKAGE, QDEVICE_PACKAGE]),
    ]),
  );
  const trust = planTrust({ members, others: isMember ? [] : [server] });
  const after = withDevice(present, address);
  const hosts = members.map(({ host }) => host);
  const command = `pcs quorum device add model net ${quoteAll([`host=${address}`, `algorithm=${chooseAlgorithm(present)}`])}`;
  const undo: HostAction = {
    id: 'undo-add',
    title: 'Stop the QDevice clients and restore corosync.conf',
    where: members[0].name,
    command: null,
    async run(context) {
      const script = 'systemctl disable --now corosync-qdevice';
      // The file is restored even when one node fails, because the others would go on expecting the votes.
      await commandOnEach(hosts, { id: '', title: '', command: script, timeoutMs: SERVICE_MS })
        .run(context)
        .finally(() => restoreConf(hosts, present));
    },
  };
  return prepareProcedure({
    tool: 'pcs',
    checks: [
      ...checkAddition({ present, server, isMember, offline: absentOf(survey) }),
      ...(await checkCluster(survey, [...members, server], after)),
      ...installation.checks,
      ...trust.checks,
    ],
    confirmations: installation.confirmations,
    passwords: trust.passwords,
    losses: [
      ...describeDroppedOptions(present),
      ...describeRewrite(present),
      ...describeServerAccess(server),
      ...trust.losses,
    ],
    tolerance: compareTolerance(survey, running, after),
    health: guardHealth(survey, { after }),
    steps: [
      ...installation.steps,
      ...trust.steps,
      ...startQnetd(server),
      testQnetdPort(hosts, server),
      backupStep(members[0].host, 'before-qdevice', [CONF_FILE]),
      ...hosts.map((host) => backupWithUndo(host, 'qdevice-certificates', [QDEVICE_CERTIFICATES])),
      { ...commandStep(members[0].host, { id: 'add', title: 'Add the QDevice', command, timeoutMs: PCS_MS }), undo },
      waitForVote(hosts, 'vote'),
    ],
  });
};

const describeServerAccess = ({ facts, host }: PcsHost): string[] => [
  `The nodes keep a token for pcsd on ${host.name}, which gives them full control of that host. pcs needs the token whenever a node joins.`,
  ...(facts.hasApt && facts.version === null
    ? [
        `When installing pcs, apt may install Pacemaker and Corosync on ${host.name} as well. These packages start an unused example cluster.`,
      ]
    : []),
];

function startQnetd({ facts, host }: PcsHost): HostStep[] {
  const database = `${QNETD_CERTIFICATES}/cert9.db`;
  // On Debian only root can read a database that pcs has created, and the daemon would not start.
  const share = ` && chgrp coroqnetd ${QNETD_CERTIFICATES} ${database} ${QNETD_CERTIFICATES}/key4.db`;
  // Debian's package creates the database when it is installed, and pcs then refuses to create one.
  const setup = `if [ ! -e ${database} ]; then pcs qdevice setup model net${facts.hasApt ? share : ''}; fi`;
  const start = 'pcs qdevice enable net && pcs qdevice start net';
  return [
    ...(facts.hasQnetdCertificates
      ? []
      : [{ id: 'qnetd-setup', title: 'Create the certificate authority', command: setup }]),
    { id: 'qnetd', title: 'Start corosync-qnetd', command: start },
  ].map((step) => commandStep(host, { ...step, timeoutMs: SERVICE_MS }));
}

function testQnetdPort(hosts: readonly TrialHost[], { address, host }: PcsHost): HostStep {
  const command = `timeout 10 bash -c ': > "/dev/tcp/$0/${QNETD_PORT}"' ${quoteAll([address])}`;
  const script = `${command} 2>/dev/null || { echo 'cannot connect to corosync-qnetd.'; exit 1; }`;
  return withAdvice(
    scriptOnEach(hosts, { id: 'qnetd-port', title: 'Check that every node reaches corosync-qnetd', command, script }),
    `Check that the firewall of ${host.name} allows TCP port ${QNETD_PORT}.`,
  );
}

const remove: QDevicePlanners['remove'] = async (fleet, clusterId) => {
  const survey = await surveyMembers(fleet, clusterId);
  const { nodes, present, running } = survey;
  const device = deviceOf(present);
  if (device === null) throw new Error(`${survey.view.name} has no QDevice.`);
  const members = await collectNodes(survey, nodes);
  const installation = await planPackages(members, [PCS_PACKAGE]);
  const trust = planTrust({ members });
  const skipped = skipOffline(present, listUnreachable(survey));
  const after = predictDeviceRemoval(present);
  const hosts = members.map(({ host }) => host);
  const command = ['pcs quorum device remove', ...skipped.flags].join(' ');
  const offline = absentOf(survey);
  return prepareProcedure({
    tool: 'pcs',
    checks: [
      ...checkDeviceRemoval(present, offline),
      // pcs finds this out only after it has stopped the clients and deleted their certificates.
      ...checkTieBreaker(findClusterSbd(nodes.map(({ facts }) => valueOf(facts.observation.sbd))), after, 'fail'),
      ...(await checkCluster(survey, members, after)),
      ...installation.checks,
      ...trust.checks,
    ],
    confirmations: [...installation.confirmations, ...skipped.confirmations],
    passwords: trust.passwords,
    losses: [
      `pcs deletes the QDevice certificates on ${listed(members.map(({ name }) => name))}. They are included in the backups.`,
      `corosync-qnetd keeps running on ${device.host}, because other clusters may use it. If none does, run "pcs qdevice destroy net" there.`,
      ...describeRewrite(present),
      ...skipped.losses,
    ],
    tolerance: compareTolerance(survey, running, after),
    health: guardHealth(survey, { after }),
    steps: [
      ...installation.steps,
      ...trust.steps,
      { ...backupStep(members[0].host, 'before-qdevice-removal', [CONF_FILE]), undo: restartClients(hosts, present) },
      ...hosts.map((host) => backupWithUndo(host, 'qdevice-certificates', [QDEVICE_CERTIFICATES])),
      commandStep(members[0].host, { id: 'remove', title: 'Remove the QDevice', command, timeoutMs: PCS_MS }),
    ],
  });
};

/** Belongs to an early step, so that it runs after the certificates are back. Like pcs, it treats the client as Corosync is treated. */
const restartClients = (hosts: readonly TrialHost[], conf: string): HostAction => ({
  id: 'undo-remove',
  title: 'Restore corosync.conf and start the QDevice clients',
  where: hosts[0]?.name ?? '',
  command: null,
  async run() {
    await restoreConf(hosts, conf);
    const script = `${STACK_SHELL}
! systemctl is-enabled --quiet corosync || systemctl enable --quiet corosync-qdevice
! has_process corosync || start_service corosync-qdevice`;
    await Promise.all(hosts.map((host) => host.shell(script, SERVICE_MS)));
  },
});

export const pcsQDevicePlanners: QDevicePlanners = { add, remove };
