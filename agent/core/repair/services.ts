/** Lists the services that a node needs, and checks that the steps can start them. */
import { model, parse } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { hasSystemd, packageOf, usesPacemaker } from '../health/observation/host-state.ts';
import { capitalize } from '../typography.ts';
import { hasSharedConf, type ClusterEvidence, type ServiceName } from './evidence.ts';
import { isRunning, UNITS, isInstalled, bootOf, sharedConfOf } from './host.ts';
import { nodeNames, correctionOn, type Member } from './roster.ts';
import type { CauseKind, Findings, RepairCause } from './plan-types.ts';
import type { Step } from './step.ts';

export function describeService(service: ServiceName, { dialect, kind }: ClusterEvidence): string {
  if (service === 'corosync') return dialect === 'bundled' ? 'the cluster engine' : 'Corosync';
  if (service === 'pmxcfs') return kind === 'proxmox' ? 'pve-cluster' : 'pmxcfs';
  if (service === 'qdevice') return 'the QDevice client';
  return service === 'pacemaker' ? 'Pacemaker' : UNITS[service];
}

export function listNeededServices(text: string, evidence: ClusterEvidence): ServiceName[] {
  const needsPacemaker = evidence.hosts.some((host) =>
    evidence.kind === 'agent'
      ? hasSystemd(host.observation) && isInstalled(host, 'pacemaker')
      : evidence.kind === 'pacemaker' && usesPacemaker(host.observation),
  );
  const usesQDevice = model(parse(text)).quorum.device !== null && evidence.dialect !== 'bundled';
  return [
    ...(hasSharedConf(evidence) ? (['pmxcfs'] as const) : []),
    'corosync',
    ...(usesQDevice ? (['qdevice'] as const) : []),
    ...(needsPacemaker ? (['pacemaker'] as const) : []),
  ];
}

/** pcs leaves a cluster disabled at boot on purpose, so a service is enabled only where the other nodes have it enabled. */
export function shouldEnable(
  { node }: Member,
  service: ServiceName,
  members: readonly Member[],
  { kind }: ClusterEvidence,
): boolean {
  const boot = bootOf(node, service);
  if (boot === null || boot === 'enabled' || (boot === 'disabled' && isRunning(node, service))) return false;
  return kind === 'proxmox' || members.some((other) => bootOf(other.node, service) === 'enabled');
}

export const hasFilesInMountPoint = ({ node }: Member): boolean => node.mountPointFiles.length > 0;

const describeMountPoint = ({ name, node }: Member): string =>
  `pve-cluster cannot mount /etc/pve on ${name}, because the directory is not empty: it contains ${listed(node.mountPointFiles)}.`;

/** True if the service states could not be read. The repair is then refused, and does not report the services as stopped or missing. */
const areServicesUnknown = ({ node: { agent, observation } }: Member): boolean =>
  agent === null && (observation.processes.state === 'unreadable' || observation.units.state === 'unreadable');

/** Sums up the steps that unmask a service, or start one that was not running. `isExplained`: another cause keeps the node's Corosync down. */
export function describeStarts(
  steps: readonly Step[],
  members: readonly Member[],
  evidence: ClusterEvidence,
  isExplained: (member: Member) => boolean,
): RepairCause[] {
  const listServices = (kind: 'start' | 'stop' | 'unmask', { node }: Member): ServiceName[] =>
    steps.flatMap(({ action, hostId }) => (hostId === node.id && action.kind === kind ? action.service : []));
  const listMasked = (member: Member): ServiceName[] => listServices('unmask', member);
  const listStopped = (member: Member): ServiceName[] =>
    listServices('start', member).filter((service) => {
      const { node } = member;
      if (areServicesUnknown(member) || node.cleared) return false;
      if ([...listServices('stop', member), ...listMasked(member)].includes(service)) return false;
      // The other services only wait for Corosync.
      return service === 'corosync' ? !isExplained(member) : service === 'pmxcfs' || isRunning(node, 'corosync');
    });
  const correct = (kind: CauseKind, verb: string, list: (member: Member) => ServiceName[]): RepairCause[] => {
    const [only, ...more] = new Set(members.flatMap(list));
    const subject = only === undefined || more.length > 0 ? 'the cluster services' : describeService(only, evidence);
    const affected = members.filter((member) => list(member).length > 0);
    return correctionOn(kind, affected, `${verb} ${subject} on`);
  };
  const stopped = correct('service-stopped', 'Start', (member) =>
    listStopped(member).filter((name) => name !== 'qdevice'),
  );
  const details = members.filter(hasFilesInMountPoint).map(describeMountPoint);
  return [
    ...correct('service-masked', 'Unmask', listMasked),
    ...stopped.map((cause) => ({ ...cause, details })),
    ...correct('qdevice', 'Start', (member) => listStopped(member).filter((name) => name === 'qdevice')),
  ];
}

export function checkServices(
  needed: readonly ServiceName[],
  members: readonly Member[],
  evidence: ClusterEvidence,
): Findings {
  // On our agent, the evidence has Pacemaker only for the nodes that use it.
  const isUnused = (node: Member['node'], service: ServiceName): boolean =>
    evidence.kind === 'agent' && service === 'pacemaker' && !isInstalled(node, service);
  // strays.ts names all packages that a returning Pacemaker node lacks, with their command.
  const isTold = (node: Member['node'], service: ServiceName): boolean =>
    evidence.kind === 'pacemaker' &&
    node.cleared !== undefined &&
    service !== 'qdevice' &&
    members.some((other) => packageOf(other.node.observation, service) !== null);
  const known = members.filter((member) => !areServicesUnknown(member));
  const blockers = known.flatMap(({ name, node }) => [
    ...needed.flatMap((service) =>
      !isInstalled(node, service) && !isUnused(node, service) && !isTold(node, service)
        ? `${capitalize(describeService(service, evidence))} is not installed on ${name}. Install it first.`
        : [],
    ),
    // A host in this state is a stray, unless no other node is left. A database that is missing or unreadable says nothing about that.
    ...(evidence.kind === 'proxmox' &&
    node.store !== null &&
    sharedConfOf(node) === null &&
    (node.isLocalMode || !isRunning(node, 'pmxcfs')) &&
    !node.cleared
      ? [
          `config.db on ${name} has no corosync.conf, so it is a standalone host. Add a node that still has the cluster's config.db as a host.`,
        ]
      : []),
  ]);
  // crmsh enables only Pacemaker, whose unit starts Corosync.
  const disabled = members.filter(
    (member) =>
      bootOf(member.node, 'corosync') === 'disabled' &&
      bootOf(member.node, 'pacemaker') !== 'enabled' &&
      !shouldEnable(member, 'corosync', members, evidence),
  );
  const notes =
    disabled.length === 0
      ? []
      : [`The cluster does not start at boot on ${listed(nodeNames(disabled))}. The repair does not change that.`];
  return { blockers, notes };
}
