/** The nodes and the QDevice of a draft that are up or down on the running cluster. Pure. */
import type { ClusterView } from '../../../../electron/host/api.ts';
import { listLiveStates, type LiveState } from '../../diagram/live-state.ts';
import { qdeviceWords } from '../../../shared/words/qdevice-words.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LiveParts {
  /** The keys of the parts that are known to be up. */
  readonly online: readonly string[];
  /** The reason for each part that does not vote in the main partition, by its key. A node that is cut off is one of them. */
  readonly offline: Readonly<Record<string, string>>;
  /** The nodes as Topology draws them, by their keys. */
  readonly states: Readonly<Record<string, LiveState>>;
}

/** A part that the draft adds has no state, and neither has any part while no node is reachable. */
export function findLiveParts({ nodes, qdevice }: DraftRing, cluster: ClusterView | null): LiveParts {
  const online: string[] = [];
  const offline: Record<string, string> = {};
  const states: Record<string, LiveState> = {};
  if (cluster === null || cluster.reportedBy === null) return { online, offline, states };
  const all = listLiveStates(cluster);
  for (const { key, mark, nodeId } of nodes) {
    const member = cluster.members.find((candidate) => candidate.nodeId === nodeId);
    if (member === undefined || mark === 'added' || mark === 'removed') continue;
    const state = all[cluster.members.indexOf(member)];
    if (state !== undefined) states[key] = state;
    if (member.state === 'member') online.push(key);
    else if (member.status.state !== 'unknown') offline[key] = member.status.why ?? 'It is off on purpose.';
  }
  const device = qdevice?.mark === null ? qdeviceWords(cluster, []) : null;
  if (device?.tone === 'good') online.push('qdevice');
  else if (device?.tone === 'warn') offline['qdevice'] = device.label;
  return { online, offline, states };
}
