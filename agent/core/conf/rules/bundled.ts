/** Rules for the bundled engine only: redundant rings, probes of links, and keys that Corosync does not check. */
import { bundledLinks, bundledTransport, timersOf } from '../defaults.ts';
import { type CorosyncConf, model, linksOf } from '../model.ts';
import {
  type Range,
  type Section,
  entryAt,
  nameRange,
  sectionsAt,
  valueRange,
  placeOfKey,
  type ConfDocument,
} from '../syntax.ts';
import { setValue } from '../edits.ts';
import { editing, type Report, type Subject, removingLine, replacing } from './report.ts';

/** Sizes of an IP packet in bytes: what every IPv4 host accepts (RFC 791), and the largest possible one. */
const MIN_NETMTU = 576;
const MAX_NETMTU = 65_535;
/** Milliseconds. */
const LONG_TOKEN = 20_000;

export function checkBundled({ document }: Subject, transport: string, report: Report): void {
  const conf = model(document);
  const at = (name: string): Range => placeOfKey(document, 'totem', name);
  if (transport !== 'knet') checkRings(conf, transport, document, report);
  const { netmtu } = conf.totem;
  if (netmtu !== null && (netmtu < MIN_NETMTU || netmtu > MAX_NETMTU)) {
    report.error({
      rule: 'netmtu-range',
      at: at('netmtu'),
      message: `netmtu must be an IP packet size from ${MIN_NETMTU} to ${MAX_NETMTU} bytes.`,
      why: 'The bundled engine does not start with this value. The default is 1500.',
    });
  }
  const { token, hold } = timersOf(document);
  if (hold > token / 2) {
    report.error({
      rule: 'hold-too-long',
      at: at('hold'),
      message: `hold (${hold} ms) must not be longer than half of the token timeout (${token} ms).`,
      why: 'The other nodes would consider the token lost while it is still being held.',
    });
  }
  const long = entryAt(document, 'totem', 'token') ?? entryAt(document, 'totem', 'token_coefficient');
  if (long !== null && token > LONG_TOKEN) {
    report.warn({
      rule: 'timer-very-long',
      at: valueRange(long),
      message: `A node failure is detected only after a token timeout of ${Math.round(token / 1000)} s.`,
      why: 'Writes to /etc/pve stall until the failure is detected.',
    });
  }
  for (const section of sectionsAt(document, 'totem.interface')) checkInterface(section, transport, report);
  checkProbes(document, conf, report);
}

/** Corosync 2 had at most two rings, and used the second only with rrp_mode (corosync.conf(5) of 2.4). */
function checkRings(conf: CorosyncConf, transport: string, document: ConfDocument, report: Report): void {
  const redundant = conf.totem.rrpMode === 'passive' || conf.totem.rrpMode === 'active';
  const used = linksOf(document);
  const third = used.find((link) => link > 1);
  const mode = entryAt(document, 'totem', 'rrp_mode');
  const at = placeOfKey(document, 'totem', 'rrp_mode');
  const place = (link: number): Range => {
    const key = sectionsAt(document, 'nodelist.node')
      .flatMap(({ entries }) => entries)
      .find(({ name }) => name === `ring${link}_addr`);
    return key === undefined ? at : nameRange(key);
  };
  if (third !== undefined) {
    report.error({
      rule: 'rings-two',
      at: place(third),
      message: `The ${transport} transport supports only rings 0 and 1, not ring ${third}.`,
      why: 'More than two links need the knet transport.',
    });
  }
  if (redundant && !used.includes(1)) {
    report.error({
      rule: 'rrp-needs-ring1',
      at,
      message: `rrp_mode ${conf.totem.rrpMode} needs a ring1_addr on every node.`,
      why: 'Redundancy needs a second ring.',
      fix: mode === null ? null : replacing('Change to none', valueRange(mode), 'none'),
    });
  }
  if (!redundant && used.includes(1)) {
    report.error({
      rule: 'ring1-needs-rrp',
      at: mode === null ? place(1) : valueRange(mode),
      message: 'The nodes have addresses for a second ring, but rrp_mode is none.',
      why: 'The second ring would not be used. Set "rrp_mode: passive", or use the knet transport.',
      fix:
        mode === null
          ? editing('Add "rrp_mode: passive"', document, (text) => setValue(text, 'totem', 'rrp_mode', 'passive'))
          : replacing('Change to passive', valueRange(mode), 'passive'),
    });
  }
}

function checkInterface(section: Section, transport: string, report: Report): void {
  const find = (name: string) => section.entries.findLast((entry) => entry.name === name);
  const protocol = find('knet_transport');
  if (protocol !== undefined && protocol.value !== 'udp') {
    report.error({
      rule: 'bundled-sctp',
      at: valueRange(protocol),
      message: `The bundled engine supports only UDP, not ${protocol.value}.`,
      why: 'The bundled engine does not start with this setting. Use Corosync as the cluster engine, or remove the line.',
      fix: removingLine(protocol),
    });
  }
  const broadcast = find('broadcast');
  if (transport !== 'udp' || broadcast?.value !== 'yes') return;
  report.error({
    rule: 'bundled-broadcast',
    at: valueRange(broadcast),
    message: 'The bundled engine does not support broadcast.',
    why: 'If you remove this line, the cluster engine uses multicast. If the network does not support multicast, use the udpu transport.',
    fix: removingLine(broadcast),
  });
}

function checkProbes(document: Subject['document'], conf: CorosyncConf, report: Report): void {
  const transport = bundledTransport(document);
  if (transport === null) return;
  for (const { link, pingInterval, pingTimeout } of bundledLinks(conf, transport)) {
    const keys = sectionsAt(document, 'totem.interface').flatMap(({ entries }) => entries);
    const key = keys.find(({ name }) => name === 'knet_ping_timeout' || name === 'knet_ping_interval');
    if (key !== undefined && pingTimeout <= pingInterval) {
      report.error({
        rule: 'ping-timeout',
        at: valueRange(key),
        message: `On link ${link} the ping timeout (${pingTimeout} ms) must be longer than the interval (${pingInterval} ms).`,
        why: 'The link would be marked down before a reply can arrive. Corosync 3.1.8 and later reject this too.',
      });
    }
  }
}
