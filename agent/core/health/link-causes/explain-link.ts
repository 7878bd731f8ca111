/** Gives the finding of a broken link or a node that is cut off the cause and the commands that Repair shows, once a health check has read the networks. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { listAnswering } from '../cluster/hosts.ts';
import { askForNetwork, type Evidence, type Port, type Remedy } from '../finding.ts';
import { addressesOf, clusterConfOf, runningKeysOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { CHECKS, GUESSES } from './checks.ts';
import type { LinkNode } from './evidence.ts';
import { findLinkCauses, type LinkCause } from './find-causes.ts';

interface Explanation {
  readonly evidence: Evidence[];
  readonly remedy: Remedy;
  readonly ports: Port[];
}

/** Empty without the facts of a health check. `nodeIds`: the nodes whose links are examined. */
function listCauses(facts: Facts, nodeIds: readonly number[], isWanted: (cause: LinkCause) => boolean): LinkCause[] {
  const hosts = listAnswering(facts).filter(({ observation }) => observation.network?.state === 'known');
  const text = hosts[0] && clusterConfOf(hosts[0].observation);
  if (!text) return [];
  const nodes = hosts.flatMap(({ nodeId, observation }): LinkNode | [] => {
    const node = facts.nodes.find((listed) => listed.nodeId === nodeId);
    if (node === undefined || !nodeIds.includes(node.nodeId)) return [];
    const lookups = valueOf(observation.lookups) ?? [];
    return {
      nodeId: node.nodeId,
      name: node.name,
      listed: node.addresses,
      resolved: new Map(lookups.map(({ addresses, name }) => [name, addresses[0] ?? name])),
      addresses: addressesOf(observation),
      engine: valueOf(observation.engine),
      loadedKeys: runningKeysOf(observation),
      network: valueOf(observation.network),
    };
  });
  const found = [CHECKS, GUESSES].map((checks) => findLinkCauses(text, nodes, checks).causes.filter(isWanted));
  return found.find(({ length }) => length > 0) ?? [];
}

function explain(causes: readonly LinkCause[]): Explanation | null {
  if (causes.length === 0) return null;
  const evidence = causes.flatMap((cause) => cause.evidence);
  const steps = causes.flatMap(({ commands, link }) =>
    commands.map(({ command, where }) => ({ node: where, title: `Restore link ${link}`, command })),
  );
  const text = [...new Set(causes.map(({ advice, title }) => `${title}. ${advice}`))].join(' ');
  const ports = causes.flatMap(({ link, nodes }) => nodes.map((node) => ({ node, link })));
  return { evidence, ports, remedy: { ...askForNetwork(text), ...(steps.length > 0 && { steps, isManual: true }) } };
}

/** Null without a known cause. */
export function explainLink(facts: Facts, link: number): Explanation | null {
  const members = facts.nodes.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : []));
  return explain(listCauses(facts, members, (cause) => cause.link === link));
}

/** For nodes that run in another partition than the main one. Null without a known cause. */
export function explainSplit(facts: Facts, names: readonly string[]): Explanation | null {
  const running = facts.partitions.flatMap(({ nodeIds }) => nodeIds);
  const isOwn = ({ pairs }: LinkCause): boolean => pairs.flat().some((name) => names.includes(name));
  return explain(listCauses(facts, running, isOwn));
}
