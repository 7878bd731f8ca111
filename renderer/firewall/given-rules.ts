/** The rules that a node gets although no file has them, for the texts that the page shows. Pure. */
import type { Diagnostic } from '../../agent/core/conf/index.ts';
import { rulesInForce, type RuleInForce } from '../../agent/core/firewall/rules/in-force.ts';
import { draftPlan, type FirewallTexts } from '../../agent/core/firewall/rules/plan.ts';
import { asOnProxmox } from '../../agent/core/firewall/rules/proxmox-given.ts';
import { blockedByFiles, shadowedGiven } from '../../agent/core/firewall/rules/shadowed-given.ts';
import { usualSurroundings, type Surroundings } from '../../agent/core/firewall/rules/surroundings.ts';
import type { ClusterView, FirewallState, NodeFirewall } from '../../electron/host/api.ts';

export interface GivenRules {
  /** The node whose addresses and ports they have; null when no node has published its own. */
  readonly node: string | null;
  /** They come before the rules of the files. */
  readonly first: readonly RuleInForce[];
  readonly last: readonly RuleInForce[];
}

/** The node whose surroundings the page uses: the shown one, or for the file of all nodes the first that tells them. */
export const tellingNode = (nodes: readonly NodeFirewall[], shown: string | null): NodeFirewall | null =>
  nodes.find(({ node, surroundings }) => surroundings !== undefined && (shown === null || node === shown)) ?? null;

const surroundingsOf = ({ members }: ClusterView, telling: NodeFirewall | null): Surroundings =>
  telling?.surroundings ??
  usualSurroundings({ nodes: members.flatMap(({ addresses }) => addresses.map(({ address }) => address)) });

export function givenRules(texts: FirewallTexts, cluster: ClusterView, telling: NodeFirewall | null): GivenRules {
  const plan = draftPlan(texts, surroundingsOf(cluster, telling));
  const all = rulesInForce(cluster.capabilities.firewall === 'pve-firewall' ? asOnProxmox(plan, texts) : plan);
  const of = (wanted: RuleInForce['kind']): RuleInForce[] => all.filter(({ kind }) => kind === wanted);
  return { node: telling?.node ?? null, first: of('first'), last: of('last') };
}

/** The warnings about given rules for the file of one node, or with null for cluster.fw. `textsOf` gives the files of a node. */
export function givenWarnings(
  node: string | null,
  textsOf: (node: string | null) => FirewallTexts,
  cluster: ClusterView,
  { flows = [], nodes }: Pick<FirewallState, 'flows' | 'nodes'>,
): Diagnostic[] {
  const isOurs = cluster.capabilities.firewall !== 'pve-firewall';
  const blocked = blockedByFiles(flows, (name) => {
    const around = (tellingNode(nodes, name) ?? tellingNode(nodes, null))?.surroundings;
    return around === undefined ? null : { texts: textsOf(name), around, isOurs };
  });
  return shadowedGiven({
    texts: textsOf(node),
    file: node === null ? 'cluster.fw' : 'host.fw',
    around: surroundingsOf(cluster, tellingNode(nodes, node)),
    ...(isOurs ? { ours: { node, blocked } } : { proxmox: { node, blocked } }),
  });
}
