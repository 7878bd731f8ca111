/** What the page knows of a node that is to stop, as the facts for the answer. Pure. */
import type { StopFacts, StopGuest, StopKind, StopNode } from '../../agent/may-stop/facts.ts';
import { withKeptGuests } from '../../agent/may-stop/kept-guests.ts';
import { decidingOn } from '../../agent/quorum/failures.ts';
import type {
  ClusterMember,
  ClusterView,
  GuestView,
  OperationView,
  ShownReport,
  StopDetails,
} from '../../electron/host/api.ts';
import { nodesByRoom } from '../guests/node-room.ts';
import { brokenIn } from '../topology/member-links.ts';
import { texts } from '../words/texts/may-stop.ts';

export interface Known {
  readonly cluster: ClusterView;
  /** Null while they are unknown. */
  readonly guests: readonly GuestView[] | null;
  readonly operations: readonly OperationView[];
  readonly reportOf: (hostId: string | null) => Pick<ShownReport, 'load' | 'fileSystem'> | null;
  /** Null when the nodes could not be asked. */
  readonly details: StopDetails | null;
}

export function factsOf(known: Known, nodeId: number, kind: StopKind): StopFacts {
  const { cluster, details, reportOf } = known;
  const { adopted, engine, members, quorum } = cluster;
  const self = members.find((one) => one.nodeId === nodeId);
  // The others have yet to notice that these are gone: their votes still count.
  const leaving = members.filter(({ down, state }) => state === 'member' && down !== null);
  const pairs = brokenIn(cluster);
  const links = new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  const { witness } = quorum;
  return {
    kind,
    nodeId,
    deciding: decidingOn(engine, adopted === null),
    nodes: members.map((one) => ({
      nodeId: one.nodeId,
      name: one.name,
      votes: one.votes,
      state: stateOf(one, reportOf(one.hostId)),
    })),
    quorum: { ...quorum, totalVotes: leaving.reduce((sum, { votes }) => sum - votes, quorum.totalVotes) },
    hasFiles: adopted === null || adopted.manager === 'proxmox',
    apart: pairs.filter((pair) => pair.links.length >= links.size).map(({ nodes }) => nodes),
    linksDown: pairs.flatMap(({ links: down, nodes }) => down.map((link) => ({ nodes, link }))),
    witnessAway: witness !== undefined && witness.votes > 0 && !witness.members.some(({ votes }) => votes),
    underWay: underWay(known),
    ...withKeptGuests({ guests: guestsOf(known, self, kind), pacemaker: details?.pacemaker ?? null }),
    rooms: nodesByRoom(cluster, reportOf)
      .filter(({ node }) => node !== self?.name)
      .map(({ free, node }) => ({ node, free: free ?? details?.free[node] ?? null })),
  };
}

function stateOf({ down, state, trouble }: ClusterMember, report: ReturnType<Known['reportOf']>): StopNode['state'] {
  if (state === 'absent' || down !== null) return 'away';
  return trouble?.part === 'files' || report?.fileSystem?.synced === false ? 'behind' : 'works';
}

/** Changes of guests, and tests, do not keep a node from stopping. */
const HARMLESS: readonly OperationView['kind'][] = ['change-guests', 'test-network'];

function underWay({ cluster, operations }: Known): string[] {
  const own = operations.filter(
    ({ clusterId, kind, state }) => state === 'running' && clusterId === cluster.id && !HARMLESS.includes(kind),
  );
  const { apply } = cluster;
  if (own.length > 0) return own.map(({ title }) => texts.isUnderWay(title));
  return apply === null ? [] : [texts.isBeingApplied(apply.version, apply.author)];
}

function guestsOf(
  { cluster, details, guests }: Known,
  node: ClusterMember | undefined,
  kind: StopKind,
): StopGuest[] | null {
  // Only clusters with our agent or Proxmox VE tell of guests. What Pacemaker runs elsewhere is in its forecast.
  if (cluster.adopted !== null && cluster.adopted.manager !== 'proxmox') return [];
  const own = guests?.filter((guest) => guest.node === node?.name && (kind === 'leave' || !guest.isTemplate)) ?? [];
  if (own.length === 0 && guests === null) return node?.guests === 0 ? [] : null;
  return own.map((guest): StopGuest => {
    const { haState, memory, name, state, vmid } = guest;
    const ownStorages = guest.ownStorages ?? details?.ownStorages[vmid];
    const { barred = [], canRestart = true, unmovable = null } = details?.limits?.[vmid] ?? {};
    return {
      vmid,
      name,
      memory,
      kind: guest.kind,
      runs: state !== 'off' && state !== 'failed',
      ...(ownStorages !== undefined && { ownStorages }),
      ...(unmovable !== null && { unmovable }),
      ...(barred.length > 0 && { barred }),
      ...(haState === 'started' && canRestart && { keptBy: texts.proxmoxHa }),
    };
  });
}
