/** Composes the engine's status from its configuration and the state of ring, links and votes. */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import type { QuorumStatus } from '../../core/quorum/quorum.ts';
import type { NodeId, RingId } from '../../core/totem/ids.ts';
import type { PathStatus } from '../../core/totem/links/link-types.ts';
import type {
  Departure,
  DetourStatus,
  EngineState,
  EngineStatus,
  LinkStatus,
  MemberStatus,
} from '../../core/engine/engine.ts';
import type { EngineSettings } from '../../core/engine/settings.ts';

interface RingStatus {
  readonly state: EngineState;
  readonly ringId: RingId | null;
  readonly members: readonly NodeId[];
  /** When and why an absent node left. */
  readonly departure?: (node: NodeId) => Departure | undefined;
  readonly links: readonly LinkStatus[];
  readonly detours?: readonly DetourStatus[];
  readonly quorum: QuorumStatus;
}

export function statusFrom(
  settings: EngineSettings,
  localNode: NodeId,
  ring: RingStatus,
  engine: EngineKind = BUNDLED,
): EngineStatus {
  const listed = settings.nodes.map((node): MemberStatus => {
    const isMember = ring.members.includes(node.nodeId);
    const left = isMember ? undefined : ring.departure?.(node.nodeId);
    const local = node.nodeId === localNode;
    return { ...node, state: isMember ? 'member' : 'absent', local, ...(left && { left }) };
  });
  const { clusterName, configVersion, transport, port } = settings;
  const { state, ringId, links, detours = [], quorum } = ring;
  return {
    engine,
    state,
    clusterName,
    configVersion,
    transport,
    port,
    localNode,
    ringId,
    members: listed,
    links,
    quorum,
    ...(detours.length > 0 && { detours }),
  };
}

/** `clock`: the time in milliseconds since 1970 when the links' own clock was 0. */
export function linkStatuses(paths: readonly PathStatus[], clock: number): LinkStatus[] {
  return paths.map(({ link, peer, address, state, since, latencyUs, mtu, failures }) => ({
    link,
    peer,
    address,
    state,
    failures,
    mtu,
    connected: state === 'up',
    since: Math.round(clock + since),
    latencyUs: latencyUs === null ? null : Math.round(latencyUs),
  }));
}

/** A change of latency that nobody needs to see. Microseconds. */
const SMALL_US = 200;

/** Each new status costs every client some milliseconds, so that a latency counts as new when it has doubled or halved. */
export function looksLike(path: PathStatus, shown: PathStatus | undefined): boolean {
  const now = path.latencyUs ?? 0;
  const before = shown?.latencyUs ?? 0;
  const isSame = path.link === shown?.link && path.peer === shown.peer && path.state === shown.state;
  return isSame && path.mtu === shown.mtu && now <= before * 2 + SMALL_US && before <= now * 2 + SMALL_US;
}
