/** The facts of a cluster that the checks and the consequences of a draft take. */
import { dialectOfEngine } from '../../../agent/core/conf/engines.ts';
import type { ConfFacts, KnownMember } from '../../../agent/core/conf/facts.ts';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';

/** Leaves out the latencies and times. They change with every snapshot, and each change would validate the draft again. */
const toKnownMember = (member: ClusterMember): KnownMember => ({
  nodeId: member.nodeId,
  name: member.name,
  votes: member.votes,
  state: member.state,
  ...(member.status.state === 'cut-off' && { isCutOff: true }),
  ...(member.offMark?.isOff === true && { isOff: true }),
  guests: member.guests,
  links: member.links.map(({ link, peers }) => ({
    link,
    peers: peers.flatMap(({ peer, state: linkState }) => (linkState === 'up' ? [] : { peer, state: linkState })),
  })),
});

/** The caller adds `running`, the file that the draft was made from. The last known state of an unreachable cluster is not used. */
export function knownFactsOf(cluster: ClusterView): Omit<ConfFacts, 'running'> {
  const { adopted, capabilities, engine, engineState, fencing, members, quorum, reportedBy, watchdog } = cluster;
  const reporter = members.find(({ hostId }) => hostId !== null && hostId === reportedBy);
  const isKnown = reporter !== undefined && engineState.kind === 'operational';
  return {
    dialect: adopted?.dialect ?? dialectOfEngine(engine),
    builds: cluster.builds,
    hasTree: capabilities.ackByMajority,
    proxmox: capabilities.proxmoxConfRules,
    pacemaker: capabilities.pacemakerConfRules,
    watchdog,
    fencing,
    ring: isKnown ? { members: members.map(toKnownMember), quorum, localNode: reporter.nodeId } : undefined,
  };
}
