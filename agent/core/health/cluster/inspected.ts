/** Reads the facts of the hosts that the app inspects over SSH. */
import type { Inspection } from '../observation/inspection.ts';
import type { Facts, HostFacts } from './facts.ts';

export interface InspectedHost extends Pick<HostFacts, 'name' | 'nodeId' | 'isLive'> {
  readonly facts: Inspection;
}

export const inspected = ({ hosts }: Facts): InspectedHost[] =>
  hosts.flatMap(({ inspection: facts, isLive, name, nodeId }) =>
    facts === null ? [] : { name, nodeId, isLive, facts },
  );

export const answering = (facts: Facts): InspectedHost[] => inspected(facts).filter(({ isLive }) => isLive);

/** The file that the cluster's settings are kept in on this host. pmxcfs does not install an empty one. */
export const clusterConf = ({ conf, manager, treeConf }: Inspection): string | null =>
  manager === 'proxmox' ? (treeConf === '' ? conf : (treeConf ?? conf)) : conf;

/** A value, and the names of the hosts that have it. */
export type Group = readonly [value: string, names: readonly string[]];

/** The largest group comes first, then the one that was met first. */
export function groupsBy<Told>(
  hosts: readonly { readonly name: string; readonly facts: Told }[],
  value: (facts: Told) => string | null,
): Group[] {
  return [...Map.groupBy(hosts, ({ facts }) => value(facts))]
    .flatMap(([key, some]): Group[] => (key === null ? [] : [[key, some.map(({ name }) => name)]]))
    .sort((a, b) => b[1].length - a[1].length);
}
