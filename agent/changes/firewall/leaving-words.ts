/** Tells what becomes of the firewall of nodes that leave their cluster (removeFirewall in open-firewall.ts). Pure. */
import { listed } from '../../conf/named-node.ts';
import type { NodeFirewall } from './state.ts';

/** `names`: the leaving nodes whose firewall is on. */
export function leavingWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const [loses, its] = names.length === 1 ? ['loses its', 'its'] : ['lose their', 'their'];
  return [
    `${listed(names)} ${loses} firewall with the cluster: all of ${its} ports are open afterwards. Set up another firewall there first.`,
  ];
}

/** The warnings for the end of a cluster, with which all nodes leave. */
export const dissolvingWarnings = (nodes: readonly Pick<NodeFirewall, 'node' | 'state'>[]): string[] =>
  leavingWarnings(nodes.filter(({ state }) => state === 'on').map(({ node }) => node));
