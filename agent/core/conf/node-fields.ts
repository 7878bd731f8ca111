/** Validates the name and the addresses that a user enters for a node. Each error is a sentence to show at its field. */
import { familyOf, isLinkLocalIpv6, plainAddress, specialOf } from './address.ts';
import { checkNodeAddress, checkNodeName, checkPlainName } from './valid-names.ts';

/** Corosync refuses lines of more than 510 characters, and DNS names have at most 253. */
const MAX_NAME_LENGTH = 253;

/** `needsLabel`: the name is also a directory in /etc/pve, so it must be a host name without a domain. */
export function validateNodeName(name: string, otherNames: readonly string[], needsLabel: boolean): string | null {
  if (name === '') return 'Enter a node name.';
  if (needsLabel && !checkNodeName(name).ok)
    return 'Enter the host name without its domain: up to 63 letters, digits and hyphens.';
  if (name.length > MAX_NAME_LENGTH || !checkPlainName(name).ok)
    return 'Enter a host name: letters, digits, dots, hyphens and underscores.';
  return otherNames.some((other) => other.toLowerCase() === name.toLowerCase())
    ? `Another node is already named ${name}.`
    : null;
}

export function validateHostAddress(address: string): string | null {
  if (address === '') return 'Enter an IP address or a host name.';
  const special = specialOf(address);
  if (special !== null) return `Other hosts cannot reach ${address} (${special} address).`;
  if (checkNodeAddress(address).ok) return null;
  return address.includes('/')
    ? 'Enter the address without a prefix length.'
    : 'Enter a valid IP address or host name.';
}

interface OtherAddresses {
  /** The addresses of the other nodes on the same link. */
  readonly onLink: readonly string[];
  /** All other addresses in the file. */
  readonly taken: readonly string[];
}

export function validateLinkAddress(address: string, { onLink, taken }: OtherAddresses): string | null {
  const invalid = validateHostAddress(address);
  if (invalid !== null) return invalid;
  if (isLinkLocalIpv6(address) && !onLink.some(isLinkLocalIpv6))
    return 'Corosync cannot use link-local addresses reliably.';
  const normalize = (text: string): string => plainAddress(text).toLowerCase();
  if (taken.some((other) => normalize(other) === normalize(address))) return `${address} is already in use.`;
  const family = familyOf(address);
  const others = onLink.map(familyOf).find((found) => found !== null);
  return family === null || others === undefined || others === family
    ? null
    : `Enter an IPv${others} address, like the other nodes on this link.`;
}
