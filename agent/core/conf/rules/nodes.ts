/** Rules for the nodelist. */
import { capitalize } from '../../typography.ts';
import { familyOf, isIpv6, readIpv4 } from '../address.ts';
import { linkOfKey, linksOf, model } from '../model.ts';
import { type StoredNode, storedNodes } from '../cmap.ts';
import { type Entry, type Range, type Section, lineRange, nameRange, sectionsAt, valueRange } from '../syntax.ts';
import { addNodeNames } from '../rings-to-links.ts';
import { suggestNodeId } from '../suggestions.ts';
import { editing, replacing, type Fix, type Report, type Subject } from './report.ts';
import { switchingToKnet } from './totem.ts';
import { transportOf } from '../defaults.ts';

export function checkNodes(subject: Subject, report: Report): void {
  const { document, dialect } = subject;
  const lists = sectionsAt(document, 'nodelist');
  const listed = storedNodes(document);
  if (dialect === 'corosync2' && listed.length === 0) return;
  // Corosync's own check is satisfied by an interface section in place of addresses (seen). address-missing reports those.
  const interfaces = sectionsAt(document, 'totem.interface').some(({ entries }) => entries.length > 0);
  const addressed = listed.some(({ node }) => node.addresses.length > 0) || (interfaces && listed.length > 0);
  if (lists.length === 0 || !addressed) {
    report.error({
      rule: 'nodelist-missing',
      at: lists[0] === undefined ? lineRange(document, 1) : nameRange(lists[0]),
      message: lists.length === 0 ? 'The nodelist section is missing.' : 'No node in the nodelist has a ring0_addr.',
      why: `Corosync 3 needs at least one node with an address.${interfaces && lists.length === 0 ? ' Only Corosync 2 can run without a nodelist.' : ''}`,
    });
    return;
  }
  const second = lists[1];
  if (second !== undefined) {
    report.warn({
      rule: 'second-nodelist',
      at: nameRange(second),
      message: 'The file has a second nodelist.',
      why: 'The entries of the second nodelist silently overwrite those at the same positions in the first.',
    });
  }
  const transport = transportOf(subject);
  const [first] = listed;
  if (first !== undefined && first.node.name === null && !first.node.addresses.some(({ link }) => link === 0)) {
    report.error({
      rule: 'first-node-empty',
      at: nameRange(first.section),
      message: 'The first node has neither a name nor a ring0_addr.',
      why: 'Corosync then ignores the whole nodelist and does not start.',
    });
  }
  for (const one of listed) checkNode(one, transport, subject, report);
  checkNodeNames(listed, subject, report);
  checkNodeIds(listed, transport, subject, report);
  checkFamilies(listed, transport, subject, report);
  checkUnique(listed, dialect, report);
  // Corosync ignores empty nodes here.
  checkLinks(
    listed.filter(({ section }) => section.entries.length > 0),
    transport,
    subject,
    report,
  );
}

const entryOf = (section: Section, name: string): Entry | undefined =>
  section.entries.findLast((entry) => entry.name === name);
const at = (section: Section, name: string): Range => {
  const entry = entryOf(section, name);
  return entry === undefined ? nameRange(section) : valueRange(entry);
};
/** The node's name in sentences. */
export const whoIs = ({ section, node }: StoredNode): string =>
  node.name ?? (node.nodeId === null ? `the node on line ${section.line}` : `node ${node.nodeId}`);

function checkNode(one: StoredNode, transport: string, { dialect }: Subject, report: Report): void {
  const { section, node } = one;
  if (section.entries.length === 0) {
    report.warn({
      rule: 'node-empty',
      at: nameRange(section),
      message: 'This node section is empty.',
      why: 'Corosync silently expects one more vote, which no node provides.',
    });
    return;
  }
  if (transport === 'knet' && node.nodeId !== null && node.nodeId > 65_535) {
    report.error({
      rule: 'nodeid-knet',
      at: at(section, 'nodeid'),
      message: 'With the knet transport, a nodeid must be below 65536.',
      why: 'Corosync 3 rejects the file. Corosync 2, which does not use knet, accepts larger IDs.',
    });
  }
  if (node.addresses.length === 0) {
    const finding = {
      rule: 'address-missing',
      at: nameRange(section),
      message: `${asSubject(one)} has no ring0_addr.`,
      why: 'Corosync silently includes this node in the expected votes, but the node can never join.',
    };
    report.error(dialect === 'corosync2' ? { ...finding, why: 'Corosync 2 rejects the file.' } : finding);
  }
  for (const entry of section.entries) {
    const link = linkOfKey(entry.name);
    if (link === null) continue;
    if (link > 7) {
      report.error({
        rule: 'link-number',
        at: nameRange(entry),
        message: 'The link number must be from 0 to 7.',
        why: 'Corosync rejects the file at startup.',
      });
    } else checkAddress(entry, report);
  }
}

/** The subject of a finding that is reported once for all nodes which lack a key. */
const describeNodes = (first: StoredNode, count: number): string =>
  count === 1 ? `${asSubject(first)} has` : `${count} nodes have`;

function checkNodeNames(listed: readonly StoredNode[], subject: Subject, report: Report): void {
  const { document, dialect, hasTree, proxmox } = subject;
  const unnamed = listed.filter(({ section, node }) => section.entries.length > 0 && node.name === null);
  const [first] = unnamed;
  if (first === undefined || dialect === 'corosync2') return;
  const finding = {
    at: nameRange(first.section),
    message: `${describeNodes(first, unnamed.length)} no name.`,
    fix: editing('Use the host names as node names', document, addNodeNames),
  };
  const rule = 'node-name-missing';
  if (linksOf(document).length > 1)
    report.error({
      ...finding,
      rule: 'links-need-names',
      why: 'Corosync 3 rejects the file: with more than one link, every node needs a name.',
    });
  else if (hasTree || proxmox) report.warn({ ...finding, rule, why: '/etc/pve identifies nodes by name.' });
  else
    report.info({
      ...finding,
      rule,
      why: 'Node names are optional with one link, but are required to add a second link.',
    });
}

function checkNodeIds(listed: readonly StoredNode[], transport: string, subject: Subject, report: Report): void {
  const { dialect, proxmox } = subject;
  // Corosync does not need the nodeid of a node without addresses (seen).
  const missing = listed.filter(
    ({ section, node }) => node.addresses.length > 0 && (entryOf(section, 'nodeid') === undefined || node.nodeId === 0),
  );
  const [first] = missing;
  if (first === undefined) return;
  const finding = {
    rule: 'nodeid-missing',
    at: at(first.section, 'nodeid'),
    message: `${describeNodes(first, missing.length)} no nodeid of 1 or higher.`,
  };
  const usesIpv6 = missing.some(({ node }) => node.addresses[0]?.address.includes(':'));
  if (transport === 'knet' || dialect === 'bundled' || usesIpv6)
    report.error({
      ...finding,
      why: 'Node IDs are required with knet, with IPv6 and with the bundled engine. Corosync 2 derives them from IPv4 addresses.',
    });
  else if (proxmox)
    report.error({ ...finding, why: 'Proxmox VE needs a nodeid for every node.', rejectedBy: 'Proxmox VE' });
  // crmsh writes no IDs for Corosync 2.
  else
    (dialect === 'corosync2' ? report.info : report.warn)({
      ...finding,
      why: 'Corosync derives the ID from the IPv4 address, so the ID changes with the address.',
    });
}

export function checkAddress(entry: Entry, report: Report): void {
  const range = valueRange(entry);
  const { value } = entry;
  const broken = (why: string): void =>
    report.error({ rule: 'address', at: range, message: `"${value}" is not a valid address.`, why });
  if (value === '') return broken(`${entry.name} is empty.`);
  if (/[/[\]]/.test(value)) return broken('Enter the address without a prefix length, brackets or port.');
  if (/[ \t,;]/.test(value)) return broken('Enter exactly one address.');
  if (value.includes(':')) {
    if (!isIpv6(value)) broken('The value contains a colon, but is not an IPv6 address. Do not add a port.');
    return;
  }
  if (readIpv4(value) === null) {
    if (/^[0-9.]+$/.test(value)) broken('An IPv4 address has four numbers from 0 to 255.');
    else if (!/^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?$/.test(value)) {
      broken('Enter an IP address or a host name.');
    }
    return;
  }
  if (!/^((0|[1-9][0-9]*)\.){3}(0|[1-9][0-9]*)$/.test(value)) {
    report.warn({
      rule: 'address-odd',
      at: range,
      message: `"${value}" is probably not the address that you intended.`,
      why: 'Missing parts of an IPv4 address are filled with zeros, and a number with a leading zero is read as octal.',
    });
  }
}

function checkUnique(listed: readonly StoredNode[], dialect: Subject['dialect'], report: Report): void {
  const ids = new Map<number, StoredNode>();
  const names = new Map<string, StoredNode>();
  for (const one of listed) {
    const { section, node } = one;
    const sameId = node.nodeId === null ? undefined : ids.get(node.nodeId);
    if (sameId !== undefined) {
      report.error({
        rule: 'nodeid-twice',
        at: at(section, 'nodeid'),
        message: `nodeid ${node.nodeId} is already used by ${whoIs(sameId)}.`,
        why: 'Corosync rejects the file at startup.',
        fix: renumbering(listed, sameId, one),
      });
    } else if (node.nodeId !== null) ids.set(node.nodeId, one);
    const severity = dialect === 'corosync2' ? report.warn.bind(report) : report.error.bind(report);
    const sameName = node.name === null ? undefined : names.get(node.name);
    if (sameName !== undefined) {
      severity({
        rule: 'name-twice',
        at: at(section, 'name'),
        message: `Two nodes are named ${node.name}.`,
        why: 'Each node finds its nodelist entry by name, so one of the two nodes would use the wrong entry. Corosync does not check this.',
      });
    } else if (node.name !== null) names.set(node.name, one);
  }
}

function checkLinks(listed: readonly StoredNode[], transport: string, subject: Subject, report: Report): void {
  const all = [...new Set(listed.flatMap(({ node }) => node.addresses.map(({ link }) => link)))].sort((a, b) => a - b);
  // The redundant rings of Corosync 2 and of the bundled engine have their own rules.
  if (all.length > 1 && transport !== 'knet' && subject.dialect === 'corosync3') {
    const section = listed.find(({ node }) => node.addresses.length > 1)?.section ?? listed[0]?.section;
    report.error({
      rule: 'links-need-knet',
      at: section === undefined ? { line: 1, column: 1, endLine: 1, endColumn: 2 } : at(section, `ring${all[1]}_addr`),
      message: `Corosync 3 supports multiple links only with the knet transport, not with ${transport}.`,
      why: 'Corosync 3 rejects the file.',
      fix: switchingToKnet(subject),
    });
  }
  if (all.length > 1) {
    for (const one of listed) {
      const missing = all.filter((link) => !one.node.addresses.some((address) => address.link === link));
      if (missing.length === 0) continue;
      report.error({
        rule: 'link-missing',
        at: nameRange(one.section),
        message: `${asSubject(one)} has no address on link ${missing.join(', ')}.`,
        why: 'Corosync rejects the file: every node needs an address on every link.',
      });
    }
  }
  for (const link of all) {
    const families = listed.flatMap((one) => {
      const address = one.node.addresses.find((entry) => entry.link === link)?.address ?? '';
      const family = familyOf(address);
      return family === null ? [] : [{ one, family }];
    });
    const odd = families.find(({ family }) => family !== families[0]?.family);
    if (odd === undefined) continue;
    report.error({
      rule: 'families-mixed',
      at: at(odd.one.section, `ring${link}_addr`),
      message: `Link ${link} mixes IPv4 and IPv6 addresses.`,
      why: 'Corosync rejects the file: all addresses of a link must be of the same family.',
    });
  }
}

/** Without ip_version both families are allowed, and with transport udp only IPv4. */
function checkFamilies(
  listed: readonly StoredNode[],
  transport: string,
  { document, dialect }: Subject,
  report: Report,
): void {
  const given = model(document).totem.ipVersion;
  const narrow = given === null && transport === 'udp' && dialect !== 'bundled';
  const only = given === 'ipv4' || narrow ? 4 : given === 'ipv6' ? 6 : null;
  if (only === null) return;
  for (const section of [...listed.map((one) => one.section), ...sectionsAt(document, 'totem.interface')]) {
    for (const entry of section.entries) {
      if (linkOfKey(entry.name) === null && entry.name !== 'mcastaddr') continue;
      const family = familyOf(entry.value);
      if (family === null || family === only) continue;
      report.error({
        rule: 'family-not-allowed',
        at: valueRange(entry),
        message: `${entry.value} is an IPv${family} address, but ${given === null ? 'the udp transport defaults to' : 'ip_version is'} ipv${only}.`,
        why: 'Corosync rejects the file.',
      });
    }
  }
}

/** Begins a sentence. A name keeps its spelling. */
const asSubject = (stored: StoredNode): string => stored.node.name ?? capitalize(whoIs(stored));

/** Nodes are usually numbered by their position, so the node that breaks that order gets the ID of its position. */
function renumbering(listed: readonly StoredNode[], first: StoredNode, second: StoredNode): Fix | null {
  const used = listed.map(({ node }) => node.nodeId);
  const positionOf = (stored: StoredNode): number => listed.indexOf(stored) + 1;
  const wrong = second.node.nodeId === positionOf(second) ? first : second;
  // The last node is most likely a new one, and a gap may be the ID of a removed node.
  const keepsOrder = wrong !== listed.at(-1) && !used.includes(positionOf(wrong));
  const id = keepsOrder ? positionOf(wrong) : suggestNodeId(used);
  const entry = entryOf(wrong.section, 'nodeid');
  return entry === undefined ? null : replacing(`Give ${whoIs(wrong)} nodeid ${id}`, valueRange(entry), String(id));
}
