/**
 * The metrics of the ring, on either engine. Those named ha_cluster_corosync_* have the names, labels and meanings of
 * ha_cluster_exporter (its doc/metrics.md). Pure.
 */
import type { EngineStatus } from '../core/engine/engine.ts';
import type { LinkReading } from '../core/health/link-history/reading.ts';
import { formatRingId } from '../core/totem/ids.ts';
import type { PathReading } from '../core/totem/links/path-reading.ts';
import { counter, gauge, type Labels, type Metric, type Sample } from '../core/metrics-text.ts';

export function engineMetrics(status: EngineStatus, reading: LinkReading | null): Metric[] {
  const { clusterName, configVersion, engine, members, quorum, state } = status;
  const isUp = state.kind !== 'down';
  const always = [
    gauge('ringmaster_cluster_info', 'The cluster name and the cluster engine of this node. The value is always 1.', [
      [{ cluster_name: clusterName, engine }, 1],
    ]),
    gauge('ringmaster_engine_up', 'Whether the cluster engine on this node is running and responding.', isUp),
    gauge('ha_cluster_corosync_quorate', 'Whether this node has quorum.', isUp && quorum.quorate),
  ];
  if (!isUp) return always;
  return [
    ...always,
    ...voteMetrics(status),
    ...ringMetrics(status),
    gauge(
      'ringmaster_config_version',
      'The config_version of the corosync.conf that the cluster engine is using.',
      configVersion,
    ),
    gauge(
      'ringmaster_member_up',
      'Whether a node in corosync.conf is online, as seen from this node.',
      members.map((one) => [{ member: nameOf(status, one.nodeId) }, one.state === 'member']),
    ),
    ...linkMetrics(status, reading),
  ];
}

/** Without a name corosync-quorumtool prints the first address. */
function nameOf({ members }: EngineStatus, node: number): string {
  const member = members.find(({ nodeId }) => nodeId === node);
  return member?.name ?? member?.addresses[0]?.address ?? String(node);
}

function voteMetrics(status: EngineStatus): Metric[] {
  const { expectedVotes, highestExpected, quorum, totalVotes, witness: qdevice } = status.quorum;
  const votes = status.members
    .filter(({ state }) => state === 'member')
    .map((one): Sample => [{ node_id: one.nodeId, node: nameOf(status, one.nodeId), local: one.local }, one.votes]);
  const contact = qdevice?.members.find(({ nodeId }) => nodeId === status.localNode);
  // A QDevice that rests has no votes to give, which is no fault.
  const needed = qdevice === undefined || qdevice.votes === 0 ? [] : [contact?.votes === true ? qdevice.votes : 0];
  return [
    gauge('ha_cluster_corosync_member_votes', 'The votes that each member contributes to the current quorum.', [
      ...votes,
      ...needed.map((given): Sample => [{ node_id: 0, node: 'Qdevice', local: false }, given]),
    ]),
    gauge('ha_cluster_corosync_quorum_votes', "The cluster's vote counts, by type.", [
      [{ type: 'expected_votes' }, expectedVotes],
      [{ type: 'highest_expected' }, highestExpected],
      [{ type: 'total_votes' }, totalVotes],
      [{ type: 'quorum' }, quorum],
    ]),
  ];
}

/** A ring of the exporter is a link. It is faulty when it misses a member, or reaches nobody. A dead node is no fault of a link. */
function ringMetrics({ links, localNode, members, ringId }: EngineStatus): Metric[] {
  const inRing = new Set(members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId));
  const rings = (members.find(({ local }) => local)?.addresses ?? []).map(({ address, link }): Sample => {
    const paths = links.filter((one) => one.link === link);
    const missesMember = paths.some(({ peer, state }) => state === 'down' && inRing.has(peer));
    const reachesNobody = paths.length > 0 && paths.every(({ connected }) => !connected);
    const labels = { ring_id: ringId === null ? '' : formatRingId(ringId), node_id: localNode, number: link, address };
    return [labels, !missesMember && !reachesNobody];
  });
  const faulty = rings.filter(([, works]) => works === false).length;
  return [
    gauge('ha_cluster_corosync_rings', 'The state of each link on this node; 1 is healthy, 0 is faulty.', rings),
    gauge('ha_cluster_corosync_ring_errors', 'The number of faulty links on this node.', faulty),
  ];
}

function linkMetrics(status: EngineStatus, reading: LinkReading | null): Metric[] {
  const read = new Map(reading?.paths.map((path) => [`${path.peer}/${path.link}`, path]));
  const paths = status.links.map((one) => {
    const labels: Labels = { member: nameOf(status, one.peer), link: one.link };
    return { one, labels, path: read.get(`${one.peer}/${one.link}`) };
  });
  const counted = (name: keyof NonNullable<PathReading['counts']>): Sample[] =>
    paths.flatMap(({ labels, path }): Sample[] => (path?.counts === undefined ? [] : [[labels, path.counts[name]]]));
  const retransmits = reading?.retransmits ?? null;
  return [
    gauge(
      'ringmaster_link_up',
      'Whether a link to another node is up.',
      paths.map(({ labels, one }) => [labels, one.connected]),
    ),
    gauge(
      'ringmaster_link_round_trip_seconds',
      'The smoothed round-trip time of a working link.',
      paths.flatMap(({ labels, one, path }): Sample[] => {
        const us = path?.latencyUs ?? one.latencyUs;
        return us === null || !one.connected ? [] : [[labels, us / 1e6]];
      }),
    ),
    counter(
      'ringmaster_link_probes_total',
      'The number of probes that this node has sent on a link.',
      counted('probes'),
    ),
    counter('ringmaster_link_answers_total', 'The number of link probes that were answered.', counted('answers')),
    counter('ringmaster_link_failures_total', 'How often a link has gone down.', counted('failures')),
    counter(
      'ringmaster_retransmits_total',
      'The number of cluster packets that this node has retransmitted.',
      retransmits ?? [],
    ),
  ];
}
