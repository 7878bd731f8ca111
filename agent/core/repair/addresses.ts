/** Finds nodes that no longer have their address in corosync.conf, proposes the new one, and names stale entries of /etc/hosts. */
import { familyOf, isInSubnet, isLinkLocalIpv6, networkOf, specialOf } from '../conf/address.ts';
import { parseHostsFile } from '../conf/hosts-file.ts';
import { linksOf, setNodeKey } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import { runtimeMembers } from '../tool-output/read-cmap.ts';
import type { InterfaceAddress } from '../tool-output/machine-questions.ts';
import type { RepairHost } from './evidence.ts';
import { ownsAddress, loadedKeysOf, hasMember, addressesOf, engineOf } from './host.ts';
import { rosterOf, correctionOn, type Member } from './roster.ts';
import type { Findings, RepairCause } from './plan-types.ts';

type Address = InterfaceAddress;

/** A secondary address or a host route, such as that of a service. */
const isFloating = ({ address, isTransient, prefix }: Address): boolean =>
  isTransient === true || prefix === (familyOf(address) === 6 ? 128 : 32);

const addressOn = ({ entry }: Member, link: number): string | undefined =>
  entry.addresses.find((address) => address.link === link)?.address;

/** The evidence has neither loopback nor link-local addresses, so those are taken on trust. */
function isReachedAt(member: Member, address: string, members: readonly Member[]): boolean {
  if (familyOf(address) !== null)
    return ownsAddress(member.node, address) || specialOf(address) === 'loopback' || isLinkLocalIpv6(address);
  // A name with several records may resolve differently for Corosync, so one that works is left alone.
  const isInUse = [...loadedKeysOf(member.node)].some(([key, value]) => key.endsWith('_addr') && value === address);
  const seesAll = members.length > 1 && members.every(({ nodeId }) => hasMember(member.node, nodeId));
  return (
    (isInUse && seesAll) || members.every(({ node }) => ownsAddress(member.node, node.resolved.get(address) ?? ''))
  );
}

const hasWorkingLink = (member: Member, members: readonly Member[]): boolean =>
  member.entry.addresses.some(({ address }) => isReachedAt(member, address, members));

const subnetOf = ({ address, prefix }: Address): string => networkOf(address, prefix);

/** Leaves out the subnets of the other links, because a link that moves there is no longer redundant. */
function listSpareAddresses({ entry, node }: Member, link: number): Address[] {
  const taken = entry.addresses.flatMap((other) =>
    other.link === link ? [] : (node.resolved.get(other.address) ?? other.address),
  );
  return addressesOf(node).filter(
    (own) => !isFloating(own) && !taken.some((other) => isInSubnet(other, own.address, own.prefix)),
  );
}

function findNewAddress(member: Member, link: number, members: readonly Member[]): string | null {
  const { name, node } = member;
  const old = addressOn(member, link) ?? '';
  const oldAddress = node.resolved.get(old) ?? old;
  if (ownsAddress(node, old)) return oldAddress;
  const family = familyOf(oldAddress);
  const spare = listSpareAddresses(member, link).filter(
    ({ address }) => family === null || familyOf(address) === family,
  );
  const settled = members.flatMap((other) => {
    const address = addressOn(other, link) ?? '';
    return ownsAddress(other.node, address) ? (other.node.resolved.get(address) ?? address) : [];
  });
  const sharesSubnet = (others: readonly string[]): Address[] =>
    spare.filter(({ address, prefix }) => others.some((other) => isInSubnet(other, address, prefix)));
  // A bridge for containers has the same address on every node.
  const common = spare.filter((own) =>
    members.every(
      (other) =>
        other === member ||
        addressesOf(other.node).some((theirs) => subnetOf(theirs) === subnetOf(own) && theirs.address !== own.address),
    ),
  );
  const guesses = hasWorkingLink(member, members)
    ? []
    : [
        ...(settled.length === 0 ? [common, common.filter(({ address }) => address === node.resolved.get(name))] : []),
        spare,
      ];
  const choices = [sharesSubnet(settled), sharesSubnet([oldAddress]), ...guesses];
  return choices.find((found) => found.length === 1)?.[0]?.address ?? null;
}

function listWrongAddresses(members: readonly Member[]): { member: Member; link: number; address: string }[] {
  return members.flatMap((member) =>
    member.entry.addresses.flatMap(({ address, link }) =>
      isReachedAt(member, address, members) ? [] : { member, link, address },
    ),
  );
}

export function fixAddresses(text: string, hosts: readonly RepairHost[]): { text: string; causes: RepairCause[] } {
  const { members } = rosterOf(text, hosts);
  let fixed = text;
  const moved = new Set<Member>();
  const details: string[] = [];
  for (const { link, member } of listWrongAddresses(members)) {
    const { entry, name, nodeId } = member;
    const found = findNewAddress(member, link, members);
    if (found === null && hasWorkingLink(member, members)) continue;
    moved.add(member);
    // checkAddresses() asks the administrator for an address that cannot be guessed.
    if (found === null) continue;
    details.push(`The proposed file uses ${found} as ring${link}_addr of ${name}.`);
    // Without a name, ring0_addr is the name of the node.
    const keys = { ...(entry.name === null && link === 0 && { name }), [`ring${link}_addr`]: found };
    for (const [key, value] of Object.entries(keys)) {
      const changed = setNodeKey(fixed, nodeId, key, value);
      if (changed.ok) fixed = changed.value;
    }
  }
  return {
    text: fixed,
    causes: correctionOn('address-changed', [...moved], 'Update the address of', details),
  };
}

/** Checks the file that is about to be installed. */
export function checkAddresses(text: string, members: readonly Member[]): Findings {
  const wrong = listWrongAddresses(members).map(({ address, link, member }) => ({
    isFatal: !hasWorkingLink(member, members),
    text: `${member.name} cannot be reached at ring${link}_addr ${address}. Addresses on the node: ${listed(addressesOf(member.node).map((own) => own.address)) || 'none'}.`,
  }));
  const hasSpareLink = linksOf(text).length > 1;
  return {
    blockers: wrong.flatMap((found) => (found.isFatal ? `${found.text} Enter the correct address in the file.` : [])),
    ...(wrong.some(({ isFatal }) => isFatal) && { needsEdit: true }),
    warnings: [
      ...wrong.flatMap((found) => (found.isFatal || !hasSpareLink ? [] : `${found.text} That link will remain down.`)),
      ...members.flatMap((member) => findStaleHosts(member, members)),
    ],
  };
}

function findStaleHosts({ name: where, node }: Member, members: readonly Member[]): string[] {
  return parseHostsFile(node.hostsFile).flatMap(({ address, names }) => {
    const named = members.find(({ name }) => names.some((alias) => shortName(alias) === shortName(name)));
    if (named === undefined || specialOf(address) !== null) return [];
    if (ownsAddress(named.node, address)) return [];
    return `/etc/hosts on ${where} maps ${named.name} to ${address}, which ${named.name} does not have. Correct that line.`;
  });
}

/** The name in its entry resolves to another address than when its Corosync started. */
export const isBoundToOldAddress = ({ entry, node }: Member): boolean =>
  entry.addresses.some(({ address }) => familyOf(address) === null) &&
  entry.addresses.every(({ address }) => ownsAddress(node, address)) &&
  runtimeMembers(loadedKeysOf(node)).some(
    ({ addresses, nodeId }) =>
      nodeId === engineOf(node)?.localNode && addresses.some(({ address }) => !ownsAddress(node, address)),
  );
