/**
 * Decides whether a cluster can carry a change. Every procedure that changes corosync.conf, the membership, the key or the firewall asks
 * before its plan and again at its start, on every kind of cluster. Repair, a rollback and `pvecm expected` never ask. Pure.
 */
import { listed } from '../conf/named-node.ts';
import type { Finding } from './finding.ts';

/** `keep` confirms a change that is on trial. */
export type ChangeStage = 'plan' | 'start' | 'keep';

export interface FileSystemFault {
  /** False when pmxcfs is stopped, refuses writes, or has left the cluster. */
  readonly hangs: boolean;
  /** A sentence that says what was observed. */
  readonly evidence: string;
  /** A sentence. Null when the evidence includes it. */
  readonly remedy: string | null;
}

export interface GateNode {
  readonly name: string;
  readonly isOnline: boolean;
  /** The change removes this node. */
  readonly isLeaving?: boolean;
  readonly fault: FileSystemFault | null;
  /** The trial of an earlier change has lost its rollback timer there. */
  readonly hasStoppedTimer?: boolean;
}

export interface GateFacts {
  /** The node names of each partition that has quorum. */
  readonly quoratePartitions: readonly (readonly string[])[];
  readonly nodes: readonly GateNode[];
}

/** Returns why the change is refused and what to do, or null. */
export function whyChangeRefused({ nodes, quoratePartitions }: GateFacts, stage: ChangeStage): string | null {
  if (quoratePartitions.length > 1) return describeSplitBrain(quoratePartitions, stage);
  // The comparison with the baseline judges /etc/pve during a trial.
  if (stage === 'keep') return null;
  const faulty = nodes.flatMap((node) => (node.fault !== null && blocksChange(node) ? { ...node, ...node.fault } : []));
  const [first] = faulty;
  if (first === undefined) return describeStoppedTimers(nodes);
  const same = faulty.filter(({ hangs }) => hangs === first.hangs).map(({ name }) => name);
  const state = `/etc/pve ${first.hangs ? 'hangs' : 'is not working'} on ${listed(same)}`;
  const remedy = first.remedy === null ? '' : ` ${first.remedy}`;
  return `The cluster cannot be changed while ${state}. ${first.evidence}${remedy}`;
}

/** A node whose pmxcfs is stopped and that is offline only misses the change, as one that is powered off does. */
function blocksChange({ fault, isLeaving = false, isOnline }: GateNode): boolean {
  return fault?.hangs === true ? isOnline || !isLeaving : isOnline && !isLeaving;
}

function describeStoppedTimers(nodes: readonly GateNode[]): string | null {
  const names = nodes.flatMap(({ hasStoppedTimer, isOnline, name }) => (hasStoppedTimer && isOnline ? name : []));
  return names.length === 0
    ? null
    : `An earlier change is unfinished, because its rollback timer has stopped on ${listed(names)}. Roll it back or keep it first.`;
}

function describeSplitBrain(partitions: GateFacts['quoratePartitions'], stage: ChangeStage): string {
  const sides = listed(partitions.map((names) => `(${names.join(', ')})`));
  const state = `during a split brain: the partitions ${sides} each have quorum`;
  const remedy = 'choose "Repair…" in the app, or power off the nodes of all partitions but one';
  return stage === 'keep'
    ? `The change cannot be kept ${state}, so it would apply to only one of them. Roll it back, and then ${remedy}.`
    : `The cluster cannot be changed ${state}, so a change would reach only one of them. Resolve that first: ${remedy}.`;
}

/** The bundled engine runs inside pmxcfs, so a frozen pmxcfs is a fault of the engine there. */
export const isFileSystemHang = ({ id, message }: Pick<Finding, 'id' | 'message'>): boolean =>
  id === 'tree-hangs' || (id === 'silent' && message.includes('pmxcfs'));
