/** Rules for the totem section: encryption, timeouts, transport, interfaces (totemconfig.c). */
import { effectiveTimers, timersOf, transportOf } from '../defaults.ts';
import { encryptionOf } from '../encryption.ts';
import { model, wholeNumber, linksOf } from '../model.ts';
import {
  type ConfDocument,
  type Entry,
  type Range,
  entryAt,
  nameRange,
  sectionsAt,
  valueRange,
  placeOfKey,
  placeOfSection,
} from '../syntax.ts';
import { checkBundled } from './bundled.ts';
import { type Report, type Subject, removingLines, replacing } from './report.ts';

/** Smallest values in milliseconds; 0 means the default. */
const MIN_VALUES: Readonly<Record<string, number>> = {
  token_retransmit: 30,
  hold: 14,
  join: 30,
  consensus: 30,
  merge: 30,
  downcheck: 30,
  max_network_delay: 30,
};
const MIN_TIMER = 30;
/** Processes on busy machines stand still for some 200 ms now and then. */
const SHORT_TOKEN = 250;

export function checkTotem(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const { totem } = model(document);
  const at = (name: string): Range => placeOfKey(document, 'totem', name);
  const secauth = totem.secauth === 'on';
  // Corosync 2 encrypts unless secauth is off.
  const { cipher, hash } = encryptionOf(
    dialect === 'corosync2' && totem.secauth !== 'off' ? { ...totem, secauth: 'on' } : totem,
  );
  const transport = transportOf(subject);
  if (cipher !== 'none' && hash === 'none') {
    report.error({
      rule: 'cipher-needs-hash',
      at: at(totem.cryptoCipher === null ? 'secauth' : 'crypto_cipher'),
      message: 'A crypto_cipher needs a crypto_hash other than none.',
      why: 'Corosync refuses the file.',
    });
  }
  const encrypted = cipher !== 'none' || hash !== 'none';
  if (encrypted && transport !== 'knet' && dialect === 'corosync3') {
    report.error({
      rule: 'crypto-needs-knet',
      at: at(secauth ? 'secauth' : totem.cryptoCipher === null ? 'crypto_hash' : 'crypto_cipher'),
      message: `Encryption is only possible with transport knet, not with ${transport}.`,
      why: 'Corosync refuses the file.',
      fix: secauth ? replacing('Change secauth to off', at('secauth'), 'off') : null,
    });
  }
  if (!encrypted && dialect === 'corosync3') {
    report.info({
      rule: 'no-crypto',
      at: { ...placeOfSection(sectionsAt(document, 'totem')[0]), key: 'totem.secauth' },
      message: 'Packets are neither encrypted nor authenticated.',
      why: `Whoever reaches the ring network can read and forge them. "secauth: on" needs ${transport === 'knet' ? '' : 'transport knet, and '}a key on every node.`,
    });
  }
  if (totem.rrpMode !== null && dialect === 'corosync3') {
    const entry = entryAt(document, 'totem', 'rrp_mode');
    report.warn({
      rule: 'rrp-ignored',
      at: at('rrp_mode'),
      message: 'rrp_mode is not read by Corosync 3.',
      why: 'Redundancy comes from several links with transport knet.',
      fix: entry === null ? null : removingLines('Remove the line', entry.line, entry.line),
    });
  }
  if (dialect === 'bundled') checkBundled(subject, transport, report);
  checkTimers(subject, report);
  checkInterfaces(subject, transport, report);
}

function checkTimers({ document, dialect }: Subject, report: Report): void {
  const entry = (name: string): Entry | null => entryAt(document, 'totem', name);
  const value = (name: string): number => wholeNumber(entry(name)?.value ?? null) ?? 0;
  for (const [name, least] of Object.entries(MIN_VALUES)) {
    const found = entry(name);
    const given = value(name);
    if (found === null || given === 0 || given >= least) continue;
    report.error({
      rule: 'timer-too-short',
      at: valueRange(found),
      message: `${name} must be at least ${least} ms, or 0 for its default.`,
      why: 'Corosync refuses the file.',
      fix: replacing(`Change to ${least}`, valueRange(found), String(least)),
    });
  }
  const {
    token,
    retransmit,
    consensus: effective,
    join,
  } = dialect === 'bundled' ? timersOf(document) : effectiveTimers(document, dialect);
  const retransmits = value('token_retransmits_before_loss_const') || 4;
  const tokenEntry = entry('token') ?? entry('token_retransmits_before_loss_const');
  const derived = dialect !== 'bundled' && value('token_retransmit') === 0 && retransmit < MIN_TIMER;
  if (tokenEntry !== null && (token < MIN_TIMER || derived)) {
    report.error({
      rule: 'token-too-short',
      at: valueRange(tokenEntry),
      message: `A token timeout of ${token} ms is too short for ${retransmits} retransmissions.`,
      why: 'Corosync refuses the file: between two retransmissions there must be at least 30 ms.',
    });
  } else if (tokenEntry !== null && token < SHORT_TOKEN) {
    report.warn({
      rule: 'token-very-short',
      at: valueRange(tokenEntry),
      message: `With a token timeout of ${token} ms a node that is busy for a moment counts as dead.`,
      why: 'Each time the ring ends and forms anew, and nobody can write meanwhile.',
    });
  }
  const consensus = entry('consensus');
  const given = value('consensus');
  const late = consensus ?? entry('join');
  if (late !== null && effective < join) {
    report.error({
      rule: 'consensus-below-join',
      at: valueRange(late),
      message: `consensus (${effective} ms) must not be shorter than join (${join} ms).`,
      why: 'Corosync refuses the file.',
    });
  } else if (consensus !== null && given > 0 && dialect !== 'bundled') {
    if (given < 1.2 * token) {
      report.warn({
        rule: 'consensus-below-token',
        at: valueRange(consensus),
        message: `consensus should be at least 1.2 times the token timeout, ${Math.ceil(1.2 * token)} ms.`,
        why: 'A node that is only slow would be given up before its token is lost. Corosync does not check it.',
        fix: replacing(`Change to ${Math.ceil(1.2 * token)}`, valueRange(consensus), String(Math.ceil(1.2 * token))),
      });
    }
  }
}

function checkInterfaces({ document, dialect }: Subject, transport: string, report: Report): void {
  const used = linksOf(document);
  for (const section of sectionsAt(document, 'totem.interface')) {
    const find = (name: string): Entry | undefined => section.entries.findLast((entry) => entry.name === name);
    const link = dialect === 'corosync2' ? undefined : find('linknumber');
    const ring = dialect === 'bundled' ? (find('ringnumber')?.value ?? null) : null;
    const number = wholeNumber(link?.value ?? null) ?? wholeNumber(ring) ?? 0;
    if (number > 7 && link !== undefined && section.entries.some((entry) => entry !== link)) {
      report.error({
        rule: 'link-number',
        at: valueRange(link),
        message: 'There are links 0 to 7.',
        why: 'Corosync refuses the file.',
      });
    }
    const ringnumber = find('ringnumber');
    if (ringnumber !== undefined && dialect === 'corosync3' && ringnumber.value !== '0') {
      report.warn({
        rule: 'ringnumber-ignored',
        at: nameRange(ringnumber),
        message: 'ringnumber is not read by Corosync 3: this section configures link 0.',
        why: 'Corosync 3 calls it linknumber.',
        fix: replacing('Change to "linknumber"', nameRange(ringnumber), 'linknumber'),
      });
    }
    const ttl = find('ttl');
    if (ttl !== undefined && wholeNumber(ttl.value) !== 1 && wholeNumber(ttl.value) !== null && transport !== 'udp') {
      report.error({
        rule: 'ttl-needs-udp',
        at: valueRange(ttl),
        message: 'ttl is only for transport udp.',
        why: 'Corosync does not start with it, though a reload takes the file.',
        fix: removingLines('Remove the line', ttl.line, ttl.line),
      });
    }
    const priority = find('knet_link_priority');
    if (priority !== undefined && ![0, 1, null].includes(wholeNumber(priority.value)) && transport !== 'knet') {
      report.error({
        rule: 'priority-needs-knet',
        at: valueRange(priority),
        message: 'knet_link_priority is only for transport knet.',
        why: 'Corosync refuses the file.',
        fix: removingLines('Remove the line', priority.line, priority.line),
      });
    }
    if (
      dialect !== 'corosync2' &&
      number <= 7 &&
      used.length > 0 &&
      !used.includes(number) &&
      // With transport udp Corosync accepts a section that has only a port (seen).
      section.entries.some((entry) => entry !== link && !(transport === 'udp' && entry.name === 'mcastport'))
    ) {
      report.error({
        rule: 'interface-without-link',
        at: nameRange(section),
        message: `No node has an address on link ${number}.`,
        why: 'Corosync takes the link for configured, finds nobody on it, and refuses the file.',
        fix: section.closeLine === null ? null : removingLines('Remove the section', section.line, section.closeLine),
      });
    }
  }
}

/*
 * The bounds below were found with three real nodes of 3.1.7 on one network (test/fixtures/corosync-rings.jsonl). Beyond
 * them Corosync accepts the value silently, and then crashes or forms no ring.
 */

/** netmtu: at 90 and below, and at 1200000 and above, every node crashes or hangs at its start. */
const MIN_NETMTU = 91;
const MAX_NETMTU = 1_048_576;
/** knet_mtu: with 100 no packet of the ring gets through, with 200 they do. */
const MIN_KNET_MTU = 200;
const ETHERNET_MTU = 1500;
/** On a busy machine links stayed down with a timeout of 100 ms. pcs also requires 200. */
const MIN_PING_TIMEOUT = 200;

/** In milliseconds. Above these values three nodes had formed no ring after 15 s. */
const SLOW = { token: 20_000, merge: 10_000, send_join: 2_000 };

export function checkForming({ document, dialect }: Subject, report: Report): void {
  // checkBundled has the bounds of the bundled engine.
  if (dialect === 'bundled') return;
  const numberOf = (entry: Entry | null): number => wholeNumber(entry?.value ?? null) ?? 0;
  const netmtu = entryAt(document, 'totem', 'netmtu');
  const packet = numberOf(netmtu);
  if (netmtu !== null && packet !== 0 && (packet < MIN_NETMTU || packet > MAX_NETMTU)) {
    report.error({
      rule: 'netmtu-range',
      at: valueRange(netmtu),
      message: `With a netmtu of ${packet} Corosync crashes or hangs when it starts.`,
      why: 'Neither corosync -t nor a reload says so. Without the line it follows from the transport.',
      fix: removingLines('Remove the line', netmtu.line, netmtu.line),
      timeBomb: true,
    });
  }
  const knetMtu = entryAt(document, 'totem', 'knet_mtu');
  const frame = numberOf(knetMtu);
  if (knetMtu !== null && frame !== 0 && (frame < MIN_KNET_MTU || frame > ETHERNET_MTU)) {
    const say = frame < MIN_KNET_MTU ? report.error : report.warn;
    say({
      rule: 'knet-mtu',
      at: valueRange(knetMtu),
      message:
        frame < MIN_KNET_MTU
          ? `With a knet_mtu of ${frame} no packet of the ring gets through.`
          : `With a knet_mtu of ${frame} no ring forms, unless every network between the nodes takes packets as large.`,
      why: 'Corosync says nothing. Without the line it measures what the network takes.',
      fix: removingLines('Remove the line', knetMtu.line, knetMtu.line),
    });
  }
  const [token, merge, sendJoin] = ['token', 'merge', 'send_join'].map((name) => entryAt(document, 'totem', name));
  for (const [entry, value, most] of [
    // The timeout grows with the nodes and overflows at 32 bits: 4294967295 + 650 is 649 (seen).
    [token ?? entryAt(document, 'totem', 'token_coefficient'), effectiveTimers(document).token % 2 ** 32, SLOW.token],
    [merge, numberOf(merge ?? null), SLOW.merge],
    [sendJoin, numberOf(sendJoin ?? null), SLOW.send_join],
  ] as const) {
    if (entry === null || entry === undefined || value <= most) continue;
    report.warn({
      rule: 'timer-very-long',
      at: valueRange(entry),
      message: `${entry.name}: after a start the nodes find each other only after ${Math.round(value / 1000)} s or more.`,
      why: 'Until then there is no quorum. Corosync says nothing.',
    });
  }
  checkPings(document, report);
}

function checkPings(document: ConfDocument, report: Report): void {
  const { token } = effectiveTimers(document);
  for (const { entries } of sectionsAt(document, 'totem.interface')) {
    const find = (name: string): Entry | undefined => entries.findLast((entry) => entry.name === name);
    const interval = find('knet_ping_interval');
    const timeout = find('knet_ping_timeout');
    const given = (entry: Entry | undefined): number => wholeNumber(entry?.value ?? null) ?? 0;
    const pongs = given(find('knet_pong_count')) || 2;
    const every = given(interval) || Math.floor(token / (pongs * 2));
    const lost = given(timeout) || Math.floor(token / pongs);
    const protocol = find('knet_transport');
    if (protocol?.value === 'sctp') {
      report.warn({
        rule: 'sctp',
        at: valueRange(protocol),
        message: 'sctp needs a module of the kernel on every node: without it the link stays down.',
        why: 'Corosync starts all the same, and no ring forms. Its newer versions advise against sctp: udp is the default.',
        fix: removingLines('Remove the line', protocol.line, protocol.line),
      });
    }
    const entry = interval ?? timeout ?? find('knet_pong_count');
    if (entry === undefined || (every < lost && lost >= MIN_PING_TIMEOUT)) continue;
    report.warn({
      rule: 'ping-timeout',
      at: valueRange(entry),
      message:
        every >= lost
          ? `A probe of the link counts as lost after ${lost} ms, and the next goes out after ${every} ms only.`
          : `A probe of the link counts as lost after ${lost} ms.`,
      why: 'The link is down most of the time, and no ring forms. Corosync 3.1.8 and later refuse impossible times at a start.',
    });
  }
}
