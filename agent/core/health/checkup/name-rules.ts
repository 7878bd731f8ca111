/** The names for a health check without a live view, such as that of `pvecm doctor`, and a note that is no fault. */
import { familyOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { checkRingNames, describeProblem, findProblem, isLoopback, quoteLookup } from '../faults/names.ts';
import { finding } from '../finding.ts';
import { isKnown, type CheckupFacts, type CheckupRule } from './facts.ts';

/** The names that corosync.conf has in place of addresses. */
const listRingNames = ({ members }: CheckupFacts): string[] => [
  ...new Set(
    members
      .flatMap(({ addresses }) => addresses.map(({ address }) => address))
      .filter((word) => familyOf(word) === null),
  ),
];

const namesInConf: CheckupRule = (facts) =>
  facts.examined.some(({ observation }) => observation.hostNames?.state === 'known')
    ? []
    : checkRingNames(facts.examined, listRingNames(facts), (node, id) => isKnown(facts, node, id));

/** The nodes of Proxmox VE tell each other their addresses, and the live view checks their own names. */
const namesOfNodes: CheckupRule = (facts) => {
  const inConf = listRingNames(facts);
  if (facts.members.every(({ addresses }) => addresses.every(({ address }) => isLoopback(address)))) return [];
  const names = facts.members.map(({ name }) => name).filter((name) => !inConf.includes(name));
  const lookups = facts.examined.flatMap((node) =>
    node.proxmox === null ? names.map((name) => ({ node, name })) : [],
  );
  return [...Map.groupBy(lookups, ({ name, node }) => findProblem(node, name, 'any'))].flatMap(([id, cases]) => {
    if (id === null) return [];
    const nodes = [...new Set(cases.map(({ node }) => node.name))];
    const [first, ...more] = new Set(cases.map(({ name }) => name));
    const subject = more.length === 0 ? `The name ${first}` : 'The name of a node';
    const message = `${subject} ${describeProblem(id)} on ${listed(nodes)}. Cluster membership is not affected, because corosync.conf does not use that name.`;
    return finding(id, 'info', message, {
      nodes,
      evidence: cases.slice(0, 6).map(({ name, node }) => quoteLookup(node, name)),
      remedy: 'Map the name to its network address in /etc/hosts on the affected nodes.',
    });
  });
};

export const NAME_RULES = [namesInConf, namesOfNodes];
