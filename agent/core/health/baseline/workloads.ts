/** Finds the guests and HA resources that ran and no longer do. An apply and a rolling update share this rule. */
import { listed } from '../../conf/named-node.ts';
import type { ClusterSnapshot, Workload } from './snapshot.ts';

export const keyOfWorkload = ({ id, kind }: Pick<Workload, 'id' | 'kind'>): string => `${kind}:${id}`;

/** Lists what runs. A guest under HA counts once, as a guest. */
export function listWorkloads(
  guests: readonly { readonly vmid: number; readonly name: string; readonly node: string }[],
  resources: readonly {
    readonly id: string;
    readonly vmid: number | null;
    readonly nodes: readonly string[];
    readonly promotedOn?: readonly string[];
  }[],
): Workload[] {
  return [
    ...guests.map(({ name, node, vmid }): Workload => ({ kind: 'guest', id: `${vmid}`, name, nodes: [node] })),
    ...resources
      .filter(({ vmid }) => vmid === null)
      .flatMap(({ id, nodes, promotedOn = [] }): Workload[] => [
        { kind: 'resource', id, name: id, nodes },
        { kind: 'promoted', id, name: `The promoted role of ${id}`, nodes: promotedOn },
      ]),
  ].filter(({ nodes }) => nodes.length > 0);
}

/** Converts the state of Pacemaker, or of Proxmox VE's HA. */
export const readHaState = (seen: {
  readonly isPaused: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
}): ClusterSnapshot['ha'] => ({
  maintenance: seen.isPaused,
  online: seen.nodes.flatMap(({ name, state }) => (['online', 'standby', 'maintenance'].includes(state) ? name : [])),
});

/** HA also lists a node for a resource that has failed there, and for one whose node it has lost sight of. */
export const isResourceUp = ({ doubt, state }: { readonly state: string; readonly doubt?: string }): boolean =>
  !['failed', 'blocked', 'stopped'].includes(state) && doubt !== 'unknown';

/**
 * Returns each workload that runs on fewer nodes than before, with the nodes that it has now. A move is no loss.
 * `away`: the nodes whose instances of a clone may be missing.
 */
export function findStopped<Item extends Workload>(
  before: readonly Item[],
  now: readonly Workload[],
  away: readonly string[],
): { item: Item; nodes: readonly string[] }[] {
  const running = new Map(now.map((item) => [keyOfWorkload(item), item.nodes]));
  return before.flatMap((item) => {
    const nodes = running.get(keyOfWorkload(item)) ?? [];
    const needed = Math.max(1, item.nodes.filter((node) => !away.includes(node)).length);
    // A resource that has stopped is reported once, without its promoted role.
    const isImplied = item.kind === 'promoted' && !running.has(keyOfWorkload({ ...item, kind: 'resource' }));
    return item.kind === 'ceph' || nodes.length >= needed || isImplied ? [] : { item, nodes };
  });
}

export function describeStoppedResource({ id, kind, nodes: before }: Workload, nodes: readonly string[]): string {
  const [is, was] = kind === 'promoted' ? ['is promoted', 'was promoted'] : ['runs', 'ran'];
  return `${id} ${is} ${nodes.length === 0 ? 'nowhere' : `only on ${listed(nodes)}`}, and ${was} on ${listed(before)}.`;
}
