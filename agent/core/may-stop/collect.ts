/** Puts the facts for the answer together. The app and `pvecm may-stop` both call it. Pure. */
import { whyOperationRefuses } from '../health/observation/operation-mark.ts';
import { listUnmonitored } from '../health/checks/answers.ts';
import type { ClusterFacts, NodeFacts } from '../health/cluster/facts.ts';
import type { Verdict } from '../health/verdict.ts';
import type { StopDetails, StopFacts, StopGuest, StopKind } from './facts.ts';
import { listDoubleStarts } from './double-starts.ts';
import type { NodeWork } from './gates/list.ts';

export interface ListedGuest extends Pick<StopGuest, 'vmid' | 'name' | 'kind' | 'memory'> {
  readonly ownStorages?: readonly string[] | undefined;
  /** A machine migrates with the memory of its start, and `memory` then waits for the next one. */
  readonly startedMemory?: number | undefined;
  readonly node: string;
  readonly state: string;
  readonly isTemplate: boolean;
  readonly lock?: string | null;
  /** The state that HA of Proxmox VE wants for it. */
  readonly haState?: string | null;
}

export interface Known {
  readonly cluster: ClusterFacts;
  readonly verdict?: Pick<Verdict, 'haGaps' | 'level' | 'risks'> & Partial<Pick<Verdict, 'causes' | 'checks'>>;
  /** They may belong to any node. Null while they are unknown. */
  readonly guests: readonly ListedGuest[] | null;
  /** Null when the nodes could not be asked. */
  readonly details: StopDetails | null;
}

export function stopFacts(known: Known, nodeId: number, kind: StopKind, alongWith: readonly number[] = []): StopFacts {
  const { cluster, details, verdict } = known;
  const { causes = [], checks = [], haGaps = [], risks = [] } = verdict ?? {};
  const nodes = withMeasurements(cluster.nodes, details);
  const self = nodes.find((one) => one.nodeId === nodeId);
  return {
    ...cluster,
    ...(cluster.operation && { underWay: [whyOperationRefuses(cluster.operation) ?? []].flat() }),
    kind,
    nodeId,
    ...(alongWith.length > 0 && { alongWith }),
    nodes,
    isUnreachable: verdict?.level === 'unreachable',
    faults: [...risks, ...haGaps.filter(({ severity }) => severity !== 'error')],
    doubleStarts: kind === 'off' ? listDoubleStarts(causes, [self?.name ?? '']) : [],
    ...withHaGuests({ guests: guestsOf(known, self, kind), pacemaker: details?.pacemaker ?? null }, known.guests ?? []),
    killed: kind === 'off' ? self?.killedAtStop : undefined,
    work: workOf(known, self),
    unmonitored: listUnmonitored(checks),
    atReboot: details?.atReboot,
    ...(details?.migratesAtShutdown && { migratesAtShutdown: details.migratesAtShutdown }),
    rooms: nodes
      .filter(
        (one) => one !== self && !alongWith.includes(one.nodeId) && one.state === 'member' && one.inStandby !== true,
      )
      .map(({ freeMemory = null, name }) => ({ node: name, free: freeMemory })),
  };
}

/** A guest's lock shows a backup also where the node cannot be asked, and one that the app has begun. */
function workOf({ details, guests }: Known, node: NodeFacts | undefined): NodeWork {
  const work = details?.work ?? { doubts: [] };
  const { hasAll = false, jobs = [] } = work.backups ?? {};
  const locked = (hasAll || node?.state === 'absent' ? [] : (guests ?? []))
    .filter((guest) => guest.node === node?.name && guest.lock === 'backup')
    .map(({ vmid }) => ({ vmid }));
  return { ...work, backups: { hasAll, jobs: [...jobs, ...locked] } };
}

/** The measurements in /etc/pve stand in for the report of a node that has given none. */
function withMeasurements(nodes: readonly NodeFacts[], details: StopDetails | null): readonly NodeFacts[] {
  if (details === null) return nodes;
  const free = new Map(Object.entries(details.free));
  // A missing node means something only when the nodes measure under their names in corosync.conf.
  const isComplete =
    details.isFromPmxcfs === true && [...free.keys()].every((name) => nodes.some((one) => one.name === name));
  return nodes.map((one) => {
    const isSilent = isComplete && one.state === 'member' && one.hasReported !== true && !free.has(one.name);
    return { ...one, state: isSilent ? 'behind' : one.state, freeMemory: one.freeMemory ?? free.get(one.name) ?? null };
  });
}

type GuestHa = NonNullable<StopGuest['ha']>;

const UNKNOWN: Omit<GuestHa, 'by'> = { fate: 'unknown' };

const toHa = (by: GuestHa['by'], { fate, reason, to = [] }: Omit<GuestHa, 'by'>): GuestHa => ({
  by,
  fate,
  ...(to.length > 0 && { to }),
  ...(reason !== undefined && { reason }),
});

function guestsOf(
  { cluster, details, guests }: Known,
  node: NodeFacts | undefined,
  kind: StopKind,
): StopGuest[] | null {
  // Guests are in /etc/pve. What Pacemaker runs on a cluster without it is in its forecast.
  if (!cluster.hasFiles) return [];
  if (guests === null) return node?.guests === 0 ? [] : null;
  const own = guests.filter((guest) => guest.node === node?.name && (kind === 'leave' || !guest.isTemplate));
  return own.map((guest): StopGuest => {
    const { haState, memory, name, state, vmid } = guest;
    const ownStorages = guest.ownStorages ?? details?.ownStorages[vmid];
    const {
      barred = [],
      obstacles,
      recovery = UNKNOWN,
      replicas,
      unchecked,
      unmovable = null,
    } = details?.limits?.[vmid] ?? {};
    return {
      vmid,
      name,
      memory: guest.startedMemory ?? memory,
      kind: guest.kind,
      runs: state !== 'off' && state !== 'failed',
      ...(ownStorages !== undefined && { ownStorages }),
      ...(unmovable !== null && { unmovable }),
      ...(replicas !== undefined && { replicas }),
      ...(unchecked !== undefined && { unchecked }),
      ...(barred.length > 0 && { barred }),
      ...(obstacles !== undefined && { obstacles }),
      ...(haState === 'started' && { ha: toHa('Proxmox VE HA', recovery) }),
    };
  });
}

type HaGuest = Pick<StopFacts, 'guests' | 'pacemaker'>;

/** Reads a guest's number from the name of its Pacemaker resource, such as vm-100 or ct-101. */
const guestOf = (resource: string): number | null => {
  const [, vmid] = /^(?:vm|ct)-([1-9][0-9]*)$/.exec(resource) ?? [];
  return vmid === undefined ? null : Number(vmid);
};

/** Removes guests from the forecast of Pacemaker, because the answer names them already as guests. Pure. */
function withHaGuests({ guests, pacemaker }: HaGuest, all: readonly ListedGuest[]): HaGuest {
  if (guests === null || pacemaker === null || typeof pacemaker === 'string') return { guests, pacemaker };
  const listed = new Set<number | null>(all.map(({ vmid }) => vmid));
  const isGuest = (resource: string): boolean => listed.has(guestOf(resource));
  const effects = new Map(pacemaker.map((effect) => [guestOf(effect.name), effect]));
  return {
    guests: guests.map((one): StopGuest => {
      const effect = effects.get(one.vmid);
      return effect === undefined ? one : { ...one, ha: toHa('Pacemaker', effect) };
    }),
    pacemaker: pacemaker.filter(({ name }) => !isGuest(name)),
  };
}
