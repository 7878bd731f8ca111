/** Rules for the timeouts and packet sizes of totem (totemconfig.c). */
import { effectiveTimers, timersOf, transportOf } from '../defaults.ts';
import { setInSection } from '../edits.ts';
import { wholeNumber } from '../model.ts';
import { type ConfDocument, type Entry, entryAt, sectionsAt, valueRange } from '../syntax.ts';
import { leastConsensus } from '../token-edit.ts';
import { type Report, type Subject, editing, removingLine, replacing } from './report.ts';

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
/** Processes on busy hosts stall for some 200 ms now and then. */
const SHORT_TOKEN = 250;

const numberOf = (entry: Entry | null | undefined): number => wholeNumber(entry?.value ?? null) ?? 0;

export function checkTimers(subject: Subject, report: Report): void {
  checkShortTimers(subject, report);
  // checkBundled has the bounds of the bundled engine.
  if (subject.dialect === 'bundled') return;
  checkPacketSizes(subject.document, report);
  checkLongTimers(subject, report);
  checkPings(subject.document, report);
}

function checkShortTimers({ document, dialect }: Subject, report: Report): void {
  const entry = (name: string): Entry | null => entryAt(document, 'totem', name);
  const value = (name: string): number => numberOf(entry(name));
  for (const [name, least] of Object.entries(MIN_VALUES)) {
    const found = entry(name);
    if (found === null || value(name) === 0 || value(name) >= least) continue;
    report.error({
      rule: 'timer-too-short',
      at: valueRange(found),
      message: `${name} must be at least ${least} ms, or 0 for the default.`,
      why: 'Corosync rejects the file.',
      fix: replacing(`Change to ${least}`, valueRange(found), String(least)),
      fallbacks: [removingLine(found)],
    });
  }
  const timers = dialect === 'bundled' ? timersOf(document) : effectiveTimers(document, dialect);
  const { token, retransmit, join } = timers;
  const retransmits = value('token_retransmits_before_loss_const') || 4;
  const tokenEntry = entry('token') ?? entry('token_retransmits_before_loss_const');
  const derived = dialect !== 'bundled' && value('token_retransmit') === 0 && retransmit < MIN_TIMER;
  if (tokenEntry !== null && (token < MIN_TIMER || derived)) {
    report.error({
      rule: 'token-too-short',
      at: valueRange(tokenEntry),
      message: `A token timeout of ${token} ms is too short for ${retransmits} retransmits.`,
      why: 'Corosync rejects the file: retransmits must be at least 30 ms apart.',
    });
  } else if (tokenEntry !== null && token < SHORT_TOKEN) {
    report.warn({
      rule: 'token-very-short',
      at: valueRange(tokenEntry),
      message: `With a token timeout of ${token} ms, a briefly overloaded node is declared failed.`,
      why: 'Each false alarm triggers a membership change, during which the cluster stalls.',
    });
  }
  const consensus = entry('consensus');
  const given = value('consensus');
  const late = consensus ?? entry('join');
  if (late !== null && timers.consensus < join) {
    report.error({
      rule: 'consensus-below-join',
      at: valueRange(late),
      message: `consensus (${timers.consensus} ms) must not be shorter than join (${join} ms).`,
      why: 'Corosync rejects the file.',
    });
  } else if (consensus !== null && given > 0 && dialect !== 'bundled' && given < leastConsensus(token)) {
    // crmsh and the cloud guides write 1.2 times `token`, whatever token_coefficient adds to it.
    const followsToken = value('token') > 0 && given >= leastConsensus(value('token'));
    (followsToken ? report.info : report.warn)({
      rule: 'consensus-below-token',
      at: valueRange(consensus),
      message: `consensus should be at least ${leastConsensus(token)} ms, which is 1.2 times the effective token timeout.`,
      why: followsToken
        ? `token_coefficient raises the token timeout to ${token} ms for this number of nodes.`
        : 'With a shorter consensus timeout, a slow node can be dropped before its token timeout expires. Corosync does not check this.',
      fix: replacing(`Change to ${leastConsensus(token)}`, valueRange(consensus), String(leastConsensus(token))),
    });
  }
}

/*
 * The bounds below were found with three real nodes of 3.1.7 on one network (test/fixtures/corosync-rings.jsonl). Beyond
 * them Corosync accepts the value silently, and then crashes or forms no cluster.
 */

/** netmtu: at 90 and below, and at 1200000 and above, every node crashes or hangs at its start. */
const MIN_NETMTU = 91;
const MAX_NETMTU = 1_048_576;
/** knet_mtu: with 100 no packet gets through, with 200 they do. */
const MIN_KNET_MTU = 200;
const ETHERNET_MTU = 1500;
/** On a busy host links stayed down with a timeout of 100 ms. pcs also requires 200. */
const MIN_PING_TIMEOUT = 200;

/** In milliseconds. Above these values three nodes on knet had formed no cluster after 15 s. */
const SLOW = { token: 20_000, merge: 10_000, send_join: 2_000 };
/** Twice the 30 s that SUSE, Red Hat and the cloud providers recommend for virtual machines in a cloud. */
const EXCESSIVE_TOKEN = 60_000;

function checkPacketSizes(document: ConfDocument, report: Report): void {
  const netmtu = entryAt(document, 'totem', 'netmtu');
  const packet = numberOf(netmtu);
  if (netmtu !== null && packet !== 0 && (packet < MIN_NETMTU || packet > MAX_NETMTU)) {
    report.error({
      rule: 'netmtu-range',
      at: valueRange(netmtu),
      message: `With a netmtu of ${packet}, Corosync crashes or hangs at startup.`,
      why: 'Neither "corosync -t" nor a reload detects an invalid netmtu. The default value is suitable for the transport.',
      fix: removingLine(netmtu),
      timeBomb: true,
    });
  }
  const knetMtu = entryAt(document, 'totem', 'knet_mtu');
  const frame = numberOf(knetMtu);
  if (knetMtu !== null && frame !== 0 && (frame < MIN_KNET_MTU || frame > ETHERNET_MTU)) {
    (frame < MIN_KNET_MTU ? report.error : report.warn)({
      rule: 'knet-mtu',
      at: valueRange(knetMtu),
      message:
        frame < MIN_KNET_MTU
          ? `A knet_mtu of ${frame} is too small for any cluster traffic.`
          : `A knet_mtu of ${frame} works only if every network between the nodes supports this MTU.`,
      why: 'Corosync reports no error when the nodes cannot connect. If you remove this line, the path MTU is discovered automatically.',
      fix: removingLine(knetMtu),
    });
  }
}

function checkLongTimers(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const seconds = (ms: number): number => Math.round(ms / 1000);
  const tokenEntry = entryAt(document, 'totem', 'token') ?? entryAt(document, 'totem', 'token_coefficient');
  // The timeout grows with the nodes and overflows at 32 bits: 4294967295 + 650 is 649 (seen).
  const token = effectiveTimers(document, dialect).token % 2 ** 32;
  // knet derives its ping interval from the token timeout. The other transports connect at once.
  const pingsSlowly =
    transportOf(subject) === 'knet' && entryAt(document, 'totem.interface', 'knet_ping_interval') === null;
  if (tokenEntry !== null && token > EXCESSIVE_TOKEN) {
    report.warn({
      rule: 'timer-very-long',
      at: valueRange(tokenEntry),
      message: `A node failure is detected only after a token timeout of ${seconds(token)} s.`,
      why: 'Until the failure is detected, the cluster stalls and no failover starts.',
    });
  } else if (tokenEntry !== null && token > SLOW.token && pingsSlowly) {
    report.info({
      rule: 'timer-very-long',
      at: valueRange(tokenEntry),
      message: `With a token timeout of ${seconds(token)} s, knet links can take ${seconds(token / 2)} s or more to come up.`,
      why: 'knet derives its ping interval from the token timeout, so a node takes longer to join after it starts.',
    });
  }
  for (const name of ['merge', 'send_join'] as const) {
    const entry = entryAt(document, 'totem', name);
    if (entry === null || numberOf(entry) <= SLOW[name]) continue;
    report.warn({
      rule: 'timer-very-long',
      at: valueRange(entry),
      message: `With this ${name} value, the nodes can take ${seconds(numberOf(entry))} s or more to form a cluster.`,
      why: 'There is no quorum until the cluster has formed.',
    });
  }
}

function checkPings(document: ConfDocument, report: Report): void {
  const { token } = effectiveTimers(document);
  for (const section of sectionsAt(document, 'totem.interface')) {
    const find = (name: string): Entry | undefined => section.entries.findLast((entry) => entry.name === name);
    const interval = find('knet_ping_interval');
    const timeout = find('knet_ping_timeout');
    const pongs = numberOf(find('knet_pong_count')) || 2;
    const intervalMs = numberOf(interval) || Math.floor(token / (pongs * 2));
    const timeoutMs = numberOf(timeout) || Math.floor(token / pongs);
    const protocol = find('knet_transport');
    if (protocol?.value === 'sctp') {
      report.warn({
        rule: 'sctp',
        at: valueRange(protocol),
        message: 'SCTP needs the sctp kernel module on every node.',
        why: 'Without the module, Corosync starts, but the link stays down. Corosync 3.2 deprecates SCTP, and kronosnet 2 removes it. The default is UDP.',
        fix: removingLine(protocol),
      });
    }
    const entry = interval ?? timeout ?? find('knet_pong_count');
    if (entry === undefined) continue;
    if (intervalMs < timeoutMs && timeoutMs >= MIN_PING_TIMEOUT) {
      if (interval !== undefined && intervalMs < MIN_PING_TIMEOUT) reportShortInterval(interval, report);
      if (numberOf(interval) > 0 === numberOf(timeout) > 0) continue;
      const [name, ms] = numberOf(interval) > 0 ? ['knet_ping_timeout', timeoutMs] : ['knet_ping_interval', intervalMs];
      report.warn({
        rule: 'ping-timers-unpaired',
        at: valueRange(entry),
        message: 'knet_ping_interval and knet_ping_timeout should be set together.',
        why: `${name} follows the token timeout instead (now ${ms} ms), so a later change of token can make the link unstable.`,
        fix: editing(`Set "${name}: ${ms}"`, document, (text) => setInSection(text, section, name, String(ms))),
      });
      continue;
    }
    report.warn({
      rule: 'ping-timeout',
      at: valueRange(entry),
      message:
        intervalMs >= timeoutMs
          ? `The ping timeout (${timeoutMs} ms) must be longer than the ping interval (${intervalMs} ms).`
          : `A ping timeout of ${timeoutMs} ms is too short. Use at least ${MIN_PING_TIMEOUT} ms.`,
      why: 'The link would be down most of the time. Corosync 3.1.8 and later reject invalid ping timers at startup.',
    });
  }
}

function reportShortInterval(interval: Entry, report: Report): void {
  report.warn({
    rule: 'ping-interval',
    at: valueRange(interval),
    message: `knet_ping_interval should be at least ${MIN_PING_TIMEOUT} ms.`,
    why: `The timer of knet has a resolution of ${MIN_PING_TIMEOUT} ms, and pcs rejects a shorter interval.`,
    fix: replacing(`Change to ${MIN_PING_TIMEOUT}`, valueRange(interval), String(MIN_PING_TIMEOUT)),
  });
}
