/** Plans all that a QDevice needs beside its certificates: packages, a running corosync-qnetd, and an open port. */
import { familyOf } from '../../../../../agent/core/conf/address.ts';
import { model, parse, plainAddress } from '../../../../../agent/core/conf/index.ts';
import { listNames } from '../../../../../agent/core/conf/named-node.ts';
import { isLoopback } from '../../../../../agent/core/conf/valid-names.ts';
import { addressesOf } from '../../../../../agent/core/health/observation/host-state.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { Check, Confirmation } from '../../../api.ts';
import type { RemoteHost } from '../../../fleet/remote-host.ts';
import { mergeInstallations, planInstallation } from '../membership/packages.ts';
import { commandStep, type HostStep } from '../membership/procedure.ts';
import type { Survey } from '../survey.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { until } from '../wait.ts';
import { checkQnetdPort, type ProbeResult, type Qnetd, type QnetdAddress } from './rules.ts';
import { runQDeviceShell } from './shell.ts';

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

export const OPENSSL_PACKAGE = { program: 'openssl', package: 'openssl' };
const CLIENT_PACKAGE = { program: 'corosync-qdevice-net-certutil', package: 'corosync-qdevice' };

/** `node` resolves the address. `link`: the server, if it is a host of the app. */
export async function whyNotServer(
  { nodes, present }: Survey,
  node: TrialHost,
  name: string,
  link: RemoteHost | null,
): Promise<string | null> {
  const lookup = `limited 10 getent ahosts -- ${quote(name)}; exit 0`;
  const [address = ''] = familyOf(name) === null ? (await runQDeviceShell(node, lookup)).split(/\s/) : [name];
  if (familyOf(address) === null) return `${node.name} cannot resolve ${name}. Use the IP address of the server.`;
  if (isLoopback(address)) return `${address} is a loopback address. Use an address that the nodes can reach.`;
  const taken = [
    ...model(parse(present)).nodelist.flatMap(({ addresses }) => addresses),
    ...nodes.flatMap(({ facts }) => addressesOf(facts.observation)),
  ];
  return nodes.some((own) => own.link === link) ||
    taken.some((other) => plainAddress(other.address) === plainAddress(address))
    ? `${link?.entry.name ?? name} is a node of this cluster. A QDevice must run outside it, or it fails together with that node.`
    : null;
}

const probePort = (nodes: readonly TrialHost[], { host, port }: QnetdAddress): Promise<ProbeResult[]> =>
  Promise.all(
    nodes.map(async (node) => ({
      node: node.name,
      result: await runQDeviceShell(node, `probe_tcp ${quote(host)} ${port}`),
    })),
  );

/** The nodes need the client, and a way to the QDevice server. */
export async function prepareNodes(
  nodes: readonly TrialHost[],
  server: QnetdAddress,
  isRunning: boolean,
): Promise<Preparation> {
  const [installations, probes] = await Promise.all([
    Promise.all(nodes.map((node) => planInstallation(node, [CLIENT_PACKAGE, OPENSSL_PACKAGE]))),
    probePort(nodes, server),
  ]);
  return mergePreparations([
    { checks: [checkQnetdPort(server, probes, isRunning)] },
    mergeInstallations(installations),
  ]);
}

export const portStep = (nodes: readonly TrialHost[], server: QnetdAddress): HostStep => ({
  id: 'qdevice-port',
  title: `Check TCP port ${server.port} on ${server.host} from every node`,
  where: listNames(nodes),
  command: null,
  run: () =>
    until(10_000, async () => {
      const { detail, state } = checkQnetdPort(server, await probePort(nodes, server), true);
      return state === 'fail' ? detail : null;
    }),
});

/** A running corosync-qnetd may serve other clusters, so it is not restarted. */
function qnetdSteps(server: TrialHost, { hasSystemd, isEnabled, isRunning }: Qnetd): HostStep[] {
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
  return [...(isRunning ? [] : [start]), ...(hasSystemd && !isEnabled ? [enable] : [])];
}

/** `sign` creates a missing CA, without which the daemon does not start. */
export async function prepareServer(server: TrialHost, qnetd: Qnetd, sign: HostStep): Promise<Preparation> {
  const installation = await planInstallation(server, [
    { program: 'corosync-qnetd-certutil', package: 'corosync-qnetd' },
  ]);
  return mergePreparations([installation, { steps: [sign, ...qnetdSteps(server, qnetd)] }]);
}
