/** The firewall of all nodes, as they tell it in the tree. */
import { type EngineStatus, nameOfMember } from '../../core/engine/engine.ts';
import { flowsForEditor, type Flow } from '../../core/firewall/rules/flows.ts';
import { isOpen, stageOf, type NodeFacts, type Rollout } from '../../core/rollout/record.ts';
import { allFacts, lastRollout } from '../../rollout/store.ts';
import type { Node } from '../../node/node.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { isOfFirewall, warningsOf } from './apply.ts';
import type { Around } from './compile.ts';
import type { SurroundingsFinder } from './find-surroundings.ts';
import { ownServiceFlows } from './judge-on-node.ts';
import { flowSources } from './new-flows.ts';
import { trialLeftMs, type FirewallTrial } from './stored-rules.ts';
import { guestFirewalls } from './of-guests.ts';
import type { FirewallState, NodeFirewall, OpenFirewallChange } from './state.ts';
import { publishedSurroundings } from './published-surroundings.ts';

export async function firewallState(
  node: Pick<Node, 'clock' | 'engine' | 'tree'>,
  trial: () => FirewallTrial | null,
  surroundings?: SurroundingsFinder,
): Promise<FirewallState> {
  const around = await surroundings?.find();
  const here = around?.ok === true ? around.value : null;
  const status = await engineStatus(node);
  const facts = await allFacts(node.tree);
  const rollout = await lastRollout(node.tree);
  const ended = isOfFirewall(rollout) ? rollout.outcome : null;
  // If the needed flows cannot be read, the editor only lacks some warnings. The trial reads them again.
  const flows =
    surroundings === undefined || here === null
      ? null
      : await blockableFlows(node.tree, status?.members ?? [], here, surroundings).catch(() => null);
  return {
    nodes: (status?.members ?? []).map((member) => nodeFirewall(member, facts.get(member.nodeId), here)),
    guests: await guestFirewalls(node),
    change: openChange(rollout, facts, trial(), node.clock),
    ...(flows !== null && { flows }),
    lastChange:
      rollout === null || ended === null
        ? null
        : { id: rollout.id, outcome: ended.kind, reason: ended.reason, by: ended.by },
  };
}

async function blockableFlows(
  tree: Node['tree'],
  members: EngineStatus['members'],
  { sshPorts }: Around,
  surroundings: SurroundingsFinder,
): Promise<Flow[]> {
  const resolve = (names: readonly string[]) =>
    Promise.all(names.map(async (name) => ({ name, addresses: await surroundings.resolve(name) })));
  const { flows } = await ownServiceFlows(await flowSources(tree, members), sshPorts, resolve);
  return flowsForEditor(flows, members.map(nameOfMember));
}

function nodeFirewall(
  member: EngineStatus['members'][number],
  facts: NodeFacts | undefined,
  here: Around | null,
): NodeFirewall {
  const { name, nodeId, state } = member;
  const node = name ?? `node ${nodeId}`;
  const published = state === 'member' ? facts?.firewall : undefined;
  if (published === undefined) return { node, state: 'unknown', sinceMs: null, refusal: null };
  return {
    node,
    state: published.isOn ? 'on' : 'off',
    sinceMs: published.sinceMs,
    refusal: published.refusal,
    ...(here !== null && { surroundings: publishedSurroundings(here, member, published) }),
  };
}

const PHASES: Readonly<Partial<Record<string, OpenFirewallChange['phase']>>> = {
  check: 'check',
  load: 'load',
  confirm: 'confirm',
};

/** Null while none is open, also where the tree cannot be read. */
export const openFirewallChange = async (
  { clock, tree }: Pick<Node, 'clock' | 'tree'>,
  trial: FirewallTrial | null,
): Promise<OpenFirewallChange | null> => {
  const rollout = await lastRollout(tree).catch(() => null);
  if (!isOfFirewall(rollout) || !isOpen(rollout)) return null;
  return openChange(rollout, await allFacts(tree).catch(() => new Map<number, NodeFacts>()), trial, clock);
};

function openChange(
  rollout: Rollout | null,
  facts: ReadonlyMap<number, NodeFacts>,
  trial: FirewallTrial | null,
  clock: Node['clock'],
): OpenFirewallChange | null {
  if (!isOfFirewall(rollout) || !isOpen(rollout)) return null;
  const { author, change, id, startedMs, startedOn, undo } = rollout;
  const warnings = warningsOf(id, facts);
  return {
    id,
    author,
    leader: startedOn,
    startedMs,
    paths: change.files.map(({ path }) => path),
    phase: undo === null ? (PHASES[stageOf(rollout).name] ?? 'load') : 'undo',
    remainingMs: trial?.id === id ? trialLeftMs(trial, clock) : null,
    ...(warnings.length > 0 && { warnings }),
  };
}
