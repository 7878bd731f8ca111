/** A part of the sixth check: each node has the host name that the cluster knows, and on Proxmox VE that name resolves to the node. */
import { familyOf } from '../../conf/address.ts';
import type { Facts } from '../cluster/facts.ts';
import { listReplicating, findCurrentOwners } from '../cluster/guest-owners.ts';
import { listLiveNodes, listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { reportFault } from '../faults/fault.ts';
import { setHostNameStep } from '../faults/name-fixes.ts';
import {
  describeProblem,
  findProblem,
  HOST_RENAMED,
  isLoopback,
  OWN_NAME_FOREIGN,
  ownNameFault,
  quoteLookup,
  resolverOf,
} from '../faults/names.ts';
import { formatConfigMove } from '../faults/orphaned-guests.ts';
import {
  ADOPTING_ADDRESS,
  listAddressSteps,
  listNameSteps,
  listOwnNameSteps,
  listRenameSteps,
  listRestartSteps,
} from '../faults/pmxcfs-fixes.ts';
import type { Finding, Remedy, FixStep } from '../finding.ts';
import { shortName } from '../observation/configured-cluster.ts';
import { hasAgent, hasSystemd, isProxmox } from '../observation/host-state.ts';
import { hostnameOf, valueOf } from '../observation/observation.ts';
import { isForeignAddress, publishedAddressOf } from './management.ts';

/** The name by which the cluster software looks for this host. Pacemaker needs the host name only if the nodelist has no name for it. */
function findRequiredName({ nodeId, observation: host }: LiveNode): string | null {
  const { addresses = [], name = null } =
    valueOf(host.configured)?.members.find((node) => node.nodeId === nodeId) ?? {};
  if (hasAgent(host) || isProxmox(host)) return name;
  if (name !== null || addresses.some(({ address }) => familyOf(address) === null)) return null;
  return valueOf(host.pacemaker)?.nodes.find((node) => node.nodeId === nodeId)?.name ?? null;
}

const CORRECT_HOSTS = "Map the name to the node's network address in /etc/hosts there.";

/** Administrators often move the guests to the directory of the new name, where the node would no longer find them. */
function listMoveSteps(facts: Facts, name: string, wrong: readonly string[]): FixStep[] {
  const [runner] = listReplicating(facts);
  if (runner === undefined) return [];
  return Object.entries(findCurrentOwners(facts) ?? {}).flatMap(([id, owner]) => {
    if (!wrong.includes(owner) || facts.nodes.some((node) => node.name === owner)) return [];
    return {
      node: runner.name,
      title: `Move the configuration of ${id} back to ${name}`,
      command: formatConfigMove(id, owner, name),
    };
  });
}

/** `inUse` has the wrong host names that a running service may have read at its start. */
function restoreName(facts: Facts, node: LiveNode, required: string, inUse: readonly string[]): Remedy {
  const text =
    'A new host name alone does not rename a node, so set the name back. If cloud-init sets the name, it needs "preserve_hostname: true".';
  if (!isProxmox(node.observation)) return { text, steps: [setHostNameStep(node, required)] };
  const steps = inUse.length > 0 ? listRestartSteps(facts, node.name) : listNameSteps(facts, node);
  if (steps === null)
    return { text: `${text} First map ${required} to the node's network address in /etc/hosts there.` };
  if (inUse.length === 0) return { text, steps };
  return { text, steps: [...listMoveSteps(facts, node.name, inUse), ...steps, ...listRenameSteps(node.name)] };
}

function checkHostName(facts: Facts, node: LiveNode): Finding[] {
  const { faults, name, observation: host } = node;
  const required = findRequiredName(node);
  if (required === null || faults.some(({ id }) => id === 'hostname')) return [];
  const differs = (other: string | null | undefined): other is string =>
    Boolean(other) && shortName(other ?? '').toLowerCase() !== shortName(required).toLowerCase();
  const current = hostnameOf(host);
  const atBoot = hasSystemd(host) ? valueOf(host.hostNames)?.atBoot : null;
  const atStart = isProxmox(host) ? valueOf(host.pmxcfsView)?.nodeName : null;
  const evidence = Object.entries({
    '"uname -n" prints': current,
    '/etc/hostname has': atBoot,
    '/etc/pve/.members has the nodename': atStart,
  })
    .filter(([, other]) => differs(other))
    .map(([source, other]) => ({ node: name, text: `${source} ${other}.` }));
  if (evidence.length === 0) return [];
  const inUse = [current, atStart].filter(differs).map(shortName);
  const harm = hasAgent(host) || isProxmox(host) ? 'find its guests' : 'be the same node for Pacemaker';
  return [
    reportFault(HOST_RENAMED, {
      message: differs(current)
        ? `The host name of the node ${name} is ${current}, so it cannot ${harm}.`
        : differs(atStart)
          ? `The services on ${name} still run under the name ${atStart}, so it cannot ${harm}.`
          : `${name} would boot with the host name ${atBoot}, and could not ${harm}.`,
      severity: inUse.length > 0 ? 'error' : 'warning',
      nodes: [name],
      evidence,
      remedy: restoreName(facts, node, required, inUse),
    }),
  ];
}

function correctHosts(facts: Facts, node: LiveNode): Remedy {
  const steps = listOwnNameSteps(facts, node);
  return steps === null ? { text: CORRECT_HOSTS } : { text: "The name must resolve to the node's own address.", steps };
}

/** Debian's installer maps the host name to 127.0.1.1. Only Repair starts a stopped pmxcfs, because it compares the database first. */
function checkResolution(facts: Facts, node: LiveNode, hostname: string): Finding[] {
  const resolver = resolverOf(node);
  const problem = findProblem(resolver, hostname, 'any');
  if (problem === null) return [];
  const byHand = "Map the name to the node's network address in /etc/hosts there, and then start pve-cluster.";
  return [
    reportFault(ownNameFault(problem), {
      message: `The name ${hostname} ${describeProblem(problem)} on ${node.name}.`,
      detail: 'pve-cluster cannot start until this is fixed.',
      nodes: [node.name],
      evidence: [quoteLookup(resolver, hostname)],
      ...(node.observation.pmxcfs.state === 'absent'
        ? { severity: 'error', fix: 'repair', remedy: { text: '', byHand } }
        : { remedy: correctHosts(facts, node) }),
    }),
  ];
}

/** pmxcfs announces the first address of the host name that is no loopback (lookup_node_ip in src/pmxcfs/pmxcfs.c). */
function checkOwnAddress(facts: Facts, node: LiveNode): Finding[] {
  const { name, observation } = node;
  const resolver = resolverOf(node);
  const hostname = shortName(hostnameOf(observation));
  const address = resolver.resolved.get(hostname)?.find((found) => !isLoopback(found));
  if (address === undefined) return checkResolution(facts, node, hostname);
  if (!isForeignAddress(facts, node, address)) return [];
  const published = publishedAddressOf(node);
  const isInUse = published !== null && isForeignAddress(facts, node, published);
  const harm = isInUse
    ? 'Migrations and consoles fail.'
    : 'After a restart of pve-cluster, migrations and consoles would fail.';
  const remedy = correctHosts(facts, node);
  const restart = listRestartSteps(facts, name) ?? [];
  return [
    reportFault(OWN_NAME_FOREIGN, {
      message: `${hostname} resolves to ${address} on ${name}, which is not an address of that node.`,
      detail: harm,
      nodes: [name],
      evidence: [quoteLookup(resolver, hostname)],
      remedy:
        isInUse && remedy.steps
          ? { text: ADOPTING_ADDRESS, steps: [...remedy.steps, ...restart, ...listAddressSteps(name)] }
          : remedy,
    }),
  ];
}

export const checkOwnNames = (facts: Facts): Finding[] => [
  ...listLiveNodes(facts).flatMap((node) => checkHostName(facts, node)),
  ...listProxmoxNodes(facts).flatMap((node) => checkOwnAddress(facts, node)),
];
