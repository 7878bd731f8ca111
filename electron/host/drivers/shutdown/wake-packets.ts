/** Sends Wake-on-LAN packets from this computer, into those of its own subnets that have an address of the node. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import type { NodeFacts } from './facts.ts';

const PORT = 9;

const toBytes = (address: string): number[] => address.split('.').map(Number);

function findBroadcast(address: string, netmask: string): string {
  const mask = toBytes(netmask);
  return toBytes(address)
    .map((byte, index) => byte | (~(mask[index] ?? 255) & 255))
    .join('.');
}

async function send(mac: string, broadcast: string): Promise<void> {
  const socket = createSocket('udp4');
  try {
    await once(socket.bind(), 'listening');
    socket.setBroadcast(true);
    const packet = Buffer.from('ff'.repeat(6) + mac.replaceAll(':', '').repeat(16), 'hex');
    await new Promise((resolve, reject) =>
      socket.send(packet, PORT, broadcast, (error) => (error ? reject(error) : resolve(null))),
    );
  } finally {
    socket.close();
  }
}

/** Resolves to whether a packet was sent. */
export async function sendWakePackets(nics: NodeFacts['nics']): Promise<boolean> {
  // A VPN's interface has no MAC address, and carries no broadcasts.
  const own = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ family, internal, mac }) => family === 'IPv4' && !internal && mac !== '00:00:00:00:00:00');
  const sending = nics.flatMap((nic) =>
    own.flatMap(({ address, netmask }) => {
      const broadcast = findBroadcast(address, netmask);
      return broadcast === findBroadcast(nic.address, netmask) ? send(nic.mac, broadcast) : [];
    }),
  );
  return (await Promise.allSettled(sending)).some(({ status }) => status === 'fulfilled');
}
