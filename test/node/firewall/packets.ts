/**
 * Sends packets inside network namespaces and reports what happened to them. As a program it does so in the namespace in which
 * it was started: `packets.ts answer PORTS` answers on these ports until it is killed, and `packets.ts send PACKETS` prints the
 * outcomes as JSON. `packets.ts hold PACKET` keeps a connection open.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

export interface SentPacket {
  readonly source: string;
  readonly target: string;
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
}

/** The names of the verdicts: a rejected packet is answered with a refusal, a dropped one with nothing. */
export type PacketOutcome = 'ACCEPT' | 'REJECT' | 'DROP';

const ANSWER_MS = 1_000;
const program = fileURLToPath(import.meta.url);

const inNamespace = (namespace: string, args: readonly string[]): ChildProcess =>
  spawn('nsenter', [`--net=${namespace}`, process.execPath, program, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });

/** Answers on these ports, with TCP and UDP, until the returned function is called. */
export async function answerOn(namespace: string, ports: readonly number[]): Promise<() => void> {
  const child = inNamespace(namespace, ['answer', JSON.stringify(ports)]);
  if (child.stdout === null) throw new Error('no output');
  await once(child.stdout, 'data');
  return () => void child.kill();
}

export async function sendFrom(namespace: string, packets: readonly SentPacket[]): Promise<PacketOutcome[]> {
  const child = inNamespace(namespace, ['send', JSON.stringify(packets)]);
  if (child.stdout === null) throw new Error('no output');
  return JSON.parse(await text(child.stdout)) as PacketOutcome[];
}

/** Opens a connection, and keeps it open until the returned function is called. */
export async function holdFrom(namespace: string, packet: SentPacket): Promise<() => void> {
  const child = inNamespace(namespace, ['hold', JSON.stringify(packet)]);
  if (child.stdout === null) throw new Error('no output');
  await once(child.stdout, 'data', { signal: AbortSignal.timeout(30_000) });
  return () => void child.kill();
}

const MAX_HELD_MS = 600_000;

async function hold({ port, protocol, source, target }: SentPacket): Promise<void> {
  setTimeout(() => process.exit(0), MAX_HELD_MS);
  if (protocol === 'tcp') await once(connect({ host: target, port, localAddress: source }), 'connect');
  else {
    const socket = createSocket('udp4').bind(0, source);
    setInterval(() => socket.send('?', port, target), ANSWER_MS);
    await once(socket, 'message');
  }
  process.stdout.write('open\n');
}

const outcomeOf = ({ port, protocol, source, target }: SentPacket): Promise<PacketOutcome> =>
  new Promise((resolve) => {
    setTimeout(() => resolve('DROP'), ANSWER_MS).unref();
    if (protocol === 'tcp') {
      const socket = connect({ host: target, port, localAddress: source });
      socket.once('connect', () => resolve('ACCEPT')).once('error', () => resolve('REJECT'));
      return;
    }
    const socket = createSocket(target.includes(':') ? 'udp6' : 'udp4');
    socket.once('message', () => resolve('ACCEPT')).once('error', () => resolve('REJECT'));
    socket.bind(0, source, () => socket.connect(port, target, () => socket.send('?')));
  });

async function answer(ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    const server = createServer((socket) => socket.on('error', () => undefined).resume());
    await once(server.listen(port, '::'), 'listening');
    for (const family of ['udp4', 'udp6'] as const) {
      const socket = createSocket({ type: family, ipv6Only: family === 'udp6' });
      socket.on('message', (message, { address, port: from }) => socket.send(message, from, address));
      await new Promise<void>((resolve) => socket.bind(port, resolve));
    }
  }
  process.stdout.write('ready\n');
}

if (process.argv[1] === program) {
  const [, , order, given = '[]'] = process.argv;
  if (order === 'answer') await answer(JSON.parse(given) as number[]);
  else if (order === 'hold') await hold(JSON.parse(given) as SentPacket);
  else {
    const outcomes = await Promise.all((JSON.parse(given) as SentPacket[]).map(outcomeOf));
    process.stdout.write(JSON.stringify(outcomes), () => process.exit(0));
  }
}
