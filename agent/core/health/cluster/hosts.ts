/** Selects and groups the hosts of a cluster for the checks and the catalogue. */
import { isProxmox, hasAgent } from '../observation/host-state.ts';
import type { Facts, HostFacts } from './facts.ts';

export const listAnswering = (facts: Facts): HostFacts[] => facts.hosts.filter(({ isLive }) => isLive);

export const isProxmoxCluster = (facts: Facts): boolean =>
  listAnswering(facts).some(({ observation }) => isProxmox(observation));

export const isAgentCluster = ({ hosts }: Facts): boolean => hosts.some(({ observation }) => hasAgent(observation));

export const namesOf = (hosts: readonly { readonly name: string }[]): string[] => hosts.map(({ name }) => name);

/** A value, and the names of the hosts that have it. */
export type Group = readonly [value: string, names: readonly string[]];

/** The largest group comes first, then the one that was met first. */
export function groupsBy<Host extends { readonly name: string }>(
  hosts: readonly Host[],
  value: (host: Host) => string | null,
): Group[] {
  return [...Map.groupBy(hosts, value)]
    .flatMap(([key, some]): Group[] => (key === null ? [] : [[key, namesOf(some)]]))
    .sort((a, b) => b[1].length - a[1].length);
}
