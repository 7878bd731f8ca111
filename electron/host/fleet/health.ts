/** How healthy a cluster is, and why a member does not take part. Pure. */
import { BUNDLED } from '../../../agent/conf/engines.ts';
import { counted } from '../../../agent/counted.ts';
import type { Departure, EngineState, QuorumStatus } from '../../../agent/engine/engine.ts';
import { isWitnessAway } from '../../../agent/health/cluster/collect.ts';
import type { NodeReport, HealthProblem } from '../../../agent/rpc/api.ts';
import { decidingOn, survivableFailures } from '../../../agent/quorum/failures.ts';
import type { ClusterHealth, ClusterMember, ConnectionState, EngineKind, MemberDown } from '../api.ts';

interface HealthFacts {
  readonly engine: EngineKind;
  /** This belongs to the node whose report is shown. */
  readonly engineState: EngineState;
  readonly hostname: string;
  readonly quorum: QuorumStatus;
  readonly members: readonly Pick<
    ClusterMember,
    'changing' | 'down' | 'ifItFailed' | 'machineFault' | 'maintenanceMs' | 'nodeId' | 'state' | 'trouble' | 'votes'
  >[];
  /** A member is reachable. */
  readonly live: boolean;
  readonly readOnly: boolean;
  /** The reason for `readOnly`. Null when it is unknown, and while /etc/pve is being synchronized. */
  readonly whyReadOnly?: string | null;
  /** A link between members is down. */
  readonly linkDown: boolean;
  /** The ring keeps sending its messages again. */
  readonly losesMessages?: boolean;
  /** Names the members that reach each other only through others, without a full stop; null when there are none. */
  readonly detour?: string | null;
  /** Without quorum /etc/pve is read-only; other clusters pause their services. */
  readonly hasFiles: boolean;
}

export function healthOf(cluster: HealthFacts): ClusterHealth {
  const { detour = null, engine, quorum, members, live, readOnly, linkDown, hasFiles } = cluster;
  if (!live) return { level: 'unreachable', survives: 0, headline: 'Unreachable: no node answers.' };
  const halted = hasFiles ? 'Read-only' : 'Services that need quorum are paused';
  const why = whyHalted(cluster);
  if (why !== null) return { level: 'read-only', survives: 0, headline: `${halted}${why}.` };
  if (readOnly) return { level: 'read-only', survives: 0, headline: `Read-only${whyFilesHalt(cluster)}.` };

  const working = members.filter(({ state, down }) => state === 'member' && down === null);
  // The others have yet to notice that these are down.
  const leaving = members.filter(({ state, down }) => state === 'member' && down !== null);
  const totalVotes = leaving.reduce((sum, { votes }) => sum - votes, quorum.totalVotes);
  // The failing member may be the one that connects the others.
  const canSplit = detour !== null && working.some(({ ifItFailed }) => ifItFailed?.quorate === false);
  const survives = canSplit ? 0 : survivableFailures(working, { ...quorum, totalVotes }, decidingOn(engine, hasFiles));
  const halts = hasFiles ? 'makes the cluster read-only' : 'pauses services that need quorum';
  const away = members.filter((one) => !working.includes(one));
  const changing = away.filter((one) => one.changing !== undefined);
  const unplanned = away.filter((one) => one.maintenanceMs === null && one.changing === undefined).length;
  if (unplanned > 0 && survives === 0) {
    return { level: 'degraded', survives, headline: `Degraded: one more failure ${halts}.` };
  }
  const deadFiles = members.filter(({ trouble }) => trouble?.part === 'files').length;
  const fault =
    unplanned > 0
      ? `${counted(unplanned, 'node')} down`
      : away.length > 0
        ? awayWords(changing.length, away.length)
        : deadFiles > 0
          ? `/etc/pve does not work on ${counted(deadFiles, 'node')}`
          : (detour ??
            (cluster.losesMessages === true ? 'The ring loses messages' : null) ??
            (linkDown
              ? 'A link is down'
              : isWitnessAway(quorum)
                ? 'The witness does not vote'
                : machineWords(members)));
  if (fault === null) {
    const fragile = survives === 0 && members.length > 1;
    return { level: 'good', survives, headline: fragile ? `All nodes work. One failure ${halts}.` : 'All nodes work.' };
  }
  const most =
    survives === 0
      ? `one failure ${halts}`
      : `the cluster survives ${survives === 1 ? 'one more failure' : `${survives} more failures`}`;
  return { level: 'notice', survives, headline: `${fault}: ${most}.` };
}

function machineWords(members: HealthFacts['members']): string | null {
  const faulty = members.filter(({ machineFault }) => machineFault !== undefined).length;
  return faulty === 0 ? null : `The name, an address or a disk needs attention on ${counted(faulty, 'node')}`;
}

/** Counts the nodes that are away on purpose. */
const awayWords = (changing: number, away: number): string =>
  changing > 0 ? `${counted(changing, 'node')} being changed` : `${counted(away, 'node')} in standby`;

/** A node cannot see that, so it advises to expect fewer votes. Then both parts would write. */
const isAbsentOn = (members: HealthFacts['members']): boolean =>
  members.some(({ down, state }) => state === 'absent' && down?.ssh === true);

function whyFilesHalt({ members, whyReadOnly = null }: HealthFacts): string {
  if (whyReadOnly === null) return ' while /etc/pve is synchronized';
  const advice = /If the absent nodes are really off.*/;
  const repair = 'Not all of them are off: repair the network between the nodes, or their engines';
  const reason = isAbsentOn(members) ? whyReadOnly.replace(advice, repair) : whyReadOnly;
  return `: ${reason.replace(/\.$/, '')}`;
}

/** Continues the sentence "Read-only"; null while the cluster has quorum. */
function whyHalted({ engine, engineState, hostname, quorum, members }: HealthFacts): string | null {
  if (engineState.kind === 'down') return `: no reachable node is in the ring, and the engine on ${hostname} is down`;
  if (engineState.kind === 'outdated') return ` until ${hostname} has the new corosync.conf`;
  if (quorum.quorate) return null;
  if (engineState.kind === 'forming') return ' until the ring has formed';
  if (quorum.totalVotes < quorum.quorum) {
    const missing = nodesMissing(members, quorum);
    if (missing === null) return ' until enough nodes return';
    return missing === 1 ? ' until one more node returns' : ` until ${missing} more nodes return`;
  }
  if (quorum.flags.includes('2Node') && engine === BUNDLED) {
    return isAbsentOn(members)
      ? ', because the other node may go on alone. It is switched on: repair the network between the two, or its engine'
      : ', because the other node may go on alone. If it is switched off, run "pvecm expected 1"';
  }
  return quorum.flags.includes('WaitForAll')
    ? ' until all nodes have been present at once (wait_for_all)'
    : ' until the engine grants quorum';
}

/** The fewest absent nodes that restore quorum when they return; null when all of them are not enough. */
function nodesMissing(members: HealthFacts['members'], quorum: QuorumStatus): number | null {
  const votes = members.filter(({ state }) => state === 'absent').map((one) => one.votes);
  votes.sort((a, b) => b - a);
  let sum = quorum.totalVotes;
  for (const [index, vote] of votes.entries()) {
    sum += vote;
    if (sum >= quorum.quorum) return index + 1;
  }
  return null;
}

interface AbsentMember {
  /** When and why the member left, as another member reports it, by this computer's clock. */
  readonly left: Departure | null;
  /** The app's own connection to it; null when the host is not in the list. */
  readonly connection: ConnectionState | null;
  readonly agentFailed: boolean;
  /** The report of its own agent, while it is connected. */
  readonly engine: NonNullable<NodeReport['engine']> | null;
  /** The fault that its agent has found, by this computer's clock; null when it has found nothing, or is older. */
  readonly trouble: HealthProblem | null;
}

/** Combines what the ring says with what this app sees itself, which is newer and says more. */
export function whyDown(member: AbsentMember): MemberDown {
  const { left, connection, engine, trouble } = member;
  const lostMs = connection?.kind === 'unreachable' ? connection.sinceMs : null;
  const ssh = engine !== null || connection?.kind === 'connected';
  return { sinceMs: left?.atMs ?? trouble?.sinceMs ?? lostMs, why: reasonOf(member), ssh };
}

const whyUnheard = (port: number | null): string =>
  `SSH answers, and the other nodes do not hear it${port === null ? '' : ` on UDP port ${port}`}`;

function reasonOf({ left, connection, agentFailed, engine, trouble }: AbsentMember): string {
  // Trouble with its /etc/pve or its machine does not explain why a node is absent from the ring.
  if (trouble?.part === 'engine' || trouble?.part === 'ring') return trouble.reason;
  switch (engine?.state.kind) {
    case 'down':
      return engine.state.reason;
    case 'outdated':
      return 'it waits for the new corosync.conf';
    case 'forming':
    case 'operational':
      return whyUnheard(engine.port ?? null);
    case undefined:
  }
  if (connection?.kind === 'unreachable') return connection.refused === true ? 'SSH refused' : 'no answer to SSH';
  if (connection?.kind === 'connected' && agentFailed) return 'SSH answers, its agent does not';
  return left?.reason ?? 'the other nodes do not hear it';
}
