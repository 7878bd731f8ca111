/** Plans the QDevice's part of a join, a removal or a separation: Proxmox VE wants it removed before, and set up again after. */
import { deviceOf, withoutDevice } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { renewDevice, whyNotRenewed } from '../../../../agent/core/conf/predicted-conf.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import type { Survey, SurveyedNode } from '../adopted/survey.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { checkAllListed, failIf } from './checks.ts';
import { findHostsWithCertificates, findTrustedNode, resolveOn, tryMemberLogins } from './qdevice-facts.ts';
import {
  isSameAddress,
  mergePreparations,
  prepareLogin,
  prepareNodes,
  type Preparation,
} from './qdevice-preparation.ts';
import { checkQDeviceConf, listCustomSettings, QNETD_PORT } from './qdevice-rules.ts';
import { deleteOldCertificates, removalSteps, setupSteps } from './qdevice-steps.ts';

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

/** The QDevice host need not be in the app's list while a node can log in there. */
async function planLogin(
  fleet: Fleet,
  [first, ...others]: readonly [TrialHost, ...TrialHost[]],
  address: string,
): Promise<Partial<Preparation> & { readonly runner: TrialHost }> {
  const server = fleet
    .hosts()
    .map(({ id }) => fleet.host(id))
    .find(
      ({ entry, observation, ssh }) =>
        ssh !== null &&
        [entry, ...(valueOf(observation?.addresses) ?? [])].some((known) => isSameAddress(known.address, address)),
    );
  const host = server === undefined || server.ssh === null ? null : new TrialHost(server.entry.name, 0, server.ssh);
  const trusted = await findTrustedNode([first, ...others], address, host);
  if (trusted !== null) return { runner: trusted };
  if (server !== undefined && host !== null && fleet.refusal(server.id) === null)
    return { runner: first, ...(await prepareLogin(first, host, address)) };
  const reason = `No remaining node can log in to the QDevice host ${address}. pvecm needs this access to set up the QDevice again. Add that host to this app, run "ssh-copy-id root@${address}" on ${first.name}, or remove the QDevice first.`;
  return { runner: first, checks: failIf('qdevice-login', 'SSH login to the QDevice host', reason) };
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
  fleet: Fleet,
  survey: Survey,
  { after, joining = [], leaving = [], staying }: MembershipChange,
): Promise<QDeviceRenewal> {
  const { present } = survey;
  const device = deviceOf(present);
  const nothing = { checks: [], confirmations: [], losses: [], prepare: [], remove: [], setUp: [], after };
  const [first, ...others] = staying.map(({ host }) => host);
  if (device === null || first === undefined) return nothing;
  const online = [first, ...others, ...leaving.map(({ host }) => host)];
  const without = withoutDevice(after);
  const settings = listCustomSettings(present);
  const lostSettings = settings.length === 0 ? [] : [`These QDevice settings are lost: ${listed(settings)}.`];
  const planRemoval = async (runner: TrialHost) => ({
    checks: [...checkAllListed(survey), await tryMemberLogins(runner, online)],
    remove: removalSteps({ runner, nodes: online }, present),
  });

  const reason = whyNotRenewed(present, after);
  if (reason !== null) {
    const loss = `The QDevice on ${device.host} will be removed and will not be set up again: ${reason}.`;
    return {
      ...nothing,
      ...(await planRemoval(first)),
      losses: [loss, ...lostSettings],
      after: renewDevice(present, after),
    };
  }
  const address = await resolveOn(first, device.host);
  if (address === null || device.port !== QNETD_PORT) {
    const obstacle =
      address === null
        ? `${first.name} cannot resolve ${device.host}`
        : `it uses port ${device.port}, and pvecm supports only ${QNETD_PORT}`;
    const detail = `pvecm cannot reconfigure the QDevice: ${obstacle}. Remove the QDevice first.`;
    return { ...nothing, checks: failIf('qdevice-host', 'QDevice host', detail) };
  }
  const nodes = [first, ...others, ...joining];
  const [{ runner, ...login }, clients, withCertificates] = await Promise.all([
    planLogin(fleet, [first, ...others], address),
    prepareNodes(nodes, address, true),
    findHostsWithCertificates(joining),
  ]);
  const { checks: removalChecks, remove } = await planRemoval(runner);
  const { checks, confirmations, losses, steps } = mergePreparations([clients, login]);
  return {
    checks: [...removalChecks, ...checkQDeviceConf(without), ...checks],
    confirmations,
    losses: [
      `The QDevice on ${device.host} is removed and set up again with new certificates. It provides no vote in the meantime.`,
      ...lostSettings,
      ...losses,
    ],
    prepare: steps,
    remove,
    setUp: [...withCertificates.flatMap(deleteOldCertificates), ...setupSteps({ runner, nodes }, address)].map(
      asLastPart,
    ),
    after: renewDevice(present, after, address),
  };
}
