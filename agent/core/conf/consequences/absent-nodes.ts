/** Nodes that an edit adds to the file of a running cluster, although their hosts have not joined it. */
import type { ConfFacts } from '../facts.ts';
import { model, type ConfNode } from '../model.ts';
import { parse, type ConfDocument } from '../syntax.ts';

/** Empty for a file that belongs to no running cluster. */
export function unjoinedNodes(document: ConfDocument, { joining = [], ring, running }: ConfFacts): ConfNode[] {
  if (ring === undefined || running === null) return [];
  const listed = model(parse(running)).nodelist;
  const known = new Set([
    ...listed.map(({ nodeId }) => nodeId),
    ...ring.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])),
    ...joining,
  ]);
  // A node that only gets another id is the same host.
  const addresses = new Set(listed.flatMap((node) => node.addresses.map(({ address }) => address)));
  return model(document).nodelist.filter(
    (node) =>
      node.nodeId !== null && !known.has(node.nodeId) && !node.addresses.some(({ address }) => addresses.has(address)),
  );
}
