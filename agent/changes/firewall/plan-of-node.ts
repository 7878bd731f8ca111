/** Plans the firewall of any node, from the files in the tree and the facts that the node reports. */
import type { MemberStatus } from '../../core/engine/engine.ts';
import { planFirewall, type FirewallPlan } from '../../core/firewall/rules/plan.ts';
import { firewallFiles } from '../../guests/firewall/firewall-texts.ts';
import type { FirewallFacts } from '../../core/rollout/record.ts';
import { allFacts } from '../../rollout/store.ts';
import type { Node } from '../../node/node.ts';
import { engineStatus } from '../../node/wait-for.ts';
import type { SurroundingsFinder } from './find-surroundings.ts';
import { CLUSTER_FILE, hostFile } from './firewall-part.ts';
import type { ReachQuestion } from './state.ts';
import { publishedSurroundings } from './published-surroundings.ts';

/** Rejects with a sentence when the node or its rules are not known. */
export async function planOfNode(
  { clock, engine, tree }: Pick<Node, 'clock' | 'engine' | 'tree'>,
  surroundings: SurroundingsFinder,
  { files = [], node: name }: Pick<ReachQuestion, 'files' | 'node'>,
): Promise<{ plan: FirewallPlan | 'off'; member: MemberStatus; facts: FirewallFacts }> {
  const member = (await engineStatus({ clock, engine }))?.members.find((one) => one.name === name);
  if (member === undefined) throw new Error(`there is no node ${name} in this cluster`);
  const facts = (await allFacts(tree)).get(member.nodeId);
  if (facts?.firewall === undefined)
    throw new Error(`${name} has not reported its firewall state: its agent may be outdated`);
  const { textOf } = await firewallFiles(tree, files);
  const around = await surroundings.find();
  if (!around.ok) throw new Error(around.error);
  const plan = planFirewall(
    { cluster: await textOf(CLUSTER_FILE), host: await textOf(hostFile(name)) },
    publishedSurroundings(around.value, member, facts.firewall),
  );
  if (!plan.ok) throw new Error(`${plan.error.file} line ${plan.error.line}: ${plan.error.message}`);
  return { plan: plan.value, member, facts: facts.firewall };
}
