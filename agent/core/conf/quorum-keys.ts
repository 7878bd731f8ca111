/** The keys of the quorum section, and of the QDevice in it. */
import { choice, FLAG, number, text, U16, U32, type Row } from './key-facts.ts';

/** votequorum_readconfig (exec/votequorum.c): the keys that it reads only when `runtime` is 0 need a restart. */
export const QUORUM: readonly Row[] = [
  ['provider', choice('corosync_votequorum'), 'restart', null, 'Quorum service. Without it, votes are not counted.'],
  [
    'expected_votes',
    number(U32),
    'live',
    'the sum of all node votes',
    'Total votes in the cluster. Omit this option to calculate the total from the nodelist.',
  ],
  [
    'two_node',
    FLAG,
    'live',
    '0',
    'For two-node clusters: either node keeps quorum on its own, once both have been online at the same time.',
  ],
  ['wait_for_all', FLAG, 'restart', '0', 'After a full cluster start, there is no quorum until all nodes are online.'],
  ['auto_tie_breaker', FLAG, 'restart', '0', 'After an even split, the half with the tie-breaker node keeps quorum.'],
  ['auto_tie_breaker_node', text, 'restart', 'lowest', 'Tie-breaker node: lowest, highest or a list of node IDs.'],
  [
    'last_man_standing',
    FLAG,
    'restart',
    '0',
    'After each failure, lowers the expected votes to match the remaining nodes.',
  ],
  [
    'last_man_standing_window',
    number(U32),
    'restart',
    '10000',
    'Milliseconds before last_man_standing lowers the expected votes.',
  ],
  ['allow_downscale', FLAG, 'restart', '0', 'Lowers the expected votes when a node shuts down cleanly.'],
  ['expected_votes_tracking', FLAG, 'restart', '0', 'Stores the highest expected votes across restarts.'],
  ['votes', number(U32), 'live', '1', 'Votes of the local node. Prefer quorum_votes in the nodelist.'],
  ['leaving_timeout', number(U32), 'none', null, 'Corosync 2 option. Corosync 3 only checks that it is a number.'],
];

/** votequorum_qdevice_is_configured (exec/votequorum.c). */
export const DEVICE: readonly Row[] = [
  ['model', choice('net'), 'live', null, 'Type of the QDevice.'],
  ['votes', number(U32), 'live', 'nodes - 1', 'Number of QDevice votes. Must be 1 for the ffsplit algorithm.'],
  [
    'timeout',
    number(U32),
    'live',
    '10000',
    'Milliseconds without a response from corosync-qdevice before its votes are dropped.',
  ],
  ['sync_timeout', number(U32), 'live', '30000', 'QDevice timeout during a membership change, in milliseconds.'],
  ['master_wins', FLAG, 'none', null, 'Has no effect: corosync-qdevice reads this option only from its command line.'],
];

/**
 * Read and checked by corosync-qdevice; Corosync itself ignores them. qdevice_net_instance_init_from_cmap (qdevices/qdevice-net-instance.c
 * of corosync-qdevice), with the defaults of qdevices/qnet-config.h. The algorithm `test` exists only in debug builds.
 */
export const DEVICE_NET: readonly Row[] = [
  ['host', text, 'live', null, 'Address or host name of the corosync-qnetd server.'],
  ['port', number(U16, 1), 'live', '5403', 'TCP port of the corosync-qnetd server.'],
  [
    'algorithm',
    choice('ffsplit', 'lms', '2nodelms'),
    'live',
    'ffsplit',
    'How the QDevice picks a partition: ffsplit breaks an even split, and lms lets the last node keep quorum.',
  ],
  ['tie_breaker', text, 'live', 'lowest', 'Node whose partition wins a tie: lowest, highest or a node ID.'],
  [
    'tls',
    choice('on', 'off', 'required'),
    'live',
    'on',
    'Whether to use TLS for the connection to the server. With "on", TLS is used only if the server supports it.',
  ],
  ['connect_timeout', number(120_000, 1000), 'live', '0.8 * timeout', 'Connection timeout in milliseconds.'],
  ['force_ip_version', choice('0', '4', '6'), 'live', '0', 'IP version of the connection. 0 allows both.'],
  [
    'keep_active_partition_tie_breaker',
    choice('on', 'off'),
    'live',
    // corosync-qdevice switches it on, unlike corosync-qnetd (corosync-qdevice(8)).
    'on',
    'In a tie, prefers the partition that already has the QDevice vote.',
  ],
];

/** qdevice_instance_configure_from_cmap_heuristics (qdevices/qdevice-instance.c), with the bounds of qdevices/qdevice-config.h. */
export const DEVICE_HEURISTICS: readonly Row[] = [
  [
    'mode',
    choice('on', 'sync', 'off'),
    'live',
    'off',
    'When the exec_NAME commands run: regularly (on), or only at startup and membership changes (sync).',
  ],
  ['timeout', number(120_000, 1000), 'live', '0.5 * timeout', 'Command timeout in milliseconds.'],
  [
    'sync_timeout',
    number(120_000, 1000),
    'live',
    '0.5 * sync_timeout',
    'Command timeout during a membership change, in milliseconds.',
  ],
  [
    'interval',
    number(3_600_000, 1000),
    'live',
    '3 * timeout',
    'Interval at which the heuristics commands are run, in milliseconds.',
  ],
];
