/** build/demo.ts puts these sockets in place of those of agent/probe/test-socket.ts, which call the kernel directly. */
import { createSocket } from 'node:dgram';
import type * as real from '../../../agent/probe/test-socket.ts';
import { MTU, type Receive } from '../cabling.ts';
import type { DatagramSocket } from './datagrams.ts';

/** The headers of IPv4 and UDP. */
const HEADERS = 28;

/** The test uses only differences of these times, and the date would add to them when the machines stand still. */
export const openClock: typeof real.openClock = async () => () => performance.now();

/** In the agent's bundle node:dgram is the simulated module, whose class lives in another bundle. */
const isSimulated = (socket: object): socket is DatagramSocket => 'watch' in socket;

/** Keeps the packets, from one address or from all, until the test asks for them. */
function queued(sender?: string): { socket: DatagramSocket; test: Omit<real.TestSocket, 'send'> } {
  const socket: object = createSocket('udp4');
  if (!isSimulated(socket)) throw new Error('this file belongs into the bundle of a simulated agent');
  const waiting: Parameters<Receive>[] = [];
  const keep: Receive = (bytes, from) => {
    if (sender === undefined || from.address === sender) waiting.push([bytes, from]);
  };
  socket.on('message', keep);
  const receive: real.TestSocket['receive'] = (take) => {
    for (const [bytes, { cameAt }] of waiting.splice(0)) take(bytes, cameAt);
  };
  return { socket, test: { receive, lost: () => 0, close: () => socket.close() } };
}

export const openTestSocket: typeof real.openTestSocket = async ({ ip, port }) => {
  const { socket, test } = queued();
  await new Promise<void>((resolve, reject) => socket.once('error', reject).bind({ address: ip, port }, resolve));
  return {
    ...test,
    send: (bytes, to, whole = false) => {
      if (whole && bytes.length + HEADERS > MTU) return false;
      // It is a struct sockaddr_in (ip(7)).
      const target = Buffer.from(to);
      socket.send(bytes, target.readUInt16BE(2), target.subarray(4, 8).join('.'));
      return true;
    },
  };
};

export const watchEnginePort: typeof real.watchEnginePort = async (address, port, from) => {
  const { socket, test } = queued(from);
  socket.watch({ address, port });
  return test;
};
