/** Decides whether a node that the administrator has marked as off on purpose counts as off. The mark must not hide a fault. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Finding } from '../finding.ts';
import { valueOf, type Observation, type PacemakerStatus } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { listConfirming, type AssessedNode, type Scene } from './nodes.ts';
import type { Reporter } from './identify.ts';
import { findPacemakerStatus } from './workloads.ts';
import type { FindingId } from '../finding-ids.ts';

/** Identifies a node. Two clusters may have the same name, so one of the addresses must match too. */
export interface MarkedNode {
  readonly cluster: string;
  readonly nodeId: number;
  readonly addresses: readonly string[];
  /** The time of the mark, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The config_version that the node is known to have. */
  readonly version: number;
}

export const isMarkOf = (
  mark: MarkedNode,
  cluster: string,
  { addresses, nodeId }: { readonly nodeId: number; readonly addresses: readonly { readonly address: string }[] },
): boolean =>
  mark.cluster === cluster &&
  mark.nodeId === nodeId &&
  addresses.some(({ address }) => mark.addresses.includes(address));

function findSignOfLife(
  { entry, host, name, nodeId, role, stray }: AssessedNode,
  scene: Scene<Reporter>,
): string | null {
  const hasLinkUp = listConfirming(scene).some(({ status }) =>
    status.links.some(({ connected, peer }) => connected && peer === nodeId),
  );
  if (hasLinkUp || scene.partitions.some(({ nodeIds }) => nodeIds.includes(nodeId)))
    return `${name} is running its cluster engine.`;
  if ((host ?? stray)?.isLive === true || entry?.contact === 'connected' || entry?.responds === true)
    return `${name} responds on its SSH port, so it is powered on.`;
  if (entry?.resetsAtMs !== undefined) return `${name} was running without quorum a moment ago.`;
  return role === 'unknown' ? `No connected node can tell whether ${name} is running.` : null;
}

function findPacemakerClaim({ name, nodeId }: AssessedNode, status: PacemakerStatus): string | null {
  const node = status.nodes.find((candidate) => candidate.nodeId === nodeId || candidate.name === name);
  if (node === undefined) return null;
  if (node.state === 'unclean' || status.beingFenced?.includes(node.name) === true)
    return `Pacemaker is waiting for the fencing of ${name}.`;
  if (node.state === 'online' || node.state === 'pending') return `Pacemaker has not seen ${name} shut down.`;
  const stuck = status.resources.flatMap(({ id, lockedTo, lostOn = [] }) =>
    lockedTo === node.name || lostOn.includes(node.name) ? id : [],
  );
  return stuck.length === 0 ? null : `${listed(stuck)} ${isOrAre(stuck)} still assigned to ${name}.`;
}

/** A guest that HA keeps stopped may stay on a node that is off. */
function findHaClaim({ name }: AssessedNode, observations: readonly Observation[]): string | null {
  const [ha] = observations
    .flatMap(({ proxmoxHa }) => valueOf(proxmoxHa) ?? [])
    .sort((a, b) => (b.manager?.timestamp ?? 0) - (a.manager?.timestamp ?? 0));
  const services = ha?.manager?.services.filter(({ node }) => node === name) ?? [];
  if (services.some(({ state }) => state === 'fence')) return `HA is waiting for the fencing of ${name}.`;
  const stuck = services.flatMap(({ sid, state }) =>
    state !== 'stopped' || ha?.requested?.[sid] === 'started' ? sid : [],
  );
  return stuck.length === 0 ? null : `${listed(stuck)} ${isOrAre(stuck)} still assigned to ${name} by HA.`;
}

function findObjection(node: AssessedNode, scene: Scene<Reporter>): string | null {
  const reporters = listConfirming(scene);
  const pacemaker = findPacemakerStatus({ reporters })?.value;
  return (
    findSignOfLife(node, scene) ??
    (pacemaker === undefined ? null : findPacemakerClaim(node, pacemaker)) ??
    findHaClaim(
      node,
      reporters.map(({ observation }) => observation),
    )
  );
}

export const withOffMarks = <R extends Reporter>(
  nodes: readonly AssessedNode<R>[],
  scene: Scene<R>,
  marks: readonly MarkedNode[],
): AssessedNode<R>[] =>
  nodes.map((node) => {
    if (!marks.some((mark) => isMarkOf(mark, scene.primary.status.clusterName, node))) return node;
    // The last known state of an unreachable cluster says nothing about a node.
    const isAbsent = node.state === 'absent' && scene.primary.isLive;
    const objection = isAbsent ? findObjection(node, scene) : null;
    return { ...node, offMark: { isOff: isAbsent && objection === null, objection } };
  });

/** These notes only say that the app has no connection to a node. */
const CONNECTION_NOTES: readonly FindingId[] = ['unreachable', 'unseen'];

/** Drops or lowers the findings that only repeat that nodes are off. Every other finding about such a node stays. */
export function excuseOffNodes(findings: readonly Finding[], { cluster }: Facts): Finding[] {
  const isOff = (name: string): boolean => cluster.nodes.some((node) => node.name === name && node.isOff === true);
  return findings.flatMap((found): Finding | [] => {
    if (found.nodes.length === 0 || !found.nodes.every(isOff)) return found;
    if (CONNECTION_NOTES.includes(found.fault ?? found.id)) return [];
    return found.fault === 'no-spare-node' ? { ...found, severity: 'info', impact: 'off' } : found;
  });
}
