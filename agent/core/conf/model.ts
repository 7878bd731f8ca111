/** The values of a file. A missing value, and text in place of a number, is null. */
import type { QuorumKeys } from '../quorum/settings.ts';
import { perDocument } from './remembered.ts';
import { allSections, entryAt, parse, sectionsAt, type ConfDocument, type Section } from './syntax.ts';

export interface ConfAddress {
  readonly link: number;
  readonly address: string;
}

export interface ConfNode {
  readonly nodeId: number | null;
  readonly name: string | null;
  readonly votes: number;
  readonly addresses: readonly ConfAddress[];
}

interface ConfInterface {
  readonly linkNumber: number;
  readonly givenLinkNumber: number | null;
  /** The name of `linknumber` in Corosync 2. Only the bundled engine reads it. */
  readonly ringNumber: number | null;
  readonly bindnetaddr: string | null;
  readonly mcastaddr: string | null;
  readonly mcastport: number | null;
  readonly ttl: number | null;
  readonly broadcast: string | null;
  /** knet_link_priority, knet_ping_interval, knet_ping_timeout, knet_pong_count. */
  readonly priority: number | null;
  readonly pingInterval: number | null;
  readonly pingTimeout: number | null;
  readonly pongCount: number | null;
}

/** The QDevice: a host outside the cluster that votes for one partition (corosync-qdevice(8)). */
export interface QuorumDevice {
  /** Name or address of the corosync-qnetd host. */
  readonly host: string;
  /** Its TCP port. */
  readonly port: number;
  /** `ffsplit`: one vote for one of two halves. `lms`: as many votes as the last node needs to go on alone. */
  readonly algorithm: string;
  /** Most votes that it gives. */
  readonly votes: number;
}

/** TCP port of corosync-qnetd(8). */
export const QNETD_PORT = 5403;

export interface CorosyncConf {
  readonly totem: {
    readonly version: number | null;
    readonly clusterName: string | null;
    readonly configVersion: number | null;
    readonly transport: string | null;
    readonly secauth: string | null;
    readonly cryptoCipher: string | null;
    readonly cryptoHash: string | null;
    readonly token: number | null;
    readonly tokenCoefficient: number | null;
    readonly consensus: number | null;
    readonly join: number | null;
    readonly tokenRetransmit: number | null;
    /** token_retransmits_before_loss_const. */
    readonly retransmitsBeforeLoss: number | null;
    readonly hold: number | null;
    readonly merge: number | null;
    readonly netmtu: number | null;
    readonly windowSize: number | null;
    readonly maxMessages: number | null;
    readonly keyFile: string | null;
    readonly key: string | null;
    readonly ipVersion: string | null;
    readonly rrpMode: string | null;
    readonly linkMode: string | null;
    readonly interfaces: readonly ConfInterface[];
  };
  readonly nodelist: readonly ConfNode[];
  readonly quorum: QuorumKeys & { readonly provider: string | null; readonly device: QuorumDevice | null };
  /** All settings below `quorum.device` as text, by their full key: `quorum.device.net.tls`. */
  readonly deviceKeys: ReadonlyMap<string, string>;
  readonly logging: { readonly debug: string | null; readonly toSyslog: string | null };
}

/** A whole number as Corosync reads it (strtoll(3)): optional blanks and sign, then digits only. */
export function wholeNumber(text: string | null): number | null {
  if (text === null || !/^[ \t\v\f\r]*[+-]?[0-9]+$/.test(text)) return null;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : null;
}

const ADDRESS_KEY = /^ring([0-9]{1,2})_addr$/;

/** The link of a `ringX_addr` key, or null. */
export function linkOfKey(name: string): number | null {
  const found = ADDRESS_KEY.exec(name)?.[1];
  return found === undefined ? null : Number(found);
}

const last = (section: Section, name: string): string | null =>
  section.entries.findLast((entry) => entry.name === name)?.value ?? null;

export function nodeOf(section: Section): ConfNode {
  const addresses = new Map<number, string>();
  for (const entry of section.entries) {
    const link = linkOfKey(entry.name);
    if (link !== null) addresses.set(link, entry.value);
  }
  return {
    nodeId: wholeNumber(last(section, 'nodeid')),
    name: last(section, 'name'),
    votes: wholeNumber(last(section, 'quorum_votes')) ?? 1,
    addresses: [...addresses].sort(([a], [b]) => a - b).map(([link, address]) => ({ link, address })),
  };
}

/** Every link on which a node has an address, in order. */
export function linksOf(source: string | ConfDocument): number[] {
  const document = typeof source === 'string' ? parse(source) : source;
  const entries = sectionsAt(document, 'nodelist.node').flatMap((node) => node.entries);
  return [...new Set(entries.flatMap(({ name }) => linkOfKey(name) ?? []))].sort((a, b) => a - b);
}

function readDeviceKeys(document: ConfDocument): Map<string, string> {
  const sections = sectionsAt(document, 'quorum').flatMap((quorum) => [quorum, ...allSections(quorum)]);
  const entries = [document.root, ...sections]
    .flatMap(({ entries: own, path }) =>
      own.map(({ line, name, value }) => ({ line, key: path === '' ? name : `${path}.${name}`, value })),
    )
    .filter(({ key }) => key.startsWith('quorum.device.'));
  return new Map(entries.sort((a, b) => a.line - b.line).map(({ key, value }) => [key, value]));
}

export const model = perDocument(modelOf);

function modelOf(document: ConfDocument): CorosyncConf {
  const text = (path: string, name: string): string | null => entryAt(document, path, name)?.value ?? null;
  const number = (path: string, name: string): number | null => wholeNumber(text(path, name));
  const flag = (name: string): boolean => (number('quorum', name) ?? 0) > 0;
  const nodelist = sectionsAt(document, 'nodelist.node').map(nodeOf);
  return {
    totem: {
      version: number('totem', 'version'),
      clusterName: text('totem', 'cluster_name'),
      configVersion: number('totem', 'config_version'),
      transport: text('totem', 'transport'),
      secauth: text('totem', 'secauth'),
      cryptoCipher: text('totem', 'crypto_cipher'),
      cryptoHash: text('totem', 'crypto_hash'),
      token: number('totem', 'token'),
      tokenCoefficient: number('totem', 'token_coefficient'),
      consensus: number('totem', 'consensus'),
      join: number('totem', 'join'),
      tokenRetransmit: number('totem', 'token_retransmit'),
      retransmitsBeforeLoss: number('totem', 'token_retransmits_before_loss_const'),
      hold: number('totem', 'hold'),
      merge: number('totem', 'merge'),
      netmtu: number('totem', 'netmtu'),
      windowSize: number('totem', 'window_size'),
      maxMessages: number('totem', 'max_messages'),
      keyFile: text('totem', 'keyfile'),
      key: text('totem', 'key'),
      ipVersion: text('totem', 'ip_version'),
      rrpMode: text('totem', 'rrp_mode'),
      linkMode: text('totem', 'link_mode'),
      interfaces: sectionsAt(document, 'totem.interface').map((section) => ({
        // Corosync 3 does not read `ringnumber`: such a section configures link 0 (measured).
        linkNumber: wholeNumber(last(section, 'linknumber')) ?? 0,
        givenLinkNumber: wholeNumber(last(section, 'linknumber')),
        ringNumber: wholeNumber(last(section, 'ringnumber')),
        bindnetaddr: last(section, 'bindnetaddr'),
        mcastaddr: last(section, 'mcastaddr'),
        mcastport: wholeNumber(last(section, 'mcastport')),
        ttl: wholeNumber(last(section, 'ttl')),
        broadcast: last(section, 'broadcast'),
        priority: wholeNumber(last(section, 'knet_link_priority')),
        pingInterval: wholeNumber(last(section, 'knet_ping_interval')),
        pingTimeout: wholeNumber(last(section, 'knet_ping_timeout')),
        pongCount: wholeNumber(last(section, 'knet_pong_count')),
      })),
    },
    nodelist,
    quorum: {
      provider: text('quorum', 'provider'),
      expectedVotes: number('quorum', 'expected_votes') || null,
      twoNode: flag('two_node'),
      // two_node turns it on unless the file sets it (votequorum(5)).
      waitForAll: number('quorum', 'wait_for_all') === null ? flag('two_node') : flag('wait_for_all'),
      autoTieBreaker: flag('auto_tie_breaker'),
      autoTieBreakerNode: text('quorum', 'auto_tie_breaker_node'),
      lastManStanding: flag('last_man_standing'),
      lastManStandingWindow: number('quorum', 'last_man_standing_window'),
      allowDownscale: flag('allow_downscale'),
      expectedVotesTracking: flag('expected_votes_tracking'),
      device:
        // Corosync takes an empty model for no device (votequorum_qdevice_is_configured).
        (text('quorum.device', 'model') ?? '') === ''
          ? null
          : {
              host: text('quorum.device.net', 'host') ?? '',
              port: number('quorum.device.net', 'port') ?? QNETD_PORT,
              // QDEVICE_NET_DEFAULT_ALGORITHM (qdevices/qnet-config.h of corosync-qdevice).
              algorithm: text('quorum.device.net', 'algorithm') ?? 'ffsplit',
              // votequorum_readconfig (exec/votequorum.c): one less than there are nodes, when the file does not say.
              votes: number('quorum.device', 'votes') ?? Math.max(0, nodelist.length - 1),
            },
    },
    deviceKeys: readDeviceKeys(document),
    logging: { debug: text('logging', 'debug'), toSyslog: text('logging', 'to_syslog') },
  };
}
