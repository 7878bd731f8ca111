/** The network as this node sees it. */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { isIP, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { OwnAddress } from '../core/conf/stable-addresses.ts';
import type { NodeNetwork } from './node.ts';
import { callMembers } from './peers/join-calls.ts';

/** Addresses of this machine's interfaces, with the lengths of their prefixes. */
const ownAddresses = (): OwnAddress[] =>
  Object.values(networkInterfaces()).flatMap((list) =>
    (list ?? []).map(({ address, cidr }) => ({ address, prefix: Number(cidr?.split('/')[1] ?? 128) })),
  );

/** Addresses of this machine's interfaces. */
export const localAddresses = (): string[] =>
  Object.values(networkInterfaces()).flatMap((list) => (list ?? []).map(({ address }) => address));

export function localNetwork(rootless: boolean): NodeNetwork {
  return {
    resolve: async (name) => {
      if (isIP(name) !== 0) return [name];
      try {
        return (await lookup(name, { all: true, order: 'ipv4first' })).map(({ address }) => address);
      } catch {
        return [];
      }
    },
    sourceFor,
    callMembers,
    addresses: ownAddresses,
    // The whole network 127.0.0.0/8 is local, although the interface lists 127.0.0.1 only.
    isLocal: (address) => (rootless && address.startsWith('127.')) || localAddresses().includes(address),
    udpPortTaken: (address, port) =>
      new Promise((resolve) => {
        const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
        socket.once('error', (error) => resolve(error.message));
        socket.bind({ port, address, exclusive: true }, () => socket.close(() => resolve(null)));
      }),
  };
}

/** Connects a UDP socket, which sends nothing, and reads the source address that the kernel chose. */
function sourceFor(address: string): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    const end = (source: string | null): void => {
      socket.close();
      resolve(source);
    };
    socket.once('error', () => end(null));
    socket.connect(5405, address, () => end(socket.address().address));
  });
}
