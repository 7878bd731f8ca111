/** Cases for `promtool test rules`: the series of one node over half an hour, and all alerts that fire after 20 minutes. */

type Series = Readonly<Record<string, string>>;

const HEALTHY: Series = {
  up: '1x30',
  ringmaster_agent_info: '1x30',
  ringmaster_engine_up: '1x30',
  ha_cluster_corosync_quorate: '1x30',
  ringmaster_pmxcfs_up: '1x30',
  ringmaster_pmxcfs_mounted: '1x30',
  ringmaster_pmxcfs_writable: '1x30',
  'ringmaster_member_up{member="pve2"}': '1x30',
  'ha_cluster_corosync_quorum_votes{type="total_votes"}': '3x30',
  'ha_cluster_corosync_quorum_votes{type="expected_votes"}': '3x30',
  'ha_cluster_corosync_quorum_votes{type="quorum"}': '2x30',
  'ha_cluster_corosync_member_votes{node_id="0"}': '1x30',
  'ringmaster_link_up{member="pve2",link="0"}': '1x30',
  'ringmaster_link_failures_total{member="pve2",link="0"}': '1x30',
  'ringmaster_link_probes_total{member="pve2",link="0"}': '0+100x30',
  'ringmaster_link_answers_total{member="pve2",link="0"}': '0+99x30',
  'ringmaster_link_round_trip_seconds{member="pve2",link="0"}': '0.001x30',
  ringmaster_pmxcfs_size_bytes: '1x30',
  ringmaster_pmxcfs_max_size_bytes: '10x30',
  ringmaster_pmxcfs_disk_free_bytes: '9000000000x30',
  'ha_cluster_scrape_success{collector="pacemaker"}': '1x30',
  'ha_cluster_pacemaker_resources{resource="vm-100",status="failed"}': '0x30',
  'ha_cluster_pacemaker_nodes{node="pve2",status="unclean"}': '0x30',
  ha_cluster_pacemaker_stonith_enabled: '1x30',
};

export const CASES: readonly (readonly [name: string, changed: Series, alerts: readonly string[]])[] = [
  ['a healthy node', {}, []],
  [
    'two nodes that need both votes',
    {
      'ha_cluster_corosync_quorum_votes{type="total_votes"}': '2x30',
      'ha_cluster_corosync_quorum_votes{type="expected_votes"}': '2x30',
    },
    [],
  ],
  [
    'a node that is silent',
    {
      up: '1 0x29',
    },
    ['RingmasterNodeUnreachable'],
  ],
  [
    'no quorum',
    {
      ha_cluster_corosync_quorate: '0x30',
      ringmaster_pmxcfs_writable: '0x30',
      'ringmaster_member_up{member="pve2"}': '0x30',
    },
    ['RingmasterQuorumLost'],
  ],
  [
    'no quorum for a moment',
    {
      ha_cluster_corosync_quorate: '1x19 0',
    },
    [],
  ],
  [
    'no engine',
    {
      ha_cluster_corosync_quorate: '0x30',
      ringmaster_engine_up: '0x30',
    },
    ['RingmasterEngineDown'],
  ],
  [
    'no writes despite quorum',
    {
      ringmaster_pmxcfs_writable: '0x30',
    },
    ['RingmasterFileSystemDown'],
  ],
  [
    'a dead node is no dead link',
    {
      'ringmaster_member_up{member="pve2"}': '0x30',
      'ringmaster_link_up{member="pve2",link="0"}': '0x30',
      'ringmaster_link_answers_total{member="pve2",link="0"}': '0x30',
      'ha_cluster_corosync_quorum_votes{type="total_votes"}': '2x30',
    },
    ['RingmasterMemberMissing', 'RingmasterNoVoteToSpare'],
  ],
  [
    'a QDevice without its vote',
    {
      'ha_cluster_corosync_member_votes{node_id="0"}': '0x30',
    },
    ['RingmasterWitnessWithoutVote'],
  ],
  [
    'a dead link',
    {
      'ringmaster_link_up{member="pve2",link="0"}': '0x30',
    },
    ['RingmasterLinkDown'],
  ],
  [
    'a bad link',
    {
      'ringmaster_link_failures_total{member="pve2",link="0"}': '0+1x30',
      'ringmaster_link_answers_total{member="pve2",link="0"}': '0+90x30',
      'ringmaster_link_round_trip_seconds{member="pve2",link="0"}': '0.02x30',
    },
    ['RingmasterLinkFlapping', 'RingmasterLinkLosesPackets', 'RingmasterLinkSlow'],
  ],
  [
    'little room',
    {
      ringmaster_pmxcfs_size_bytes: '9x30',
      ringmaster_pmxcfs_disk_free_bytes: '1000x30',
    },
    ['RingmasterFileSystemFilling', 'RingmasterDiskFilling'],
  ],
  [
    'no Pacemaker',
    {
      'ha_cluster_scrape_success{collector="pacemaker"}': '0x30',
    },
    ['RingmasterPacemakerDown'],
  ],
  [
    'broken HA',
    {
      'ha_cluster_pacemaker_resources{resource="vm-100",status="failed"}': '1x30',
      'ha_cluster_pacemaker_nodes{node="pve2",status="unclean"}': '1x30',
      ha_cluster_pacemaker_stonith_enabled: '0x30',
    },
    ['RingmasterResourceFailed', 'RingmasterNodeUnclean', 'RingmasterFencingDisabled'],
  ],
];

const ofNode = (series: string): string =>
  series.includes('{') ? series.replace('{', '{job="r",instance="a",') : `${series}{job="r",instance="a"}`;

/** The file for promtool. JSON is YAML too. */
export const ruleTests = (rulesFile: string): string =>
  JSON.stringify({
    rule_files: [rulesFile],
    tests: CASES.map(([name, changed, alerts]) => ({
      name,
      interval: '1m',
      input_series: Object.entries({ ...HEALTHY, ...changed }).map(([one, values]) => ({
        series: ofNode(one),
        values,
      })),
      promql_expr_test: [
        {
          expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: '20m',
          exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
        },
      ],
    })),
  });
