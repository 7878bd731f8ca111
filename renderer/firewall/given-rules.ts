/** The rules that a node gets although no file has them, for the texts that the page shows. Pure. */
import { rulesInForce, type RuleInForce } from '../../agent/firewall/rules/in-force.ts';
import { draftPlan, type FirewallTexts } from '../../agent/firewall/rules/plan.ts';
import { asOnProxmox } from '../../agent/firewall/rules/proxmox-given.ts';
import type { Surroundings } from '../../agent/firewall/rules/surroundings.ts';
import type { ClusterView, NodeFirewall } from '../../electron/host/api.ts';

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

export function givenRules(
  texts: FirewallTexts,
  { capabilities, members }: ClusterView,
  telling: NodeFirewall | null,
): GivenRules {
  const usual: Surroundings = {
    nodes: members.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
    witnesses: [],
    isWitness: false,
    clusterPorts: [{ first: 5403, last: 5412 }],
    sshPorts: [22],
    loggedIn: [],
    localNetwork: [],
  };
  const plan = draftPlan(texts, telling?.surroundings ?? usual);
  const all = rulesInForce(capabilities.firewall === 'pve-firewall' ? asOnProxmox(plan, texts) : plan);
  const of = (wanted: RuleInForce['kind']): RuleInForce[] => all.filter(({ kind }) => kind === wanted);
  return { node: telling?.node ?? null, first: of('first'), last: of('last') };
}
