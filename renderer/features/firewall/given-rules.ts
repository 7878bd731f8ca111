/** The rules that a node gets although no file has them, for the texts that the page shows. Pure. */
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import { CLUSTER_FILE, hostFile } from '../../../agent/core/firewall/conf/index.ts';
import { rulesInForce, type RuleInForce } from '../../../agent/core/firewall/rules/in-force.ts';
import { findInterruptedLinks, warnOfInterruption } from '../../../agent/core/firewall/rules/interrupted-links.ts';
import { draftPlan, type FirewallTexts } from '../../../agent/core/firewall/rules/plan.ts';
import { asOnProxmox } from '../../../agent/core/firewall/rules/proxmox-given.ts';
import {
  blockedByFiles,
  plansOf,
  shadowedGiven,
  type FilesOf,
  type PlanOf,
} from '../../../agent/core/firewall/rules/shadowed-given.ts';
import { usualSurroundings, type Surroundings } from '../../../agent/core/firewall/rules/surroundings.ts';
import type { ClusterView, FirewallState, NodeFirewall } from '../../../electron/host/api.ts';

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

const filesOf =
  (textsOf: (node: string) => FirewallTexts, cluster: ClusterView, nodes: FirewallState['nodes']): FilesOf =>
  (name) => {
    const around = (tellingNode(nodes, name) ?? tellingNode(nodes, null))?.surroundings;
    const isOurs = cluster.capabilities.firewall !== 'pve-firewall';
    return around === undefined ? null : { texts: textsOf(name), around, isOurs };
  };

/** The warnings for cluster.fw about the moment of the change. `textOf` gives a file by its path. */
export function transitionWarnings(
  textOf: Record<'before' | 'after', (path: string) => string>,
  cluster: ClusterView,
  { flows = [], nodes }: Pick<FirewallState, 'flows' | 'nodes'>,
): Diagnostic[] {
  const plansBy = (read: (path: string) => string): PlanOf =>
    plansOf(filesOf((name) => ({ cluster: read(CLUSTER_FILE), host: read(hostFile(name)) }), cluster, nodes));
  const interrupted = findInterruptedLinks(flows, plansBy(textOf.before), plansBy(textOf.after));
  return warnOfInterruption(interrupted, textOf.after(CLUSTER_FILE));
}

/** The warnings about given rules for the file of one node, or with null for cluster.fw. `textsOf` gives the files of a node. */
export function givenWarnings(
  node: string | null,
  textsOf: (node: string | null) => FirewallTexts,
  cluster: ClusterView,
  { flows = [], nodes }: Pick<FirewallState, 'flows' | 'nodes'>,
): Diagnostic[] {
  const isOurs = cluster.capabilities.firewall !== 'pve-firewall';
  const blocked = blockedByFiles(flows, filesOf(textsOf, cluster, nodes));
  return shadowedGiven({
    texts: textsOf(node),
    file: node === null ? 'cluster.fw' : 'host.fw',
    around: surroundingsOf(cluster, tellingNode(nodes, node)),
    ...(isOurs ? { ours: { node, blocked } } : { proxmox: { node, blocked } }),
  });
}
