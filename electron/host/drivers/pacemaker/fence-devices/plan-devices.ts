/** Plans a power fence device for each node: the package, the tests, and the steps in Pacemaker. The hosts need not be in a cluster yet. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { packageOfAgent } from '../../../../../agent/core/pacemaker/fencing/fence-agents.ts';
import { callsFor } from '../../../../../agent/core/pacemaker/fencing/node-devices.ts';
import {
  listFencingSwitches,
  listRequestedDevices,
  type FenceDeviceRequest,
} from '../../../../../agent/core/pacemaker/fencing/store-devices.ts';
import { testDevices } from '../../../../../agent/core/pacemaker/fencing/test-devices.ts';
import { deviceId, type WrittenDevice } from '../../../../../agent/core/pacemaker/written.ts';
import { toSentence } from '../../../../../agent/core/typography.ts';
import type { Check, Confirmation } from '../../../api.ts';
import { toDeviceTester } from '../../../read-host/fence-agents.ts';
import { mergeInstallations, planInstallation, type Installation } from '../../adopted/membership/packages.ts';
import { failOn, type HostStep } from '../../adopted/membership/procedure.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { delayStep, enableStep, startStep, storeStep } from './cib-steps.ts';
import { listTargets, planPairDelay, type PairDelay, type PresentFencing } from './present-fencing.ts';

export interface PlannedFencing {
  readonly checks: readonly Check[];
  readonly confirmations: readonly Confirmation[];
  /** Paragraphs for the plan. */
  readonly notes: readonly string[];
  /** These install the agent and test the devices, and need no cluster. Empty when the plan has tested them itself. */
  readonly prepare: readonly HostStep[];
  /** These need Pacemaker on the first host. Empty when there is nothing to change. */
  readonly configure: readonly HostStep[];
}

interface Device extends WrittenDevice {
  readonly id: string;
  /** Another tool has created it. */
  readonly isKept: boolean;
}

/** Debian 13 and Red Hat have a package for each agent. `fence-agents` has all of them, which is more than 1 GB on Debian 13. */
const HAS_PACKAGE_PER_AGENT = `if command -v dnf >/dev/null || grep -qE '^(1[3-9]|[2-9][0-9])|^forky' /etc/debian_version 2>/dev/null; then echo yes; fi`;

async function planAgentInstallation(host: TrialHost, agent: string): Promise<Installation> {
  const own = packageOfAgent(agent);
  const name = (await host.shell(HAS_PACKAGE_PER_AGENT, 20_000)) === 'yes' ? own : 'fence-agents';
  const tools = own === 'fence-agents-ipmilan' ? [{ program: 'ipmitool', package: 'ipmitool' }] : [];
  return planInstallation(host, [{ program: agent, package: name }, ...tools]);
}

/** A kept device that fails is an obstacle only when the plan makes Pacemaker rely on it. */
async function checkDevices(
  hosts: readonly TrialHost[],
  devices: readonly Device[],
  nodes: readonly string[],
  enablesFencing: boolean,
): Promise<Check[]> {
  const testers = hosts.map(({ member }) => toDeviceTester(member));
  const { shared, tests } = await testDevices(testers, devices, nodes);
  const checks = tests.map(({ device, from, tried, verdict }, index): Check => {
    const { id, isKept, node } = device;
    const about = { id: `fence-device-${index + 1}`, title: `Fence device ${id}` };
    if (verdict.ok) {
      const isSelfTested = from.includes(node);
      const tested = isSelfTested ? `Tested only from ${node} itself` : `Tested from ${listed(from)}`;
      return { ...about, state: isSelfTested ? 'warn' : 'pass', detail: `${tested}: ${verdict.value}.` };
    }
    const reach = `Check its address, user and password, and that ${from.at(-1) ?? node} can reach it.`;
    const advice = [
      tried.answer.power === null && reach,
      isKept && `Correct or delete ${id} with the cluster's own tool.`,
    ];
    const detail = [toSentence(verdict.error, nodes), ...advice.filter(Boolean)].join(' ');
    return { ...about, state: isKept && !enablesFencing ? 'warn' : 'fail', detail };
  });
  return [...checks, ...failOn('fence-device-shared', 'Fence devices', [shared && toSentence(shared)])];
}

const testStep = (hosts: readonly TrialHost[], check: () => Promise<Check[]>): HostStep => ({
  id: 'test-fence-devices',
  title: 'Test each fence device from the other nodes',
  where: hosts.map(({ name }) => name).join(', '),
  command: null,
  async run({ log }) {
    const checks = await check();
    for (const { detail, state, title } of checks) if (state !== 'fail') log(`${title}: ${detail}`);
    const failures = checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : []));
    if (failures.length > 0) throw new Error(failures.join(' '));
  },
});

const describeDelay = ({ favored, seconds }: PairDelay): string =>
  favored === null
    ? `Fencing waits for a random time of up to ${seconds} s, so that the two nodes rarely fence each other at once.`
    : `Fencing of ${favored} waits ${seconds} s, so ${favored} survives if the two nodes try to fence each other.`;

const withoutFencing = (hosts: readonly TrialHost[]): PresentFencing => ({
  configuration: { properties: new Map(), primitives: [], rules: [] },
  nodes: hosts.map(({ name, nodeId }) => ({ name, nodeId, kept: [], others: [], obstacle: null })),
});

/**
 * `hosts`: the nodes that can be reached, under their names in Pacemaker. Of two nodes, the first host is favored. `request` may be
 * null if every node keeps a device. `present` is missing for a new cluster.
 */
export async function planFenceDevices(
  hosts: readonly TrialHost[],
  request: FenceDeviceRequest | null,
  present = withoutFencing(hosts),
): Promise<PlannedFencing> {
  const [leader] = hosts;
  const { configuration, nodes } = present;
  const targets = listTargets(present);
  if (leader === undefined) throw new Error('No node is reachable.');
  const unasked = targets.filter((name) => request === null || !Object.hasOwn(request.nodeOptions, name));
  if (unasked.length > 0) throw new Error(`Enter the fence device of ${listed(unasked)}.`);
  const written = request === null ? [] : listRequestedDevices(request, targets, configuration);
  const devices: Device[] = [
    ...written.map((device) => ({ ...device, id: deviceId(device.node), isKept: false })),
    ...nodes.flatMap(({ kept, name }) =>
      kept.flatMap((device) => callsFor(device, name).map((call) => ({ ...call, id: device.id, isKept: true }))),
    ),
  ];
  const switches = listFencingSwitches(configuration);
  const delay = planPairDelay(present, leader.name);
  const agent = written[0]?.agent;
  const installation = mergeInstallations(
    agent === undefined ? [] : await Promise.all(hosts.map((host) => planAgentInstallation(host, agent))),
  );
  const names = nodes.map(({ name }) => name);
  const check = (): Promise<Check[]> => checkDevices(hosts, devices, names, switches.length > 0);
  const isInstalled = installation.steps.length + installation.checks.length === 0;
  const awaited = devices.filter(({ isKept }) => !isKept || switches.length > 0);
  return {
    checks: [
      ...failOn(
        'fence-device-obstacles',
        'Existing configuration',
        nodes.map(({ obstacle }) => obstacle),
      ),
      ...(isInstalled ? await check() : installation.checks),
    ],
    confirmations: installation.confirmations,
    notes: [
      ...(isInstalled ? [] : ['The devices are tested after the installation, before anything is saved.']),
      ...(delay === null ? [] : [describeDelay(delay)]),
    ],
    prepare: isInstalled ? [] : [...installation.steps, testStep(hosts, check)],
    configure: [
      ...(written.length === 0 ? [] : [storeStep(leader, written, configuration)]),
      ...(delay === null ? [] : [delayStep(leader, delay)]),
      ...(awaited.length === 0 ? [] : [startStep(leader, awaited)]),
      ...(switches.length === 0 ? [] : [enableStep(leader, switches)]),
    ],
  };
}
