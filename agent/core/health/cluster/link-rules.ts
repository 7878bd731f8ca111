/** Rules for the links between the nodes. */
import { listed } from '../../conf/named-node.ts';
import { CHANGE_ADDRESS_ON_PROXMOX, REPLACE_CONF_ON_PROXMOX, USE_REPAIR } from '../../conf/repair-advice.ts';
import { finding, type Rule } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { flappingLinks } from './flaps.ts';
import { answering, clusterConf } from './inspected.ts';
import { strangeAddresses, type StrangeAddress } from './own-addresses.ts';
import { manyRetransmits } from './retransmits.ts';

/** A link of a large cluster joins thousands of pairs. */
const MAX_EVIDENCE = 6;

const strangeOf = (facts: Facts): StrangeAddress[] =>
  answering(facts).flatMap(({ facts: own, name, nodeId }) =>
    nodeId === null || !own.running.corosync
      ? []
      : strangeAddresses(clusterConf(own) ?? '', [{ nodeId, name, facts: own }]),
  );

/** The network is not the cause where a node does not have its address. */
const isExplained = (strange: readonly StrangeAddress[], link: number, ends: readonly (number | null)[]): boolean =>
  strange.some((one) => one.link === link && ends.includes(one.nodeId));

const nameIn = ({ cluster }: Facts, id: number): string =>
  cluster.nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;

/** An apply reaches only the online nodes, and needs quorum. */
function describeAddressFix(facts: Facts, nodeId: number): string {
  const { nodes, quorum } = facts.cluster;
  const hosts = answering(facts).map((host) => host.facts);
  const isOnline = quorum.quorate && nodes.some((node) => node.nodeId === nodeId && node.state !== 'away');
  if (isOnline || hosts.some(({ major }) => major !== 3)) return 'Otherwise correct corosync.conf.';
  const byHand = hosts.some(({ manager }) => manager === 'proxmox')
    ? quorum.quorate
      ? CHANGE_ADDRESS_ON_PROXMOX
      : REPLACE_CONF_ON_PROXMOX
    : 'correct /etc/corosync/corosync.conf on every node, and restart Corosync on all of them. If Pacemaker is running, put it into maintenance mode first.';
  return `Otherwise corosync.conf needs the new address. ${USE_REPAIR} By hand: ${byHand}`;
}

const wrongAddresses: Rule<Facts> = (facts) =>
  strangeOf(facts).map(({ name, nodeId, link, address, own }) => {
    const message = `corosync.conf lists ${address} for ${name} on link ${link}, but ${name} does not have that address.`;
    const remedy = `${name} has ${listed(own)}. If the node should keep ${address}, assign that address to one of its interfaces. ${describeAddressFix(facts, nodeId)}`;
    const evidence = [{ node: name, text: `"ip address" lists ${listed(own)}.` }];
    return finding('address', 'error', message, { nodes: [name], evidence, remedy });
  });

const faultyRings: Rule<Facts> = (facts) =>
  answering(facts).flatMap(({ name, facts: { observation } }) =>
    (valueOf(observation.ringFaults) ?? []).flatMap(({ link, fault }) => {
      const remedy = `Repair that network, then run on ${name}: corosync-cfgtool -r.`;
      return finding('ring-faulty', 'error', `Ring ${link} is faulty on ${name}: ${fault}.`, { nodes: [name], remedy });
    }),
  );

/** One finding for each link, because one cable or switch breaks it for many pairs of nodes. */
const linksDown: Rule<Facts> = (facts) => {
  const strange = strangeOf(facts);
  const down = facts.cluster.linksDown.filter(({ link, nodes }) => !isExplained(strange, link, nodes));
  const apart = new Set(facts.cluster.apart.map((pair) => pair.join()));
  const nameOf = (id: number): string => nameIn(facts, id);
  return [...Map.groupBy(down, ({ link }) => link)].map(([link, pairs]) => {
    const common = (pairs[0]?.nodes ?? []).filter((id) => pairs.every(({ nodes }) => nodes.includes(id))).map(nameOf);
    const where =
      common.length === 0
        ? `between ${pairs.length} pairs of nodes`
        : `between ${common.join(' and ')}${common.length === 1 ? ` and ${pairs.length} other nodes` : ''}`;
    const isLast = pairs.some(({ nodes }) => apart.has(nodes.join()));
    const other = isLast ? '' : '; the cluster is using another link';
    const shown = pairs.slice(0, MAX_EVIDENCE);
    return finding('link-down', 'warning', `Link ${link} ${where} is down${other}.`, {
      nodes: common,
      evidence: shown.map(({ nodes: [a, b] }) => ({ node: nameOf(a), text: `No connection to ${nameOf(b)}.` })),
      // Only another link that works proves that both nodes run and have the same key.
      remedy: isLast
        ? 'No link between these nodes works. A node that is paused, is restarting or has a different key causes the same symptoms as a network failure.'
        : `Check the network that link ${link} uses between these nodes.`,
    });
  });
};

const flaps: Rule<Facts> = (facts) => {
  const strange = strangeOf(facts);
  const ends = answering(facts).flatMap(({ name, nodeId, facts: { cmap, links, pauses, runsForS } }) => {
    const returnsOf = (peer: number): number | null => {
      const joins = cmap.get(`runtime.members.${peer}.join_count`);
      return joins === undefined ? null : Number(joins) - 1;
    };
    return nodeId === null ? [] : { name, nodeId, links, pauses, runsForS, returnsOf };
  });
  return flappingLinks(
    ends,
    (id) => nameIn(facts, id),
    (link, pair) => isExplained(strange, link, pair),
  );
};

const retransmits: Rule<Facts> = (facts) =>
  manyRetransmits(answering(facts).map(({ name, facts: own }) => ({ name, retransmits: own.retransmits })));

export const LINK_RULES = [wrongAddresses, faultyRings, linksDown, retransmits, flaps];
