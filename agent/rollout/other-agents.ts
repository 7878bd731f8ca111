/** Finds the nodes whose agent is of another release, by the facts that each node publishes in /etc/pve. */
import { findVersionGap, type OtherAgent } from '../core/agent-version.ts';
import type { MemberStatus } from '../core/engine/engine.ts';
import type { TreeAccess } from '../node/node.ts';
import { agentVersion } from '../os/program.ts';
import { allFacts } from './store.ts';

type ListedAgent = OtherAgent & { readonly nodeId: number };

export async function listOtherAgents(tree: TreeAccess): Promise<ListedAgent[]> {
  return [...(await allFacts(tree)).values()].flatMap(({ agent: version = '', name, nodeId }) => {
    const gap = findVersionGap(version, agentVersion());
    return gap === null ? [] : { nodeId, name, version, gap };
  });
}

/** An offline node blocks no change, because it may have to be removed. */
export const keepOnline = (agents: readonly ListedAgent[], members: readonly MemberStatus[]): ListedAgent[] =>
  agents.filter((other) =>
    members.some(({ local, nodeId, state }) => nodeId === other.nodeId && state === 'member' && !local),
  );
