/** Says what each node of a cluster is now, from the observations of all hosts. Pure. */
import { fault, type NodeFinding } from '../node/fault.ts';
import { storeFinding, type StoreFault } from '../node/store-fault.ts';
import type { MemberStatus } from '../observation/engine-status.ts';
import { lacksSharedConf, hasAgent } from '../observation/host-state.ts';
import { valueOf, statusOf, whyNoEngine, type NodeStandby, type Observation } from '../observation/observation.ts';
import { findStoreFault } from './find-store-fault.ts';
import { findStray, matchHosts, roleOf, type ObservedHost, type Reporter, type StrayRole } from './identify.ts';
import type { Partition } from './partitions.ts';
import { reconcileStandby } from './standby.ts';

/** An entry of the app's host list. */
export interface HostEntry {
  readonly id: string;
  readonly address: string;
  /** `unknown`: the app is still connecting, or cannot log in. */
  readonly contact: 'connected' | 'unreachable' | 'unknown';
  /** The app is not logged in, but the host has answered: it refuses the connection or the login, or shows its key. */
  readonly responds?: boolean;
  /** Since when the app cannot reach it, in milliseconds since 1970. */
  readonly lostAtMs?: number;
  /** No agent answers on it. False while the app may still be connecting to one. */
  readonly hasNoAgent?: boolean;
  /** It is in a standby that only the app knows. */
  readonly inStandby?: boolean;
  /** The app is changing it, so it may be away on purpose. */
  readonly isChanging?: boolean;
  /** A rolling update has put it into standby, and does not expect it to be away now. */
  readonly mustStay?: boolean;
  /** It has no quorum, and its watchdog is armed. */
  readonly isWatchdogExpiring?: boolean;
  /** The time at which its watchdog resets it. */
  readonly resetsAtMs?: number | undefined;
}

export type ListedMember = Pick<MemberStatus, 'addresses' | 'left' | 'name' | 'state' | 'votes'> & {
  readonly nodeId: number;
};

export interface AssessedNode<R extends Reporter = Reporter> extends Omit<ListedMember, 'name'> {
  readonly name: string;
  /** The host that is configured as this node. It may be unreachable. */
  readonly host: R | undefined;
  /** A reachable host with this node's name or address that is no longer configured as this node. */
  readonly stray: ObservedHost | undefined;
  readonly entry: HostEntry | undefined;
  /** Why an absent node is absent, where that is known and no failure. `unknown`: nothing says that it is absent. */
  readonly role: StrayRole | 'unknown' | undefined;
  readonly faults: readonly NodeFinding[];
  readonly storeFault?: StoreFault;
  readonly standby: NodeStandby | undefined;
  readonly inStandby: boolean;
  /** The app or a command of our agent is changing it, so it may be away on purpose. */
  readonly isChanging?: true;
  /** It is marked as off on purpose. `objection`: why it does not count as off, although it is absent. */
  readonly offMark?: { readonly isOff: boolean; readonly objection: string | null };
}

export interface Scene<R extends Reporter> {
  readonly primary: R;
  readonly partitions: readonly Partition<R>[];
  readonly reporters: readonly R[];
  readonly others: readonly ObservedHost[];
  readonly entries: readonly HostEntry[];
}

/** The reachable hosts of the partition with quorum. Without one, all of them. */
export function listConfirming<R extends Reporter>({
  primary,
  reporters,
}: Pick<Scene<R>, 'primary' | 'reporters'>): R[] {
  const { members, quorum, state } = primary.status;
  const live = reporters.filter(({ isLive }) => isLive);
  if (state.kind !== 'operational' || !quorum.quorate || !primary.isLive) return live;
  const ring = new Set(members.flatMap((node) => (node.state === 'member' ? node.nodeId : [])));
  return [primary, ...live.filter((host) => host !== primary && ring.has(host.status.localNode))];
}

/** The faults that keep a node from taking part, an outage first. An engine that has not answered is not known to have one. */
export function faultsOf(host: Observation): readonly NodeFinding[] {
  const { agent, engine, pmxcfs, sharedConf } = host;
  if (agent.state === 'known') return agent.value.findings;
  if (valueOf(pmxcfs)?.hangs === true)
    return [fault('files', 'tree-hangs', 'requests to /etc/pve time out: see "journalctl -u pve-cluster"')];
  const status = statusOf(host);
  if (status?.state.kind === 'down' && engine.state !== 'unreadable')
    return [fault('engine', 'failed', status.state.reason)];
  if (status !== null && hasAgent(host) && pmxcfs.state === 'absent')
    return [fault('files', 'trouble', 'pmxcfs is not running')];
  if (status === null || !lacksSharedConf(host)) return [];
  if (pmxcfs.state === 'absent') return [fault('files', 'trouble', 'pve-cluster is not running')];
  return sharedConf.state === 'absent'
    ? [fault('files', 'trouble', '/etc/pve has no corosync.conf, so pmxcfs runs as on a standalone host')]
    : [];
}

const listStandby = ({ agent, pacemaker, standby }: Observation): readonly NodeStandby[] =>
  reconcileStandby(valueOf(standby) ?? [], valueOf(pacemaker), valueOf(agent)?.underWay !== null);

export function assessNodes<R extends Reporter>(scene: Scene<R>, listed: readonly ListedMember[]): AssessedNode<R>[] {
  const { entries, others, partitions, primary, reporters } = scene;
  const informed = [...listConfirming(scene), primary].map(({ observation }) => observation);
  // A node whose /etc/pve or Pacemaker is down does not report it.
  const [standbys = []] = informed.flatMap((own) => (own.standby.state === 'known' ? [listStandby(own)] : []));
  const views = informed.flatMap(({ pmxcfs }) =>
    pmxcfs.state === 'known' && pmxcfs.value.offline ? [pmxcfs.value.offline] : [],
  );
  const isDown = primary.isLive && primary.status.state.kind === 'down';
  // A node that is cut off keeps the record of a join that has long ended.
  const joining = (primary.isLive ? valueOf(primary.observation.agent)?.joining : undefined) ?? [];
  const isQuorate = primary.status.quorum.quorate;
  const hosts = matchHosts(listed, reporters, { primary });
  return listed.map((named) => {
    const { name: listedName, ...node } = named;
    const { addresses, nodeId } = node;
    const state = isDown ? 'absent' : node.state;
    const host = hosts.get(named);
    const atAddress = entries.find(
      ({ address }) => address === listedName || addresses.some((own) => own.address === address),
    );
    const stray =
      host === undefined && state === 'absent'
        ? findStray(named, others, atAddress?.id ?? null, listed, reporters)
        : undefined;
    const entry = entries.find(({ id }) => id === (host ?? stray)?.id) ?? (host === undefined ? atAddress : undefined);
    const own = host?.isLive === true ? host.observation : null;
    const isSilent = own !== null && own.engine.state === 'unreadable';
    const isUnseen = own === null ? entry?.contact !== 'unreachable' : isSilent;
    const isUnknown =
      primary.observation.source === 'shell' &&
      state === 'absent' &&
      !isQuorate &&
      isUnseen &&
      !partitions.some(({ nodeIds }) => nodeIds.includes(nodeId));
    const faults = [...(own === null ? [] : faultsOf(own))];
    if (isSilent && state === 'absent' && !isUnknown) faults.unshift(fault('engine', 'silent', whyNoEngine(own)));
    // The peers of a node see whether its pmxcfs takes part, also when the app cannot log in there.
    const lacksPmxcfs = isQuorate && views.length > 0 && views.every((offline) => offline.includes(nodeId));
    if (faults.length === 0 && state === 'member' && primary.isLive && lacksPmxcfs)
      faults.push(fault('files', 'trouble', 'the other nodes do not see its pmxcfs: check pve-cluster there'));
    const name = listedName ?? addresses[0]?.address ?? `node ${nodeId}`;
    const isInRing = state === 'member' && faults[0]?.part !== 'engine';
    const storeFault = isInRing ? findStoreFault({ name, nodeId }, own, primary) : undefined;
    if (storeFault !== undefined && faults[0]?.part !== 'files') faults.unshift(storeFinding(storeFault));
    const isChanging =
      entry?.isChanging === true ||
      joining.includes(nodeId) ||
      (own !== null && valueOf(own.agent)?.isChanging === true);
    const standby = standbys.find((marked) => marked.nodeId === nodeId);
    return {
      ...node,
      name,
      state,
      host,
      stray,
      entry,
      role: (stray && roleOf(stray)) ?? (isUnknown ? 'unknown' : undefined),
      faults,
      ...(storeFault !== undefined && { storeFault }),
      standby,
      ...(isChanging && { isChanging }),
      // A standby silences the alarm for a node that is away, and that of a rolling update must not hide a crash.
      inStandby:
        (standby !== undefined || entry?.inStandby === true) && !(state === 'absent' && entry?.mustStay === true),
    };
  });
}

export const agentOf = ({ host }: AssessedNode) => (host?.isLive === true ? valueOf(host.observation.agent) : null);
