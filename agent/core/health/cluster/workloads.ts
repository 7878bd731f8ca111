/** Says which resources and guests run where, over all partitions of a cluster. Pure. */
import { hasAgent } from '../observation/host-state.ts';
import { hostnameOf, valueOf, type Observation, type PacemakerStatus } from '../observation/observation.ts';
import { STAND_IN_ID } from '../observation/partial-facts.ts';
import { listClones } from './clones.ts';
import type { Facts } from './facts.ts';
import type { Partition } from './partitions.ts';

export interface Placement {
  /** The id of a resource, or `vm:100`. */
  readonly id: string;
  readonly nodes: readonly string[];
  readonly promotedOn: readonly string[];
}

/** One statement on what runs, and the time for which it is known to hold. */
interface Sighting {
  readonly fromMs: number;
  readonly untilMs: number;
  /** `isSingle`: the resource or guest must not run on two nodes. False for a clone, and during a migration. */
  readonly placements: readonly (Placement & { readonly isSingle: boolean })[];
}

/** The newest status of Pacemaker in a partition, if possible from a node that knows the DC. */
export function findPacemakerStatus({
  reporters,
}: {
  readonly reporters: readonly { readonly observation: Observation }[];
}) {
  const told = reporters.flatMap(({ observation: { atMs, pacemaker } }) =>
    pacemaker.state === 'known' ? { ...pacemaker, confirmedMs: atMs } : [],
  );
  const hasDc = ({ value }: (typeof told)[number]): number => Number(value.dc !== null);
  return told.toSorted((a, b) => hasDc(b) - hasDc(a) || b.sinceMs - a.sinceMs)[0] ?? null;
}

/** A partition knows only what runs on its own nodes. */
function sightResources(partition: Pick<Partition, 'nodeIds'> & Parameters<typeof findPacemakerStatus>[0]): Sighting[] {
  const status = findPacemakerStatus(partition);
  if (status === null || status.value.dc === null) return [];
  const isInside = (name: string): boolean => {
    const nodeId = status.value.nodes.find((node) => node.name === name)?.nodeId ?? null;
    return nodeId === null || nodeId === STAND_IN_ID || partition.nodeIds.includes(nodeId);
  };
  const placements = status.value.resources.map(({ id, isClone, isFenceDevice, nodes, promotedOn, state }) => ({
    id,
    nodes: nodes.filter(isInside),
    promotedOn: promotedOn.filter(isInside),
    isSingle: !isClone && !isFenceDevice && state !== 'moving',
  }));
  return [{ fromMs: status.sinceMs, untilMs: status.confirmedMs, placements }];
}

function sightGuests(observation: Observation, name: string, leaving: readonly string[]): Sighting[] {
  const { guests } = observation;
  if (guests.state !== 'known') return [];
  const placements = guests.value.running.map((id) => ({
    id,
    nodes: [name],
    promotedOn: [],
    isSingle: !leaving.includes(id),
  }));
  return [{ fromMs: guests.sinceMs, untilMs: guests.atMs, placements }];
}

const listLiveHosts = ({ nodes }: Pick<Facts, 'nodes'>) =>
  nodes.flatMap(({ host, name, stray }) => {
    const found = host ?? stray;
    return found?.isLive === true ? { ...found, name, isStray: host === undefined } : [];
  });

function listGuestSightings(hosts: ReturnType<typeof listLiveHosts>): Sighting[] {
  const leaving = hosts.flatMap(({ observation }) => valueOf(observation.guests)?.leaving ?? []);
  return hosts.flatMap(({ name, observation }) => sightGuests(observation, name, leaving));
}

function listResourceSightings({ nodes, partitions }: Pick<Facts, 'nodes' | 'partitions'>): Sighting[] {
  // A node that was forked keeps the nodes and resources of this cluster in its CIB. Those of a real other cluster only have the same ids.
  const hasOurCib = ({ nodes: listed }: PacemakerStatus, own: string): boolean =>
    listed.some(({ name }) => name !== own && nodes.some((node) => node.name === name));
  const forks = listLiveHosts({ nodes }).flatMap(({ isStray, observation }) => {
    const status = valueOf(observation.pacemaker);
    const engine = valueOf(observation.engine);
    if (!isStray || status === null || engine === null || !hasOurCib(status, hostnameOf(observation))) return [];
    return { nodeIds: [engine.localNode], reporters: [{ observation }] };
  });
  return [...partitions, ...forks].flatMap(sightResources);
}

/** A partial capture has the processes of few nodes. For the others, "ha-manager status" says what runs. */
function sightByManager({ nodes, partitions }: Pick<Facts, 'nodes' | 'partitions'>): Sighting[] {
  const [main] = partitions.filter(({ quorate }) => quorate);
  const [ha] = (main?.reporters ?? []).flatMap(
    ({ observation }) => (observation.partial && valueOf(observation.proxmoxHa)) ?? [],
  );
  const isTold = (name: string): boolean =>
    !ha?.lrms[name]?.isOverdue &&
    nodes.some(
      (node) => node.name === name && node.state === 'member' && node.host?.observation.guests.state !== 'known',
    );
  const placements = (ha?.manager?.services ?? []).flatMap(({ isRunning, node, sid }) =>
    isRunning && isTold(node) ? { id: sid, nodes: [node], promotedOn: [], isSingle: true } : [],
  );
  return placements.length === 0 ? [] : [{ fromMs: 0, untilMs: 0, placements }];
}

/** Lists the resources and guests on the reachable nodes. Returns null when no node has reported them. */
export function listPlacements(facts: Pick<Facts, 'nodes' | 'partitions'>): Placement[] | null {
  // Our agent reports its guests itself, in more detail.
  const hosts = listLiveHosts(facts).filter(({ observation }) => !hasAgent(observation));
  const sightings = [...listResourceSightings(facts), ...listGuestSightings(hosts), ...sightByManager(facts)];
  const all = Map.groupBy(
    sightings.flatMap(({ placements }) => placements),
    ({ id }) => id,
  );
  const unite = (lists: readonly (readonly string[])[]): string[] => [...new Set(lists.flat())].sort();
  return sightings.length === 0
    ? null
    : [...all].map(([id, some]) => ({
        id,
        nodes: unite(some.map(({ nodes }) => nodes)),
        promotedOn: unite(some.map(({ promotedOn }) => promotedOn)),
      }));
}

/** HA calls these down or not promoted while it waits for the fencing of the nodes that still run them. */
export function listRunningOutside(facts: Pick<Facts, 'nodes' | 'partitions'>): Pick<Placement, 'id' | 'nodes'>[] {
  const absent = facts.nodes.flatMap(({ name, state }) => (state === 'absent' ? name : []));
  return (absent.length === 0 ? [] : (listPlacements(facts) ?? [])).flatMap(({ id, nodes: all, promotedOn }) => {
    const nodes = [all, promotedOn].find((some) => some.length > 0 && some.every((name) => absent.includes(name)));
    return nodes === undefined ? [] : { id, nodes };
  });
}

/** The guests that have a process on a node of our agent. One that is stopped is not in the check, unless HA wants it to run. */
export const listAgentGuests = (facts: Pick<Facts, 'nodes'>): string[] => [
  ...new Set(
    listLiveHosts(facts).flatMap(({ observation }) =>
      hasAgent(observation) ? (valueOf(observation.guests)?.running ?? []) : [],
    ),
  ),
];

interface DoubleStart extends Pick<Placement, 'id' | 'nodes'> {
  readonly isPromotion: boolean;
}

/** Two sightings count only if their times overlap. Otherwise the resource may just have moved in between. */
export function findDoubleStarts(facts: Pick<Facts, 'nodes' | 'partitions' | 'unlisted'>): DoubleStart[] {
  // HA recovers the guests of a node that was deleted from the nodelist, although they still run there.
  const outside = facts.unlisted.flatMap((observation) => {
    const clone = listClones(facts).find((found) => found.observation === observation);
    return sightGuests(observation, clone?.name ?? hostnameOf(observation), []);
  });
  const hosts = listLiveHosts(facts);
  // During a backup or migration our agent handles a guest outside of Pacemaker, whose status then proves nothing.
  const isMoot = facts.partitions.length < 2 && hosts.some(({ observation }) => hasAgent(observation));
  const resources = isMoot ? [] : listResourceSightings(facts);
  const seen = [...resources, ...listGuestSightings(hosts), ...outside].flatMap(({ placements, ...time }) =>
    placements.map((placement) => ({ ...placement, ...time })),
  );
  return [...Map.groupBy(seen, ({ id }) => id)].flatMap(([id, all]): DoubleStart | [] => {
    const overlapping = (some: typeof all): typeof all =>
      some.filter((a) => some.some((b) => a !== b && a.fromMs <= b.untilMs && b.fromMs <= a.untilMs));
    const active = all.filter(({ isSingle, nodes }) => isSingle && nodes.length > 0);
    const twice = [...active.filter(({ nodes }) => nodes.length > 1), ...overlapping(active)];
    const isPromotion = twice.length === 0;
    const promoted = overlapping(all.filter(({ promotedOn }) => promotedOn.length > 0));
    const nodes = [
      ...new Set(isPromotion ? promoted.flatMap((one) => one.promotedOn) : twice.flatMap((one) => one.nodes)),
    ].sort();
    return nodes.length < 2 ? [] : { id, nodes, isPromotion };
  });
}
