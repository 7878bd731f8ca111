/** The nodes and the QDevice of a draft that are up or down on the running cluster. Pure. */
import type { ClusterView } from '../../../electron/host/api.ts';
import { qdeviceWords } from '../../words/qdevice-words.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LiveParts {
  /** The keys of the parts that are known to be up. */
  readonly online: readonly string[];
  /** The reason for each part that is known to be down, by its key. */
  readonly offline: Readonly<Record<string, string>>;
}

/** A part that the draft adds has no state, and neither has any part while no node is reachable. */
export function findLiveParts({ nodes, witness }: DraftRing, cluster: ClusterView | null): LiveParts {
  const online: string[] = [];
  const offline: Record<string, string> = {};
  if (cluster === null || cluster.reportedBy === null) return { online, offline };
  for (const { key, mark, nodeId } of nodes) {
    const member = cluster.members.find((candidate) => candidate.nodeId === nodeId);
    if (member === undefined || mark === 'added' || mark === 'removed') continue;
    if (member.state === 'member') online.push(key);
    // A node whose Corosync is stopped lists all others as absent, whatever their state is.
    else if (cluster.engineState.kind !== 'down' || member.trouble?.part === 'engine')
      offline[key] = member.down?.why ?? 'not a member';
  }
  const device = witness?.mark === null ? qdeviceWords(cluster, []) : null;
  if (device?.tone === 'good') online.push('witness');
  else if (device?.tone === 'warn') offline['witness'] = device.label;
  return { online, offline };
}
