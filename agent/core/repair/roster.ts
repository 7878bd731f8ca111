/** The nodes of a corosync.conf with their hosts. health/cluster/identify.ts decides which host is which node. */
import { model, parse, removeNode, type ConfNode } from '../conf/index.ts';
import { proxmoxName, listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import { matchHosts } from '../health/cluster/identify.ts';
import type { RepairHost } from './evidence.ts';
import { hasMember, ownsAddress } from './host.ts';
import type { CauseKind, RepairCause } from './plan-types.ts';

export interface ListedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly entry: ConfNode;
}

export interface Member extends ListedNode {
  readonly node: RepairHost;
}

export interface Roster {
  readonly members: readonly Member[];
  /** Nodes that the app cannot log in to, and that a reachable node sees as members. */
  readonly remote: readonly ListedNode[];
  /** All other nodes of the file. */
  readonly missing: readonly ListedNode[];
}

export const nodeNames = (nodes: readonly { readonly name: string }[]): string[] => nodes.map(({ name }) => name);

/** The cause of these nodes, if there are any. Their names complete the title. Without `advice`, the steps fix it. */
export function causeOn(
  kind: CauseKind,
  some: readonly { readonly name: string }[],
  title: string,
  details: readonly string[] = [],
  advice: string | null = null,
): RepairCause[] {
  const nodes = nodeNames(some);
  return nodes.length === 0 ? [] : [{ kind, nodes, title: `${title} ${listed(nodes)}`, details, advice }];
}

/** A cause that the assessment cannot see. `verb`: what the steps do about it, which the names of the nodes complete. */
export const diagnosed = (causes: readonly RepairCause[], verb?: string): RepairCause[] =>
  causes.map((cause) => ({
    ...cause,
    isDiagnosed: true,
    ...(verb && { purpose: describePurpose(verb, cause.nodes) }),
  }));

/** It must fit on a button. */
export const describePurpose = (verb: string, nodes: readonly string[]): string =>
  `${verb} ${nodes.length > 2 ? counted(nodes.length, 'node') : listed(nodes)}`;

/** The nodes that get one kind of correction, if there are any. What is wrong with them is left to the findings: cause-wording.ts. */
export const correctionOn = (
  kind: CauseKind,
  some: readonly { readonly name: string }[],
  verb: string,
  details: readonly string[] = [],
): RepairCause[] =>
  causeOn(kind, some, verb, details).map((cause) => ({ ...cause, purpose: describePurpose(verb, cause.nodes) }));

/** All votes of the file, with those of the QDevice. */
export function countVotes(text: string): number {
  const { nodelist, quorum } = model(parse(text));
  return nodelist.reduce((sum, { votes }) => sum + votes, quorum.device?.votes ?? 0);
}

export function listNodes(text: string): ListedNode[] {
  return model(parse(text)).nodelist.map((entry, index) => ({
    name: proxmoxName(entry) ?? `node ${entry.nodeId ?? index + 1}`,
    nodeId: entry.nodeId ?? -1 - index,
    entry,
  }));
}

export const withoutNodes = (text: string, nodes: readonly Pick<ListedNode, 'nodeId'>[]): string =>
  nodes.reduce((rest, { nodeId }) => {
    const removed = removeNode(rest, nodeId);
    return removed.ok ? removed.value : rest;
  }, text);

export function rosterOf(text: string, hosts: readonly RepairHost[]): Roster {
  const nodes = listNodes(text).map((node) => ({ ...node, addresses: node.entry.addresses }));
  const found = matchHosts(nodes, hosts, { owns: ownsAddress });
  const others = nodes.filter((entry) => !found.has(entry));
  const isSeen = ({ nodeId }: ListedNode): boolean => [...found.values()].some((host) => hasMember(host, nodeId));
  return {
    members: nodes.flatMap((entry) => {
      const node = found.get(entry);
      return node === undefined ? [] : { ...entry, node };
    }),
    remote: others.filter(isSeen),
    missing: others.filter((entry) => !isSeen(entry)),
  };
}
