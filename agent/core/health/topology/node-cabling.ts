/** Finds the physical path under each link of a node. Pure. */
import { familyOf, plainAddress } from '../../conf/address.ts';
import type { AssessedNode } from '../cluster/nodes.ts';
import { runningKeysOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { runtimeMembers } from '../../tool-output/read-cmap.ts';
import type { Device, NodeCabling } from './cabling.ts';

const shortName = (name: string): string => name.toLowerCase().replace(/\..*/, '');

/** A node that runs lldpd announces its host name. */
function markNodes(device: Device, names: readonly string[]): Device {
  const { below, neighbor } = device;
  const isNode = neighbor !== undefined && names.some((name) => shortName(name) === shortName(neighbor.name));
  return {
    ...device,
    ...(isNode && { neighbor: { ...neighbor, isNode } }),
    below: below.map((lower) => markNodes(lower, names)),
  };
}

/** In a routed full mesh, a node has the same address on the NIC to each other node. */
function joinMesh(devices: readonly Device[]): Device | undefined {
  if (devices.length < 2) return devices[0];
  const name = devices.map((device) => device.name).join(' + ');
  return { name, kind: 'mesh', hasCarrier: devices.some(({ hasCarrier }) => hasCarrier), below: devices };
}

/** Null unless the node answers now, and has told of its devices. */
export function findCabling(
  { addresses, host, nodeId }: AssessedNode,
  all: readonly AssessedNode[],
): NodeCabling | null {
  const cabling = host?.isLive === true && host.observation.cabling ? valueOf(host.observation.cabling) : null;
  if (cabling === null || host === undefined) return null;
  // Corosync knows the address behind a host name.
  const resolve = (link: number): string | undefined =>
    runtimeMembers(runningKeysOf(host.observation))
      .find((member) => member.nodeId === nodeId)
      ?.addresses.find((entry) => entry.link === link)?.address;
  const names = all.map(({ name }) => name);
  const devices = cabling.devices.map((device) => markNodes(device, names));
  const findDevice = (wanted?: string) => devices.find(({ name }) => name === wanted);
  const links = addresses.flatMap(({ address, link }) => {
    const ip = plainAddress(familyOf(address) === null ? (resolve(link) ?? address) : address);
    const own = cabling.addresses.filter((entry) => entry.address === ip);
    const device = joinMesh(own.flatMap((entry) => findDevice(entry.device) ?? []));
    return device === undefined ? [] : { link, isDynamic: own.some(({ isDynamic }) => isDynamic), device };
  });
  const { hasLldp, qdeviceRoute } = cabling;
  const device = findDevice(qdeviceRoute?.device);
  return { links, hasLldp, qdevice: device === undefined ? null : { gateway: qdeviceRoute?.gateway ?? null, device } };
}
