/** The keys of the section quorum, and of the quorum device in it. */
import { choice, FLAG, number, text, U16, U32, type Row } from './key-facts.ts';

/** votequorum_readconfig (exec/votequorum.c): what it reads only when `runtime` is 0 needs a restart. */
export const QUORUM: readonly Row[] = [
  ['provider', choice('corosync_votequorum'), 'restart', null, 'What counts votes. Without it there is no quorum.'],
  [
    'expected_votes',
    number(U32),
    'live',
    'the votes of all nodes',
    'Votes of the whole cluster. Best left out: then the nodelist counts.',
  ],
  ['two_node', FLAG, 'live', '0', 'For exactly two nodes: either may go on alone after both have met.'],
  ['wait_for_all', FLAG, 'restart', '0', 'After a start of the whole cluster, no quorum until all nodes have met.'],
  ['auto_tie_breaker', FLAG, 'restart', '0', 'Of two equal halves, the one with the lowest node id goes on.'],
  ['auto_tie_breaker_node', text, 'restart', 'lowest', 'Which node breaks the tie.'],
  ['last_man_standing', FLAG, 'restart', '0', 'Expected votes follow the nodes that are left.'],
  ['last_man_standing_window', number(U32), 'restart', '10000', 'Milliseconds before they do.'],
  ['allow_downscale', FLAG, 'restart', '0', 'A node that leaves in an orderly way lowers the expected votes.'],
  ['expected_votes_tracking', FLAG, 'restart', '0', 'Remembers the highest number of votes seen.'],
  ['votes', number(U32), 'live', '1', 'Votes of this node; better quorum_votes in the nodelist.'],
  ['leaving_timeout', number(U32), 'none', null, 'Of Corosync 2. Corosync 3 checks that it is a number, and no more.'],
];

/** votequorum_qdevice_is_configured (exec/votequorum.c). */
export const DEVICE: readonly Row[] = [
  ['model', choice('net'), 'live', null, 'Kind of the quorum device.'],
  ['votes', number(U32), 'live', 'nodes - 1', 'Votes of the quorum device.'],
  ['timeout', number(U32), 'live', '10000', 'Milliseconds without word from the device until its votes are gone.'],
  ['sync_timeout', number(U32), 'live', '30000', 'The same while a ring is formed.'],
  ['master_wins', FLAG, 'none', null, 'Without effect: corosync-qdevice takes it from its command line only.'],
];

/**
 * Read and checked by corosync-qdevice; Corosync itself ignores them. qdevice_net_instance_init_from_cmap (qdevices/qdevice-net-instance.c
 * of corosync-qdevice), with the defaults of qdevices/qnet-config.h.
 */
export const DEVICE_NET: readonly Row[] = [
  ['host', text, 'live', null, 'Host of the quorum device daemon (corosync-qnetd).'],
  ['port', number(U16, 1), 'live', '5403', 'Its TCP port.'],
  ['algorithm', choice('ffsplit', 'lms', '2nodelms'), 'live', 'ffsplit', 'Which part of a split cluster it votes for.'],
  ['tie_breaker', text, 'live', 'lowest', 'Of equal parts, the one with this node: lowest, highest or a node id.'],
  ['tls', choice('on', 'off', 'required'), 'live', 'on', 'Encrypts the connection to it.'],
  ['connect_timeout', number(120_000, 1000), 'live', '0.8 * timeout', 'Milliseconds to connect.'],
  ['force_ip_version', choice('0', '4', '6'), 'live', '0', 'Which addresses its name is resolved to.'],
  [
    'keep_active_partition_tie_breaker',
    choice('on', 'off'),
    'live',
    // qdevice-net switches it on, unlike the daemon on the witness (corosync-qdevice(8)).
    'on',
    'Of equal parts, the one that was active stays.',
  ],
];

/** qdevice_instance_configure_from_cmap_heuristics (qdevices/qdevice-instance.c), with the bounds of qdevices/qdevice-config.h. */
export const DEVICE_HEURISTICS: readonly Row[] = [
  ['mode', choice('on', 'sync', 'off'), 'live', 'off', 'When the commands of exec_NAME are run.'],
  ['timeout', number(120_000, 1000), 'live', '0.5 * timeout', 'Milliseconds a command may take.'],
  ['sync_timeout', number(120_000, 1000), 'live', '0.5 * sync_timeout', 'The same while a ring is formed.'],
  ['interval', number(3_600_000, 1000), 'live', '3 * timeout', 'Milliseconds between runs.'],
];
