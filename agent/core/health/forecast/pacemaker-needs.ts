/** Says whether a node has what a resource of Pacemaker needs to start there. The scheduler checks little of this. Pure. */
import { familyOf } from '../../conf/address.ts';
import { canStart, type ConnectedSubnet, type Floating } from '../../conf/floating-address.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import type { Remedy } from '../finding.ts';
import type { GuestLack, InstalledAgent, NamedNeed } from '../observation/node-needs.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { withId } from '../pacemaker/lookup.ts';
import { GUEST_AGENT, referredToBy, type Workload } from '../pacemaker/workloads.ts';
import { quote } from '../../shell-word.ts';
import { withFullStop } from '../../typography.ts';
import { judgeStart, listPrerequisites } from './pacemaker-starts.ts';

export interface Lack {
  readonly kind: 'unit' | 'agent' | 'start' | 'network' | 'memory' | GuestLack['kind'] | NamedNeed['kind'];
  /** False: the node may have it, but that could not be read. */
  readonly isKnown: boolean;
  /** One sentence. */
  readonly reason: string;
  readonly remedy?: Remedy;
}

interface Target {
  readonly cluster: PacemakerCluster;
  readonly workload: Workload;
  /** Our name of the node. */
  readonly name: string;
  readonly isRemote: boolean;
  readonly observation: Observation | null;
}

const isFloating = (agent: string): boolean => /:IPaddr2?$/.test(agent);
const isGuest = (agent: string): boolean => agent === GUEST_AGENT;

const unread = (kind: Lack['kind'], { name, observation }: Target, what: string): Lack => ({
  kind,
  isKnown: false,
  reason: `It is unknown whether ${name} ${what}${observation === null ? ', because there is no connection to it' : ''}.`,
});

function describeAgent({ name, workload }: Target, kind: Lack['kind'], found: InstalledAgent): Lack {
  const { id } = workload;
  const lack = (reason: string, remedy: Remedy): Lack => ({ kind, isKnown: true, reason, remedy });
  if (found.state === 'masked')
    return lack(`${found.name} is masked on ${name}.`, {
      text: `Unmask the unit on ${name}, and leave it disabled.`,
      steps: [{ node: name, title: `Unmask ${found.name}`, command: `systemctl unmask ${quote(found.name)}` }],
      confirmation: `${id} may run on ${name}.`,
    });
  if (found.state === 'broken')
    return lack(`systemd cannot load ${found.name} on ${name}.`, {
      text: `Correct the unit file on ${name}, and then reload systemd there.`,
      commands: ['systemctl daemon-reload'],
      command: `systemctl status ${quote(found.name)}`,
    });
  const text =
    kind === 'unit'
      ? `Install the service on ${name} and leave it disabled, or ban ${id} from that node.`
      : `Install the resource agent on ${name}, or ban ${id} from that node.`;
  return lack(`${name} does not have the ${kind === 'unit' ? 'service' : 'resource agent'} ${found.name}.`, { text });
}

function checkAgent(target: Target, agent: string): Lack | null {
  const kind = agent.startsWith('ocf:') ? 'agent' : 'unit';
  const found = valueOf(target.observation?.resourceSupport)?.agents[agent];
  // The app cannot ask a remote node. Pacemaker has probed the resource there, which proves the agent but not a unit.
  if (found === undefined && kind === 'agent' && target.isRemote) return null;
  if (found === undefined) return unread(kind, target, `has ${agent || `the agent of ${target.workload.id}`}`);
  if (found.state !== 'installed') return describeAgent(target, kind, found);
  const { missingFile, missingUnit, missingUser } = found;
  const file = missingFile !== undefined && !mayBeProvided(target) ? missingFile : undefined;
  const missing = (missingUser && `the user ${missingUser}`) ?? (missingUnit && `a usable ${missingUnit}`) ?? file;
  if (missing === undefined) return null;
  const { name, workload } = target;
  const remedy = { text: `Provide ${missing} on ${name}, or ban ${workload.id} from that node.` };
  return {
    kind,
    isKnown: true,
    reason: `${name} does not have ${missing}, which ${found.name} needs.`,
    remedy,
  };
}

/** Another resource that starts first may activate a device, or mount a file system. An address does neither. */
const mayBeProvided = ({ cluster, workload }: Target): boolean =>
  listPrerequisites(cluster, workload).some(({ agent = '' }) => !isFloating(agent));

const NAMED_KINDS: Readonly<Record<string, NamedNeed['kind']>> = {
  Filesystem: 'device',
  VirtualDomain: 'definition',
  docker: 'image',
  podman: 'image',
};

/** A running VM does not notice that its disc was deleted. A definition on a mount is known only from the node that runs the VM. */
function checkSources(target: Target, { sources: own }: NamedNeed): Lack | null {
  const { cluster, name, observation, workload } = target;
  const [home = ''] = workload.nodes;
  const atHome = valueOf(cluster.observationOf(home)?.resourceSupport)?.named?.[workload.cibId]?.sources ?? [];
  const interfaces = valueOf(observation?.resourceSupport)?.network?.interfaces;
  const makesBridges = cluster.workloads.some(({ agent = '' }) => agent.endsWith(':iface-bridge'));
  const stateOf = (source: NamedNeed): NamedNeed['state'] => {
    if (source.kind === 'bridge' && makesBridges) return 'present';
    if (source.isOnMount && source.state === 'present') return 'present';
    if (source.isOnMount) return atHome.find((other) => other.name === source.name)?.state ?? 'unread';
    if (own !== undefined) return source.state;
    if (source.kind === 'file' || interfaces === undefined) return 'unread';
    return interfaces.includes(source.name) ? 'present' : 'missing';
  };
  const [missing, open] = ['missing', 'unread'].map((state) => (own ?? atHome).find((one) => stateOf(one) === state));
  const describe = (source: NamedNeed): string => `${source.kind === 'bridge' ? 'the bridge ' : ''}${source.name}`;
  if (missing === undefined) return open === undefined ? null : unread(open.kind, target, `has ${describe(open)}`);
  const remedy = {
    text: `Provide ${describe(missing)} on ${name}, or remove it from the definition of ${workload.id}.`,
  };
  return { kind: missing.kind, isKnown: true, reason: `${name} does not have ${describe(missing)}.`, remedy };
}

function checkNamed(target: Target, agent: string): Lack | null {
  const { name, observation, workload } = target;
  const expected = agent.startsWith('ocf:heartbeat:') ? NAMED_KINDS[agent.slice('ocf:heartbeat:'.length)] : undefined;
  if (expected === undefined) return null;
  const need = valueOf(observation?.resourceSupport)?.named?.[workload.cibId];
  if (need === undefined || need.state === 'unread')
    return unread(expected, target, `has the ${expected} of ${workload.id}`);
  const { kind } = need;
  if (need.state === 'present' || ((kind === 'device' || kind === 'definition') && mayBeProvided(target)))
    return kind === 'definition' ? checkSources(target, need) : null;
  const reason = `${name} does not have the ${kind} ${need.name}`;
  if (kind === 'image') return { kind, isKnown: false, reason: `${reason}, and it is unknown whether it can pull it.` };
  const remedy = { text: `Make ${need.name} available on ${name}, or ban ${workload.id} from that node.` };
  return { kind, isKnown: true, reason: `${reason}.`, remedy };
}

/** An address with both an interface and a netmask brings its subnet along, for the other members of its group. */
function listGroupSubnets({ cluster, workload }: Target): ConnectedSubnet[] {
  return referredToBy(cluster.workloads, workload.parents ?? [])
    .flatMap((other) => (other === workload ? [] : (cluster.cib?.options.floating?.[other.cibId] ?? [])))
    .flatMap(({ addresses, nic, prefix }) =>
      nic === null || prefix === null ? [] : addresses.map((address) => ({ address, prefix, device: nic })),
    );
}

function checkNetwork(target: Target): Lack | null {
  const { cluster, name, observation, workload } = target;
  const choices = cluster.cib?.options.floating?.[workload.cibId] ?? [];
  const network = valueOf(observation?.resourceSupport)?.network;
  const [first] = choices;
  const [address] = first?.addresses ?? [];
  const unknown = unread('network', target, `has a network for ${workload.id}`);
  if (network === undefined || first === undefined || address === undefined) return unknown;
  const hasNic = ({ nic }: Floating): boolean => nic === null || network.interfaces.includes(nic);
  const fits = (subnets: readonly ConnectedSubnet[]): boolean =>
    choices.some(
      (choice) =>
        hasNic(choice) && choice.addresses.some((own) => own.startsWith('127.') || canStart(choice, own, subnets)),
    );
  if (fits(network.subnets) || fits(listGroupSubnets(target))) return null;
  const lack = (reason: string, text: string): Lack => ({
    kind: 'network',
    isKnown: true,
    reason,
    remedy: { text, command: 'ip -brief address' },
  });
  if (!choices.some(hasNic))
    return lack(
      `${name} has no interface ${first.nic} for the address ${address}.`,
      `Give the interface the same name on all nodes, or remove the parameter nic from ${workload.id}.`,
    );
  // For IPv6, the agent also accepts routes that were not read.
  if (familyOf(address) !== 4) return unknown;
  return lack(
    `${name} has no network for the address ${address}${first.nic === null ? '' : ` on ${first.nic}`}.`,
    `Give ${name} an address in that subnet, or set the parameters nic and cidr_netmask of ${workload.id}.`,
  );
}

const GUEST_ADVICE: Readonly<Record<GuestLack['kind'], (id: string, node: string) => string>> = {
  configuration: (id) => `Correct the configuration of ${id}.`,
  package: (_, node) => `Install these packages on ${node}.`,
  storage: (id, node) => `Make the storage available on ${node}, or move the disks of ${id} to a shared storage.`,
  image: (id, node) => `Copy the image to ${node} or to a shared storage, or eject it from ${id}.`,
  machine: (id, node) => `Upgrade ${node}, or give ${id} hardware that all nodes support.`,
  bridge: (id, node) => `Create the bridge on ${node}, or connect ${id} to a bridge that all nodes have.`,
};

const formatGib = (bytes: number): string => `${Number((bytes / 2 ** 30).toFixed(1))} GiB`;

/** Linux lets a VM start with more memory than is free. Whether it then keeps running depends on how much of it the VM uses. */
function checkMemory(target: Target, memory: number, others: number): Lack | null {
  const { name, observation, workload } = target;
  const load = valueOf(observation?.load) ?? valueOf(observation?.clock)?.counters ?? null;
  if (load === null) return unread('memory', target, `has enough memory for ${workload.id}`);
  if (memory + others <= load.memoryTotal - load.memoryUsed) return null;
  const remedy = { text: `Free or add memory on ${name}, or give the guests less.` };
  // A container has only a limit.
  const isKnown = memory > load.memoryTotal && workload.id.startsWith('vm:');
  const reason = isKnown
    ? `${workload.id} needs ${formatGib(memory)} of memory, and ${name} has only ${formatGib(load.memoryTotal)}.`
    : `${name} has less free memory than the ${formatGib(memory + others)} that ${workload.id}${others > 0 ? ' and the other arriving guests' : ''} may use.`;
  return { kind: 'memory', isKnown, reason, remedy };
}

function checkGuest(target: Target, arriving: readonly Workload[]): Lack | null {
  const { name, observation, workload } = target;
  const guests = valueOf(observation?.guestSupport);
  const own = guests?.[workload.id];
  if (own === undefined) return unread('storage', target, `has the storages and bridges of ${workload.id}`);
  if (own.lack !== null) {
    const { kind, reason } = own.lack;
    const remedy = { text: GUEST_ADVICE[kind](workload.id, name) };
    return { kind, isKnown: true, reason: `${name} cannot start ${workload.id}: ${withFullStop(reason)}`, remedy };
  }
  const others = arriving.reduce((sum, { id }) => sum + (id === workload.id ? 0 : (guests?.[id]?.memory ?? 0)), 0);
  return own.memory === 0 ? null : checkMemory(target, own.memory, others);
}

/**
 * Null when the node has all that the workload needs. A lack that is known comes before one that is not. `node`: Pacemaker's name of
 * it. `arriving`: the workloads that would start there at the same time, and share its memory.
 */
export function checkTarget(
  cluster: PacemakerCluster,
  workload: Workload,
  node: string,
  arriving: readonly Workload[] = [],
): Lack | null {
  const { status } = cluster;
  // The fencer needs no start of a device, and Pacemaker itself runs a connection.
  if (workload.isFenceDevice || workload.purpose === 'connection') return null;
  // The agent inside a bundle comes with its image.
  const [container] = withId(status.resources, workload.containers ?? []);
  const agent = (container ?? workload).agent ?? '';
  const isRemote = status.nodes.some(({ name, nodeId }) => name === node && nodeId === null);
  const target = { cluster, workload, isRemote, name: cluster.nameOf(node), observation: cluster.observationOf(node) };
  const start = judgeStart(cluster, workload, node);
  const lacks = [
    checkAgent(target, agent),
    checkNamed(target, agent),
    isFloating(agent) ? checkNetwork(target) : null,
    isGuest(agent) ? checkGuest(target, arriving) : null,
    typeof start === 'string' ? null : ({ kind: 'start', ...start } as const),
  ].filter((lack) => lack !== null);
  return lacks.find(({ isKnown }) => isKnown) ?? lacks[0] ?? null;
}

/** False if the node is known to have no more than the agent of the workload, or its unit. */
export function isStartTested(cluster: PacemakerCluster, workload: Workload, node: string): boolean {
  const { agent = '' } = workload;
  const hasOwnCheck =
    isFloating(agent) || isGuest(agent) || Object.hasOwn(NAMED_KINDS, agent.replace(/^ocf:heartbeat:/, ''));
  return hasOwnCheck || judgeStart(cluster, workload, node) !== 'untested';
}
