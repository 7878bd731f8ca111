/** Opens a UDP socket: by system calls (native-socket.ts), or with Node's dgram where koffi has no build for this machine. */
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { openNative } from './native-socket.ts';
import { SOCKET_BUFFER, systemCalls } from './socket-calls.ts';
import { cannotListen, type SocketPlan, type UdpSocket } from './udp-socket.ts';

/** Rejects with AddressNotLocal, or with a sentence. */
export async function openUdpSocket(plan: SocketPlan, interfaceIndex: (ip: string) => number): Promise<UdpSocket> {
  const calls = systemCalls();
  return calls === null ? openPlain(plan) : openNative(calls, plan, interfaceIndex);
}

// --- with dgram alone, where koffi has no build for this machine ---

/** Much slower, and without don't-fragment: `probe` always returns true. */
async function openPlain(plan: SocketPlan): Promise<UdpSocket> {
  const socket = createSocket({ type: isIP(plan.ip) === 6 ? 'udp6' : 'udp4', reuseAddr: plan.member !== undefined });
  await new Promise<void>((resolve, reject) => {
    socket.once('error', (error: NodeJS.ErrnoException) => reject(cannotListen(plan, Math.abs(error.errno ?? 0))));
    socket.bind({ address: plan.ip, port: plan.port, exclusive: plan.member === undefined }, resolve);
  });
  socket.removeAllListeners('error');
  // ICMP errors come from absent peers, which the ring notices by its own timeouts.
  socket.on('error', () => undefined);
  const { receive } = plan;
  if (receive !== null) socket.on('message', (bytes, from) => receive(bytes, from.address));
  try {
    socket.setRecvBufferSize(SOCKET_BUFFER);
  } catch {
    // The system's limit (net.core.rmem_max) applies.
  }
  if (plan.member !== undefined) socket.addMembership(plan.ip, plan.member.local);
  if (plan.multicast !== undefined) {
    socket.setMulticastInterface(plan.multicast.local);
    socket.setMulticastTTL(plan.multicast.hops);
    socket.setMulticastLoopback(false);
  }
  return {
    send: (packets, to) => {
      for (const packet of packets) socket.send(packet, to.port, to.ip, () => undefined);
    },
    probe: (packet, to) => {
      socket.send(packet, to.port, to.ip, () => undefined);
      return true;
    },
    close: () => new Promise((resolve) => socket.close(() => resolve())),
  };
}
