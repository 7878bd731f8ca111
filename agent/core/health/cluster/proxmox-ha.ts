/** The state of Proxmox VE HA, from the facts of each node. Pure. */
import { hasLocalPmxcfs, isQuorateHost, listMemberIds } from '../observation/host-state.ts';
import { valueOf, statusOf, type Observation } from '../observation/observation.ts';
import type { HaManager, ProxmoxHa } from '../../tool-output/proxmox-ha.ts';

export interface HaNodeFacts {
  readonly name: string;
  readonly observation: Observation;
}

/** A standalone host runs no Corosync, and its pmxcfs tells HA that it has quorum. */
export const quorateOf = <Node extends HaNodeFacts>(nodes: readonly Node[]): Node[] =>
  nodes.filter(
    ({ observation }) =>
      (isQuorateHost(observation) && !hasLocalPmxcfs(observation)) ||
      (statusOf(observation) === null && observation.pmxcfs.state === 'known'),
  );

export const haOf = ({ observation }: HaNodeFacts): ProxmoxHa | null => valueOf(observation.proxmoxHa);

export const isCrmStopped = (host: Observation | null): boolean =>
  host !== null && /^(inactive|failed)$/.test(valueOf(host.units)?.['pve-ha-crm']?.state ?? '');

/** The manager's status as a quorate node has it. */
export const findManager = (nodes: readonly HaNodeFacts[]): HaManager | null =>
  quorateOf(nodes).flatMap((node) => haOf(node)?.manager ?? [])[0] ?? null;

/** An administrator has disarmed HA, so no timer of a change arms it again. */
export const staysDisarmed = (nodes: readonly HaNodeFacts[]): boolean =>
  isHaDisarmed(nodes) &&
  !quorateOf(nodes).some((node) => haOf(node)?.hasTimer === true || haOf(node)?.isArmPending === true);

/** HA has guests, and is disarmed by either method. */
export function isHaDisarmed(nodes: readonly HaNodeFacts[]): boolean {
  const manager = findManager(nodes);
  if (manager === null) return false;
  const members = quorateOf(nodes);
  const isConnected = (id: number): boolean =>
    members.some(({ observation }) => valueOf(observation.engine)?.localNode === id);
  const areAllStopped = members.every(
    (node) => haOf(node)?.runsLrm === false && listMemberIds(node.observation).every(isConnected),
  );
  return manager.disarm !== null || (manager.services.length > 0 && areAllStopped);
}

/** The time of each LRM's last report. pmxcfs does not replace a file atomically, so one node's read may miss it. */
export function findLrmReports(nodes: readonly HaNodeFacts[]): ReadonlyMap<string, number> {
  const reports = quorateOf(nodes).flatMap((node) => Object.entries(haOf(node)?.lrms ?? {}));
  return new Map(reports.map(([name, { timestamp }]) => [name, timestamp] as const).sort((a, b) => a[1] - b[1]));
}
