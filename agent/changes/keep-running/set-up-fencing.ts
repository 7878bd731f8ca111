/** Gives the cluster a way to reset a failed node (fencing), and tests everything about it that resets no node. */
import { isTrue, type Configuration } from '../../pacemaker/configuration.ts';
import { judgeDevice, sharedDevice, type TriedDevice } from '../../pacemaker/fencing/judge-device.ts';
import {
  isInstalled,
  lookAtPacemaker,
  presentConfiguration,
  putIntoConfiguration,
  setProperty,
} from '../../pacemaker/pacemaker.ts';
import { deviceId, deviceXml, notOnItsOwnNode, type WrittenDevice } from '../../pacemaker/written.ts';
import type { Say } from '../../procedure.ts';
import type { FenceOrder } from './ha-orders.ts';
import type { ReachedNode } from './reach-nodes.ts';
import { monotonicMs } from '../../node/monotonic.ts';

/** Ask this many devices at a time, because a management controller takes few connections. */
const MOST_ASKING = 3;
const WORKS_MS = 60_000;
const LOOK_MS = 500;

type AgentOrder = Extract<FenceOrder, { kind: 'agent' }>;

/**
 * Asks the device of each node whether it belongs to that node. Changes nothing. Rejects with a sentence when one does not.
 */
export async function tryDevices(
  reached: readonly ReachedNode[],
  order: AgentOrder,
  say: Say,
): Promise<readonly WrittenDevice[]> {
  await Promise.all(reached.map(({ part }) => part.installFenceAgent(order.agent)));
  const names = reached.map(({ name }) => name);
  const present = isInstalled() ? await presentConfiguration().catch(() => null) : null;
  const tried = await Promise.all(
    reached.map((node) => {
      const own = {
        ...formerOptions(present, node.name, order.agent),
        ...order.options,
        ...order.nodeOptions[node.name],
      };
      return tryFromOthers(reached, node, order.agent, own);
    }),
  );
  const verdicts = tried.flat().map((device) => ({ device, verdict: judgeDevice(device, names) }));
  for (const { verdict } of verdicts) if (!verdict.ok) throw new Error(verdict.error);
  const own = tried.flatMap(([first]) => first ?? []);
  const shared = sharedDevice(own);
  if (shared !== null) throw new Error(shared);
  for (const { device, verdict } of verdicts)
    if (verdict.ok && own.includes(device)) say(`the device for ${device.node}: ${verdict.value}`);
  return own.map(({ node, options }) => ({ node, agent: order.agent, options }));
}

export async function useDevices(devices: readonly WrittenDevice[]): Promise<void> {
  await putIntoConfiguration({
    resources: devices.map(deviceXml),
    constraints: devices.map(({ node }) => notOnItsOwnNode(node)),
  });
  await allowFencing();
  await until('Pacemaker does not get an answer from all devices: see pvecm ha status', async () => {
    const { fencing } = await lookAtPacemaker();
    return devices.every(({ node }) =>
      fencing.devices.some(({ id, runsOn }) => id === deviceId(node) && runsOn !== null),
    );
  });
}

/** Options that the device of a node has already, so that a person only has to give those of new nodes. Pure. */
export function formerOptions(
  configuration: Configuration | null,
  node: string,
  agent: string,
): Readonly<Record<string, string>> {
  const former = configuration?.primitives.find((one) => one.id === deviceId(node) && one.agent === `stonith:${agent}`);
  return Object.fromEntries([...(former?.options ?? [])].filter(([name]) => !name.startsWith('pcmk_host_')));
}

/** Tests the device from the other nodes too, because each of them may have to reset the node. */
async function tryFromOthers(
  reached: readonly ReachedNode[],
  { name, part }: ReachedNode,
  agent: string,
  own: Readonly<Record<string, string>>,
): Promise<TriedDevice[]> {
  const ownController = await part.ownController();
  const tried: TriedDevice[] = [];
  for (const other of reached.filter((one) => one.name !== name).slice(0, MOST_ASKING)) {
    const answer = await other.part.askDevice(agent, name, own);
    tried.push({ node: name, options: own, answer, ownController });
  }
  return tried;
}

/** Switches fencing on, which somebody may have switched off while there were no devices. */
async function allowFencing(): Promise<void> {
  const { properties } = await presentConfiguration();
  for (const name of ['stonith-enabled', 'fencing-enabled'])
    if (!isTrue(properties.get(name), true)) await setProperty(name, 'true');
}

/** Twice the time in which sbd resets a node (SBD_WATCHDOG_TIMEOUT), as Pacemaker asks for. */
const WATCHDOG_TIMEOUT = '10s';

export async function useWatchdogs(reached: readonly ReachedNode[], author: string, say: Say): Promise<void> {
  for (const { part } of reached) await part.useWatchdog();
  const { properties } = await presentConfiguration();
  if (!isTrue(properties.get('have-watchdog'), false)) {
    const before = properties.get('maintenance-mode') ?? null;
    // Maintenance mode keeps the resources running while Corosync restarts to start sbd.
    await setProperty('maintenance-mode', 'true');
    for (const { name, part } of reached) {
      say(`restarting Corosync on ${name}, with sbd`);
      await part.restartEngine(author);
      await part.startPacemaker();
    }
    await until('sbd does not run on all nodes: see journalctl -u sbd', async () =>
      isTrue((await presentConfiguration()).properties.get('have-watchdog'), false),
    );
    await setProperty('maintenance-mode', before);
  }
  await setProperty('stonith-watchdog-timeout', WATCHDOG_TIMEOUT);
  await allowFencing();
}

async function until(otherwise: string, look: () => Promise<boolean>): Promise<void> {
  for (const last = monotonicMs() + WORKS_MS; !(await look());) {
    if (monotonicMs() > last) throw new Error(otherwise);
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}
