/** The host name and the lines of /etc/hosts that follow a rename, and the limits of the programs that receive them. Pure. */
import { readIpv4, specialOf } from './address.ts';
import { hasAddress, hasName, isNameOf, parseHostsFile, parseHostsLine, type HostsEntry } from './hosts-file.ts';
import { checkNodeName } from './valid-names.ts';

export interface Names {
  readonly from: string;
  readonly to: string;
}

export interface NodeNames extends Names {
  /** The addresses of the renamed node. */
  readonly addresses: readonly string[];
  /** The files are those of another node, where a loopback address does not lead to the renamed one. */
  readonly isOnPeer?: boolean;
}

/** HOST_NAME_MAX of Linux. X.509 has the same limit for a common name (RFC 5280). */
const MAX_HOST_NAME = 64;
/** RFC 1035. Pacemaker's messages have room for 255 bytes. */
const MAX_DNS_NAME = 253;

/** Returns the new host name. The host keeps its name (null) if that is not the node's name, or if only the new name has a domain. */
export function renameHost(hostname: string, { from, to }: Names): string | null {
  const isNodeName = hostname === from || hostname.startsWith(`${from}.`);
  return isNodeName && (from.includes('.') || !to.includes('.')) ? to + hostname.slice(from.length) : null;
}

/** The cluster's tools resolve the name of a node, also where it is not the host name. */
export function whyNotResolvable(name: string): string | null {
  if (name.length > MAX_DNS_NAME) return `the name has ${name.length} characters; the maximum is ${MAX_DNS_NAME}`;
  if (readIpv4(name) !== null || /^\d+$/.test(name))
    return `"${name}" would be read as an IP address or a node ID: choose a name that is not a number`;
  return isNameOf(name, 'localhost') ? `"${name}" is the name of the loopback address on every node` : null;
}

/** The rules of the kernel, hostname(1) and hostnamectl. The last one would silently drop the characters that it does not accept. */
export function whyNotHostName(hostname: string): string | null {
  if (hostname.length > MAX_HOST_NAME)
    return `the host name ${hostname} would have ${hostname.length} characters, and Linux allows ${MAX_HOST_NAME}: choose a shorter name`;
  return hostname.split('.').every((part) => checkNodeName(part).ok)
    ? null
    : `"${hostname}" is not a valid host name: use letters, digits and hyphens, and do not start or end a part with a hyphen`;
}

/** Proxmox VE appends the search domain of resolv.conf for the common name (gen_pve_ssl_cert in PVE/Cluster/Setup.pm). */
export function whyNoCertificate(name: string, searchDomain: string | null): string | null {
  const commonName = searchDomain === null ? name : `${name}.${searchDomain}`;
  return commonName.length > MAX_HOST_NAME
    ? `The node certificate would be issued for ${commonName}, which has ${commonName.length} characters. OpenSSL allows ${MAX_HOST_NAME}: choose a shorter name.`
    : null;
}

/** Only its address tells whose line it is: a BMC or a host at another site may have the same name in another domain. */
const isLineOfNode = (entry: HostsEntry, { addresses, isOnPeer = false }: NodeNames): boolean =>
  specialOf(entry.address) === 'loopback' ? !isOnPeer : addresses.some((address) => hasAddress(entry, address));

/**
 * "pvecm readdress" does not edit /etc/hosts, so the line of a node may have an address that the node has given up. The exact host
 * name identifies that line, unless a line with one of the node's present network addresses has the name too.
 */
export function withFormerAddresses(hosts: string, names: NodeNames): NodeNames {
  const named = parseHostsFile(hosts).filter(
    (entry) => hasName(entry, names.from) && specialOf(entry.address) !== 'loopback',
  );
  if (named.some((entry) => isLineOfNode(entry, names))) return names;
  return { ...names, addresses: [...names.addresses, ...named.map(({ address }) => address)] };
}

/** Returns the names of a line after the rename, each with its domain. */
export function renameAliases(entry: HostsEntry, names: NodeNames): readonly string[] {
  const { from, to } = names;
  if (!isLineOfNode(entry, names) || !entry.names.some((name) => isNameOf(name, from))) return entry.names;
  return [...new Set(entry.names.map((name) => (isNameOf(name, from) ? to + name.slice(from.length) : name)))];
}

/** `lines`: of one /etc/hosts. Returns the lines of other machines that already have one of the node's new names. */
export function findRivalLines(lines: readonly string[], names: NodeNames): HostsEntry[] {
  const entries = lines.flatMap((line) => parseHostsLine(line) ?? []);
  const added = entries.flatMap((entry) => renameAliases(entry, names).filter((name) => !hasName(entry, name)));
  return entries.filter(
    (entry) => !isLineOfNode(entry, names) && [names.to, ...added].some((name) => hasName(entry, name)),
  );
}
