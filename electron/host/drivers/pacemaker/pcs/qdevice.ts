/** Plans the addition of a QDevice, and `pcs quorum device remove`. Neither ever deletes the setup of corosync-qnetd. */
import { removeKey } from '../../../../../agent/core/conf/edits.ts';
import { deviceOf } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import type { Check } from '../../../api.ts';
import { STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { backupStep, backupWithUndo } from '../../adopted/membership/backup.ts';
import { guardHealth } from '../../adopted/membership/health-guard.ts';
import type { QDevicePlanners } from '../../adopted/membership/operations.ts';
import { commandStep, prepareProcedure, failOn, type HostAction } from '../../adopted/membership/procedure.ts';
import { compareTolerance } from '../../adopted/membership/tolerance.ts';
import { planAddition } from '../../adopted/qdevice/add.ts';
import { checkWatchdogs } from '../../adopted/self-fencing.ts';
import { absentOf, surveyMembers, whyNotChanged, type Survey } from '../../adopted/survey.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { QDEVICE_CERTIFICATES } from '../membership/host-steps.ts';
import { checkTieBreaker, findClusterSbd } from '../membership/sbd-checks.ts';
import { checkConf, checkVersions, describeRewrite, skipOffline } from './checks.ts';
import { collectNodes, listUnreachable, PCS_PACKAGE, planPackages } from './collect.ts';
import type { PcsHost } from './facts.ts';
import { checkAddition, checkDeviceRemoval, describeDroppedOptions, predictDeviceRemoval } from './qdevice-checks.ts';
import { CONF_FILE, PCS_MS, readConf, restoreConf } from './steps.ts';
import { planTrust } from './trust.ts';

const SERVICE_MS = 240_000;

const checkCluster = async (survey: Survey, hosts: readonly PcsHost[], after: string): Promise<Check[]> => [
  ...failOn('members', `${survey.view.name} can be changed`, [whyNotChanged(survey)]),
  ...checkVersions(hosts),
  ...checkConf(survey),
  ...(await checkWatchdogs(survey, { before: survey.running, after, restarts: false })),
];

const add = planAddition({
  editConf: async (nodes, edit) => restoreConf(nodes, edit(await readConf(nodes))),
  dropOptions: (conf) => removeKey(conf, 'quorum', 'allow_downscale'),
  check: async (survey, after) => ({
    checks: [
      ...checkAddition(survey.present),
      ...checkConf(survey),
      ...(await checkWatchdogs(survey, { before: survey.running, after, restarts: false })),
    ],
    losses: describeDroppedOptions(survey.present),
  }),
});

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
