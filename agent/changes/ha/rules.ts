/** Sets rules about where resources run: two on one node, two on different nodes, or one rather on a certain node. */
import { movePorts, moveByOrder } from '../../guests/ha/moves.ts';
import { constraintsIn, presentCib } from '../../pacemaker/simulate.ts';
import type { Say } from '../../core/procedure.ts';
import { findResource } from './find-resource.ts';
import { nameOfResource, type Configuration, type Primitive } from '../../core/pacemaker/configuration.ts';
import { lookAtPacemaker, putIntoConfiguration } from '../../pacemaker/pacemaker.ts';
import { pairXml, preferXml } from '../../core/pacemaker/written.ts';
import { readXml, valueOf } from '../../core/pacemaker/xml.ts';
import type { Node } from '../../node/node.ts';
import type { HaRuleRequest } from './ha-requests.ts';
import { removeRule } from './remove.ts';

interface SetRuleRequest {
  readonly rule: HaRuleRequest;
  /** False removes the rule. */
  readonly isWanted: boolean;
  readonly author: string;
}

/** Adds or removes a rule. Resolves to a sentence when the moves that it causes are made; rejects with one when Pacemaker cannot follow it. */
export async function setHaRule(
  node: Node,
  { author, isWanted, rule }: SetRuleRequest,
  say: Say = () => undefined,
): Promise<string> {
  const { configuration, nodes } = await lookAtPacemaker();
  const found = rule.names.map((name) => {
    const resource = findResource(configuration, name);
    if (!resource.ok) throw new Error(resource.error);
    return resource.value;
  });
  const [first, second] = found;
  if (first === undefined) throw new Error('specify a guest or a service');
  if (rule.kind === 'prefer') {
    if (!nodes.some(({ name }) => name === rule.node)) throw new Error(`there is no node ${rule.node}`);
    refuseAbsentDisks(configuration, first, rule.node);
  } else if (second === undefined || first.id === second.id)
    throw new Error('specify two different guests or services');
  const former = rulesLike(configuration, rule, found);
  const sentences = [sentenceOf(rule, found.map(nameOfResource), isWanted, former.length > 0)];
  if (isWanted ? !isInForce(configuration, rule, former) : former.length > 0) {
    const added = isWanted ? [written(rule, first, second)] : [];
    const before = constraintsIn(await presentCib(), former);
    const order = {
      imagined: { added, removed: former },
      concerns: () => false,
      give: () => replaceRules(before, added),
      takeBack: () => replaceRules(added, before),
    };
    for (const { name, to } of await moveByOrder(movePorts(node), order, say))
      sentences.push(to === null ? `Pacemaker has stopped ${name}.` : `${name} has moved to ${to}.`);
  }
  const sentence = sentences.join(' ');
  node.log('notice', `${author}: ${sentence}`);
  return sentence;
}

const idOf = (xml: string): string => valueOf(readXml(xml, 'a rule'), 'id');

/** A rule that keeps its id is changed in one step: without it for a moment, Pacemaker might move the guest. */
async function replaceRules(former: readonly string[], next: readonly string[]): Promise<void> {
  for (const id of former.map(idOf)) if (!next.map(idOf).includes(id)) await removeRule(id);
  if (next.length > 0) await putIntoConfiguration({ constraints: next });
}

const written = (rule: HaRuleRequest, first: Primitive, second: Primitive | undefined): string =>
  rule.kind === 'prefer'
    ? preferXml(placed(first), rule.node)
    : pairXml(rule.kind, placed(first), placed(second ?? first));

/** A rule about a member of a group applies to the whole group, because a group moves as a whole. */
const placed = ({ group, id }: Primitive): string => group ?? id;

function refuseAbsentDisks({ rules }: Configuration, resource: Primitive, node: string): void {
  const only = rules.find(({ kind, resources: [id] }) => kind === 'only' && id === resource.id);
  if (only !== undefined && !only.nodes.includes(node))
    throw new Error(
      `${nameOfResource(resource)} can run on ${only.nodes.join(', ')} only: ${node} does not have its disks`,
    );
}

/** Ids of the present rules that the new rule replaces, or that a person takes back. */
function rulesLike({ rules }: Configuration, rule: HaRuleRequest, found: readonly Primitive[]): string[] {
  const ids = found.map(placed);
  const concerned = rules.filter(({ kind, resources }) => {
    if (rule.kind === 'prefer') return kind === 'prefer' && resources[0] === ids[0];
    return (kind === 'together' || kind === 'apart') && ids.every((id) => resources.includes(id));
  });
  return concerned.map(({ id }) => id);
}

function isInForce({ rules }: Configuration, rule: HaRuleRequest, [id, ...more]: readonly string[]): boolean {
  const present = rules.find((one) => one.id === id);
  return (
    more.length === 0 && present?.kind === rule.kind && (rule.kind !== 'prefer' || present.nodes.join() === rule.node)
  );
}

function sentenceOf(rule: HaRuleRequest, names: readonly string[], isWanted: boolean, hadOne: boolean): string {
  const both = names.join(' and ');
  if (!isWanted) return hadOne ? `The rule for ${both} was removed.` : `No such rule exists for ${both}.`;
  if (rule.kind === 'prefer') return `${both} runs on ${rule.node} whenever that node is available.`;
  return rule.kind === 'together'
    ? `${both} run on the same node.`
    : `${both} run on different nodes, as long as two nodes are available.`;
}
