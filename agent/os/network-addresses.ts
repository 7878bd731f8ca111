/** The addresses of this machine's network interfaces. */
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { addressBytes } from '../core/conf/address.ts';
import type { OwnAddress } from '../core/conf/stable-addresses.ts';

export interface NetworkAddress extends OwnAddress {
  readonly interface: string;
  readonly family: 4 | 6;
}

const IFA_F_TEMPORARY = 0x01;

/** An IPv6 privacy address (RFC 8981). The fifth column of /proc/net/if_inet6 has the flags. */
function isTemporary(address: string): boolean {
  try {
    const digits = Buffer.from(addressBytes(address)).toString('hex');
    const rows = readFileSync('/proc/net/if_inet6', 'utf8').split('\n');
    const flags = rows.find((row) => row.startsWith(`${digits} `))?.split(/ +/)[4] ?? '0';
    return (Number.parseInt(flags, 16) & IFA_F_TEMPORARY) !== 0;
  } catch {
    return false;
  }
}

/** The addresses that other nodes could use. */
export function networkAddresses(): NetworkAddress[] {
  const found: NetworkAddress[] = [];
  for (const [name, list] of Object.entries(networkInterfaces())) {
    for (const { address, cidr, family, internal } of list ?? []) {
      const linkLocal = address.startsWith('fe80:');
      if (internal || linkLocal) continue;
      const prefix = Number(cidr?.split('/')[1] ?? 0);
      const isTransient = family === 'IPv6' && isTemporary(address);
      found.push({
        interface: name,
        address,
        prefix,
        family: family === 'IPv6' ? 6 : 4,
        ...(isTransient && { isTransient }),
      });
    }
  }
  return found;
}
