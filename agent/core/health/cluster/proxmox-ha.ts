/** The state of Proxmox VE HA, from the facts of each node. Pure. */
import type { Inspection } from '../observation/inspection.ts';
import type { HaManager } from '../readers/proxmox-ha.ts';

export interface HaNodeFacts {
  readonly name: string;
  readonly facts: Pick<Inspection, 'ha' | 'quorum' | 'versions'>;
}

export const quorateOf = (nodes: readonly HaNodeFacts[]): HaNodeFacts[] =>
  nodes.filter(({ facts }) => facts.quorum?.quorate === true);

/** The manager's status as a quorate node has it. */
export const findManager = (nodes: readonly HaNodeFacts[]): HaManager | null =>
  quorateOf(nodes).flatMap(({ facts }) => facts.ha?.manager ?? [])[0] ?? null;

/** HA has guests, and is disarmed by either method. */
export function isHaDisarmed(nodes: readonly HaNodeFacts[]): boolean {
  const manager = findManager(nodes);
  if (manager === null) return false;
  const members = quorateOf(nodes);
  const isConnected = (id: number): boolean => members.some(({ facts }) => facts.quorum?.localNode === id);
  const areAllStopped = members.every(
    ({ facts: { ha, quorum } }) => ha?.runsLrm === false && quorum?.members.every(({ nodeId }) => isConnected(nodeId)),
  );
  return manager.disarm !== null || (manager.services.length > 0 && areAllStopped);
}

/** The time of each LRM's last report. pmxcfs does not replace a file atomically, so one node's read may miss it. */
export function findLrmReports(nodes: readonly HaNodeFacts[]): ReadonlyMap<string, number> {
  const reports = quorateOf(nodes).flatMap(({ facts }) => Object.entries(facts.ha?.lrms ?? {}));
  return new Map(reports.map(([name, { timestamp }]) => [name, timestamp] as const).sort((a, b) => a[1] - b[1]));
}
