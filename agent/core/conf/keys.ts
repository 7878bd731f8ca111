/**
 * The keys of corosync.conf: their sections, values and defaults, and whether a change needs a restart. From the sources of Corosync
 * 3.1.7 and 3.1.9, corosync.conf(5), votequorum(5) and trials on 3.1.7.
 */
import { lookupTable } from '../lookup-table.ts';
import { text, type KeyFact, type Row } from './key-facts.ts';
import { LOGGING, MONITORED, RESOURCES, SUBSYSTEM, SYSTEM } from './process-keys.ts';
import { DEVICE, DEVICE_HEURISTICS, DEVICE_NET, QUORUM } from './quorum-keys.ts';
import { INTERFACE, NODE, TOTEM } from './totem-keys.ts';

const facts = (section: string, rows: readonly Row[]): KeyFact[] =>
  rows.map(([name, type, effect, standard, about]) => ({ section, name, type, effect, standard, about }));

export const KEYS: readonly KeyFact[] = [
  ...facts('totem', TOTEM),
  ...facts('totem.interface', INTERFACE),
  ...facts('nodelist.node', NODE),
  ...facts('quorum', QUORUM),
  ...facts('quorum.device', DEVICE),
  ...facts('quorum.device.net', DEVICE_NET),
  ...facts('quorum.device.heuristics', DEVICE_HEURISTICS),
  ...facts('logging', LOGGING),
  ...facts('logging.logging_daemon', [
    ...LOGGING,
    ['name', text, 'live', null, 'Daemon that this section configures.'],
    ['subsys', text, 'live', null, 'Subsystem of that daemon.'],
  ]),
  ...facts('resources.system.memory_used', MONITORED),
  ...facts('resources.system.load_15min', MONITORED),
  ...facts('nozzle', [
    ['name', text, 'live', null, 'Name of the virtual interface, for example noz0.'],
    ['ipaddr', text, 'live', null, 'IP address of the interface. The node ID replaces the host part.'],
    ['ipprefix', text, 'live', null, 'Prefix length of the subnet.'],
    ['macaddr', text, 'live', null, 'First part of the MAC address.'],
  ]),
  ...facts('logging.logger_subsys', [
    ...SUBSYSTEM,
    ['subsys', text, 'live', null, 'Corosync subsystem that this section configures.'],
  ]),
  ...facts('system', SYSTEM),
  ...facts('uidgid', [
    ['uid', text, 'live', null, 'User who may connect to Corosync.'],
    ['gid', text, 'live', null, 'Group that may connect to Corosync.'],
  ]),
  ...facts('resources', RESOURCES),
];

/** The sections that Corosync reads, by path. */
export const SECTIONS: Readonly<Record<string, string>> = lookupTable({
  totem: 'Cluster communication: name, transport, encryption and timeouts.',
  'totem.interface': 'Port and options of one link.',
  nodelist: 'The nodes of the cluster.',
  'nodelist.node': 'Name, ID, votes and addresses of one node.',
  quorum: 'Quorum options.',
  'quorum.device': 'The QDevice: an external host that provides additional votes.',
  'quorum.device.net': 'Connection to the corosync-qnetd server, and the voting algorithm.',
  'quorum.device.heuristics': 'Commands whose results help the QDevice decide which partition receives its votes.',
  logging: 'Log destinations and levels.',
  'logging.logger_subsys': 'Logging options for one Corosync subsystem.',
  'logging.logging_daemon': 'Logging options for one daemon.',
  system: 'Process options: scheduling, IPC and the state directory.',
  uidgid: 'Users and groups besides root that may connect to Corosync.',
  resources: 'Watchdog and monitored resources.',
  nozzle: 'A virtual network interface that runs over the knet links.',
});

/** Sections with keys of other programs: unknown keys are no mistake there. */
const OPEN_SECTIONS = ['resources.', 'nozzle', 'pload', 'service', 'amf', 'aisexec', 'event'];
export const isOpenSection = (path: string): boolean =>
  OPEN_SECTIONS.some((prefix) => path === prefix || path.startsWith(prefix));

const BY_PATH = new Map(KEYS.map((fact) => [`${fact.section} ${fact.name}`, fact]));
export const keyFact = (section: string, name: string): KeyFact | null => BY_PATH.get(`${section} ${name}`) ?? null;
export const keysOf = (section: string): KeyFact[] => KEYS.filter((fact) => fact.section === section);

/** Keys whose `restart` is one of all nodes together: Corosync with the old value and Corosync with the new one cannot talk. */
export const WHOLE_RESTART_KEYS: ReadonlySet<string> = new Set([
  'totem.transport',
  'totem.cluster_name',
  'totem.ip_version',
  'totem.version',
  'totem.clear_node_high_bit',
  'quorum.provider',
]);

/**
 * The keys that the bundled engine reads, and what a changed value needs there. Settings that all nodes must change at the
 * same moment need a restart of all. The engine reads its own decisions at a reload from this table too.
 */
export const BUNDLED_KEYS = {
  'totem.cluster_name': 'whole-restart',
  // A reload takes udpu for knet and back (compare-settings.ts). An apply restarts all the same.
  'totem.transport': 'whole-restart',
  'totem.secauth': 'whole-restart',
  'totem.crypto_cipher': 'whole-restart',
  'totem.crypto_hash': 'whole-restart',
  'totem.keyfile': 'live',
  'totem.key': 'live',
  'totem.rrp_mode': 'live',
  'totem.link_mode': 'live',
  'totem.ip_version': 'rolling-restart',
  'totem.window_size': 'rolling-restart',
  'totem.max_messages': 'rolling-restart',
  'totem.netmtu': 'live',
  'totem.token': 'live',
  'totem.token_coefficient': 'live',
  'totem.token_retransmit': 'live',
  'totem.token_retransmits_before_loss_const': 'live',
  'totem.consensus': 'live',
  'totem.join': 'live',
  'totem.hold': 'live',
  'totem.merge': 'live',
  'totem.interface.mcastport': 'whole-restart',
  'totem.interface.mcastaddr': 'whole-restart',
  'totem.interface.ttl': 'rolling-restart',
  'totem.interface.knet_link_priority': 'live',
  'totem.interface.knet_ping_interval': 'live',
  'totem.interface.knet_ping_timeout': 'live',
  'totem.interface.knet_pong_count': 'live',
  'quorum.expected_votes': 'live',
  'quorum.two_node': 'live',
  'quorum.wait_for_all': 'live',
  'quorum.auto_tie_breaker': 'live',
  'quorum.auto_tie_breaker_node': 'live',
  'quorum.last_man_standing': 'live',
  'quorum.last_man_standing_window': 'live',
  'quorum.allow_downscale': 'live',
  'quorum.expected_votes_tracking': 'live',
  'quorum.device.model': 'live',
  'quorum.device.votes': 'live',
  'quorum.device.net.host': 'live',
  'quorum.device.net.port': 'live',
  'quorum.device.net.algorithm': 'live',
  'quorum.device.net.tls': 'live',
} as const satisfies Readonly<Record<string, 'live' | 'rolling-restart' | 'whole-restart'>>;

export type BundledKey = keyof typeof BUNDLED_KEYS;
export const isBundledKey = (path: string): path is BundledKey => Object.hasOwn(BUNDLED_KEYS, path);
