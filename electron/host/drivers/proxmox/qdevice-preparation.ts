/** Plans all that "pvecm qdevice setup" needs: packages, a running corosync-qnetd, a login to its host, and an open port. */
import { plainAddress } from '../../../../agent/core/conf/index.ts';
import type { Check, Confirmation } from '../../api.ts';
import { mergeInstallations, planInstallation } from '../adopted/membership/packages.ts';
import { commandStep, type HostStep } from '../adopted/membership/procedure.ts';
import { planSshTrust } from '../adopted/membership/ssh-trust.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { probeQnetdPort, runQDeviceShell } from './qdevice-facts.ts';
import { checkQnetdPort, type Qnetd } from './qdevice-rules.ts';

export interface Preparation {
  readonly checks: readonly Check[];
  readonly confirmations: readonly Confirmation[];
  readonly losses: readonly string[];
  readonly steps: readonly HostStep[];
}

export const mergePreparations = (parts: readonly Partial<Preparation>[]): Preparation => ({
  checks: parts.flatMap(({ checks = [] }) => checks),
  confirmations: parts.flatMap(({ confirmations = [] }) => confirmations),
  losses: parts.flatMap(({ losses = [] }) => losses),
  steps: parts.flatMap(({ steps = [] }) => steps),
});

/** The nodes need the client, and a way to the QDevice host. */
export async function prepareNodes(
  nodes: readonly TrialHost[],
  address: string,
  isRunning: boolean,
): Promise<Preparation> {
  const client = { program: 'corosync-qdevice-net-certutil', package: 'corosync-qdevice' };
  const [installations, probes] = await Promise.all([
    Promise.all(nodes.map((node) => planInstallation(node, [client]))),
    probeQnetdPort(nodes, address),
  ]);
  return mergePreparations([
    { checks: [checkQnetdPort(address, probes, isRunning)] },
    mergeInstallations(installations),
  ]);
}

export async function prepareLogin(from: TrialHost, to: TrialHost, address: string): Promise<Preparation> {
  const { checks, revocations, steps } = await planSshTrust([{ from, to, address }]);
  const loss = `Afterwards, root@${from.name} can log in to ${to.name} with its SSH key. pvecm needs this access again when a node joins or leaves.`;
  return { checks, confirmations: [], losses: revocations.length > 0 ? [loss] : [], steps };
}

const QNETD_CERTIFICATES = '/etc/corosync/qnetd/nssdb';

/** A running corosync-qnetd may serve other clusters, so it is never restarted, and its CA is never replaced. */
function qnetdSteps(server: TrialHost, { hasCertificates, hasSystemd, isEnabled, isRunning }: Qnetd): HostStep[] {
  // The Debian package creates the CA when it is installed, and runs the daemon as coroqnetd.
  const createCa = commandStep(server, {
    id: 'qnetd-ca',
    title: 'Create the CA of corosync-qnetd',
    command: `[ -f ${QNETD_CERTIFICATES}/qnetd-cacert.crt ] || { corosync-qnetd-certutil -i && { ! id coroqnetd >/dev/null 2>&1 || chgrp -R coroqnetd ${QNETD_CERTIFICATES}; }; }`,
  });
  const control = (action: string): string =>
    hasSystemd ? `systemctl ${action} corosync-qnetd` : `service corosync-qnetd ${action} >/dev/null 2>&1`;
  const stop = commandStep(server, { id: 'qnetd-start-undo', title: 'Stop corosync-qnetd', command: control('stop') });
  const start: HostStep = {
    ...commandStep(server, { id: 'qnetd-start', title: 'Start corosync-qnetd', command: control('start') }),
    undo: {
      ...stop,
      // A cluster that was set up earlier reconnects as soon as the daemon runs.
      run: async (context) =>
        /^cluster/m.test(await runQDeviceShell(server, 'describe_qnetd'))
          ? context.log('The service keeps running, because it may serve another cluster.')
          : stop.run(context),
    },
  };
  const enable = commandStep(server, {
    id: 'qnetd-enable',
    title: 'Enable corosync-qnetd at boot',
    command: control('enable'),
  });
  return [
    ...(hasCertificates ? [] : [createCa]),
    ...(isRunning ? [] : [start]),
    ...(hasSystemd && !isEnabled ? [enable] : []),
  ];
}

export async function prepareServer(server: TrialHost, qnetd: Qnetd): Promise<Preparation> {
  const installation = await planInstallation(server, [
    { program: 'corosync-qnetd-certutil', package: 'corosync-qnetd' },
  ]);
  return mergePreparations([installation, { steps: qnetdSteps(server, qnetd) }]);
}

export const isSameAddress = (a: string, b: string): boolean => plainAddress(a) === plainAddress(b);
