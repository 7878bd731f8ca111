/** The one state of each port: the end of a Corosync link on one node. Pure. */
import { listDeadNics } from '../link-causes/carrier.ts';
import type { LinkFault } from '../link-causes/evidence.ts';
import { findMissingUplink } from '../link-causes/uplinks.ts';
import { valueOf } from '../observation/observation.ts';
import type { LinkStatus } from '../observation/engine-status.ts';
import { findEmptyDevice, type Device } from '../topology/cabling.ts';
import { findCabling } from '../topology/node-cabling.ts';
import { isOut } from './node-state.ts';
import type { AssessedNode } from './nodes.ts';
import type { Partition } from './partitions.ts';

/**
 * `up`: it reaches a peer, and every peer whose own port works. `down`: it is the faulty one. `suspect`: a path from it is down, and
 * nothing says at which end. `idle`: it reaches nobody, because the ports of its peers are down. `unknown`: no path tells.
 */
export type PortState = 'up' | 'down' | 'suspect' | 'idle' | 'unknown';

export interface PortStatus {
  readonly link: number;
  readonly state: PortState;
  /** The interfaces without a carrier that take it down. */
  readonly deadNics?: readonly string[];
  /** All of these are shut down, so no cable is at fault. */
  readonly isShutDown?: true;
  /** The bridge or bond that takes it down, because no NIC is attached to it. */
  readonly emptyDevice?: string;
  /** Why that is so, where a report has the network configuration. A live cluster gets this from its diagnosis. */
  readonly uplinkFault?: LinkFault;
}

/** `ports` leaves out those that are up, because the page gets them for 64 nodes each second. */
export const portStateOf = ({ ports = [] }: { readonly ports?: readonly PortStatus[] }, link: number): PortState =>
  ports.find((port) => port.link === link)?.state ?? 'up';

/** The peers that a port reaches, and those that it should reach and does not. */
export interface Reach {
  readonly up: readonly number[];
  readonly down: readonly number[];
}

/** Decides one link. `ends`: by node id. `dead`: the nodes that have no carrier on it. */
export function locateFaults(ends: ReadonlyMap<number, Reach>, dead: readonly number[] = []): Map<number, PortState> {
  const works = (id: number): boolean => (ends.get(id)?.up.length ?? 0) > 0;
  // A peer that reaches a third node has proved its own port, and the switch.
  const faulty = new Set(
    [...ends].flatMap(([id, { down }]) => (!works(id) && (dead.includes(id) || down.some(works)) ? id : [])),
  );
  const decide = (id: number, { down }: Reach): PortState => {
    if (faulty.has(id)) return 'down';
    if (down.some((peer) => !faulty.has(peer))) return 'suspect';
    return works(id) ? 'up' : down.length > 0 ? 'idle' : 'unknown';
  };
  return new Map([...ends].map(([id, reach]) => [id, decide(id, reach)]));
}

type Paths = Map<number, Map<number, LinkStatus['state']>>;

/** By node, peer and link. Traffic needs both directions, so an end that reports a path as down overrules the other. */
function readPaths(nodes: readonly AssessedNode[]): Map<number, Paths> {
  const paths = new Map(nodes.map(({ nodeId }): [number, Paths] => [nodeId, new Map()]));
  const note = (from: number, to: number, { link, state }: LinkStatus): void => {
    const links = paths.get(from)?.get(to) ?? new Map<number, LinkStatus['state']>();
    if (links.get(link) !== 'down') links.set(link, state);
    paths.get(from)?.set(to, links);
  };
  for (const { host, nodeId } of nodes) {
    if (host?.isLive !== true || host.status.state.kind === 'down') continue;
    const members = new Set(host.status.members.flatMap((node) => (node.state === 'member' ? node.nodeId : [])));
    const heard = new Set(host.status.links.flatMap(({ peer, state }) => (state === 'up' ? peer : [])));
    for (const path of host.status.links) {
      // A peer that is off, or has another key, is silent on every link. That says nothing about a port.
      const isTelling = members.has(path.peer) || heard.has(path.peer);
      if (path.state === 'untested' || path.peer === nodeId || !isTelling || !paths.has(path.peer)) continue;
      note(nodeId, path.peer, path);
      note(path.peer, nodeId, path);
    }
  }
  return paths;
}

/** A bridge without a NIC may still have a carrier, so it counts only if its node `lacksPeer`. */
function findDeviceFault(device: Device, lacksPeer: boolean): Omit<PortStatus, 'link' | 'state'> | undefined {
  const dead = listDeadNics(device, ({ below }) => below);
  const deadNics = dead.map(({ name }) => name);
  if (dead.length > 0 && dead.every(({ isUp }) => isUp === false)) return { deadNics, isShutDown: true };
  const emptyDevice = dead.length > 0 || lacksPeer ? findEmptyDevice(device)?.name : undefined;
  if (emptyDevice !== undefined) return { emptyDevice };
  return dead.length > 0 ? { deadNics } : undefined;
}

/** By node id, the ports that are not up. */
export function decidePorts(
  nodes: readonly AssessedNode[],
  partitions: readonly Partition[],
): Map<number, PortStatus[]> {
  const ports = new Map(nodes.map(({ nodeId }): [number, PortStatus[]] => [nodeId, []]));
  const inPartitions = new Set(partitions.flatMap(({ nodeIds }) => (nodeIds.length > 1 ? nodeIds : [])));
  const apart = new Set(partitions.slice(1).flatMap(({ nodeIds }) => nodeIds));
  const paths = readPaths(nodes.filter((node) => !isOut(node) || apart.has(node.nodeId)));
  // The link of a single node carries no traffic.
  const cablings = new Map(nodes.map((node) => [node, nodes.length > 1 ? findCabling(node, nodes) : null]));
  for (const link of new Set(nodes.flatMap(({ addresses }) => addresses.map((own) => own.link)))) {
    const ends = nodes
      .filter(({ addresses }) => addresses.some((own) => own.link === link))
      .map((node) => {
        const peers = [...(paths.get(node.nodeId) ?? [])];
        const list = (state: string): number[] => peers.flatMap(([id, links]) => (links.get(link) === state ? id : []));
        const device = cablings.get(node)?.links.find((own) => own.link === link)?.device;
        const { network } = valueOf(node.host?.observation.partial) ?? {};
        const isAlone = apart.has(node.nodeId) || (network !== undefined && !inPartitions.has(node.nodeId));
        const found = device && findDeviceFault(device, list('down').length > 0 || isAlone);
        const uplinkFault = network && found?.emptyDevice && findMissingUplink(network, found.emptyDevice);
        const fault = uplinkFault ? { ...found, uplinkFault } : found;
        return { node, fault, up: list('up'), down: list('down') };
      });
    const states = locateFaults(
      new Map(ends.map((end) => [end.node.nodeId, end])),
      ends.flatMap(({ fault, node }) => (fault ? node.nodeId : [])),
    );
    for (const { fault, node } of ends) {
      const state = states.get(node.nodeId) ?? 'unknown';
      // Without knet no link is reported, but two members need a working one.
      const isOnlyLink = node.addresses.length === 1 && inPartitions.has(node.nodeId);
      if (state === 'up' || (state === 'unknown' && isOnlyLink)) continue;
      ports.get(node.nodeId)?.push({ link, state, ...(state === 'down' && fault) });
    }
  }
  return ports;
}
