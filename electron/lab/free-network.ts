/** Finds a network for a lab that nothing on this machine uses. */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { familyOf, isInSubnet } from '../../agent/core/conf/address.ts';

/** Networks wider than this, such as a VPN route to all of 10/8, are used only when nothing else is free. */
const WIDE_BITS = 16;

/**
 * The first three numbers of a free 10.x.y.0/24, such as `10.77.3`; null when none is free. `used` are networks in CIDR
 * notation, or single addresses. The search starts at a number derived from the lab's id, so that a lab gets the same
 * network again, and two labs that start together rarely collide. Pure.
 */
export function chooseSubnet(id: string, used: readonly string[]): string | null {
  const blocks = used
    .map((text) => text.split('/'))
    .map(([from = '', bits = '32']) => ({ from, bits: Number(bits) }))
    // The default route says nothing about networks in use.
    .filter(({ from, bits }) => familyOf(from) === 4 && bits > 0);
  const first = Number.parseInt(id, 16) % 65536;
  for (const relevant of [blocks, blocks.filter(({ bits }) => bits >= WIDE_BITS)]) {
    for (let step = 0; step < 65536; step++) {
      const number = (first + step) % 65536;
      const candidate = `10.${number >> 8}.${number & 255}`;
      if (!relevant.some(({ from, bits }) => isInSubnet(`${candidate}.0`, from, Math.min(bits, 24)))) return candidate;
    }
  }
  return null;
}

/** The engine's port (corosync.conf(5), mcastport). */
const ENGINE_PORT = 5405;
const FIRST_PORT = 20000;
const PORTS = 10000;

/**
 * For a lab without root: the first three numbers of free loopback addresses, and a free port for the SSH servers. The
 * search starts at a number derived from the lab's id. Only the first address of each network is tried.
 */
export async function freeLoopback(id: string): Promise<{ network: string; port: number }> {
  const seed = Number.parseInt(id, 16);
  for (let step = 0; step < 200; step++) {
    const number = (seed + step * 7) % (126 * 256);
    // 127.0 and 127.1 are avoided: some systems use them for host names and resolvers.
    const network = `127.${2 + Math.floor(number / 256)}.${number % 256}`;
    const port = FIRST_PORT + ((seed + step) % PORTS);
    if ((await bindsUdp(`${network}.1`)) && (await bindsTcp(`${network}.1`, port))) return { network, port };
  }
  throw new Error(`Could not find a loopback network on which UDP port ${ENGINE_PORT} is free.`);
}

function bindsUdp(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => resolve(false));
    socket.bind({ address, port: ENGINE_PORT, exclusive: true }, () => socket.close(() => resolve(true)));
  });
}

function bindsTcp(address: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, address, () => server.close(() => resolve(true)));
  });
}
