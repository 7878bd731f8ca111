/** Plans the addition and the removal of a QDevice on Proxmox VE. */
import { deviceOf, withoutDevice } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import type { Check } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { guardHealth } from '../adopted/membership/health-guard.ts';
import type { QDevicePlanners } from '../adopted/membership/operations.ts';
import { prepareProcedure, type PreparedProcedure } from '../adopted/membership/procedure.ts';
import { compareTolerance } from '../adopted/membership/tolerance.ts';
import { listMembers, planAddition } from '../adopted/qdevice/add.ts';
import { absentOf, surveyMembers, whyNotChanged, type Survey } from '../adopted/survey.ts';
import { checkAllListed, checkOnline, describeLostComments, failIf, refuse } from './checks.ts';
import { checkQDeviceConf, confirmOddNodeCount, listCustomSettings } from './qdevice-rules.ts';
import { editSharedConf, removalSteps, tryMemberLogins } from './qdevice-steps.ts';

const checkCluster = (survey: Survey): Check[] => [
  ...failIf('cluster', 'Cluster state', whyNotChanged(survey)),
  ...checkOnline(
    absentOf(survey).map(({ name }) => name),
    `pvecm changes the QDevice only while all nodes are online. Each node must return or be removed first. ${SEE_HEALTH}`,
  ),
  ...checkAllListed(survey),
];

const add = planAddition({
  editConf: editSharedConf,
  dropOptions: (conf) => conf,
  check: async ({ present }) => ({ checks: checkQDeviceConf(present), confirmations: confirmOddNodeCount(present) }),
});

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
      `Nothing changes on ${device.host}: corosync-qnetd keeps running.`,
    ],
    tolerance: compareTolerance(survey, present, after),
    health: guardHealth(survey, { after }),
    steps: removalSteps({ runner, nodes }, present),
  });
}

export const proxmoxQDevice: QDevicePlanners = { add, remove: planRemoval };
