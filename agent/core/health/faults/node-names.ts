/** Faults of the names of the nodes that only a health check looks for. names.ts has those that keep a node from starting. */
import { familyOf, plainAddress, specialOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import type { HostFacts } from '../cluster/facts.ts';
import { addressesOf, isProxmox } from '../observation/host-state.ts';
import { describeProblem, findProblem, isLoopback, quoteLookup, resolverOf, type Problem } from './names.ts';
import { listHostsSteps } from './name-fixes.ts';
import { lookUp, onDemand, withEvidence, type Entry } from './on-demand.ts';

/** The nodes of Proxmox VE tell each other their addresses, so they need only their own names. */
const unusedName = (problem: Problem): Entry => ({
  releasedId: problem,
  severity: 'info',
  explanation: `The name of a node ${describeProblem(problem)}, but corosync.conf does not use that name.`,
  fixSummary: '*Repair* maps the name to its network address in `/etc/hosts` on the affected nodes.',
  find(hosts, { nodes: all }) {
    const inConf = all.flatMap(({ addresses }) => addresses.map(({ address }) => address));
    const names = inConf.every(isLoopback) ? [] : all.map(({ name }) => name).filter((name) => !inConf.includes(name));
    const cases = hosts
      .flatMap((host) => (isProxmox(host.observation) ? [] : resolverOf(host)))
      .flatMap((node) => names.flatMap((name) => (findProblem(node, name, 'any') === problem ? { node, name } : [])));
    if (cases.length === 0) return [];
    const nodes = [...new Set(cases.map(({ node }) => node.name))];
    const [first, ...more] = new Set(cases.map(({ name }) => name));
    const subject = more.length === 0 ? `The name ${first}` : 'The name of a node';
    // The address that other nodes have for the name comes before that of its first link.
    const addressOf = (name: string): string | undefined =>
      [
        ...hosts.flatMap((host) => lookUp(host, name) ?? []),
        ...(all.find((node) => node.name === name)?.addresses ?? []).map(({ address }) => address),
      ].find((address) => familyOf(address) !== null && specialOf(address) === null);
    const steps = cases.flatMap(({ name, node }) => {
      const address = addressOf(name);
      return address === undefined ? [] : listHostsSteps(node.name, name, address, node.resolved.get(name) ?? []);
    });
    return {
      message: `${subject} ${describeProblem(problem)} on ${listed(nodes)}.`,
      detail: 'Cluster membership is not affected, because corosync.conf does not use that name.',
      nodes,
      evidence: cases.map(({ name, node }) => quoteLookup(node, name)),
      remedy: {
        text: 'Map the name to its network address in /etc/hosts on the affected nodes.',
        ...(steps.length > 0 && { steps }),
      },
    };
  },
});

/** Proxmox VE reaches a node at the address of its name. */
function describeRepeatedAddress(host: HostFacts): string | null {
  const { name, observation } = host;
  const resolved = isProxmox(observation) ? (lookUp(host, name) ?? []) : [];
  const holders = resolved
    .filter((address) => specialOf(address) === null)
    .map((ip) =>
      addressesOf(observation).flatMap((own) => (plainAddress(own.address) === plainAddress(ip) ? own.interface : [])),
    );
  if (holders.flat().length === 0 || holders.some(({ length }) => length === 1)) return null;
  return `${name} resolves to ${listed(resolved)}, which is on ${listed(holders.flat())}.`;
}

const NAME = { check: 'management', needs: ['lookups'] } as const;

export const NODE_NAME_FAULTS = onDemand(NAME, {
  'node-name-unresolvable': unusedName('unresolvable'),
  'node-name-loopback': unusedName('local-address-loopback'),
  'host-name-address': {
    explanation: 'The host name of a Proxmox VE node resolves to an address that is on several of its interfaces.',
    fixSummary: 'Assign that address to only one interface.',
    find: (hosts) =>
      withEvidence(hosts, describeRepeatedAddress, (names) => ({
        message: `The host name of ${names} resolves to an address that is on several of its interfaces.`,
        remedy: 'Assign that address to one interface only.',
      })),
  },
});
