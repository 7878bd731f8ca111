/** The devices between an address and its cables, and what survives the failure of a NIC or a switch. Pure. */

/** The switch port at the other end of a cable, as LLDP tells it. */
export interface Neighbor {
  /** The chassis id, which tells two switches with the same name apart. */
  readonly id: string;
  readonly name: string;
  readonly port: string;
  /** The cable leads directly to another node of the cluster, and not to a switch. */
  readonly isNode?: true;
}

export interface Device {
  readonly name: string;
  /**
   * `other`: a tunnel, Open vSwitch or the like. Its cables are unknown unless it has a device below it. `mesh` is no device of the
   * host, but stands for all that have the same address.
   */
  readonly kind: 'bridge' | 'vlan' | 'bond' | 'nic' | 'mesh' | 'other';
  readonly hasCarrier: boolean;
  /** False for an interface that is shut down, as by ifdown. Otherwise missing. */
  readonly isUp?: false;
  readonly vlanId?: number | undefined;
  readonly bond?:
    | { readonly mode: string; readonly lacpRate: string | null; readonly activeMember: string | null }
    | undefined;
  readonly speedMbit?: number | undefined;
  readonly neighbor?: Neighbor | undefined;
  /** The members of a bond, the uplinks of a bridge, or the parent of a VLAN. */
  readonly below: readonly Device[];
}

/** The network devices of a host. */
export interface Cabling {
  /** `isDynamic`: the address has a limited lifetime and may change, as with DHCP outside a public cloud. */
  readonly addresses: readonly { readonly address: string; readonly device: string; readonly isDynamic: boolean }[];
  /** The devices that have an address. */
  readonly devices: readonly Device[];
  readonly hasLldp: boolean;
  /** Null without a QDevice, and when the host has no route to it. */
  readonly qdeviceRoute: { readonly device: string; readonly gateway: string | null } | null;
}

/** The path under each link of a node. A link is missing where the node does not have its address. */
export interface NodeCabling {
  readonly links: readonly { readonly link: number; readonly isDynamic: boolean; readonly device: Device }[];
  readonly qdevice: { readonly gateway: string | null; readonly device: Device } | null;
  readonly hasLldp: boolean;
}

export const flattenDevices = (device: Device): Device[] => [device, ...device.below.flatMap(flattenDevices)];

export const listNics = (device: Device): Device[] => flattenDevices(device).filter(({ kind }) => kind === 'nic');

/** Every branch ends in a NIC. */
export const isTraced = ({ below, kind }: Device): boolean =>
  kind === 'nic' || (below.length > 0 && below.every(isTraced));

/** The bridge or bond in which the path ends, if no branch reaches a NIC. */
export function findEmptyDevice(device: Device): Device | undefined {
  const ends = flattenDevices(device).filter(({ below }) => below.length === 0);
  return ends.every(({ kind }) => kind === 'bridge' || kind === 'bond') ? ends[0] : undefined;
}

export const nicKey = (nodeId: number, { name }: Pick<Device, 'name'>): string => `nic ${nodeId} ${name}`;
export const switchKey = ({ id }: Pick<Neighbor, 'id'>): string => `switch ${id}`;

/** Tells whether the failure of these NICs and switches, given by their keys, takes the last working cable under a device. */
export function isCutBy(failed: readonly string[], nodeId: number, device: Device): boolean {
  // Each NIC of a mesh is the only path to one node, so they do not replace each other.
  if (device.kind === 'mesh') return device.below.some((member) => isCutBy(failed, nodeId, member));
  const hasFailed = (nic: Device): boolean =>
    failed.includes(nicKey(nodeId, nic)) || (nic.neighbor !== undefined && failed.includes(switchKey(nic.neighbor)));
  const nics = listNics(device);
  return isTraced(device) && nics.some(hasFailed) && nics.every((nic) => hasFailed(nic) || !nic.hasCarrier);
}

/** Each switch appears once. */
export const listSwitches = (devices: readonly Device[]): Neighbor[] => [
  ...new Map(
    devices
      .flatMap(listNics)
      .flatMap(({ neighbor }) => (neighbor && !neighbor.isNode ? [[neighbor.id, neighbor]] : [])),
  ).values(),
];

export const formatSpeed = (mbit: number): string => (mbit >= 1000 ? `${mbit / 1000} Gbit/s` : `${mbit} Mbit/s`);
