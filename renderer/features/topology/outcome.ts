/** Asks the forecast what would happen if nodes, a link or hardware failed now, and words its answer on quorum. Pure. */
import { listNames } from '../../../agent/core/conf/named-node.ts';
import type { Fault } from '../../../agent/core/drill/drill.ts';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { listStoreFaults } from '../../../agent/core/health/cluster/store-faults.ts';
import { forecastMembership, nameNodes, type Loss } from '../../../agent/core/health/forecast/membership.ts';
import { describeStoreFaults } from '../../../agent/core/health/node/store-fault.ts';
import {
  isCutBy,
  isTraced,
  listNics,
  listSwitches,
  nicKey,
  switchKey,
  type NodeCabling,
} from '../../../agent/core/health/topology/cabling.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import type { BrokenPair } from '../../shared/words/member-links.ts';
import { count } from '../../shared/words/time.ts';

export interface Failure {
  readonly nodeIds: readonly number[];
  /** A link that fails everywhere; null for none. */
  readonly link: number | null;
  /** The keys of NICs and switches, and QDEVICE_KEY. */
  readonly parts: readonly string[];
}

export const NO_FAILURE: Failure = { nodeIds: [], link: null, parts: [] };
export const QDEVICE_KEY = 'qdevice';

export const isFailure = ({ link, nodeIds, parts }: Failure): boolean =>
  nodeIds.length + parts.length > 0 || link !== null;

export interface Outcome {
  /** This describes the part that goes on, or else the largest one. */
  readonly votes: number;
  readonly quorate: boolean;
  /** The votes would suffice, but too few of the remaining nodes can store writes. */
  readonly lacksStores?: true;
  /** The ids of the nodes that still run, outside of that part. */
  readonly cutOff: readonly number[];
  /** A sentence for each thing that stops. */
  readonly stops: readonly string[];
}

interface Survival {
  readonly text: string;
  /** `quorum only`: HA may not recover what the node ran. `down now`: the link has failed already, on some nodes or on all. */
  readonly answer: 'yes' | 'no' | 'quorum only' | 'down now' | 'unknown';
  readonly note?: string;
}

const findCabling = ({ topology }: ClusterView, wanted: number): NodeCabling | null =>
  topology.nodes.find(({ nodeId }) => nodeId === wanted)?.cabling ?? null;

/** Tells whether a node would lose a link by the failure of hardware, or because that link shares an interface with the failed one. */
export function findLostPaths(
  cluster: ClusterView,
  failure: Failure | null,
): (nodeId: number, link: number) => boolean {
  const { link: failedLink, parts } = failure ?? NO_FAILURE;
  if (failedLink === null && parts.length === 0) return () => false;
  const lost = cluster.members.map(({ addresses, nodeId }) => {
    const shared = addresses.find(({ link }) => link === failedLink)?.interface;
    const onShared = addresses.filter(
      (own) => shared !== undefined && own.link !== failedLink && own.interface === shared,
    );
    const cut = (findCabling(cluster, nodeId)?.links ?? []).filter(({ device }) => isCutBy(parts, nodeId, device));
    return [nodeId, [...onShared, ...cut].map(({ link }) => link)] as const;
  });
  const byNode = new Map(lost);
  return (nodeId, link) => byNode.get(nodeId)?.includes(link) === true;
}

/** Translates the failed hardware into the ends of links, and the nodes that no longer reach the QDevice. */
function toLoss(cluster: ClusterView, failure: Failure): Loss {
  const { link: failedLink, nodeIds, parts } = failure;
  const isLost = findLostPaths(cluster, failure);
  const links = linksOf(cluster);
  const all = cluster.members.map(({ nodeId }) => nodeId);
  const losesQDevice = (nodeId: number): boolean => {
    const route = findCabling(cluster, nodeId)?.qdevice?.device;
    return parts.includes(QDEVICE_KEY) || (route !== undefined && isCutBy(parts, nodeId, route));
  };
  return {
    nodeIds,
    ports: all.flatMap((nodeId) =>
      links.flatMap((link) => (link === failedLink || isLost(nodeId, link) ? { nodeId, link } : [])),
    ),
    withoutQDevice: parts.length === 0 ? [] : all.filter(losesQDevice),
  };
}

/** The drill that makes this failure for real. Null if there is none. */
export function toDrillFault(cluster: ClusterView, failure: Failure): Fault | null {
  const { nodeIds, ports = [], withoutQDevice = [] } = toLoss(cluster, failure);
  const [node = '', ...others] = nameNodes(cluster.facts, [...nodeIds, ...ports.map(({ nodeId }) => nodeId)]);
  const [link, ...moreLinks] = new Set(ports.map((port) => port.link));
  if (withoutQDevice.length > 0)
    return node === '' && failure.parts.join() === QDEVICE_KEY ? { kind: 'qdevice' } : null;
  if (link === undefined) return node !== '' && others.length === 0 ? { kind: 'isolate', node } : null;
  if (nodeIds.length + moreLinks.length > 0) return null;
  if (others.length === 0) return { kind: 'link', link, node };
  return ports.length === cluster.members.length ? { kind: 'link', link, node: null } : null;
}

export function outcomeOf(cluster: ClusterView, failure: Failure): Outcome {
  const { facts } = cluster;
  const left = forecastMembership(facts, toLoss(cluster, failure));
  const { cutOff, quorate, votes } = left;
  const names = nameNodes(facts, cutOff);
  const lacksStores = left.lacksStores === true || facts.writeFault?.scope === 'cluster';
  const storeFaults = listStoreFaults(facts.nodes).filter(({ nodeId }) => left.nodeIds.includes(nodeId));
  const stops = [
    ...(lacksStores && storeFaults.length > 0 ? [describeStoreFaults(storeFaults)] : []),
    ...(quorate && cutOff.length > 0
      ? [`${names.length > 3 ? count(names.length, 'node') : names.join(', ')} would be cut off from the cluster.`]
      : []),
    ...(quorate
      ? []
      : [
          facts.hasFiles
            ? '/etc/pve would be read-only, so no guest could start or migrate.'
            : facts.ignoresQuorum
              ? 'Pacemaker ignores the loss of quorum.'
              : 'Services that require quorum would stop.',
        ]),
  ];
  return { votes, quorate, ...(lacksStores && { lacksStores }), cutOff, stops };
}

export const describeOutcome = ({ lacksStores, quorate }: Outcome): string =>
  quorate ? 'Stays quorate' : lacksStores ? 'Read-only' : 'No quorum';

/** A node that is cut off loses quorum, and may be fenced. */
const isTolerated = ({ cutOff, quorate }: Outcome): boolean => quorate && cutOff.length === 0;

/** Two links are redundant only if no single NIC or switch carries both. There are no rows while no node has told of its devices. */
function rateHardware(cluster: ClusterView, broken: readonly BrokenPair[]): Survival[] {
  const online = cluster.members.filter(({ status }) => !status.isOut);
  const nodes = online.map(({ addresses, name, nodeId }) => {
    const devices = (findCabling(cluster, nodeId)?.links ?? []).map(({ device }) => device);
    return {
      name,
      nodeId,
      devices,
      nics: devices.flatMap(listNics),
      isKnown: devices.length === addresses.length && devices.every(isTraced),
    };
  });
  if (nodes.every(({ devices }) => devices.length === 0)) return [];
  const isFatal = (key: string): boolean => !isTolerated(outcomeOf(cluster, { ...NO_FAILURE, parts: [key] }));
  // A NIC cuts a node off only by taking all of its links, or while another path is down already.
  const weakNic = nodes
    .flatMap(({ devices, name, nics, nodeId }) =>
      nics
        .filter((nic) => broken.length > 0 || devices.every((device) => isCutBy([nicKey(nodeId, nic)], nodeId, device)))
        .map((nic) => ({ key: nicKey(nodeId, nic), note: `${name} depends on ${nic.name}.` })),
    )
    .find(({ key }) => isFatal(key));
  const weakSwitch = listSwitches(nodes.flatMap(({ devices }) => devices)).find((shared) => isFatal(switchKey(shared)));
  const rate = (text: string, weakness: string | undefined, unknown: string | undefined): Survival =>
    weakness !== undefined
      ? { text, answer: 'no', note: weakness }
      : unknown === undefined
        ? { text, answer: 'yes' }
        : { text, answer: 'unknown', note: unknown };
  const untraced = nodes.find(({ isKnown }) => !isKnown);
  const gap = untraced && `The NICs of ${untraced.name} are unknown.`;
  const hasAllSwitches = nodes.every(({ nics }) =>
    nics.every(({ hasCarrier, neighbor }) => neighbor !== undefined || !hasCarrier),
  );
  // The row of the only link says the same as these would, unless a bond is below it.
  if (linksOf(cluster).length === 1 && nodes.every(({ nics }) => nics.length < 2)) return [];
  return [
    rate('Any one NIC', weakNic?.note, gap),
    rate(
      'Any one switch',
      weakSwitch && `Nodes depend on ${weakSwitch.name}.`,
      gap ?? (hasAllSwitches ? undefined : 'LLDP does not name every switch.'),
    ),
  ];
}

/** The rows of "Failure tolerance". There are none while the state is old or has no quorum. */
export function survivals(cluster: ClusterView, broken: readonly BrokenPair[]): Survival[] {
  const { asOfMs, health, members } = cluster;
  const { quorum } = cluster.facts;
  if (!quorum.quorate || quorum.quorum === 0 || health.level === 'split-brain' || asOfMs !== null || members.length < 2)
    return [];
  const { haGaps, survives } = health;
  // A resource that is pinned or unmanaged raises no alarm, but it stops with its node.
  const unprotected = listFindings(health.checks, 'off').find(({ check }) => check === 'recovery')?.summary;
  const links = linksOf(cluster);
  const faults = listStoreFaults(cluster.facts.nodes);
  const note = faults.length === 0 ? null : `${listNames(faults)} cannot store changes to /etc/pve.`;
  const isWhole = members.every(({ status }) => !status.isOut);
  const text = survives > 1 ? `Any ${survives} nodes, one at a time` : isWhole ? 'Any one node' : 'One more node';
  if (cluster.facts.lacksVotes) return [];
  // A partial capture may lack links, and never shows whether HA would recover anything.
  if (cluster.facts.isPartial)
    return [
      survives === 0
        ? { text, answer: 'no' }
        : { text, answer: 'quorum only', note: 'The files do not show whether HA would recover.' },
    ];
  return [
    survives > 0 && haGaps.length > 0
      ? { text, answer: 'quorum only', note: `${haGaps[0]?.summary ?? 'HA recovery may fail'}.` }
      : survives > 0 && unprotected !== undefined
        ? { text, answer: 'quorum only', note: `${unprotected}.` }
        : { text, answer: survives === 0 ? 'no' : 'yes', ...(note !== null && { note }) },
    ...links.map((link): Survival => ({
      text: links.length === 1 ? 'The only link' : `Link ${link}`,
      answer: !isTolerated(outcomeOf(cluster, { ...NO_FAILURE, link }))
        ? 'no'
        : broken.some((pair) => pair.links.includes(link))
          ? 'down now'
          : 'yes',
    })),
    ...rateHardware(cluster, broken),
  ];
}
