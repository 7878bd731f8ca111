/** How healthy a cluster is, and why a member does not take part. Pure. */
import type { Departure, EngineState, QuorumStatus } from '../../../agent/engine/engine.ts';
import { isWitnessAway } from '../../../agent/health/cluster/collect.ts';
import type { NodeReport, HealthProblem } from '../../../agent/rpc/api.ts';
import { decidingOn, survivableFailures } from '../../../agent/quorum/failures.ts';
import type { ClusterHealth, ClusterMember, ConnectionState, EngineKind, MemberDown } from '../api.ts';
import { words } from '../../words/index.ts';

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
  if (!live) return { level: 'unreachable', survives: 0, headline: words.noNodeAnswers };
  const halted = hasFiles ? words.readOnly : words.servicesPaused;
  const why = whyHalted(cluster);
  if (why !== null) return { level: 'read-only', survives: 0, headline: `${halted}${why}.` };
  if (readOnly) return { level: 'read-only', survives: 0, headline: `${words.readOnly}${whyFilesHalt(cluster)}.` };

  const working = members.filter(({ state, down }) => state === 'member' && down === null);
  // The others have yet to notice that these are down.
  const leaving = members.filter(({ state, down }) => state === 'member' && down !== null);
  const totalVotes = leaving.reduce((sum, { votes }) => sum - votes, quorum.totalVotes);
  // The failing member may be the one that connects the others.
  const canSplit = detour !== null && working.some(({ ifItFailed }) => ifItFailed?.quorate === false);
  const survives = canSplit ? 0 : survivableFailures(working, { ...quorum, totalVotes }, decidingOn(engine, hasFiles));
  const halts = hasFiles ? words.makesReadOnly : words.pausesServices;
  const away = members.filter((one) => !working.includes(one));
  const changing = away.filter((one) => one.changing !== undefined);
  const unplanned = away.filter((one) => one.maintenanceMs === null && one.changing === undefined).length;
  if (unplanned > 0 && survives === 0) {
    return { level: 'degraded', survives, headline: words.degraded(halts) };
  }
  const deadFiles = members.filter(({ trouble }) => trouble?.part === 'files').length;
  const fault =
    unplanned > 0
      ? words.nodesDown(unplanned)
      : away.length > 0
        ? awayWords(changing.length, away.length)
        : deadFiles > 0
          ? words.filesDownOn(deadFiles)
          : (detour ??
            (cluster.losesMessages === true ? words.ringLosesMessages : null) ??
            (linkDown ? words.linkIsDown : isWitnessAway(quorum) ? words.witnessIsAway : machineWords(members)));
  if (fault === null) {
    const fragile = survives === 0 && members.length > 1;
    return { level: 'good', survives, headline: fragile ? words.allNodesWorkNow(halts) : words.allNodesWork };
  }
  const most = survives === 0 ? words.oneFailure(halts) : words.survives(survives);
  return { level: 'notice', survives, headline: `${fault}: ${most}.` };
}

function machineWords(members: HealthFacts['members']): string | null {
  const faulty = members.filter(({ machineFault }) => machineFault !== undefined).length;
  return faulty === 0 ? null : words.machineFaultOn(faulty);
}

/** Counts the nodes that are away on purpose. */
const awayWords = (changing: number, away: number): string =>
  changing > 0 ? words.nodesChanging(changing) : words.nodesInStandby(away);

/** A node cannot see that, so it advises to expect fewer votes. Then both parts would write. */
const isAbsentOn = (members: HealthFacts['members']): boolean =>
  members.some(({ down, state }) => state === 'absent' && down?.ssh === true);

function whyFilesHalt({ members, whyReadOnly = null }: HealthFacts): string {
  if (whyReadOnly === null) return words.untilSynchronized;
  const advice = /If the absent nodes are really off.*/;
  return words.because(isAbsentOn(members) ? whyReadOnly.replace(advice, words.absentAreOn) : whyReadOnly);
}

/** Continues the sentence "Read-only"; null while the cluster has quorum. */
function whyHalted({ engine, engineState, hostname, quorum, members }: HealthFacts): string | null {
  if (engineState.kind === 'down') return words.engineDownOn(hostname);
  if (engineState.kind === 'outdated') return words.untilNewConf(hostname);
  if (quorum.quorate) return null;
  if (engineState.kind === 'forming') return words.untilRingForms;
  if (quorum.totalVotes < quorum.quorum) {
    const missing = nodesMissing(members, quorum);
    return missing === null ? words.untilEnoughReturn : words.untilReturn(missing);
  }
  if (quorum.flags.includes('2Node') && engine === 'totem') {
    return isAbsentOn(members) ? words.otherIsOn : words.otherMayGoOn;
  }
  return quorum.flags.includes('WaitForAll') ? words.untilAllPresent : words.untilEngineGrants;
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

function reasonOf({ left, connection, agentFailed, engine, trouble }: AbsentMember): string {
  // Trouble with its /etc/pve or its machine does not explain why a node is absent from the ring.
  if (trouble?.part === 'engine' || trouble?.part === 'ring') return trouble.reason;
  switch (engine?.state.kind) {
    case 'down':
      return engine.state.reason;
    case 'outdated':
      return words.waitsForConf;
    case 'forming':
    case 'operational':
      return words.unheard(engine.port ?? null);
    case undefined:
  }
  if (connection?.kind === 'unreachable') return connection.refused === true ? words.sshRefused : words.sshSilent;
  if (connection?.kind === 'connected' && agentFailed) return words.agentDoesNot;
  return left?.reason ?? words.notHeard;
}
