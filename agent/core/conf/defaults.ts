/** The transport, timers and links that each engine uses where the file leaves them out. */
import { holdsForAll, requiresEncryption, type Builds } from './builds.ts';
import { lookupTable } from '../lookup-table.ts';
import { type CorosyncConf, model, wholeNumber } from './model.ts';
import { type ConfDocument, entryAt } from './syntax.ts';
import { storedEntries } from './cmap.ts';
import { encryptionOf } from './encryption.ts';
import type { KeyFact } from './key-facts.ts';
import type { Dialect, Subject } from './rules/report.ts';

export type BundledTransport = 'udp' | 'udpu' | 'knet';

const isForCorosync2 = (document: ConfDocument): boolean =>
  entryAt(document, 'totem', 'rrp_mode') !== null || entryAt(document, 'totem.interface', 'ringnumber') !== null;

/**
 * Without `transport` the default is knet, as in Corosync 3. A file with `rrp_mode` or `ringnumber` was written for
 * Corosync 2, whose default is multicast (corosync.conf(5) of each version).
 */
export function bundledTransport(document: ConfDocument): BundledTransport | null {
  const given = entryAt(document, 'totem', 'transport')?.value ?? null;
  if (given === null) return isForCorosync2(document) ? 'udp' : 'knet';
  return given === 'udp' || given === 'udpu' || given === 'knet' ? given : null;
}

/** In milliseconds. RingTimeouts in agent/core/totem explains them. */
export interface BundledTimers {
  readonly token: number;
  readonly retransmit: number;
  readonly hold: number;
  readonly join: number;
  readonly consensus: number;
  readonly merge: number;
}

/**
 * Corosync's defaults notice a dead node after 8 s with three nodes and 16.6 s with nine (measured). These need less than
 * 1.5 s (token + consensus), and a process that stands still for 500 ms stays a member.
 */
const TOKEN = 800;
/** The token visits every node, and on busy nodes it waits at each. 32 nodes get 1.4 s, and can write 3 s after one of them has died. */
const TOKEN_COEFFICIENT = 20;
const CONSENSUS_PART = 0.4;
/**
 * An idle token rests for 192 ms, and each rotation wakes every node. So the token comes once within the last fifth of the second between
 * two probes of a link, and the probe shares that wakeup (totem/links/health.ts).
 */
const HOLD_PART = 0.24;
/**
 * While a file with another token timeout is being loaded, nodes have different timeouts for a moment. This bound keeps a
 * node with a long timeout from holding an idle token longer than another node's timeout.
 */
const MAX_HOLD = TOKEN * HOLD_PART;
const JOIN = 50;
const MERGE = 200;
/** The token is sent again this often within its timeout. */
const RETRANSMITS = 12;
const MIN_RETRANSMIT = 10;

/** The timers of the bundled engine. As in Corosync, 0 means the default, and the token timeout grows with the nodelist. */
export function bundledTimers(conf: CorosyncConf): BundledTimers {
  const { totem, nodelist } = conf;
  const coefficient = totem.tokenCoefficient ?? TOKEN_COEFFICIENT;
  const token = (totem.token || TOKEN) + coefficient * Math.max(0, nodelist.length - 2);
  const parts = totem.retransmitsBeforeLoss ? totem.retransmitsBeforeLoss + 0.2 : RETRANSMITS;
  return {
    token,
    retransmit: totem.tokenRetransmit || Math.max(MIN_RETRANSMIT, Math.round(token / parts)),
    hold: totem.hold || Math.round(Math.min(MAX_HOLD, token * HOLD_PART)),
    join: totem.join || JOIN,
    consensus: totem.consensus || Math.round(token * CONSENSUS_PART),
    merge: totem.merge || MERGE,
  };
}

export interface BundledLink {
  readonly link: number;
  /** UDP port. */
  readonly port: number;
  readonly priority: number;
  /** Milliseconds. */
  readonly pingInterval: number;
  readonly pingTimeout: number;
  readonly pongCount: number;
  readonly bindnetaddr: string | null;
  /** Null when the file has none: transport udp then uses multicastGroup. */
  readonly mcastaddr: string | null;
  readonly ttl: number;
}

/**
 * corosync.conf(5), mcastport. With transport udp, multicast is sent from the port below, 5404, as Corosync does (seen with
 * ss on 3.1.7): this is why manuals say to open both ports.
 */
const PORT = 5405;
/**
 * The UDP port of direct acks beside Corosync. No link of knet uses it, and firewalls that were made for Corosync 2 let it through, as
 * does ours in every release.
 */
export const ACK_PORT = 5404;
const PONG_COUNT = 2;

/** Every link on which a node has an address, with the settings of its interface sections. Later sections win. */
export function bundledLinks(conf: CorosyncConf, transport: BundledTransport): BundledLink[] {
  const { token } = bundledTimers(conf);
  const numbers = new Set(conf.nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  return [...numbers]
    .sort((a, b) => a - b)
    .map((link) => {
      const sections = conf.totem.interfaces.filter((one) => (one.givenLinkNumber ?? one.ringNumber ?? 0) === link);
      const last = <K extends keyof (typeof sections)[number]>(name: K) =>
        sections.findLast((section) => section[name] !== null)?.[name] ?? null;
      const pongCount = last('pongCount') || PONG_COUNT;
      return {
        link,
        // With knet each link has its own port. The rings of Corosync 2 share one and differ by their networks.
        port: last('mcastport') || (transport === 'knet' ? PORT + link : PORT),
        priority: last('priority') ?? 1,
        pingInterval: last('pingInterval') || Math.round(token / (pongCount * 2)),
        pingTimeout: last('pingTimeout') || Math.round(token / pongCount),
        pongCount,
        bindnetaddr: last('bindnetaddr'),
        mcastaddr: last('mcastaddr'),
        ttl: last('ttl') ?? 1,
      };
    });
}

export const timersOf = (document: ConfDocument): BundledTimers => bundledTimers(model(document));

/**
 * The timeouts with which Corosync 3 runs (corosync.conf(5), cmap_keys(7): runtime.config.totem.*), in milliseconds. Tested
 * against 291 real starts of 3.1.7.
 */
export interface EffectiveTimers {
  readonly token: number;
  readonly retransmit: number;
  readonly hold: number;
  readonly consensus: number;
  readonly join: number;
}

const DEFAULT_TOKEN = 3000;
/** corosync.conf(5) of 2.4. */
const DEFAULT_TOKEN_2 = 1000;
const DEFAULT_COEFFICIENT = 650;
const DEFAULT_RETRANSMITS = 4;
const DEFAULT_JOIN = 50;
/** The value that an overflow of a signed 32-bit number results in (measured). */
const OVERFLOW_VALUE = 2 ** 31;
/** `hold` is shorter by one tick of a kernel at 100 Hz. */
const TICK = 10;

export function effectiveTimers(document: ConfDocument, dialect: Dialect = 'corosync3'): EffectiveTimers {
  const value = (name: string): number => wholeNumber(entryAt(document, 'totem', name)?.value ?? null) ?? 0;
  const coefficient =
    entryAt(document, 'totem', 'token_coefficient') === null ? DEFAULT_COEFFICIENT : value('token_coefficient');
  // Only nodes with an address on link 0 count (measured: without link 0 no coefficient is added).
  const placed = storedEntries(document).flatMap(({ entry, key }) =>
    /^ring0+_addr$/.test(entry.name) ? (/^nodelist\.node\.(\d+)\.ring0+_addr$/.exec(key ?? '')?.[1] ?? []) : [],
  );
  const nodes = new Set(placed).size;
  const standard = dialect === 'corosync2' ? DEFAULT_TOKEN_2 : DEFAULT_TOKEN;
  const token = (value('token') || standard) + Math.max(0, nodes - 2) * coefficient;
  const retransmits = value('token_retransmits_before_loss_const') || DEFAULT_RETRANSMITS;
  const retransmit = value('token_retransmit') || Math.floor(token / (retransmits + 0.2));
  return {
    token,
    retransmit,
    hold: value('hold') || Math.floor(retransmit * 0.8 - TICK),
    consensus: value('consensus') || Math.min(Math.floor(token * 1.2), OVERFLOW_VALUE),
    join: value('join') || DEFAULT_JOIN,
  };
}

/** The transport that the program which reads the file will use. */
export const transportOf = ({ document, dialect }: Pick<Subject, 'document' | 'dialect'>): string =>
  (dialect === 'bundled' ? bundledTransport(document) : null) ??
  model(document).totem.transport ??
  (dialect === 'corosync2' ? 'udp' : 'knet');

/** Defaults that differ from those of Corosync 3, which `KeyFact.standard` has. */
const OTHER_STANDARDS: Readonly<Partial<Record<Dialect, Readonly<Record<string, string>>>>> = {
  corosync2: { 'totem.token': String(DEFAULT_TOKEN_2), 'totem.netmtu': '1500', 'totem.transport': 'udp' },
  bundled: {
    'totem.token': String(TOKEN),
    'totem.token_coefficient': String(TOKEN_COEFFICIENT),
    'totem.netmtu': '1500',
    'totem.token_retransmits_before_loss_const': String(RETRANSMITS),
  },
};
/** Corosync 3 has these defaults with another transport than knet: totem_config_validate and totem_config_get_ip_version (exec/totemconfig.c). */
const WITHOUT_KNET: Readonly<Record<string, Readonly<Record<string, string>>>> = lookupTable({
  udp: { 'totem.netmtu': '1500', 'totem.ip_version': 'ipv4' },
  udpu: { 'totem.netmtu': '1500' },
});
const ofTransport = (dialect: Dialect, transport: string): Readonly<Record<string, string>> =>
  (dialect === 'corosync3' ? WITHOUT_KNET[transport] : undefined) ?? {};

const ENCRYPTING: Readonly<Record<string, string>> = {
  'totem.secauth': 'on',
  'totem.crypto_cipher': 'aes256',
  'totem.crypto_hash': 'sha256',
};

export const standardOf = (
  { section, name, standard }: KeyFact,
  dialect: Dialect,
  transport = 'knet',
  builds?: Builds,
): string | null => {
  const path = `${section}.${name}`;
  const ofBuilds = dialect === 'corosync3' && holdsForAll(builds, requiresEncryption) ? ENCRYPTING[path] : undefined;
  return ofBuilds ?? OTHER_STANDARDS[dialect]?.[path] ?? ofTransport(dialect, transport)[path] ?? standard;
};

/** A value that follows from another setting where the file does not give it. */
export interface DerivedValue {
  readonly value: string;
  /** The other setting: `totem.token`. */
  readonly from: string;
}

/** By setting; those of a link end in its number: `totem.interface.mcastport#1`. */
export function derivedValues(
  document: ConfDocument,
  dialect: Dialect,
  builds?: Builds,
): ReadonlyMap<string, DerivedValue> {
  const conf = model(document);
  const timers = dialect === 'bundled' ? bundledTimers(conf) : effectiveTimers(document, dialect);
  const found = new Map<string, DerivedValue>();
  const put = (key: string, value: number | string, from: string): void =>
    void found.set(key, { value: String(value), from });
  const standards = ofTransport(dialect, conf.totem.transport ?? 'knet');
  for (const [key, value] of Object.entries(standards)) put(key, value, 'totem.transport');
  if (dialect === 'bundled' && isForCorosync2(document))
    put(
      'totem.transport',
      'udp',
      entryAt(document, 'totem', 'rrp_mode') === null ? 'totem.interface.ringnumber' : 'totem.rrp_mode',
    );
  put('totem.token_retransmit', timers.retransmit, 'totem.token');
  put('totem.hold', timers.hold, dialect === 'bundled' ? 'totem.token' : 'totem.token_retransmit');
  put('totem.consensus', timers.consensus, 'totem.token');
  const { cipher, hash } = encryptionOf(conf.totem, dialect, builds);
  put('totem.crypto_cipher', cipher, 'totem.secauth');
  put('totem.crypto_hash', hash, 'totem.secauth');
  if (conf.quorum.twoNode) put('quorum.wait_for_all', 1, 'quorum.two_node');
  const votes = conf.nodelist.reduce((sum, node) => sum + node.votes, 0);
  put('quorum.expected_votes', votes, 'nodelist.node.quorum_votes');
  for (const { link, port, pongCount } of bundledLinks(
    conf,
    transportOf({ document, dialect }) === 'knet' ? 'knet' : 'udp',
  )) {
    put(`totem.interface.mcastport#${link}`, port, 'totem.interface.linknumber');
    put(`totem.interface.knet_ping_interval#${link}`, Math.floor(timers.token / (pongCount * 2)), 'totem.token');
    put(`totem.interface.knet_ping_timeout#${link}`, Math.floor(timers.token / pongCount), 'totem.token');
  }
  return found;
}
