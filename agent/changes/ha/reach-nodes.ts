/** Calls node-part.ts on every node: directly on this one, through SSH on the others. */
import type { Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import type { Say } from '../../core/procedure.ts';
import { nodePart, type HaNodePart } from './node-part.ts';

/** The functions that another node may call on this one. */
export interface HaLeader {
  say(line: string): void;
}

/** A node and its functions, which all return promises. */
export interface ReachedNode<Part = HaNodePart> {
  readonly name: string;
  readonly part: Part;
  close(): void;
}

/** A node of which only these functions are called. */
export interface NodeWith<Call extends keyof HaNodePart> {
  readonly name: string;
  readonly part: Pick<HaNodePart, Call>;
}

/** The calls to a node that is not reached reject with the reason. */
export async function withNodes<T>(
  self: Node,
  say: Say,
  work: (reached: readonly ReachedNode[]) => Promise<T>,
): Promise<T> {
  const reached = reachNodes(self, say);
  try {
    return await work(reached);
  } finally {
    for (const one of reached) one.close();
  }
}

function reachNodes(self: Node, say: Say): readonly ReachedNode[] {
  const members = self.engine.status()?.members ?? [];
  return members.map(({ name, nodeId }): ReachedNode => {
    const known = name ?? `node ${nodeId}`;
    if (known === self.hostname) return { name: known, part: nodePart(self, say), close: () => undefined };
    return reachOther<HaNodePart>(self, known, say);
  });
}

/** `Part`: calls that cli/ha/ha-part.ts serves. */
export function reachOther<Part extends object>(self: Node, name: string, say: Say): ReachedNode<Part> {
  const leader: HaLeader = { say: (line) => say(`${name}: ${line}`) };
  const closing = new AbortController();
  type Calls = Readonly<Record<string, (...args: unknown[]) => Promise<unknown>>>;
  const connected = new Peers(self).connect<Calls>(name, 'ha-part', leader, { signal: closing.signal });
  connected.catch(() => undefined);
  const part = new Proxy({} as Part, {
    // With a `then`, a promise would take the part for another promise.
    get: (_, call: string) =>
      call === 'then' ? undefined : async (...args: unknown[]) => (await connected).calls[call]?.(...args),
  });
  return { name, part, close: () => closing.abort() };
}
