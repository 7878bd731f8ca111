/** Says how a node gets out of a state that does not end by itself. manual/recovery.md lists the same ways. */
import { listed, nameOrId } from '../core/conf/named-node.ts';
import { modelOf } from '../core/conf/read-model.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import { listedNodes, localNode } from '../core/engine/settings.ts';
import { fault, type NodeFinding } from '../core/health/node/fault.ts';
import { isExampleConf } from '../node/conf-write.ts';
import { localAddresses } from '../node/network.ts';
import type { Node } from '../node/node.ts';
import { quoteAll } from '../core/shell-word.ts';
import { capitalize } from '../core/typography.ts';
import { endpointFacts } from './alone.ts';

/** The machine has the files of a cluster, and is none of its nodes. So is a server that was copied from a member's disk. */
export function notListed({ files, hostname, paths }: Pick<Node, 'files' | 'hostname' | 'paths'>): NodeFinding | null {
  const conf = files.readConf() ?? '';
  const { nodes } = listedNodes(conf);
  if (nodes.length === 0 || isExampleConf(modelOf(conf))) return null;
  if (localNode(nodes, hostname, new Set(localAddresses())) !== null) return null;
  const cause = `this host, ${hostname}, is not listed in ${paths.conf}: no node name or address matches`;
  const step =
    'if it is one of the nodes, restore its name or its address. If it was cloned from a node, ' +
    '"pvecm leave" makes it a standalone host, which can join with "pvecm add"';
  return { ...fault('engine', 'not-listed', cause, step), summary: `${cause}. ${capitalize(step)}` };
}

export const LEAVE_ALONE =
  'If the cluster continues without this node, "pvecm leave --alone" makes it a standalone host.';

/** Sentences that follow the findings of a node without quorum. `findings` have the remedies that let it return. */
export async function waysOut(node: Node, status: EngineStatus, findings: readonly NodeFinding[]): Promise<string[]> {
  if (status.quorum.quorate || findings.some(({ id }) => id === 'not-listed')) return [];
  if ((await endpointFacts(node, status)).lostAddresses.length > 0)
    return [
      'If this host was cloned from a cluster node, give it a unique name ("hostnamectl set-hostname NAME"), and run "pvecm leave".',
      LEAVE_ALONE,
    ];
  if (status.state.kind === 'down') return [];
  const absent = status.members.filter(({ local, state }) => state === 'absent' && !local).map(nameOrId);
  // The others answer, so they must not be removed.
  const isOwnFault = findings.some(({ id, part }) => part === 'ring' && id !== 'no-answer');
  if (isOwnFault || absent.length === 0) return [LEAVE_ALONE];
  return [
    `Start ${listed(absent)}, or repair the network: quorum then returns automatically.`,
    `If ${absent.length === 1 ? 'that node is' : 'those nodes are'} permanently offline, run on this node: pvecm delnode ${quoteAll(absent)}`,
    LEAVE_ALONE,
  ];
}
