/** The alert rules for Prometheus. test/node/metrics/alert-cases.ts makes each of them fire. Pure. */
import { SEE_STATUS } from '../core/conf/repair-advice.ts';

interface Alert {
  readonly name: string;
  readonly severity: 'critical' | 'warning';
  /** How long the expression must hold. */
  readonly after: string;
  readonly expression: string;
  readonly summary: string;
  readonly remedy: string;
}

const NODE = '{{ $labels.instance }}';
const LINK = `Link {{ $labels.link }} from ${NODE} to {{ $labels.member }}`;
/** A node that is away has an alert of its own, which stands for its links too. */
const TO_MEMBERS = 'and ignoring (link) ringmaster_member_up == 1';

export const ALERTS: readonly Alert[] = [
  {
    name: 'RingmasterNodeUnreachable',
    severity: 'critical',
    after: '1m',
    expression: 'up == 0 and on (job, instance) last_over_time(ringmaster_agent_info[1d])',
    summary: `${NODE} is not responding to Prometheus.`,
    remedy: 'Run "pvecm status" on another node, and "pvecm metrics status" on this one.',
  },
  {
    name: 'RingmasterQuorumLost',
    severity: 'critical',
    after: '15s',
    expression: 'ha_cluster_corosync_quorate == 0 unless ringmaster_engine_up == 0',
    summary: `${NODE} has no quorum.`,
    remedy: `The missing nodes must return. ${SEE_STATUS}`,
  },
  {
    name: 'RingmasterEngineDown',
    severity: 'critical',
    after: '30s',
    expression: 'ringmaster_engine_up == 0',
    summary: `The cluster engine on ${NODE} is not running or not responding, so the node has no quorum.`,
    remedy: 'Run "pvecm status" on the node to see why.',
  },
  {
    name: 'RingmasterFileSystemDown',
    severity: 'critical',
    after: '1m',
    expression:
      'ringmaster_pmxcfs_up == 0 or ringmaster_pmxcfs_mounted == 0 or (ringmaster_pmxcfs_writable == 0 and ha_cluster_corosync_quorate == 1)',
    summary: `/etc/pve on ${NODE} is not mounted, not responding or read-only.`,
    remedy: 'Run "pvecm status" on the node to see why.',
  },
  {
    name: 'RingmasterMemberMissing',
    severity: 'warning',
    after: '2m',
    expression: 'ringmaster_member_up == 0 and ignoring (member) ha_cluster_corosync_quorate == 1',
    summary: `{{ $labels.member }} is offline, as seen from ${NODE}.`,
    remedy: `The node must return or be removed from the cluster. ${SEE_STATUS}`,
  },
  {
    name: 'RingmasterNoVoteToSpare',
    severity: 'warning',
    after: '2m',
    expression:
      'ha_cluster_corosync_quorum_votes{type="total_votes"} == ignoring (type) ha_cluster_corosync_quorum_votes{type="quorum"} < ignoring (type) ha_cluster_corosync_quorum_votes{type="expected_votes"}',
    summary: `Votes are missing, and ${NODE} will lose quorum if one more vote is lost.`,
    remedy: 'Do not stop another node until the missing votes are back.',
  },
  {
    name: 'RingmasterWitnessWithoutVote',
    severity: 'warning',
    after: '2m',
    expression: 'ha_cluster_corosync_member_votes{node_id="0"} == 0',
    summary: `The QDevice is not voting for ${NODE}.`,
    remedy: 'Check the QDevice host and its TCP port 5403.',
  },
  {
    name: 'RingmasterLinkDown',
    severity: 'warning',
    after: '1m',
    expression: `ringmaster_link_up == 0 ${TO_MEMBERS}`,
    summary: `${LINK} is down.`,
    remedy: 'Check the link\'s cable, switch and firewall. "pvecm link status" shows all links.',
  },
  {
    name: 'RingmasterLinkFlapping',
    severity: 'warning',
    after: '0s',
    expression: 'increase(ringmaster_link_failures_total[15m]) > 2.9',
    summary: `${LINK} is flapping.`,
    remedy: "Check the link's cable and switch, and whether backups or migrations saturate the link.",
  },
  {
    name: 'RingmasterLinkLosesPackets',
    severity: 'warning',
    after: '10m',
    expression:
      '1 - rate(ringmaster_link_answers_total[5m]) / rate(ringmaster_link_probes_total[5m]) > 0.02 and ringmaster_link_up == 1',
    summary: `${LINK} is losing {{ $value | humanizePercentage }} of its probes.`,
    remedy: 'Run "pvecm probe" to test the network.',
  },
  {
    name: 'RingmasterLinkSlow',
    severity: 'warning',
    after: '10m',
    expression: 'ringmaster_link_round_trip_seconds > 0.01',
    summary: `${LINK} has a round-trip time of {{ $value | humanizeDuration }}.`,
    remedy: 'Use a dedicated cluster network that carries no storage or migration traffic.',
  },
  {
    name: 'RingmasterFileSystemFilling',
    severity: 'warning',
    after: '5m',
    expression:
      'ringmaster_pmxcfs_size_bytes / ringmaster_pmxcfs_max_size_bytes > 0.8 or ringmaster_pmxcfs_entries / ringmaster_pmxcfs_max_entries > 0.8',
    summary: `/etc/pve on ${NODE} is {{ $value | humanizePercentage }} full.`,
    remedy: 'Remove everything other than configuration files from /etc/pve.',
  },
  {
    name: 'RingmasterDiskFilling',
    severity: 'warning',
    after: '5m',
    expression: 'ringmaster_pmxcfs_disk_free_bytes < 512 * 1024 * 1024',
    summary: `The disk that holds the /etc/pve database on ${NODE} is nearly full.`,
    remedy: 'Free up space on the disk that holds /var/lib/ringmaster.',
  },
  {
    name: 'RingmasterPacemakerDown',
    severity: 'critical',
    after: '2m',
    expression: 'ha_cluster_scrape_success{collector="pacemaker"} == 0',
    summary: `Pacemaker is not responding on ${NODE}.`,
    remedy: 'Run "pvecm ha status" on the node to see why.',
  },
  {
    name: 'RingmasterResourceFailed',
    severity: 'critical',
    after: '1m',
    expression:
      'max by (job, instance, resource) (ha_cluster_pacemaker_resources{status=~"failed|blocked"} == 1 or ha_cluster_pacemaker_fail_count == +Inf)',
    summary: 'The HA resource {{ $labels.resource }} has failed.',
    remedy: 'Run "pvecm ha status" to see on which node it failed and why.',
  },
  {
    name: 'RingmasterNodeUnclean',
    severity: 'critical',
    after: '2m',
    expression: 'ha_cluster_pacemaker_nodes{status="unclean"} == 1',
    summary: '{{ $labels.node }} has failed and has not been fenced, so its guests cannot start on another node.',
    remedy: 'Check its fence device.',
  },
  {
    name: 'RingmasterFencingDisabled',
    severity: 'warning',
    after: '10m',
    expression: 'ha_cluster_pacemaker_stonith_enabled == 0',
    summary: `Fencing is disabled in Pacemaker on ${NODE}.`,
    remedy: 'Set up fencing: without it a guest can run on two nodes at once.',
  },
];

/** A string of JSON is one of YAML too. */
const ruleText = ({ after, expression, name, remedy, severity, summary }: Alert): string => `
      - alert: ${name}
        expr: ${expression}
        for: ${after}
        labels:
          severity: ${severity}
        annotations:
          summary: ${JSON.stringify(summary)}
          description: ${JSON.stringify(remedy)}
`;

export const alertRules = (): string =>
  `# Alert rules for the metrics of "pvecm metrics". Add this file to rule_files in prometheus.yml.
groups:
  - name: ringmaster
    rules:${ALERTS.map(ruleText).join('')}`;
