/**
 * Addresses at which the other nodes cannot reach a node. Corosync accepts all of them and starts; that node, or every
 * node, then stays alone (each tried with three real nodes: test/fixtures/corosync-rings.jsonl).
 */
import { type Special, isLinkLocalIpv6, plainAddress, readIpv4, specialOf } from '../address.ts';
import { type StoredNode, storedNodes } from '../cmap.ts';
import { type Range, type Section, nameRange, valueRange } from '../syntax.ts';
import { whoIs } from './nodes.ts';
import type { Report, Subject } from './report.ts';

interface Placed {
  readonly one: StoredNode;
  readonly link: number;
  readonly address: string;
  readonly at: Range;
}

export function checkAddresses({ document, dialect }: Subject, report: Report): void {
  const placed = storedNodes(document).flatMap((one) =>
    one.node.addresses.map(({ link, address }): Placed => ({
      one,
      link,
      address,
      at: placeOf(one.section, `ring${link}_addr`),
    })),
  );
  // Corosync 2 does not need a nodelist: it may get its addresses from elsewhere.
  const reportFault = dialect === 'corosync2' ? report.warn : report.error;
  for (const { one, link, address, at } of placed) {
    const special = specialOf(address);
    if (special === null) continue;
    // The lab without root runs several nodes of the bundled engine on loopback addresses of one machine.
    if (special === 'loopback' && (dialect === 'bundled' ? isAllLoopback(placed) : isAlone(placed, one))) continue;
    // With another link the node can still be reached; only this link fails.
    const other = one.node.addresses.some((given) => given.address !== address && specialOf(given.address) === null);
    (other ? report.warn : reportFault)({
      rule: 'address-unreachable',
      at,
      message: `${address} ${DESCRIPTIONS[special]}, so no other node can reach ${whoIs(one)} at this address.`,
      why: other
        ? `Link ${link} would never come up. Use the address of one of the node's interfaces.`
        : "Corosync accepts the file, but the node can never join. Use the address of one of the node's interfaces.",
    });
  }
  checkTwice(placed, reportFault, report);
  checkEdges(placed, report);
  if (dialect !== 'bundled') checkLinkLocal(placed, report);
}

/**
 * Corosync sets the scope of every IPv6 address to interface 2 (totemip_totemip_to_sockaddr_convert in exec/totemip.c). Measured on
 * 3.1.7: such a link connects on that interface, and on no other, whatever the zone says. So it is no error.
 */
function checkLinkLocal(placed: readonly Placed[], report: Report): void {
  const reported = new Set<number>();
  for (const { link, address, at } of placed) {
    if (!isLinkLocalIpv6(address) || reported.has(link)) continue;
    reported.add(link);
    const zone = address.includes('%') ? 'ignores the zone and ' : '';
    report.warn({
      rule: 'address-link-local',
      at,
      message: `${address} is a link-local address: Corosync ${zone}always uses the interface with index 2 in "ip link", so link ${link} stays down on any other interface.`,
      why: 'Corosync reports no error. Give the nodes unique local addresses (fd00::/8) or IPv4 addresses on this link.',
    });
  }
}

const DESCRIPTIONS: Readonly<Record<Special, string>> = {
  multicast: 'is a multicast address',
  unspecified: 'is the unspecified address',
  loopback: 'is a loopback address',
  broadcast: 'is the broadcast address',
  reserved: 'is a reserved address',
};

const isAllLoopback = (placed: readonly Placed[]): boolean =>
  placed.every(({ address }) => specialOf(address) === 'loopback');
const isAlone = (placed: readonly Placed[], own: StoredNode): boolean => placed.every(({ one }) => one === own);

function placeOf(section: Section, name: string): Range {
  const entry = section.entries.findLast((one) => one.name === name);
  return entry === undefined ? nameRange(section) : valueRange(entry);
}

function checkTwice(placed: readonly Placed[], reportFault: Report['error'], report: Report): void {
  const first = new Map<string, Placed>();
  for (const here of placed) {
    if (here.address === '') continue;
    const plain = plainAddress(here.address);
    const before = first.get(plain);
    if (before === undefined) first.set(plain, here);
    else if (before.one !== here.one) {
      reportFault({
        rule: 'address-twice',
        at: here.at,
        message: `${here.address} is already used by ${whoIs(before.one)}.`,
        why: 'Traffic meant for one node would be delivered to the other. Corosync does not check for duplicate addresses.',
      });
    } else {
      report.warn({
        rule: 'address-on-two-links',
        at: here.at,
        message: `${whoIs(here.one)} uses ${here.address} for both link ${before.link} and link ${here.link}.`,
        why: 'The links are not redundant: if that interface fails, both links fail.',
      });
    }
  }
}

/** A guess, because the prefix length is unknown here. checkEnvironment knows it on a machine of that network. */
function checkEdges(placed: readonly Placed[], report: Report): void {
  const networkOf = (address: string): number => Math.floor((readIpv4(address) ?? -1) / 256);
  for (const { link, address, at } of placed) {
    const last = (readIpv4(address) ?? 1) % 256;
    if ((last !== 0 && last !== 255) || specialOf(address) !== null) continue;
    const near = placed.some(
      (one) => one.link === link && one.address !== address && networkOf(one.address) === networkOf(address),
    );
    if (!near) continue;
    report.warn({
      rule: 'address-of-network',
      at,
      message: `${address} is the ${last === 0 ? 'network' : 'broadcast'} address if the subnet is a /24.`,
      why:
        last === 0
          ? 'A host cannot use the network address.'
          : 'If one node has the broadcast address, the whole cluster fails to form.',
    });
  }
}
