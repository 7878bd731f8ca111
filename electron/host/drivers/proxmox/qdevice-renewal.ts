/** Plans the QDevice's part of a join, a removal or a separation: Proxmox VE wants it removed before, and set up again after. */
import { deviceOf, withoutDevice } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { renewDevice, whyNotRenewed } from '../../../../agent/core/conf/predicted-conf.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { NODE_CERTIFICATES } from '../../../../agent/core/repair/qdevice-transfer.ts';
import { backupStep } from '../adopted/membership/backup.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import { copyCertificatesStep, forgetRequestStep } from '../adopted/qdevice/certificates.ts';
import { keepCertificatesStep, restoreCertificatesStep } from '../adopted/qdevice/certificates.ts';
import { configureSteps } from '../adopted/qdevice/clients.ts';
import { prepareNodes, type Preparation } from '../adopted/qdevice/preparation.ts';
import type { Survey, SurveyedNode } from '../adopted/survey.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { checkAllListed } from './checks.ts';
import { checkQDeviceConf, listCustomSettings } from './qdevice-rules.ts';
import { editSharedConf, removalSteps, tryMemberLogins } from './qdevice-steps.ts';

interface MembershipChange {
  /** corosync.conf after the change, still with the QDevice. */
  readonly after: string;
  /** The online nodes that stay. */
  readonly staying: readonly SurveyedNode[];
  readonly joining?: readonly TrialHost[];
  /** The nodes that are still online when the QDevice is removed, and leave after that. */
  readonly leaving?: readonly SurveyedNode[];
}

/** All lists are empty for a cluster without a QDevice. */
interface QDeviceRenewal extends Omit<Preparation, 'steps'> {
  /** Changes nothing in the cluster, and runs first. */
  readonly prepare: readonly HostStep[];
  /** Needs every node of corosync.conf online, so it runs before a join, and after the removal of a dead node. */
  readonly remove: readonly HostStep[];
  /** Runs last. Empty when the QDevice stays removed. */
  readonly setUp: readonly HostStep[];
  /** corosync.conf at the end. */
  readonly after: string;
}

/** The nodes have changed by then, so the administrator must learn that only the QDevice is missing. */
const asLastPart = (step: HostStep): HostStep => ({
  ...step,
  ignoresCancel: true,
  run: (context) =>
    step.run(context).catch((error: unknown) => {
      const message = `The membership was changed as planned, but the QDevice could not be set up again: ${fullSentence(error)} Fix the cause, and add the QDevice again.`;
      throw new Error(message, { cause: error });
    }),
});

export async function planQDeviceRenewal(
  survey: Survey,
  { after, joining = [], leaving = [], staying }: MembershipChange,
): Promise<QDeviceRenewal> {
  const { present } = survey;
  const device = deviceOf(present);
  const nothing = { checks: [], confirmations: [], losses: [], prepare: [], remove: [], setUp: [], after };
  const [first, ...others] = staying.map(({ host }) => host);
  if (device === null || first === undefined) return nothing;
  const online = [first, ...others, ...leaving.map(({ host }) => host)];
  const keep = keepCertificatesStep([first, ...others], device.host);
  const removal = {
    checks: [...checkAllListed(survey), await tryMemberLogins(first, online)],
    remove: removalSteps({ runner: first, nodes: online }, present),
    after: renewDevice(present, after),
  };

  const reason = whyNotRenewed(present, after);
  if (reason !== null) {
    const settings = listCustomSettings(present);
    const losses = [
      `The QDevice on ${device.host} will be removed and will not be set up again: ${reason}. The nodes keep its certificates, so you can add it later without the server.`,
      ...(settings.length === 0 ? [] : [`These QDevice settings are lost: ${listed(settings)}.`]),
    ];
    return { ...nothing, ...removal, losses, prepare: [keep] };
  }
  const nodes = [first, ...others, ...joining];
  const { checks, confirmations, steps } = await prepareNodes(nodes, device, true);
  const setUp = [
    ...joining.map((host) => backupStep(host, 'qdevice-old-certificates', [NODE_CERTIFICATES])),
    restoreCertificatesStep(first),
    ...nodes.slice(1).map((node) => copyCertificatesStep(first, node)),
    ...configureSteps(nodes, editSharedConf, (current) => renewDevice(present, current)),
    forgetRequestStep(nodes),
  ];
  return {
    ...removal,
    checks: [...removal.checks, ...checkQDeviceConf(withoutDevice(after)), ...checks],
    confirmations,
    losses: [
      `The QDevice on ${device.host} is removed and set up again with its present certificates. It provides no vote in the meantime.`,
    ],
    prepare: [...steps, keep],
    setUp: setUp.map(asLastPart),
  };
}
