/** Turns a request into one fence device for each node, and stores these in Pacemaker. Pure: the caller brings the access to the CIB. */
import { namesToSet } from '../../conf/watchdogs/fencing-properties.ts';
import { isTrue } from '../../conf/watchdogs/pacemaker-values.ts';
import type { Configuration } from '../configuration.ts';
import type { CibEditor } from '../edit-cib.ts';
import { deviceId, deviceOptionId, deviceXml, notOnItsOwnNode, type WrittenDevice } from '../written.ts';
import { givenOptions, layered, storedOptions } from './device-options.ts';

export interface FenceDeviceRequest {
  readonly kind: 'agent';
  /** fence_ipmilan, or another one that the nodes have. */
  readonly agent: string;
  /** Options of the agent, the same for all nodes. */
  readonly options: Readonly<Record<string, string>>;
  /** By the name of the node: ip and the like. */
  readonly nodeOptions: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

export interface Cib extends CibEditor {
  readonly presentConfiguration: () => Promise<Configuration>;
}

/** Options that the device of a node has already, so that a person only has to give those of new nodes. */
export function formerOptions(
  configuration: Configuration | null,
  node: string,
  agent: string,
): Readonly<Record<string, string>> {
  const former = configuration?.primitives.find((one) => one.id === deviceId(node) && one.agent === `stonith:${agent}`);
  return givenOptions(node, former?.options ?? new Map());
}

export const listRequestedDevices = (
  { agent, nodeOptions, options }: FenceDeviceRequest,
  nodes: readonly string[],
  present: Configuration | null,
): WrittenDevice[] =>
  nodes.map((node) => ({
    node,
    agent,
    options: layered(formerOptions(present, node, agent), options, nodeOptions[node] ?? {}),
  }));

/** Afterwards Pacemaker has exactly the options that were tested. Rejects when it has stored one differently. */
export async function storeDevicesIn(cib: Cib, devices: readonly WrittenDevice[]): Promise<void> {
  await cib.putIntoConfiguration({
    resources: devices.map(deviceXml),
    constraints: devices.map(({ node }) => notOnItsOwnNode(node)),
  });
  const { primitives } = await cib.presentConfiguration();
  for (const { node, options } of devices) {
    const wanted = storedOptions(node, options);
    const stored = primitives.find(({ id }) => id === deviceId(node))?.options ?? new Map<string, string>();
    // A former plug would win over pcmk_host_map. Delays and the like, which a person has set in Pacemaker, stay.
    for (const name of stored.keys())
      if (!(name in wanted) && !/^pcmk_(?!host_)/.test(name))
        await cib.removeFromConfiguration('resources', 'nvpair', deviceOptionId(node, name));
    const changed = Object.keys(wanted).find((name) => stored.get(name) !== wanted[name]);
    if (changed !== undefined)
      throw new Error(
        `Pacemaker did not store ${changed} as entered in the fence device configuration for ${node}: choose another value`,
      );
  }
}

/** The properties that switch fencing off, or will after an upgrade of Pacemaker. */
export const listFencingSwitches = (configuration: Configuration): string[] =>
  namesToSet(configuration, 'enabled').filter((name) => !isTrue(configuration.properties.get(name), true));
