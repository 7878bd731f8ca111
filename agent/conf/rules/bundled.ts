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
import { editing, type Report, type Subject, removingLines, replacing } from './report.ts';

/** Sizes of an IP packet in bytes: what every IPv4 host accepts (RFC 791), and the largest possible one. */
const MIN_NETMTU = 576;
const MAX_NETMTU = 65_535;
/** Milliseconds. */
const LONG_TOKEN = 20_000;

export function checkBundled({ document }: Subject, transport: string, report: Report): void {
  const conf = model(document);
  const at = (name: string): Range => placeOfKey(document, 'totem', name);
  if (transport === 'knet') {
    if (conf.totem.rrpMode === 'passive' || conf.totem.rrpMode === 'active') {
      report.error({
        rule: 'rrp-with-knet',
        at: at('rrp_mode'),
        message: `rrp_mode ${conf.totem.rrpMode} is for the transports udp and udpu, not for knet.`,
        why: 'With knet link_mode says how several links are used.',
      });
    }
  } else checkRings(conf, transport, document, report);
  const { netmtu } = conf.totem;
  if (netmtu !== null && (netmtu < MIN_NETMTU || netmtu > MAX_NETMTU)) {
    report.error({
      rule: 'netmtu-range',
      at: at('netmtu'),
      message: `netmtu is the size of an IP packet in bytes: ${MIN_NETMTU} to ${MAX_NETMTU}.`,
      why: 'The bundled engine would not start. Without the line it is 1500.',
    });
  }
  const { token, hold } = timersOf(document);
  if (hold > token / 2) {
    report.error({
      rule: 'hold-too-long',
      at: at('hold'),
      message: `hold (${hold} ms) must not be longer than half of the token timeout (${token} ms).`,
      why: 'The others would take a token that is only held for a lost one.',
    });
  }
  const long = entryAt(document, 'totem', 'token') ?? entryAt(document, 'totem', 'token_coefficient');
  if (long !== null && token > LONG_TOKEN) {
    report.warn({
      rule: 'timer-very-long',
      at: valueRange(long),
      message: `${long.name}: a node that fails is noticed only after ${Math.round(token / 1000)} s.`,
      why: 'Until then nobody can write.',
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
      message: `With transport ${transport} there are rings 0 and 1, and no ring ${third}.`,
      why: 'More links than two need transport knet.',
    });
  }
  if (redundant && !used.includes(1)) {
    report.error({
      rule: 'rrp-needs-ring1',
      at,
      message: `rrp_mode ${conf.totem.rrpMode} needs a ring1_addr on every node.`,
      why: 'There is no second ring to be redundant with.',
      fix: mode === null ? null : replacing('Change to none', valueRange(mode), 'none'),
    });
  }
  if (!redundant && used.includes(1)) {
    report.error({
      rule: 'ring1-needs-rrp',
      at: mode === null ? place(1) : valueRange(mode),
      message: 'There are addresses of a second ring, and rrp_mode is none.',
      why: 'The second ring would not be used: say "rrp_mode: passive", or use transport knet.',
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
      message: `The bundled engine speaks UDP, not ${protocol.value}.`,
      why: 'It would not start. Use Corosync as the engine, or take the line out.',
    });
  }
  const broadcast = find('broadcast');
  if (transport !== 'udp' || broadcast?.value !== 'yes') return;
  report.error({
    rule: 'bundled-broadcast',
    at: valueRange(broadcast),
    message: 'The bundled engine does not broadcast.',
    why: 'Without the line it sends to a multicast group; where there is no multicast, use transport udpu.',
    fix: removingLines('Remove the line', broadcast.line, broadcast.line),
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
        why: 'The link would be down before an answer could come. Corosync refuses it too, from 3.1.8 on.',
      });
    }
  }
}
