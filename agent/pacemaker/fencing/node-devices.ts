/** Finds the fence devices of a node in Pacemaker's configuration. Pure. */
import { fenceDevices, isDevice, type Configuration } from '../configuration.ts';
import { deviceId, type WrittenDevice } from '../written.ts';
import { givenOptions, splitPlug } from './device-options.ts';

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
export function newDeviceFor(configuration: Configuration, node: string): WrittenDevice | null {
  const byName = fenceDevices(configuration)
    .flatMap(({ targets: [target = ''] }) => ownDeviceOf(configuration, target) ?? [])
    .filter(({ options }) => splitPlug(options).plug === null);
  const alike = Map.groupBy(byName, ({ agent, options }) => JSON.stringify([agent, Object.entries(options).sort()]));
  const [found, ...others] = [...alike.values()].flatMap(([first, second]) => (second && first) ?? []);
  return found === undefined || others.length > 0 ? null : { node, agent: found.agent, options: found.options };
}
