/** Finds the program that listens on a UDP port of this machine, as ss(8) does. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { addressBytes } from '../core/conf/address.ts';

export interface PortOwner {
  readonly pid: number;
  readonly program: string;
}

/** `unknown`: this process may not see it. Null when nobody listens there. */
export function ownerOfUdpPort(ip: string, port: number): PortOwner | 'unknown' | null {
  const tables = ['udp', 'udp6'].map((table) => textOf(`/proc/net/${table}`));
  if (tables[0] === '') return 'unknown';
  const inodes = new Set(tables.flatMap((table) => socketsOn(table, ip, port)));
  if (inodes.size === 0) return null;
  for (const entry of entriesOf('/proc')) {
    if (!/^\d+$/.test(entry)) continue;
    for (const fd of entriesOf(`/proc/${entry}/fd`)) {
      const inode = /^socket:\[(\d+)\]$/.exec(linkOf(`/proc/${entry}/fd/${fd}`))?.[1];
      if (inode !== undefined && inodes.has(inode))
        return { pid: Number(entry), program: textOf(`/proc/${entry}/comm`).trim() };
    }
  }
  return 'unknown';
}

/**
 * The inodes of the sockets that take the packets to this address and port. `table`: /proc/net/udp or udp6, whose second column is
 * ADDRESS:PORT in hexadecimal.
 */
export function socketsOn(table: string, ip: string, port: number): string[] {
  const own = kernelHex(ip);
  return table
    .split('\n')
    .slice(1)
    .flatMap((line) => {
      const columns = line.trim().split(/\s+/);
      const [address = '', at = ''] = (columns[1] ?? '').split(':');
      const isOurs = address === own || /^0+$/.test(address);
      return isOurs && Number.parseInt(at, 16) === port && columns[9] !== undefined ? [columns[9]] : [];
    });
}

/** The kernel prints words of 32 bits in the machine's order, which is little-endian on all machines that we support. */
const kernelHex = (ip: string): string => Buffer.from(addressBytes(ip)).swap32().toString('hex').toUpperCase();

/** Returns `otherwise` when `read` fails: a process can end while it is looked at. */
function quietly<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
const textOf = (path: string): string => quietly(() => readFileSync(path, 'utf8'), '');
const linkOf = (path: string): string => quietly(() => readlinkSync(path), '');
const entriesOf = (path: string): string[] => quietly(() => readdirSync(path), []);
