/** Calls node-part.ts on every node: directly on this one, through SSH on the others. */
import { createBirpc } from 'birpc';
import { boundProgram } from '../../guests/migration/bound-program.ts';
import { sshTo } from '../../guests/migration/reach-target.ts';
import { jsonLines } from '../../os/json-lines.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import type { Say } from '../../procedure.ts';
import { messageOf } from '../../result.ts';
import type { Node } from '../../node/node.ts';
import { nodePart, type HaNodePart } from './node-part.ts';

/** The functions that another node may call on this one. */
export interface HaLeader {
  say(line: string): void;
}

/** A node and its functions, which all return promises. */
export interface ReachedNode {
  readonly name: string;
  readonly part: HaNodePart;
  close(): void;
}

/** A node of which only these functions are called. */
export interface NodeWith<Call extends keyof HaNodePart> {
  readonly name: string;
  readonly part: Pick<HaNodePart, Call>;
}

export function reachNodes(self: Node, say: Say): readonly ReachedNode[] {
  const members = self.engine.status()?.members ?? [];
  return members.map(({ addresses, name, nodeId }): ReachedNode => {
    const known = name ?? `node ${nodeId}`;
    if (known === self.hostname) return { name: known, part: nodePart(self, say), close: () => undefined };
    return reach(known, addresses[0]?.address ?? null, say);
  });
}

function reach(name: string, address: string | null, say: Say): ReachedNode {
  const { child, ended } = boundProgram('ssh', [
    ...sshTo({ addressOf: () => address }, name),
    AGENT_PROGRAM,
    'ha-part',
  ]);
  const lost = ended.then(
    () => new Error(`${name} has ended the connection`),
    (error: unknown) =>
      new Error(
        messageOf(error).includes('usage: ringmaster-agent')
          ? `the agent of ${name} is older and knows nothing of high availability: upgrade it first`
          : `${name} cannot be reached by SSH: ${messageOf(error)}`,
      ),
  );
  const channel = jsonLines(child.stdout, child.stdin, () => child.kill());
  const leader: HaLeader = { say: (line) => say(`${name}: ${line}`) };
  const rpc = createBirpc<HaNodePart, HaLeader>(leader, { ...channel, timeout: -1 });
  void lost.then((reason) => rpc.$close(reason));
  return { name, part: rpc, close: () => void child.kill() };
}
