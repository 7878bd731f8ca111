/** The options of cluster.fw and host.fw. Reference: pve-firewall(8). */

export interface OptionFact {
  readonly name: string;
  readonly about: string;
  readonly values: readonly string[] | 'number' | 'text';
  readonly standard: string;
  /** Proxmox VE uses this option, and the rules of Ringmaster do not. */
  readonly isIgnored?: boolean;
}

const FLAG = ['0', '1'] as const;
const POLICY = ['ACCEPT', 'DROP', 'REJECT'] as const;
export const LOG_LEVELS = ['nolog', 'emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'] as const;
export type LogLevel = Exclude<(typeof LOG_LEVELS)[number], 'nolog'>;

/** Returns null for `nolog`, and undefined for a text that is no level. */
export function readLogLevel(text: string): LogLevel | null | undefined {
  const level = LOG_LEVELS.find((one) => one === text.toLowerCase());
  return level === 'nolog' ? null : level;
}

const UNITS = ['second', 'minute', 'hour', 'day'] as const;

/** The limit for log messages about matching packets; null logs all of them. */
export type LogLimit = { readonly rate: number; readonly per: (typeof UNITS)[number]; readonly burst: number } | null;

/** `enable=1,rate=1/second,burst=5`, each part optional; undefined for any other text. */
export function readLogLimit(text: string): LogLimit | undefined {
  const parts = text.split(',').map((part) => /^\s*(?:(enable|rate|burst)=)?([0-9a-z/]+)\s*$/.exec(part));
  const found = new Map(parts.map((part, index) => [part?.[1] ?? (index === 0 ? 'enable' : ''), part?.[2] ?? '']));
  const { enable = '1', rate = '1/second', burst = '5' } = Object.fromEntries(found);
  const isRead =
    found.size === parts.length && !found.has('') && /^[01]$/.test(enable) && /^[1-9][0-9]{0,5}$/.test(burst);
  const [, count, unit] = /^([1-9][0-9]{0,5})\/(\w+)$/.exec(rate) ?? [];
  const per = UNITS.find((one) => one === unit);
  if (!isRead || per === undefined) return undefined;
  // The kernel refuses a limit whose burst, in nanoseconds, does not fit into 64 bits (nft_limit_init).
  if (per === 'day' && Number(burst) / Number(count) > 200_000) return undefined;
  return enable === '0' ? null : { rate: Number(count), per, burst: Number(burst) };
}

const CLUSTER_OPTIONS: readonly OptionFact[] = [
  { name: 'enable', about: 'enable the firewall cluster-wide', values: FLAG, standard: '0' },
  { name: 'policy_in', about: 'default policy for incoming node traffic', values: POLICY, standard: 'DROP' },
  { name: 'policy_out', about: 'default policy for outgoing node traffic', values: POLICY, standard: 'ACCEPT' },
  {
    name: 'policy_forward',
    about: 'default policy for forwarded traffic',
    values: ['ACCEPT', 'DROP'],
    standard: 'ACCEPT',
  },
  { name: 'log_ratelimit', about: 'log rate limit', values: 'text', standard: 'enable=1,rate=1/second,burst=5' },
  { name: 'ebtables', about: 'rules for bridges', values: FLAG, standard: '1', isIgnored: true },
];

const HOST_OPTIONS: readonly OptionFact[] = [
  { name: 'enable', about: 'enable the firewall on this node', values: FLAG, standard: '1' },
  { name: 'log_level_in', about: 'log level for blocked incoming traffic', values: LOG_LEVELS, standard: 'nolog' },
  { name: 'log_level_out', about: 'log level for blocked outgoing traffic', values: LOG_LEVELS, standard: 'nolog' },
  {
    name: 'log_level_forward',
    about: 'log level for blocked forwarded traffic',
    values: LOG_LEVELS,
    standard: 'nolog',
  },
  { name: 'ndp', about: 'allow IPv6 neighbor and router discovery', values: FLAG, standard: '1' },
  { name: 'nosmurfs', about: 'block packets from a broadcast address', values: FLAG, standard: '1' },
  { name: 'tcpflags', about: 'block TCP packets with invalid flag combinations', values: FLAG, standard: '0' },
  {
    name: 'nf_conntrack_allow_invalid',
    about: 'allow packets that do not belong to a tracked connection',
    values: FLAG,
    standard: '0',
  },
  { name: 'nftables', about: 'firewall backend that Proxmox VE uses', values: FLAG, standard: '0', isIgnored: true },
  {
    name: 'nf_conntrack_max',
    about: 'maximum number of tracked connections',
    values: 'number',
    standard: '262144',
    isIgnored: true,
  },
  ...['nf_conntrack_tcp_timeout_established', 'nf_conntrack_tcp_timeout_syn_recv'].map((name): OptionFact => ({
    name,
    about: 'connection tracking timeout in seconds',
    values: 'number',
    standard: '',
    isIgnored: true,
  })),
  {
    name: 'nf_conntrack_helpers',
    about: 'connection tracking helpers',
    values: 'text',
    standard: '',
    isIgnored: true,
  },
  { name: 'log_nf_conntrack', about: 'log each connection', values: FLAG, standard: '0', isIgnored: true },
  {
    name: 'protection_synflood',
    about: 'limit new connections per source address',
    values: FLAG,
    standard: '0',
    isIgnored: true,
  },
  ...['protection_synflood_rate', 'protection_synflood_burst'].map((name): OptionFact => ({
    name,
    about: 'new connections per second',
    values: 'number',
    standard: '',
    isIgnored: true,
  })),
  { name: 'smurf_log_level', about: 'log them', values: LOG_LEVELS, standard: 'nolog', isIgnored: true },
  { name: 'tcp_flags_log_level', about: 'log them', values: LOG_LEVELS, standard: 'nolog', isIgnored: true },
];

const GUEST_OPTIONS: readonly OptionFact[] = [
  {
    name: 'enable',
    about: 'enable the firewall on the NICs of this guest that have firewall=1',
    values: FLAG,
    standard: '0',
  },
  { name: 'policy_in', about: 'default policy for incoming guest traffic', values: POLICY, standard: 'DROP' },
  { name: 'policy_out', about: 'default policy for outgoing guest traffic', values: POLICY, standard: 'ACCEPT' },
  { name: 'log_level_in', about: 'log level for blocked incoming traffic', values: LOG_LEVELS, standard: 'nolog' },
  { name: 'log_level_out', about: 'log level for blocked outgoing traffic', values: LOG_LEVELS, standard: 'nolog' },
  { name: 'dhcp', about: 'allow the guest to use DHCP', values: FLAG, standard: '1' },
  { name: 'ndp', about: 'allow IPv6 neighbor and router discovery', values: FLAG, standard: '1' },
  { name: 'radv', about: 'allow the guest to advertise itself as an IPv6 router', values: FLAG, standard: '0' },
  {
    name: 'macfilter',
    about: 'allow the guest to send only from the MAC address of its NIC',
    values: FLAG,
    standard: '1',
  },
  { name: 'ipfilter', about: 'allow the guest to send only from its own IP addresses', values: FLAG, standard: '0' },
  { name: 'layer2_protocols', about: 'non-IP protocols that the guest may use', values: 'text', standard: 'all' },
  { name: 'ips', about: 'pass packets to Suricata', values: FLAG, standard: '0', isIgnored: true },
  { name: 'ips_queues', about: 'Suricata queues', values: 'text', standard: '0', isIgnored: true },
];

export const OPTIONS_OF = {
  'cluster.fw': CLUSTER_OPTIONS,
  'host.fw': HOST_OPTIONS,
  'guest.fw': GUEST_OPTIONS,
} as const;
