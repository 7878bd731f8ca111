/** The facts about a cluster's machines that a corosync.conf is validated against. */
import { type StoredNode, storedNodes } from '../cmap.ts';
import type { ConfDocument } from '../syntax.ts';

export interface MachineAddress {
  readonly address: string;
  readonly prefix: number;
  readonly interface?: string | undefined;
}

/** A UDP socket of another program than the cluster's own. */
export interface TakenPort {
  /** `*` stands for all addresses. */
  readonly address: string;
  readonly port: number;
  /** Null for a socket of the kernel. */
  readonly program: string | null;
}

export interface StorageServer {
  readonly address: string;
  /** NFS, iSCSI, Ceph and so on. */
  readonly protocol: string;
}

export interface RoundTrip {
  readonly link: number;
  readonly peer: number;
  readonly latencyUs: number;
}

/** The machine of one node. A fact that is missing was not asked for, and no rule draws a conclusion from that. */
export interface Machine {
  /** The node's id and name in the file that runs. */
  readonly nodeId: number;
  readonly name: string;
  /** False when these are the last known facts. They give warnings, never errors. */
  readonly isCurrent: boolean;
  readonly hostname?: string | undefined;
  readonly addresses: readonly MachineAddress[];
  /** The addresses that names have on this machine; none for a name that it cannot resolve. */
  readonly resolved?: readonly { readonly name: string; readonly addresses: readonly string[] }[] | undefined;
  readonly ports?: readonly TakenPort[] | undefined;
  /** Those of the names that /etc/hosts lacks. */
  readonly onlyInDns?: readonly string[] | undefined;
  /** These IPv4 addresses may be gone after a reboot: they come from DHCP, or no network configuration file lists them. */
  readonly transient?: readonly { readonly address: string; readonly isLeased: boolean }[] | undefined;
  /** The servers that the machine has mounted, or is connected to. */
  readonly storageServers?: readonly StorageServer[] | undefined;
  readonly roundTrips?: readonly RoundTrip[] | undefined;
}

export interface PlacedNode extends StoredNode {
  /** Null for a new node, and for one of which nothing is known. */
  readonly machine: Machine | null;
}

/** Finds each node's machine: by the name, or by the id when the node was renamed. */
export function placedNodes(document: ConfDocument, machines: readonly Machine[]): PlacedNode[] {
  const nodes = storedNodes(document);
  const free = new Set(machines);
  const take = (fits: (machine: Machine) => boolean): Machine | null => {
    const found = [...free].find(fits) ?? null;
    if (found !== null) free.delete(found);
    return found;
  };
  return nodes
    .map((one) => ({
      ...one,
      machine: take(({ name, nodeId }) => name === one.node.name && nodeId === one.node.nodeId),
    }))
    .map((one) => ({ ...one, machine: one.machine ?? take(({ name }) => name === one.node.name) }))
    .map((one) => ({ ...one, machine: one.machine ?? take(({ nodeId }) => nodeId === one.node.nodeId) }));
}

/** Reads addresses that are written with their prefixes, as `10.0.0.1/24`. */
export const withPrefixes = (written: readonly string[]): MachineAddress[] =>
  written.map((one) => ({ address: one.replace(/\/.*/, ''), prefix: Number(one.split('/')[1] ?? 0) }));

/** The measured ones of an engine's links. */
export const roundTripsOf = (
  links: readonly { link: number; peer: number; connected: boolean; latencyUs: number | null }[],
): RoundTrip[] =>
  links.flatMap(({ link, peer, connected, latencyUs }) => (connected && latencyUs ? [{ link, peer, latencyUs }] : []));
