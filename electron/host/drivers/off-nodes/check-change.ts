/** Checks a new corosync.conf against the members that are off on purpose, for every type of cluster. Pure. */
import type { PastApply } from '../../../../agent/core/changes/edit-conf/plan.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { whyUnsafeWhileOff, type ChangeWhileOff } from '../../../../agent/core/conf/refusals/off-nodes.ts';
import type { ClusterMember, ClusterState } from '../../api.ts';
import type { OffMark } from '../../api/off-nodes.ts';

interface Change extends Pick<ChangeWhileOff, 'dialect' | 'text' | 'unfixed'> {
  readonly members: readonly Pick<ClusterMember, 'nodeId' | 'state'>[];
  readonly running: string;
  /** The newest first. */
  readonly history: readonly PastApply[];
}

export const listOffMembers = ({ members }: Pick<ClusterState, 'members'>): ClusterMember[] =>
  members.filter(({ offMark }) => offMark?.isOff === true);

type MarkedFile = Pick<OffMark, 'sinceMs' | 'version'>;

/** The kept applies without a config_version since a node was marked, the newest first. Only their time shows that it has missed them. */
export const listUnversionedSince = (sinceMs: number, history: readonly PastApply[]): PastApply[] =>
  history.filter(({ outcome, startedMs, version }) => version === 0 && outcome === 'confirmed' && startedMs >= sinceMs);

/** A node may have missed several changes, so each is checked against the file that the node still has. */
function findFile({ sinceMs, version }: MarkedFile, { history, running }: Change): string | null {
  const missed = version === 0 ? listUnversionedSince(sinceMs, history).at(-1) : undefined;
  if (missed !== undefined) return missed.before;
  if (version === (versionOf(running) ?? 0)) return running;
  return (
    history.find((past) => past.fromVersion === version && past.version !== 0 && past.outcome !== 'refused')?.before ??
    null
  );
}

/** Returns the reason with the way out, or null when these members can return safely after the change. */
export function whyOffMembersRefuse(members: readonly ClusterMember[], change: Change): string | null {
  const off = members.map(({ name, nodeId, offMark }) => ({
    name,
    nodeId,
    conf: findFile(offMark ?? { sinceMs: Infinity, version: 0 }, change),
  }));
  const online = change.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : []));
  const reason = whyUnsafeWhileOff({ ...change, off, online });
  return reason === null ? null : `${reason} Start ${listed(off.map(({ name }) => name))} before this change.`;
}
