/** Takes the services, the HA state and the workloads of a snapshot from the observations of the hosts. Pure. */
import { findLrmReports, isHaDisarmed, quorateOf } from '../cluster/proxmox-ha.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import type { Inspection } from '../observation/inspection.ts';
import { valueOf } from '../observation/observation.ts';
import type { ClusterSnapshot, ServiceState, Workload } from './snapshot.ts';
import { isResourceUp, listWorkloads, readHaState } from './workloads.ts';

const SERVICES = ['corosync', 'corosync-qdevice', 'pacemaker', 'sbd', 'pve-cluster', 'pve-ha-crm', 'pve-ha-lrm'];
const DAEMONS: Readonly<Record<string, string>> = {
  pacemaker: 'pacemakerd',
  'pve-cluster': 'pmxcfs',
  dlm: 'dlm_controld',
};

/** Null when the host has not reported its processes. */
export const runsDaemonOf = ({ observation }: Inspection, unit: string): boolean | null =>
  valueOf(observation.processes)?.includes(DAEMONS[unit] ?? unit) ?? null;

export function listServices(facts: Inspection): ServiceState[] {
  const units = valueOf(facts.observation.units);
  return SERVICES.map((name) => {
    const { boot = '', state = '' } = units?.[name] ?? {};
    const isActive = units === null ? null : state === 'active' || state === 'reloading';
    return {
      name,
      running: facts.systemd ? isActive : runsDaemonOf(facts, name),
      enabled: boot === '' ? null : boot === 'enabled',
    };
  });
}

interface ObservedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly facts: Inspection;
}

/** Only a quorate node knows the state of the cluster. */
const quorateNodes = (nodes: readonly ObservedNode[]): ObservedNode[] =>
  nodes.filter(({ facts }) => facts.quorum?.quorate === true);

export function observePacemaker(nodes: readonly ObservedNode[]): Pick<ClusterSnapshot, 'ha' | 'workloads'> {
  const status = findPacemakerStatus({ reporters: quorateNodes(nodes).map(({ facts }) => facts) })?.value;
  if (status === undefined) return { ha: null, workloads: null };
  // Without our agent nobody lists the guests, so a VM counts as the resource that it is.
  const resources = status.resources
    .filter((resource) => !resource.isFenceDevice && (resource.isClone || isResourceUp(resource)))
    .map((resource) => ({ ...resource, vmid: null }));
  return { ha: readHaState(status), workloads: listWorkloads([], resources) };
}

/** `ha-manager status` calls an LRM dead after this time. */
const LRM_DEAD_S = 30;

export function observeProxmoxHa(nodes: readonly ObservedNode[]): ClusterSnapshot['ha'] {
  const source = quorateNodes(nodes).find(({ facts }) => facts.ha?.manager && facts.ha.requested)?.facts;
  if (!source?.ha || Object.keys(source.ha.requested ?? {}).length === 0) return null;
  const maintenance = isHaDisarmed(nodes);
  // Proxmox VE 8 is disarmed by stopping the LRMs.
  if (maintenance && source.ha.manager?.disarm === null)
    return { maintenance, online: quorateOf(nodes).map(({ name }) => name) };
  const nowS = source.clockMs / 1000;
  return {
    maintenance,
    online: [...findLrmReports(nodes)].flatMap(([name, atS]) => (nowS - atS <= LRM_DEAD_S ? name : [])).sort(),
  };
}

/** Null unless every member has reported its own guests. */
export function observeGuests(nodes: readonly ObservedNode[]): Workload[] | null {
  const members = quorateNodes(nodes).filter(({ facts }) => facts.observation.guests.state === 'known');
  const expected = members[0]?.facts.quorum?.members;
  if (expected?.every((member) => members.some(({ nodeId }) => nodeId === member.nodeId)) !== true) return null;
  const guests = members.flatMap(({ facts, name: node }) => {
    const { leaving = [], running = [] } = valueOf(facts.observation.guests) ?? {};
    return running.map((sid) => ({ sid, node, isLeaving: leaving.includes(sid) }));
  });
  // A guest that is migrating has a process on two nodes.
  return [...Map.groupBy(guests, ({ sid }) => sid)].map(([sid, places]) => ({
    kind: 'guest',
    id: sid.slice(3),
    name: sid.toUpperCase().replace(':', ' '),
    nodes: [(places.find(({ isLeaving }) => !isLeaving) ?? places[0])?.node ?? ''],
  }));
}
