/**
 * Answers whether a new connection would reach a port of a node, from the files in the tree and the facts that the node
 * reports.
 */
import { networkOf } from '../../core/conf/index.ts';
import { reached } from '../../core/firewall/rules/reaches.ts';
import { withoutFullStop } from '../../core/typography.ts';
import type { Node } from '../../node/node.ts';
import type { SurroundingsFinder } from './find-surroundings.ts';
import { CLUSTER_FILE, hostFile } from './firewall-part.ts';
import { answerOfGuest } from './of-guests.ts';
import { planOfNode } from './plan-of-node.ts';
import type { ReachAnswer, ReachQuestion } from './state.ts';

/** Rejects with a sentence when the question cannot be answered. */
export async function answerReach(
  { clock, engine, tree }: Pick<Node, 'clock' | 'engine' | 'tree'>,
  surroundings: SurroundingsFinder,
  { files = [], node: name, port, source }: ReachQuestion,
): Promise<ReachAnswer> {
  if (/^[1-9][0-9]*$/.test(name) && engine.status()?.members.some((one) => one.name === name) !== true)
    return answerOfGuest({ engine, tree }, Number(name), { files, node: name, port, source });
  const { facts, member, plan } = await planOfNode({ clock, engine, tree }, surroundings, { files, node: name });
  const { refusal } = facts;
  const addresses = member.addresses.map(({ address }) => address);
  const own = facts.addresses.map(({ address, iface, prefix }) => ({
    address,
    iface,
    network: networkOf(address, prefix),
  }));
  const found = reached(plan, {
    source,
    node: name,
    port,
    networks: own,
    targets: [...addresses, ...own.map(({ address }) => address)],
  });
  if (!found.ok) throw new Error(found.error);
  const { action, by, sentence } = found.value;
  const doubt =
    refusal === null || files.length > 0 ? '' : ` But ${name} has older rules: ${withoutFullStop(refusal.reason)}.`;
  return {
    action,
    sentence: `${sentence}${doubt}`,
    by: by === null ? null : { path: by.file === 'host.fw' ? hostFile(name) : CLUSTER_FILE, line: by.line },
  };
}
