/**
 * The colour and the read-only mode that clusters have in this app. A mark belongs to hosts of the list, so that
 * read-only mode holds before they have reported their cluster, and after that is renamed. Pure.
 */
import type { ClusterColour, ClusterMark, HostView } from './api.ts';

export const CLUSTER_COLOURS = ['red', 'orange', 'green', 'blue', 'purple'] as const satisfies readonly ClusterColour[];

export interface SavedMark extends ClusterMark {
  /** Ids of the hosts that were in the cluster when it was last seen. */
  readonly hosts: readonly string[];
}

type Membership = Pick<HostView, 'id' | 'clusterId'> & { readonly report: unknown };

const UNMARKED: ClusterMark = { colour: null, readOnly: false };

/** The cluster to which a mark belongs: the one with most of its hosts. */
function clusterOf({ hosts }: SavedMark, members: readonly Membership[]): string | null {
  const counts = new Map<string, number>();
  for (const { id, clusterId } of members) {
    if (clusterId !== null && hosts.includes(id)) counts.set(clusterId, (counts.get(clusterId) ?? 0) + 1);
  }
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0] ?? null;
}

/** The marks by the id of their cluster. A host in no cluster has the read-only mode under its own id. */
export function marksOf(marks: readonly SavedMark[], members: readonly Membership[]): Record<string, ClusterMark> {
  const found: Record<string, ClusterMark> = {};
  for (const mark of marks) {
    const id = clusterOf(mark, members);
    // A host that has left its cluster loses the cluster's mark. One that has not been reached may still belong to it.
    for (const host of members) {
      const isAlone = host.clusterId === null && (host.report === null || id === null);
      if (isAlone && mark.readOnly && mark.hosts.includes(host.id)) found[host.id] = { colour: null, readOnly: true };
    }
    if (id === null) continue;
    const { colour, readOnly } = found[id] ?? UNMARKED;
    found[id] = { colour: colour ?? mark.colour, readOnly: readOnly || mark.readOnly };
  }
  return found;
}

/** The marks with the hosts that their clusters have now. Returns `marks` itself when nothing has changed. */
export function followed(marks: readonly SavedMark[], members: readonly Membership[]): readonly SavedMark[] {
  const next = marks.map((mark) => {
    const clusterId = clusterOf(mark, members);
    // A host that has not been reached since the start may still belong to the cluster.
    const hosts = members.filter(
      ({ id, report, ...member }) =>
        (clusterId !== null && member.clusterId === clusterId) || (report === null && mark.hosts.includes(id)),
    );
    const ids = hosts.map(({ id }) => id);
    return ids.length === 0 || sameItems(ids, mark.hosts) ? mark : { ...mark, hosts: ids };
  });
  return next.some((mark, index) => mark !== marks[index]) ? next : marks;
}

/** The marks after the user has marked a cluster. */
export function withMark(
  marks: readonly SavedMark[],
  members: readonly Membership[],
  clusterId: string,
  { colour, readOnly }: ClusterMark,
): SavedMark[] {
  const others = marks.filter((mark) => clusterOf(mark, members) !== clusterId);
  if (colour === null && !readOnly) return others;
  const hosts = members.filter((member) => member.clusterId === clusterId).map(({ id }) => id);
  return [...others, { hosts, colour, readOnly }];
}

/** The marks after the user has set the mode of a host that is in no cluster. */
export function withHostMode(marks: readonly SavedMark[], hostId: string, readOnly: boolean): SavedMark[] {
  const others = marks
    .map((mark) => ({ ...mark, hosts: mark.hosts.filter((id) => id !== hostId) }))
    .filter(({ hosts }) => hosts.length > 0);
  return readOnly ? [...others, { hosts: [hostId], colour: null, readOnly }] : others;
}

const sameItems = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((item) => b.includes(item));
