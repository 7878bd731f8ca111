/** Gives the cluster fencing, and tests everything about it that fences no node. */
import { until as poll } from '../../os/wait.ts';
import { namesToSet } from '../../core/conf/watchdogs/fencing-properties.ts';
import { isTrue } from '../../core/conf/watchdogs/pacemaker-values.ts';
import { type Configuration } from '../../core/pacemaker/configuration.ts';
import { givenOptions, layered, storedOptions } from '../../pacemaker/fencing/device-options.ts';
import { judgeDevice, sharedDevice, type TriedDevice } from '../../pacemaker/fencing/judge-device.ts';
import {
  isInstalled,
  lookAtPacemaker,
  presentConfiguration,
  putIntoConfiguration,
  removeFromConfiguration,
  setProperty,
} from '../../pacemaker/pacemaker.ts';
import { deviceId, deviceOptionId, deviceXml, notOnItsOwnNode, type WrittenDevice } from '../../pacemaker/written.ts';
import type { Say } from '../../core/procedure.ts';
import type { FencingRequest } from './ha-requests.ts';
import type { NodeWith } from './reach-nodes.ts';

/** Ask this many devices at a time, because a management controller takes few connections. */
const MAX_ASKING = 3;
const WORKS_MS = 60_000;
const POLL_MS = 500;

type AskingNode = NodeWith<'askDevice' | 'installFenceAgent' | 'ownController'>;
type FenceAgentRequest = Extract<FencingRequest, { kind: 'agent' }>;

/**
 * Asks the device of each node whether it belongs to that node. Changes nothing. Rejects with a sentence when one does not.
 */
export async function tryDevices(
  reached: readonly AskingNode[],
  request: FenceAgentRequest,
  say: Say,
): Promise<readonly WrittenDevice[]> {
  const names = reached.map(({ name }) => name);
  const present = isInstalled() ? await presentConfiguration().catch(() => null) : null;
  const optionsOf = (name: string): Readonly<Record<string, string>> =>
    layered(formerOptions(present, name, request.agent), request.options, request.nodeOptions[name] ?? {});
  await Promise.all(reached.map(({ part }) => part.installFenceAgent(request.agent)));
  const tried = await Promise.all(
    reached.map((node) => tryFromOthers(reached, node, request.agent, optionsOf(node.name))),
  );
  const verdicts = tried.flat().map((device) => ({ device, verdict: judgeDevice(device, names) }));
  for (const { verdict } of verdicts) if (!verdict.ok) throw new Error(verdict.error);
  const own = tried.flatMap(([first]) => first ?? []);
  const shared = sharedDevice(own);
  if (shared !== null) throw new Error(shared);
  for (const { device, verdict } of verdicts)
    if (verdict.ok && own.includes(device)) say(`the device for ${device.node}: ${verdict.value}`);
  return own.map(({ node, options }) => ({ node, agent: request.agent, options }));
}

export async function useDevices(devices: readonly WrittenDevice[]): Promise<void> {
  await storeDevices(devices);
  await allowFencing();
  await until('Some fence devices are not responding to Pacemaker: see pvecm ha status', async () => {
    const { fencing, isPaused } = await lookAtPacemaker();
    // In maintenance mode Pacemaker starts no device.
    if (isPaused) return true;
    return devices.every(({ node }) =>
      fencing.devices.some(({ id, runsOn }) => id === deviceId(node) && runsOn !== null),
    );
  });
}

/** Afterwards Pacemaker has exactly the options that were tested. Rejects when it has stored one differently. */
export async function storeDevices(devices: readonly WrittenDevice[]): Promise<void> {
  await putIntoConfiguration({
    resources: devices.map(deviceXml),
    constraints: devices.map(({ node }) => notOnItsOwnNode(node)),
  });
  const { primitives } = await presentConfiguration();
  for (const { node, options } of devices) {
    const wanted = storedOptions(node, options);
    const stored = primitives.find(({ id }) => id === deviceId(node))?.options ?? new Map<string, string>();
    // A former plug would win over pcmk_host_map. Delays and the like, which a person has set in Pacemaker, stay.
    for (const name of stored.keys())
      if (!(name in wanted) && !/^pcmk_(?!host_)/.test(name))
        await removeFromConfiguration('resources', 'nvpair', deviceOptionId(node, name));
    const changed = Object.keys(wanted).find((name) => stored.get(name) !== wanted[name]);
    if (changed !== undefined)
      throw new Error(
        `Pacemaker did not store ${changed} as entered in the fence device configuration for ${node}: choose another value`,
      );
  }
}

/** Options that the device of a node has already, so that a person only has to give those of new nodes. Pure. */
export function formerOptions(
  configuration: Configuration | null,
  node: string,
  agent: string,
): Readonly<Record<string, string>> {
  const former = configuration?.primitives.find((one) => one.id === deviceId(node) && one.agent === `stonith:${agent}`);
  return givenOptions(node, former?.options ?? new Map());
}

/** Tests the device from the other nodes too, because each of them may have to fence the node. */
async function tryFromOthers(
  reached: readonly AskingNode[],
  { name, part }: AskingNode,
  agent: string,
  own: Readonly<Record<string, string>>,
): Promise<TriedDevice[]> {
  const ownController = await part.ownController();
  const tried: TriedDevice[] = [];
  for (const other of reached.filter((one) => one.name !== name).slice(0, MAX_ASKING)) {
    const answer = await other.part.askDevice(agent, name, own);
    tried.push({ node: name, options: own, answer, ownController });
  }
  return tried;
}

/** Switches fencing on, which somebody may have switched off while there were no devices. */
export async function allowFencing(): Promise<void> {
  const configuration = await presentConfiguration();
  for (const name of namesToSet(configuration, 'enabled'))
    if (!isTrue(configuration.properties.get(name), true)) await setProperty(name, 'true');
}

export async function until(otherwise: string, look: () => Promise<boolean>): Promise<void> {
  if (!(await poll(look, WORKS_MS, POLL_MS))) throw new Error(otherwise);
}
