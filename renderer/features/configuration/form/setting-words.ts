/** The settings of corosync.conf in plain words: their names, their effects, and why they have their values. Pure. */
import { quorumInEffect } from '../../../../agent/core/conf/quorum-options.ts';
import {
  bundledTimers,
  derivedValues,
  effectiveTimers,
  encryptionOf,
  isFlag,
  keysOf,
  linksOf,
  model,
  parse,
  standardOf,
  type ConfNode,
  type CorosyncConf,
  type DerivedValue,
  type Builds,
  type Dialect,
} from '../../../../agent/core/conf/index.ts';
import { capitalize } from '../../../../agent/core/typography.ts';
import type { Setting } from './settings.ts';

const NAMES: Readonly<Record<string, string>> = {
  'totem.version': 'File format',
  'totem.config_version': 'Configuration version',
  'totem.secauth': 'Encryption',
  'totem.crypto_hash': 'Signature',
  'totem.crypto_cipher': 'Cipher',
  'totem.crypto_model': 'Encryption library',
  'totem.keyfile': 'Key file',
  'totem.key': 'Cluster key',
  'totem.ip_version': 'IP version',
  'totem.link_mode': 'Link mode',
  'totem.token': 'Token timeout',
  'totem.token_coefficient': 'Token timeout per extra node',
  'totem.token_warning': 'Slow token warning',
  'totem.token_retransmit': 'Token retransmit interval',
  'totem.token_retransmits_before_loss_const': 'Token retransmits',
  'totem.hold': 'Token hold time',
  'totem.join': 'Join interval',
  'totem.send_join': 'Join delay',
  'totem.consensus': 'Consensus timeout',
  'totem.merge': 'Merge interval',
  'totem.downcheck': 'Interface check interval',
  'totem.fail_recv_const': 'Rotations without a message',
  'totem.seqno_unchanged_const': 'Idle rotations',
  'totem.heartbeat_failures_allowed': 'Missed heartbeats allowed',
  'totem.max_network_delay': 'Network delay',
  'totem.max_messages': 'Messages per token',
  'totem.miss_count_const': 'Repeated requests',
  'totem.netmtu': 'Packet size (MTU)',
  'totem.knet_pmtud_interval': 'MTU check interval',
  'totem.knet_mtu': 'Link MTU',
  'totem.knet_compression_model': 'Compression',
  'totem.knet_compression_threshold': 'Compression threshold',
  'totem.knet_compression_level': 'Compression level',
  'totem.block_unlisted_ips': 'Block unknown addresses',
  'totem.rrp_mode': 'Redundant ring mode',
  'totem.interface.linknumber': 'Number',
  'totem.interface.ringnumber': 'Ring number',
  'totem.interface.bindnetaddr': 'Network address',
  'totem.interface.mcastaddr': 'Multicast address',
  'totem.interface.mcastport': 'Port',
  'totem.interface.ttl': 'Multicast hops (TTL)',
  'totem.interface.knet_link_priority': 'Priority',
  'totem.interface.knet_ping_interval': 'Probe interval',
  'totem.interface.knet_ping_timeout': 'Probe timeout',
  'totem.interface.knet_ping_precision': 'Probes averaged',
  'totem.interface.knet_pong_count': 'Replies to mark link up',
  'totem.interface.knet_transport': 'Protocol',
  'nodelist.node.quorum_votes': 'Votes',
  'quorum.provider': 'Quorum provider',
  'quorum.two_node': 'Two-node mode',
  'quorum.wait_for_all': 'Wait for all nodes',
  'quorum.auto_tie_breaker_node': 'Tie-breaker node',
  'quorum.allow_downscale': 'Allow downscale',
  'quorum.votes': 'Local node votes',
  'quorum.device.model': 'QDevice model',
  'quorum.device.votes': 'QDevice votes',
  'quorum.device.net.host': 'QDevice host',
  'quorum.device.net.port': 'QDevice port',
  'quorum.device.net.algorithm': 'QDevice algorithm',
  'quorum.device.net.tls': 'QDevice TLS',
  'logging.to_stderr': 'Log to standard error',
  'logging.to_syslog': 'Log to syslog',
  'logging.to_logfile': 'Log to a file',
  'logging.logfile': 'Log file',
  'logging.logfile_priority': 'Log file level',
  'logging.syslog_priority': 'Syslog level',
  'logging.debug': 'Debug messages',
  'logging.timestamp': 'Timestamps',
  'logging.fileline': 'Source lines',
  'logging.function_name': 'Function names',
  'logging.blackbox': 'Flight recorder',
  'system.qb_ipc_type': 'Inter-process communication',
  'system.sched_rr': 'Real-time scheduling',
  'system.priority': 'Scheduling priority',
  'system.move_to_root_cgroup': 'Move to root cgroup',
  'system.state_dir': 'State directory',
};

const sentenceCase = (name: string): string => {
  const words = name.replaceAll('_', ' ');
  return capitalize(words);
};

/** The plain name of a key: `totem.token` is the token timeout. */
const nameOfKey = (path: string, name: string): string => NAMES[`${path}.${name}`] ?? sentenceCase(name);
export const nameOfSetting = ({ path, name, link }: Pick<Setting, 'path' | 'name' | 'link'>): string =>
  link === null ? nameOfKey(path, name) : `Link ${link}: ${nameOfKey(path, name).toLowerCase()}`;

const MILLISECONDS = new Set([
  'token',
  'token_coefficient',
  'token_retransmit',
  'hold',
  'join',
  'send_join',
  'consensus',
  'merge',
  'downcheck',
  'max_network_delay',
  'knet_ping_interval',
  'knet_ping_timeout',
  'last_man_standing_window',
  'leaving_timeout',
  'timeout',
  'sync_timeout',
  'connect_timeout',
  'interval',
  'poll_period',
]);
/** Returns the unit of this setting; '' when that is in its name. */
export const unitOf = ({ name }: Pick<Setting, 'name'>): string =>
  MILLISECONDS.has(name) ? 'ms' : name === 'knet_pmtud_interval' ? 's' : name === 'token_warning' ? '%' : '';

/** `805 ms`, `3.65 s`. */
const exactTime = (ms: number): string => (ms < 1000 ? `${ms} ms` : `${Number((ms / 1000).toFixed(2))} s`);

/** The facts that the words depend on. */
export interface Situation {
  readonly conf: CorosyncConf;
  readonly dialect: Dialect;
  readonly builds: Builds;
  readonly links: readonly number[];
  /** In milliseconds. */
  readonly timers: { readonly token: number; readonly consensus: number };
  readonly derived: ReadonlyMap<string, DerivedValue>;
}

export function situationOf(text: string, dialect: Dialect, builds: Builds = []): Situation {
  const document = parse(text);
  const conf = model(document);
  const timers = dialect === 'bundled' ? bundledTimers(conf) : effectiveTimers(document, dialect);
  return { conf, dialect, builds, links: linksOf(document), timers, derived: derivedValues(document, dialect, builds) };
}

/** The time until a node failure is detected, and until the new membership has formed. */
const tokenWords = ({ timers: { token, consensus } }: Situation): string =>
  `A failed node is detected after ${exactTime(token)}. A new membership forms within ${exactTime(token + consensus)}.`;

function encryptionWords({ builds, conf, dialect }: Situation): string {
  const { cipher, hash } = encryptionOf(conf.totem, dialect, builds);
  if (cipher !== 'none') return `Packets are encrypted and signed (${cipher}, ${hash}).`;
  if (hash !== 'none') return `Packets are signed (${hash}), but not encrypted: others on the network can read them.`;
  return 'Packets are neither encrypted nor signed: others on the network can read and forge them.';
}

const nameOfNode = ({ name, nodeId }: ConfNode): string => name ?? `node ${nodeId ?? '?'}`;

function twoNodeWords({ conf, dialect }: Situation): string {
  const { nodelist, quorum } = conf;
  if (nodelist.length !== 2) return `This option requires exactly two nodes. This cluster has ${nodelist.length}.`;
  if (quorum.device !== null)
    return quorum.twoNode
      ? 'Turn this option off: it cannot be combined with a QDevice.'
      : 'Not needed: the QDevice decides which node keeps quorum.';
  if (quorumInEffect(conf).autoTieBreaker)
    return 'Has no effect: the automatic tie-breaker decides which node keeps quorum.';
  if (!quorum.twoNode)
    return 'Allows one of two nodes to keep quorum alone. This option is off, so if one node fails, the other loses quorum.';
  const [first = '', second = ''] = nodelist.toSorted((a, b) => (a.nodeId ?? 0) - (b.nodeId ?? 0)).map(nameOfNode);
  return dialect === 'bundled'
    ? `${first} keeps quorum without ${second}. ${second} keeps quorum alone only after a clean shutdown of ${first}.`
    : 'Either node keeps quorum alone. If only the network between them fails, both remain quorate, so use fencing.';
}

/** Describes the option when it is on, as its label does. */
function waitForAllWords({ conf: { nodelist, quorum } }: Situation): string {
  const all = nodelist.length === 2 ? 'both nodes' : nodelist.length > 2 ? `all ${nodelist.length} nodes` : 'all nodes';
  const effect = `the cluster has no quorum after a cold start until ${all} have been online at the same time.`;
  return quorum.waitForAll ? `On: ${effect}` : `When on, ${effect}`;
}

const COMPUTED: Readonly<Record<string, (situation: Situation) => string>> = {
  'totem.token': tokenWords,
  'totem.secauth': encryptionWords,
  'quorum.two_node': twoNodeWords,
  'quorum.wait_for_all': waitForAllWords,
};

/** The effect of a setting with its present value where that can be computed, else its description. */
export function effectWords({ path, name, fact }: Setting, situation: Situation): string {
  const computed = COMPUTED[`${path}.${name}`];
  return computed?.(situation) ?? fact?.about ?? 'Unknown setting.';
}

/** The origin of a setting's value. */
export interface Origin {
  readonly kind: 'set' | 'default' | 'computed';
  /** The value while the file has none; '' when there is none. */
  readonly value: string;
  /** For a value that is set, this is the rest of a sentence that names its line. */
  readonly words: string;
}

export function originOf(setting: Setting, situation: Situation): Origin {
  const { id, path, name, fact, line } = setting;
  const standard = fact === null ? null : standardOf(fact, situation.dialect, 'knet', situation.builds);
  const derived = situation.derived.get(id) ?? null;
  const unit = unitOf(setting);
  const shown = (value: string): string => {
    if (fact !== null && isFlag(fact) && /^[01]$/.test(value)) return value === '1' ? 'on' : 'off';
    return unit !== '' && /^\d+$/.test(value) ? `${value} ${unit}` : value;
  };
  const more = path === 'totem' && name === 'token' ? perNodeWords(situation) : '';
  if (line !== null) {
    const otherwise = derived?.value ?? standard;
    const rest = otherwise === null ? '' : ` Default: ${shown(otherwise)}.`;
    return { kind: 'set', value: derived?.value ?? standard ?? '', words: `${more}.${rest}` };
  }
  if (derived !== null) {
    const [, key = '', from = ''] = /^(.*)\.([^.]*)$/.exec(derived.from) ?? [];
    return {
      kind: 'computed',
      value: derived.value,
      words: `${shown(derived.value)}, computed from: ${nameOfKey(key, from).toLowerCase()}.`,
    };
  }
  return {
    kind: 'default',
    value: standard ?? '',
    words: standard === null ? 'Not set.' : `Default: ${shown(standard)}${more}.`,
  };
}

/** The token timeout grows with the cluster (corosync.conf(5), token_coefficient). */
function perNodeWords({ conf: { nodelist, totem }, timers, dialect }: Situation): string {
  const extra = nodelist.length - 2;
  if (extra <= 0) return '';
  const fact = keysOf('totem').find(({ name }) => name === 'token_coefficient');
  const each = totem.tokenCoefficient ?? Number(fact === undefined ? 0 : standardOf(fact, dialect));
  return each === 0 ? '' : `, plus ${each} ms for each node beyond the second: ${timers.token} ms`;
}
