/** The addresses of this machine's network interfaces. */
import { networkInterfaces } from 'node:os';

/** An address of an interface, with the length of its network's prefix. */
export interface OwnAddress {
  readonly address: string;
  readonly prefix: number;
}

export interface NetworkAddress extends OwnAddress {
  readonly interface: string;
  readonly family: 4 | 6;
}

/** The addresses that other nodes could use. */
export function networkAddresses(): NetworkAddress[] {
  const found: NetworkAddress[] = [];
  for (const [name, list] of Object.entries(networkInterfaces())) {
    for (const { address, cidr, family, internal } of list ?? []) {
      const linkLocal = address.startsWith('fe80:');
      if (internal || linkLocal) continue;
      const prefix = Number(cidr?.split('/')[1] ?? 0);
      found.push({ interface: name, address, prefix, family: family === 'IPv6' ? 6 : 4 });
    }
  }
  return found;
}
