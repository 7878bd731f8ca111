/** Finds the fence devices of a node in Pacemaker's configuration. Pure: the caller brings the function that asks a device. */
import type { Result } from '../../result.ts';
import { fenceDevices, isDevice, type Configuration, type Primitive } from '../configuration.ts';
import { deviceId, type WrittenDevice } from '../written.ts';
import { givenOptions, layered, splitPlug } from './device-options.ts';

/** A device without a list of nodes may know them itself, so it counts for all. Pacemaker ignores the case of a name. */
export const devicesOf = (configuration: Configuration, node: string): ReturnType<typeof fenceDevices> =>
  fenceDevices(configuration).filter(
    ({ targets }) => targets.length === 0 || targets.some((one) => one.toLowerCase() === node.toLowerCase()),
  );

/** The device that Ringmaster has made for this node; null without one. */
export function ownDeviceOf(
  { primitives }: Configuration,
  node: string,
): (WrittenDevice & { readonly id: string }) | null {
  const found = primitives.find((one) => isDevice(one) && one.id === deviceId(node));
  if (found?.options.get('pcmk_host_list') !== node) return null;
  return {
    id: found.id,
    node,
    agent: found.agent.slice('stonith:'.length),
    options: givenOptions(node, found.options),
  };
}

/**
 * The device for a new node, where one device switches machines by their names. Two nodes with the same options and no plug show that.
 * Null where each node has an address or a plug of its own, which only a person knows.
 */
function newDeviceFor(configuration: Configuration, node: string): WrittenDevice | null {
  const byName = fenceDevices(configuration)
    .flatMap(({ targets: [target = ''] }) => ownDeviceOf(configuration, target) ?? [])
    .filter(({ options }) => splitPlug(options).plug === null);
  const alike = Map.groupBy(byName, ({ agent, options }) => JSON.stringify([agent, Object.entries(options).sort()]));
  const [found, ...others] = [...alike.values()].flatMap(([first, second]) => (second && first) ?? []);
  return found === undefined || others.length > 0 ? null : { node, agent: found.agent, options: found.options };
}

/** Asks a device for the state of a node, and switches nothing. Fails with the reason why it cannot fence that node. */
export type TryDevice = (device: WrittenDevice) => Promise<Result<unknown, string>>;

/** A device as Pacemaker calls it for this node, once for each plug. A plug of its own wins (make_args in lib/fencing/st_actions.c). */
export function callsFor({ agent, options: stored }: Primitive, node: string): WrittenDevice[] {
  const options = Object.fromEntries([...stored].filter(([name]) => !name.startsWith('pcmk_')));
  const [, plugs] =
    (stored.get('pcmk_host_map') ?? '')
      .split(/[;\s]+/)
      .map((pair) => pair.split(/[:=]/))
      .find(([name]) => name?.toLowerCase() === node.toLowerCase()) ?? [];
  const layers = plugs?.split(',').map((plug) => layered({ plug }, options)) ?? [options];
  return layers.map((one) => ({ node, agent: agent.slice('stonith:'.length), options: one }));
}

/** No machine has this name, so a device that says "on" for it does not look at names. */
const NOBODY = 'no-such-machine';

async function whyNotBy(
  device: Primitive,
  node: string,
  isForOthers: boolean,
  tryDevice: TryDevice,
): Promise<string | null> {
  const calls = callsFor(device, node);
  for (const call of calls) {
    const tried = await tryDevice(call);
    if (!tried.ok) return `${device.id}: ${tried.error}`;
  }
  const [forNobody] = isForOthers ? callsFor(device, NOBODY) : [];
  return forNobody !== undefined && (await tryDevice(forNobody)).ok
    ? `the fence device ${device.id} controls the same machine regardless of the node name, and other nodes use that device`
    : null;
}

export type NewNodeFencing =
  /** `faults`: of the other devices that Pacemaker may use for it. */
  | { readonly kind: 'present'; readonly id: string; readonly faults: readonly string[] }
  | { readonly kind: 'new'; readonly device: WrittenDevice }
  | { readonly kind: 'none'; readonly faults: readonly string[] };

/** How a node that joins can be fenced. A name in a device's list proves nothing, so each device is asked. */
export async function fencingOfNewNode(
  configuration: Configuration,
  node: string,
  members: readonly string[],
  tryDevice: TryDevice,
): Promise<NewNodeFencing> {
  const ofOthers = members.flatMap((name) => (name === node ? [] : devicesOf(configuration, name).map(({ id }) => id)));
  const present = devicesOf(configuration, node);
  const faults: string[] = [];
  let working: string | null = null;
  let isNamed = false;
  for (const device of configuration.primitives) {
    const { targets } = present.find(({ id }) => id === device.id) ?? {};
    if (targets === undefined) continue;
    isNamed ||= targets.length > 0;
    const fault = await whyNotBy(device, node, ofOthers.includes(device.id), tryDevice);
    if (fault === null) working ??= device.id;
    else faults.push(fault);
  }
  if (working !== null) return { kind: 'present', id: working, faults };
  // Pacemaker would use a device that names the node beside a new one.
  const device = isNamed ? null : newDeviceFor(configuration, node);
  if (device === null) return { kind: 'none', faults };
  const tried = await tryDevice(device);
  return tried.ok ? { kind: 'new', device } : { kind: 'none', faults: [...faults, tried.error] };
}
