/** Takes the services, the HA state and the workloads of a snapshot from the observations of the hosts. Pure. */
import { findLrmReports, isHaDisarmed, quorateOf, haOf, type HaNodeFacts } from '../cluster/proxmox-ha.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import { hasSystemd, clockOf, listMemberIds } from '../observation/host-state.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import type { ClusterSnapshot, ServiceState, Workload } from './snapshot.ts';
import { isResourceUp, listWorkloads, readHaState } from './workloads.ts';

const SERVICES = ['corosync', 'corosync-qdevice', 'pacemaker', 'sbd', 'pve-cluster', 'pve-ha-crm', 'pve-ha-lrm'];
const DAEMONS: Readonly<Record<string, string>> = {
  pacemaker: 'pacemakerd',
  'pve-cluster': 'pmxcfs',
  dlm: 'dlm_controld',
};

/** Null when the host has not reported its processes. */
export const runsDaemonOf = (observation: Observation, unit: string): boolean | null =>
  valueOf(observation.processes)?.includes(DAEMONS[unit] ?? unit) ?? null;

export function listServices(observation: Observation): ServiceState[] {
  const units = valueOf(observation.units);
  return SERVICES.map((name) => {
    const { boot = '', state = '' } = units?.[name] ?? {};
    const isActive = units === null ? null : state === 'active' || state === 'reloading';
    return {
      name,
      running: hasSystemd(observation) ? isActive : runsDaemonOf(observation, name),
      enabled: boot === '' ? null : boot === 'enabled',
    };
  });
}

type ObservedNode = HaNodeFacts & { readonly nodeId: number };

export function observePacemaker(nodes: readonly ObservedNode[]): Pick<ClusterSnapshot, 'ha' | 'workloads'> {
  const status = findPacemakerStatus({ reporters: quorateOf(nodes) })?.value;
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
  const source = quorateOf(nodes).find((node) => haOf(node)?.manager && haOf(node)?.requested);
  if (source === undefined || Object.keys(haOf(source)?.requested ?? {}).length === 0) return null;
  const maintenance = isHaDisarmed(nodes);
  // Proxmox VE 8 is disarmed by stopping the LRMs.
  if (maintenance && haOf(source)?.manager?.disarm === null)
    return { maintenance, online: quorateOf(nodes).map(({ name }) => name) };
  const nowS = clockOf(source.observation) / 1000;
  const fresh = [...findLrmReports(nodes)].flatMap(([name, atS]) => (nowS - atS <= LRM_DEAD_S ? name : []));
  // A removed node leaves its lrm_status file in /etc/pve, and would count as online for 30 s. So only listed nodes count.
  const configured = valueOf(source.observation.pmxcfsView)?.nodes.map(({ name }) => name) ?? [];
  return { maintenance, online: fresh.filter((name) => configured.length === 0 || configured.includes(name)).sort() };
}

/** Null unless every member has reported its own guests. */
export function observeGuests(nodes: readonly ObservedNode[]): Workload[] | null {
  const members = quorateOf(nodes).filter(({ observation }) => observation.guests.state === 'known');
  const expected = members[0] && listMemberIds(members[0].observation);
  if (expected?.every((id) => members.some(({ nodeId }) => nodeId === id)) !== true) return null;
  const guests = members.flatMap(({ name: node, observation }) => {
    const { leaving = [], running = [] } = valueOf(observation.guests) ?? {};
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
