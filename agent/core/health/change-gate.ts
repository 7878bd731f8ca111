/**
 * Decides whether a cluster can carry a change. Every procedure that changes corosync.conf, the membership, the key or the firewall asks
 * before its plan and again at its start, on every kind of cluster. Repair, a rollback and `pvecm expected` never ask. Pure.
 */
import { listed } from '../conf/named-node.ts';
import { wholeAdvice } from './advice-text.ts';
import { finding, type Finding } from './finding.ts';

/** `keep` confirms a change that is on trial. */
export type ChangeStage = 'plan' | 'start' | 'keep';

interface GatedCluster {
  /** The node names of each partition that has quorum. */
  readonly quoratePartitions: readonly (readonly string[])[];
  /** The findings by which /etc/pve does not work on their nodes: those of a fresh probe, and those of the second check. */
  readonly faults: readonly Finding[];
  readonly offline?: readonly string[];
  /** The change removes these nodes. */
  readonly leaving?: readonly string[];
  /** The trial of an earlier change has lost its rollback timer on these nodes. */
  readonly stoppedTimers?: readonly string[];
}

const describeState = (hangs: boolean, names: readonly string[]): string =>
  `/etc/pve ${hangs ? 'hangs' : 'is not working'} on ${listed(names)}`;

/** The finding of a probe. `evidence`: a sentence that says what was observed. */
export const reportProbed = (name: string, hangs: boolean, evidence: string, remedy: string): Finding =>
  finding(hangs ? 'tree-hangs' : 'tree-stale', 'error', `${describeState(hangs, [name])}.`, {
    detail: evidence,
    nodes: [name],
    remedy,
  });

/** Returns why the change is refused and what to do, or null. */
export function whyChangeRefused(cluster: GatedCluster, stage: ChangeStage): string | null {
  const { faults, leaving = [], offline = [], quoratePartitions, stoppedTimers = [] } = cluster;
  if (quoratePartitions.length > 1) return describeSplitBrain(quoratePartitions, stage);
  // The comparison with the baseline judges /etc/pve during a trial.
  if (stage === 'keep') return null;
  // A node whose pmxcfs is stopped and that is offline only misses the change, as one that is powered off does.
  const listBlocking = (found: Finding): string[] =>
    found.nodes.filter((name) =>
      isFileSystemHang(found)
        ? !offline.includes(name) || !leaving.includes(name)
        : !offline.includes(name) && !leaving.includes(name),
    );
  const first = faults.find((found) => listBlocking(found).length > 0);
  if (first === undefined) return describeStoppedTimers(stoppedTimers.filter((name) => !offline.includes(name)));
  const hangs = isFileSystemHang(first);
  const names = new Set(faults.filter((found) => isFileSystemHang(found) === hangs).flatMap(listBlocking));
  const refusal = `The cluster cannot be changed while ${describeState(hangs, [...names])}.`;
  const repeatsState = first.lead === `${describeState(hangs, first.nodes)}.`;
  return [refusal, repeatsState ? first.detail : first.message, wholeAdvice(first)].filter(Boolean).join(' ');
}

const describeStoppedTimers = (names: readonly string[]): string | null =>
  names.length === 0
    ? null
    : `An earlier change is unfinished, because its rollback timer has stopped on ${listed(names)}. Roll it back or keep it first.`;

function describeSplitBrain(partitions: GatedCluster['quoratePartitions'], stage: ChangeStage): string {
  const sides = listed(partitions.map((names) => `(${names.join(', ')})`));
  const state = `during a split brain: the partitions ${sides} each have quorum`;
  const remedy = 'use the repair in the Health panel of the app, or power off the nodes of all partitions but one';
  return stage === 'keep'
    ? `The change cannot be kept ${state}, so it would apply to only one of them. Roll it back, and then ${remedy}.`
    : `The cluster cannot be changed ${state}, so a change would reach only one of them. Resolve that first: ${remedy}.`;
}

/** The bundled engine runs inside pmxcfs, so a frozen pmxcfs is a fault of the engine there. */
export const isFileSystemHang = ({ id, silentProgram }: Pick<Finding, 'id' | 'silentProgram'>): boolean =>
  id === 'tree-hangs' || silentProgram === 'pmxcfs';
