/** The faults of the names that a node needs at its start: its own, and those that corosync.conf has as addresses. Pure. */
import { plainAddress, specialOf } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import type { HostFacts } from '../cluster/facts.ts';
import { valueOf } from '../observation/observation.ts';
import { namesOf } from '../cluster/hosts.ts';
import type { Evidence, Finding } from '../finding.ts';
import { settledValueOf } from '../observation/settled.ts';
import { reportFault, type Fault } from './fault.ts';
import { PMXCFS_EFFECTS } from './pmxcfs.ts';
import type { FindingId } from '../finding-ids.ts';

const NAME = {
  check: 'reboot',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  during: ['host'],
  isLasting: true,
  healthCheck: 'too',
} as const;

export const HOST_RENAMED: Fault = {
  ...NAME,
  id: 'host-renamed',
  releasedId: 'hostname',
  precedesRepair: true,
  explains: [
    'own-name-unresolvable',
    'own-name-loopback',
    'own-name-foreign',
    'no-tree',
    'members-address',
    'login-failed',
    ...PMXCFS_EFFECTS,
  ],
  explanation: 'The host name of a node differs from its name in the cluster, or will after a reboot.',
  fixSummary:
    '*Repair* restores the former host name. To really change the name, [rename the node](guides/rename-node.md) afterwards.',
};

export const OWN_NAME_FOREIGN: Fault = {
  ...NAME,
  id: 'own-name-foreign',
  releasedId: 'host-name-address',
  severity: 'warning',
  during: ['host', 'membership'],
  explains: ['members-address'],
  explanation: 'The name of a Proxmox VE node resolves on that node to an address that it does not have.',
  fixSummary:
    "*Repair* corrects the address in `/etc/hosts`. If the other nodes already use the wrong address, it also restarts `pve-cluster` and renews the node's certificate.",
};

const PROBLEMS = {
  unresolvable: { key: 'unresolvable', clause: 'does not resolve' },
  'local-address-loopback': { key: 'loopback', clause: 'resolves to a loopback address' },
} as const;
export type Problem = keyof typeof PROBLEMS;

const entriesOf = (problem: Problem): Record<'own' | 'ring', Fault> => ({
  ring: {
    ...NAME,
    id: `ring-name-${PROBLEMS[problem].key}`,
    releasedId: problem,
    explains: ['stopped', 'node-absent', `own-name-${PROBLEMS[problem].key}`],
    explanation: `A name that corosync.conf uses as an address ${PROBLEMS[problem].clause} on a node.`,
    fixSummary: '*Repair* maps the name to its network address in `/etc/hosts` on that node.',
    fix: 'repair',
  },
  own: {
    ...NAME,
    id: `own-name-${PROBLEMS[problem].key}`,
    releasedId: problem,
    severity: 'warning',
    explains: ['no-tree'],
    explanation: `The host name of a Proxmox VE node ${PROBLEMS[problem].clause} there, so pve-cluster cannot start.`,
    fixSummary: "*Repair* maps the host name to the node's network address in `/etc/hosts`.",
  },
});

const ENTRIES = {
  unresolvable: entriesOf('unresolvable'),
  'local-address-loopback': entriesOf('local-address-loopback'),
};

export const ownNameFault = (problem: Problem): Fault => ENTRIES[problem].own;

const NAME_DIFFERS: Fault = {
  ...NAME,
  id: 'name-differs',
  explanation: 'A name that corosync.conf uses as an address resolves differently on two nodes.',
  fixSummary: '*Repair* maps the name to the same address in `/etc/hosts` on all nodes.',
  fix: 'repair',
};

export const NAME_FAULTS: readonly Fault[] = [
  HOST_RENAMED,
  ...Object.values(ENTRIES).flatMap(({ own, ring }) => [ring, own]),
  OWN_NAME_FOREIGN,
  NAME_DIFFERS,
];

/** A node with its lookups. A name that was not looked up is missing. */
export interface Resolver {
  readonly name: string;
  readonly resolved: ReadonlyMap<string, readonly string[]>;
}

/** A health check looks up more names, and older captures have only those. */
export const resolverOf = ({ name, observation }: Pick<HostFacts, 'name' | 'observation'>): Resolver => ({
  name,
  resolved: new Map([
    ...Object.entries(settledValueOf(observation.hostNames, 1)?.lookups ?? {}),
    ...(valueOf(observation.lookups) ?? []).map((lookup) => [lookup.name, lookup.addresses] as const),
  ]),
});

export const isLoopback = (address: string): boolean => specialOf(address) === 'loopback';

/** Corosync takes the first address of a name. pmxcfs of Proxmox VE takes any that is no loopback. */
export function findProblem({ resolved }: Resolver, name: string, counts: 'first' | 'any'): Problem | null {
  const addresses = resolved.get(name);
  if (addresses === undefined) return null;
  if (addresses.length === 0) return 'unresolvable';
  return (counts === 'first' ? addresses.slice(0, 1) : addresses).every(isLoopback) ? 'local-address-loopback' : null;
}

export const describeProblem = (problem: Problem): string => PROBLEMS[problem].clause;

export const quoteLookup = ({ name: node, resolved }: Resolver, name: string): Evidence => ({
  node,
  text: `"getent ahosts ${name}" prints ${listed(resolved.get(name) ?? []) || 'nothing'}.`,
});

function findDifference(resolvers: readonly Resolver[], name: string): Finding[] {
  const nodes = resolvers.filter((node) => node.resolved.has(name) && findProblem(node, name, 'first') === null);
  const addressesOn = ({ resolved }: Resolver): string[] => (resolved.get(name) ?? []).map(plainAddress);
  const [first] = nodes;
  const other = first && nodes.find((node) => !addressesOn(node).some((ip) => addressesOn(first).includes(ip)));
  if (first === undefined || other === undefined) return [];
  return [
    reportFault(NAME_DIFFERS, {
      message: `corosync.conf uses ${name} as an address, but that name resolves differently on ${other.name} than on ${first.name}.`,
      nodes: [first.name, other.name],
      evidence: [quoteLookup(first, name), quoteLookup(other, name)],
      remedy: { text: '', byHand: `Map ${name} to the same address in /etc/hosts on all nodes.` },
    }),
  ];
}

/** `names`: those that corosync.conf has as addresses. `isReported`: the node has reported that problem itself. */
export const checkRingNames = (
  resolvers: readonly Resolver[],
  names: readonly string[],
  isReported: (node: string, id: FindingId) => boolean,
): Finding[] =>
  names.flatMap((name) => [
    ...[...Map.groupBy(resolvers, (node) => findProblem(node, name, 'first'))].flatMap(([problem, all]) => {
      const nodes = all.filter((node) => problem !== null && !isReported(node.name, problem));
      if (problem === null || nodes.length === 0) return [];
      return reportFault(ENTRIES[problem].ring, {
        message: `corosync.conf uses ${name} as an address, but that name ${describeProblem(problem)} on ${listed(namesOf(nodes))}.`,
        detail: 'After a restart, an affected node cannot rejoin the cluster.',
        nodes: namesOf(nodes),
        evidence: nodes.map((node) => quoteLookup(node, name)),
        remedy: {
          text: '',
          byHand: `Map ${name} to its network address in /etc/hosts on the affected nodes, and start the cluster services where they are not running.`,
        },
      });
    }),
    ...findDifference(resolvers, name),
  ]);
