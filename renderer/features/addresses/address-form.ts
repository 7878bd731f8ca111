/** The form of a change of addresses: its networks, its proposals, and the request that follows from it. Pure. */
import { contains, readHostCidr, subnetOf, type Cidr } from '../../../agent/core/changes/addresses/cidr.ts';
import { networkOf, readIpv4 } from '../../../agent/core/conf/address.ts';
import type { AddressChangeRequest, NodeInterfaces } from '../../../electron/host/api.ts';

export interface FormRow {
  readonly nodeId: number;
  readonly name: string;
  /** Null on a new link. */
  readonly current: NodeInterfaces['addresses'][number] | null;
  /** The interfaces to choose from on a new link. */
  readonly nics: readonly string[];
}

export interface Network {
  readonly subnet: string;
  readonly link: number | null;
  readonly rows: readonly FormRow[];
}

/** Corosync's links come first. A node with several addresses in a subnet is shown with that of the link, or else its first. */
export function listNetworks(nodes: readonly NodeInterfaces[]): Network[] {
  const subnets = new Set(
    nodes.flatMap(({ addresses }) => addresses.filter(({ prefix }) => prefix < 32).map(subnetOf)),
  );
  const networks = [...subnets].map((subnet): Network => {
    const rows = nodes.flatMap(({ addresses, name, nodeId }) => {
      const own = addresses.filter((address) => subnetOf(address) === subnet);
      const current = own.find(({ link }) => link !== null) ?? own[0];
      return current === undefined ? [] : { nodeId, name, current, nics: [] };
    });
    return { subnet, rows, link: rows.find(({ current }) => current.link !== null)?.current.link ?? null };
  });
  return networks.sort((a, b) => (a.link ?? 8) - (b.link ?? 8));
}

export const listLinkRows = (nodes: readonly NodeInterfaces[]): FormRow[] =>
  nodes.map(({ freeNics, name, nodeId }) => ({ nodeId, name, current: null, nics: freeNics }));

const formatIpv4 = (bits: number): string => [24, 16, 8, 0].map((shift) => (bits >>> shift) & 255).join('.');

/** The address with the same host part in a typed subnet. Null when the text is no subnet, or the address does not fit. */
export function moveToSubnet(address: Cidr, typed: string): string | null {
  const [, network = '', length = ''] = /^(\d+\.\d+\.\d+\.\d+)\/(\d\d?)$/.exec(typed.trim()) ?? [];
  const prefix = Number(length);
  const base = readIpv4(networkOf(network, prefix).replace(/\/.*/, ''));
  const bits = readIpv4(address.address);
  if (readIpv4(network) === null || base === null || bits === null) return null;
  const moved = `${formatIpv4(base + (bits % 2 ** (32 - Math.max(prefix, address.prefix))))}/${prefix}`;
  return readHostCidr(moved, null).ok ? moved : null;
}

/** On a new link, a node takes the host part of its address on the first link. */
export function proposeAddresses(
  nodes: readonly NodeInterfaces[],
  rows: readonly FormRow[],
  subnet: string,
): Map<number, string> {
  const first = listNetworks(nodes)[0]?.rows ?? [];
  return new Map(
    rows.flatMap(({ current, nodeId }) => {
      const sample = current ?? first.find((row) => row.nodeId === nodeId)?.current ?? null;
      const moved = sample === null ? null : moveToSubnet(sample, subnet);
      return moved === null ? [] : [[nodeId, moved] as const];
    }),
  );
}

/** The present gateway, where a new address would leave its subnet. */
export function findLostGateway(rows: readonly FormRow[], typed: ReadonlyMap<number, string>): Cidr | null {
  for (const { current, nodeId } of rows) {
    if (current === null || current.gateway === null) continue;
    const next = readHostCidr(typed.get(nodeId) ?? '', current.prefix);
    if (next.ok && !contains(next.value, current.gateway)) return { address: current.gateway, prefix: current.prefix };
  }
  return null;
}

export interface FormValues {
  readonly addresses: ReadonlyMap<number, string>;
  readonly nics: ReadonlyMap<number, string>;
  readonly gateway: string;
}

/** Null while nothing changes, or a node of a new link lacks its interface or its address. */
export function toRequest(
  rows: readonly FormRow[],
  { addresses, gateway, nics }: FormValues,
): AddressChangeRequest | null {
  const typed = rows.map((row) => ({ ...row, to: addresses.get(row.nodeId)?.trim() ?? '' }));
  if (rows.length > 0 && rows.every(({ current }) => current === null)) {
    const nodes = typed.map(({ nics: free, nodeId, to }) => ({
      nodeId,
      to,
      device: nics.get(nodeId) ?? free[0] ?? '',
    }));
    return nodes.some(({ device, to }) => device === '' || to === '') ? null : { kind: 'add-link', nodes };
  }
  const nodes = typed.flatMap(({ current, nodeId, to }) =>
    current === null || ['', current.address, `${current.address}/${current.prefix}`].includes(to)
      ? []
      : { nodeId, from: current.address, to },
  );
  return nodes.length === 0 ? null : { kind: 'change', nodes, gateway: gateway.trim() || null };
}
