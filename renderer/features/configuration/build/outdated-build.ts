/** Decides when the last screen of a build no longer describes its cluster. Pure. */
import type { ClusterView, OperationView } from '../../../../electron/host/api.ts';

type Change = Pick<OperationView, 'clusterId' | 'kind' | 'startedMs'>;
type Build = Pick<OperationView, 'hostIds' | 'startedMs' | 'state'>;
type Member = Pick<ClusterView['members'][number], 'hostId' | 'state'>;

/** After these, the cluster is no longer the drawn one, or has been in use. */
const ENDING = new Set<Change['kind']>([
  'drill',
  'join',
  'remove-node',
  'remove-qdevice',
  'repair',
  'shut-down-cluster',
]);

export function isOutdated(
  build: Build,
  { id, members }: { readonly id: string; readonly members: readonly Member[] },
  changes: readonly Change[],
): boolean {
  const isLater = ({ clusterId, kind, startedMs }: Change): boolean =>
    clusterId === id && startedMs > build.startedMs && ENDING.has(kind);
  const isAsBuilt = ({ hostId, state }: Member): boolean => state === 'member' && build.hostIds.includes(hostId ?? '');
  // An unfinished build keeps its way on, whatever has happened since.
  return build.state === 'done' && (changes.some(isLater) || !members.every(isAsBuilt));
}
