/** Rules for names that do not resolve, mean loopback, or mean different machines on different nodes. */
import { familyOf, plainAddress, specialOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { ADOPT_NODE_ADDRESS } from '../../conf/repair-advice.ts';
import { finding, type Evidence, type Finding } from '../finding.ts';
import { isKnown, type CheckupFacts, type CheckupRule, type Examination } from './facts.ts';

const isLoopback = (address: string): boolean => specialOf(address) === 'loopback';

/** The names that corosync.conf has in place of addresses. */
const ringNames = ({ members }: CheckupFacts): string[] => [
  ...new Set(
    members.flatMap(({ addresses }) => addresses.map(({ address }) => address)).filter((one) => familyOf(one) === null),
  ),
];

type Fault = 'unresolvable' | 'local-address-loopback';

/** Corosync takes the first address of a name. pmxcfs of Proxmox VE takes any that is no loopback. */
function faultOf({ resolved }: Examination, name: string, counts: 'first' | 'any'): Fault | null {
  const addresses = resolved.get(name);
  if (addresses === undefined) return null;
  if (addresses.length === 0) return 'unresolvable';
  return (counts === 'first' ? addresses.slice(0, 1) : addresses).every(isLoopback) ? 'local-address-loopback' : null;
}

const evidenceOf = ({ name: node, resolved }: Examination, name: string): Evidence => ({
  node,
  text: `"getent ahosts ${name}" prints ${listed(resolved.get(name) ?? []) || 'nothing'}.`,
});

const WORDS: Readonly<Record<Fault, string>> = {
  unresolvable: 'does not resolve',
  'local-address-loopback': 'resolves to a loopback address',
};
const FAULTS = ['unresolvable', 'local-address-loopback'] as const;

const namesInConf: CheckupRule = (facts) =>
  ringNames(facts).flatMap((name) =>
    FAULTS.flatMap((id): Finding[] => {
      const nodes = facts.examined.filter((one) => faultOf(one, name, 'first') === id && !isKnown(facts, one.name, id));
      if (nodes.length === 0) return [];
      const names = nodes.map((one) => one.name);
      const message = `corosync.conf uses ${name} as an address, but that name ${WORDS[id]} on ${listed(names)}. After a restart, an affected node cannot rejoin the cluster.`;
      const remedy = `Map ${name} to its network address in /etc/hosts on the affected nodes, or use the IP address in corosync.conf.`;
      return [
        finding(id, 'error', message, { nodes: names, evidence: nodes.map((one) => evidenceOf(one, name)), remedy }),
      ];
    }),
  );

const namesDiffer: CheckupRule = (facts) =>
  ringNames(facts).flatMap((name) => {
    const nodes = facts.examined.filter((one) => one.resolved.has(name) && faultOf(one, name, 'first') === null);
    const addressesOn = ({ resolved }: Examination): string[] => (resolved.get(name) ?? []).map(plainAddress);
    const [first] = nodes;
    const other = nodes.find(
      (one) => first !== undefined && !addressesOn(one).some((ip) => addressesOn(first).includes(ip)),
    );
    if (first === undefined || other === undefined) return [];
    const message = `corosync.conf uses ${name} as an address, but that name resolves differently on ${other.name} than on ${first.name}.`;
    return finding('name-differs', 'error', message, {
      nodes: [first.name, other.name],
      evidence: [evidenceOf(first, name), evidenceOf(other, name)],
      remedy: 'Make /etc/hosts consistent on all nodes, or use the IP address in corosync.conf.',
    });
  });

/** Debian's installer writes the host name beside 127.0.1.1. That harms only Proxmox VE, whose pmxcfs then does not start. */
const namesOfNodes: CheckupRule = (facts) => {
  const inConf = ringNames(facts);
  if (facts.members.every(({ addresses }) => addresses.every(({ address }) => isLoopback(address)))) return [];
  const names = facts.members.map(({ name }) => name).filter((name) => !inConf.includes(name));
  return FAULTS.flatMap((id): Finding[] => {
    const cases = facts.examined.flatMap((node) =>
      names
        // The nodes of Proxmox VE tell each other their addresses.
        .filter((name) => (node.proxmox === null || name === node.name) && faultOf(node, name, 'any') === id)
        .map((name) => ({ node, name })),
    );
    if (cases.length === 0) return [];
    const nodes = [...new Set(cases.map(({ node }) => node.name))];
    const [first, ...more] = new Set(cases.map(({ name }) => name));
    const subject = more.length === 0 ? `The name ${first}` : 'The name of a node';
    const isProxmox = cases.some(({ node }) => node.proxmox !== null);
    const harm = isProxmox
      ? 'pve-cluster cannot start until this is fixed.'
      : 'Cluster membership is not affected, because corosync.conf does not use that name.';
    return [
      finding(id, isProxmox ? 'warning' : 'info', `${subject} ${WORDS[id]} on ${listed(nodes)}. ${harm}`, {
        nodes,
        evidence: cases.slice(0, 6).map(({ name, node }) => evidenceOf(node, name)),
        remedy: isProxmox
          ? `Map the name to its network address in /etc/hosts on the affected nodes. If the address has changed, then ${ADOPT_NODE_ADDRESS}`
          : 'Map the name to its network address in /etc/hosts on the affected nodes.',
      }),
    ];
  });
};

export const NAME_RULES = [namesInConf, namesDiffer, namesOfNodes];
