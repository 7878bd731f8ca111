/**
 * A program that passes IPMI from its first address to ipmi_sim at its second one. The simulator ignores "Get Channel Cipher Suites",
 * for which each call of ipmitool would wait 10 s. This relay refuses that command, and ipmitool takes its default at once.
 */
import { createSocket, type Socket } from 'node:dgram';

const PORT = 623;
const GET_CIPHER_SUITES = 0x54;
const INVALID_COMMAND = 0xc1;
const [address = '', simulator = ''] = process.argv.slice(2);

const withChecksum = (...bytes: number[]): number[] => [...bytes, -bytes.reduce((sum, byte) => sum + byte) & 0xff];

/** The request comes outside of a session, after the headers of RMCP and IPMI 2.0. */
function refuse(packet: Buffer): Buffer | null {
  const [responder = 0, netFn = 0, , requester = 0, sequence = 0, command] = packet.subarray(16);
  if (packet[4] !== 6 || packet[5] !== 0 || command !== GET_CIPHER_SUITES) return null;
  const answer = [
    ...withChecksum(requester, netFn | 4),
    ...withChecksum(responder, sequence, command, INVALID_COMMAND),
  ];
  return Buffer.from([...packet.subarray(0, 14), answer.length, 0, ...answer]);
}

const server = createSocket('udp4');
const clients = new Map<string, Socket>();
server.on('message', (packet, from) => {
  const reply = (answer: Buffer): void => server.send(answer, from.port, from.address, () => undefined);
  const refusal = refuse(packet);
  if (refusal !== null) return reply(refusal);
  clients
    .getOrInsertComputed(`${from.address} ${from.port}`, () => createSocket('udp4').on('message', reply))
    .send(packet, PORT, simulator);
});
server.bind(PORT, address);
