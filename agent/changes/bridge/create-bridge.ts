/** Plans a bridge for all nodes, and makes it on one after the other, so that the others keep their quorum. */
import type { EngineStatus } from '../../core/engine/engine.ts';
import { quote } from '../../core/shell-word.ts';
import type { Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { engineStatus, whyNotWritable } from '../../node/wait-for.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { restartRisk } from '../../core/conf/watchdogs/quorum-risk.ts';
import { SEE_STATUS } from '../../core/conf/repair-advice.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { changeUnderWay } from '../../rollout/store.ts';
import { askDependents } from '../dependents/ask.ts';
import type { BridgePlan, BridgeRequest, NodeBridgePlan } from './bridge-requests.ts';
import { bridgePart, type BridgeCall, type NodeSurvey } from './node-part.ts';
import { nameOf, remotePart } from './reach-node.ts';
import { tryOnNode } from './try-on-node.ts';

export const TRIAL_S = { least: 10, usual: 60, most: 600 } as const;

interface Member {
  readonly name: string;
  readonly nodeId: number;
  readonly isInRing: boolean;
  readonly call: BridgeCall;
}

async function ringOf(self: Node, layout: NodeLayout): Promise<{ status: EngineStatus; members: Member[] }> {
  const status = await engineStatus(self);
  if (status === null) throw new Error('this node is not in a cluster: create one or join one first');
  // All leaders take the same order, so that two of them meet at one node and the second is refused.
  const members = status.members
    .toSorted((one, other) => one.nodeId - other.nodeId)
    .map((member) => ({
      name: nameOf(member),
      nodeId: member.nodeId,
      isInRing: member.state === 'member',
      call: member.local ? bridgePart(self, layout) : remotePart(new Peers(self), nameOf(member)),
    }));
  return { status, members };
}

const chosenFor = ({ cards }: BridgeRequest, node: string): string | null =>
  Object.hasOwn(cards, node) ? (cards[node] ?? null) : null;

async function survey({ call, isInRing, name }: Member, request: BridgeRequest): Promise<NodeSurvey> {
  const refused = (reason: string): NodeSurvey => ({
    plan: { node: name, state: 'refused', reason, cards: [], card: null, files: [] },
    refusal: null,
  });
  if (!isInRing) return refused('it is offline');
  return call('survey', { bridge: request.bridge, card: chosenFor(request, name) }).then(
    ({ plan, refusal }) => ({ plan: { ...plan, node: name }, refusal }),
    (error: unknown) => refused(messageOf(error)),
  );
}

export async function planBridge(self: Node, layout: NodeLayout, request: BridgeRequest): Promise<BridgePlan> {
  const { bridge, cards, withinS = TRIAL_S.usual } = request;
  // The kernel allows 15 characters.
  if (!/^[A-Za-z][A-Za-z0-9_]{0,14}$/.test(bridge))
    throw new Error(
      `"${bridge}" is not a valid bridge name: use a letter and up to 14 letters or digits, such as vmbr0`,
    );
  if (!Number.isInteger(withinS) || withinS < TRIAL_S.least || withinS > TRIAL_S.most)
    throw new Error(`the confirmation period must be between ${TRIAL_S.least} and ${TRIAL_S.most} seconds`);
  const { members, status } = await ringOf(self, layout);
  const stranger = Object.keys(cards).find((node) => !members.some(({ name }) => name === node));
  if (stranger !== undefined) throw new Error(`no such cluster node '${stranger}'`);
  const surveys = await Promise.all(members.map((member) => survey(member, request)));
  const nodes = surveys.map(({ plan }) => plan);
  const changing = members.filter((_member, index) => nodes[index]?.state === 'possible');
  const risky = changing.filter(({ nodeId }) => restartRisk(status, self.files.readConf() ?? '', nodeId) !== null);
  const risk = `The other nodes would have no quorum while the network of ${risky.map(({ name }) => name).join(' or ')} is interrupted.`;
  const absent = members.filter(({ isInRing }) => !isInRing).map(({ name }) => name);
  const readOnly = await whyNotWritable(self);
  const refusal =
    surveys.find((one) => one.refusal !== null)?.refusal ??
    (readOnly === null ? await changeUnderWay(self.tree) : `The cluster cannot be changed: ${readOnly}.`) ??
    (risky.length > 0 && absent.length > 0 ? `${risk} ${absent.join(', ')} must be online first. ${SEE_STATUS}` : null);
  const planned = nodes.flatMap(({ card, node, state }) =>
    state === 'possible' && card !== null ? [[node, card] as const] : [],
  );
  const change = { kind: 'bridge', bridge, cards: Object.fromEntries(planned) } as const;
  const dependents = planned.length === 0 || refusal !== null ? [] : await askDependents(self, status, [change]);
  return { bridge, nodes, refusal, dependents, warnings: risky.length > 0 && refusal === null ? [risk] : [] };
}

/** The chosen nodes in this state. */
export const chosenIn = (plan: BridgePlan, request: BridgeRequest, wanted: NodeBridgePlan['state']): NodeBridgePlan[] =>
  plan.nodes.filter(({ node, state }) => state === wanted && chosenFor(request, node) !== null);

/** Resolves to the plan that was carried out. Nodes whose files a person must write stay as they are. */
export async function createBridge(
  self: Node,
  layout: NodeLayout,
  { author, order }: { readonly order: BridgeRequest; readonly author: string },
  watcher: Watcher,
): Promise<BridgePlan> {
  const { bridge, withinS = TRIAL_S.usual } = order;
  const plan = await planBridge(self, layout, order);
  const [refused] = chosenIn(plan, order, 'refused');
  if (refused !== undefined)
    throw new Error(`Nothing was changed, because the bridge cannot be created on ${refused.node}: ${refused.reason}.`);
  const changing = chosenIn(plan, order, 'possible');
  if (changing.length === 0) return plan;
  if (plan.refusal !== null) throw new Error(plan.refusal);

  const { members, status } = await ringOf(self, layout);
  const present = members.filter(({ isInRing }) => isInRing);
  const whyNotWhole = async (): Promise<string | null> => {
    const now = (await engineStatus(self))?.members ?? status.members;
    const away = present.find(({ nodeId }) => !now.some((one) => one.nodeId === nodeId && one.state === 'member'));
    return away === undefined ? whyNotWritable(self) : `${away.name} is offline`;
  };
  const begun = { kind: 'create-bridge', title: `Create the bridge ${bridge}`, by: author };
  await self.tasks.record(begun, watcher, async (watched) => {
    const steps = changing.map(({ card, node }) => ({
      id: node,
      title: `Try ${bridge} on ${card} of ${node}`,
      command: `pvecm bridge ${quote(bridge)} --card ${quote(`${node}=${card}`)}`,
    }));
    const procedure = new Procedure(steps, watched);
    try {
      for (const { call, name } of present) {
        const card = changing.find(({ node }) => node === name)?.card ?? null;
        if (card === null) continue;
        // A node that has refused the plan may not answer.
        const peer =
          present.find(
            (one) =>
              one.name !== name && plan.nodes.some(({ node, state }) => node === one.name && state !== 'refused'),
          ) ?? null;
        const trial = { node: name, bridge, card, withinS, call, peer, whyNotWhole, clock: self.clock };
        await procedure.step(name, (say) => {
          for (const warning of plan.warnings) say(warning);
          return tryOnNode(trial, say, watched.signal);
        });
        self.log('notice', `${author} created the bridge ${bridge} on ${card} of ${name}`);
      }
    } finally {
      procedure.end();
    }
  });
  const made = (one: NodeBridgePlan): NodeBridgePlan => (changing.includes(one) ? { ...one, state: 'present' } : one);
  return { ...plan, nodes: plan.nodes.map(made) };
}

/** Throws when a chosen node lacks the bridge. Its files may have changed since the app showed the plan. */
export function expectBridge(done: BridgePlan, order: BridgeRequest): void {
  const lacking = done.nodes.filter(({ node, state }) => state !== 'present' && chosenFor(order, node) !== null);
  if (lacking.length === 0) return;
  const names = lacking.map(({ node }) => node).join(', ');
  throw new Error(
    `${order.bridge} is still missing on ${names}. Regenerate the plan to see which files must be written there.`,
  );
}
