/**
 * Hears of the network tests that other nodes of the cluster begin, also while the ring is broken. Each node's part runs in a
 * process of its own, so that it delays neither the tree nor the ring. Only a holder of the cluster's key can begin a test.
 * The calls of a joining node come to the same port.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { KeyObject } from 'node:crypto';
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { isIP, isIPv6 } from 'node:net';
import { endpointsOf } from '../engine/bundled/udp/link-sockets.ts';
import { listedNodes } from '../core/engine/settings.ts';
import { ownCommand } from '../os/program.ts';
import type { regularly } from '../os/regularly.ts';
import { messageOf } from '../core/result.ts';
import type { NodeFiles } from '../node/node.ts';
import { localAddresses } from '../node/network.ts';
import { isLoopback } from '../core/conf/valid-names.ts';
import { comingPacket, decodePacket, invitedTo, testKeyOf } from './packet.ts';
import { answerPacket, DOOR_PORT, type JoinAnswer, type JoinCall } from '../node/peers/join-calls.ts';
import type { ProbePlan } from '../core/probe/plan.ts';

/** How often the addresses and the key are read again. Milliseconds. */
const POLL_MS = 5_000;
/** Ids of former tests that are remembered, so that a recorded packet does not begin one again. */
const MAX_KNOWN = 1_000;

export interface DoorOptions {
  readonly self: number;
  readonly regularly: typeof regularly;
  readonly files: Pick<NodeFiles, 'readConf' | 'readAuthkey'>;
  readonly answerCall: (call: JoinCall) => JoinAnswer | null;
  readonly log: (severity: 'info' | 'warning', message: string) => void;
}

export function openDoor({ self, answerCall, files, log, regularly }: DoorOptions): { close(): void } {
  const sockets = new Map<string, Socket>();
  const known = new Set<string>();
  let testKey: KeyObject | null = null;
  let authkey: string | null = null;
  let readFrom = '';
  let running: ChildProcess | null = null;
  let runningTest: Pick<ProbePlan, 'id' | 'leader'> | null = null;
  let isClosed = false;

  const begin = (plan: ProbePlan): void => {
    const isInvited = plan.leader !== null && plan.leader !== self && plan.hosts.some(({ id }) => id === self);
    if (running !== null || known.has(plan.id) || !isInvited) return;
    known.add(plan.id);
    for (const id of known) if (known.size > MAX_KNOWN) known.delete(id);
    const [program = '', ...args] = ownCommand('probe');
    const child = spawn(program, args, { stdio: ['pipe', 'ignore', 'ignore'] });
    running = child;
    runningTest = plan;
    const ended = (): void => void (running = null);
    child.once('error', ended);
    child.once('exit', ended);
    child.stdin.on('error', () => undefined);
    child.stdin.end(JSON.stringify(plan));
  };

  /** Starting a process takes long on a busy machine, so that the leading host is told to wait. */
  const sayComing = (socket: Socket, key: KeyObject, plan: ProbePlan, link: number): void => {
    const leader = plan.hosts.find(({ id }) => id === plan.leader);
    const to = leader?.addresses.find((one) => one.link === link);
    if (plan.comingMs === undefined || to === undefined || isIP(to.address) === 0) return;
    socket.send(comingPacket(key, plan.id, self, link), to.port, to.address, () => undefined);
  };

  const take = (socket: Socket, bytes: Buffer, from: RemoteInfo): void => {
    if (testKey === null || authkey === null) return;
    const answer = answerPacket(authkey, bytes, self, answerCall);
    if (answer !== null && from.port > 0) return socket.send(answer, from.port, from.address, () => undefined);
    const packet = decodePacket(testKey, bytes);
    if (packet?.isOver === true && packet.test === runningTest?.id) running?.kill();
    const plan = invitedTo(packet?.text ?? '');
    if (packet === null || plan === null) return;
    if (running === null) begin(plan);
    // When the same host invites us to a new test, our process for its last test is about to exit. We ask that host to wait.
    const isNext = runningTest?.leader === plan.leader && !known.has(plan.id);
    if (running !== null && (runningTest?.id === plan.id || isNext)) sayComing(socket, testKey, plan, packet.link);
  };

  const listen = (address: string): void => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    sockets.set(address, socket);
    socket.on('message', (bytes, from) => take(socket, bytes, from));
    socket.on('error', (error) => {
      log('warning', `this node cannot listen for network tests on ${address}: ${messageOf(error)}`);
      socket.close();
      // The next look tries again only when something has changed.
      sockets.delete(address);
    });
    socket.bind({ address, port: DOOR_PORT, exclusive: true });
  };

  const look = async (): Promise<void> => {
    const conf = files.readConf();
    const key = files.readAuthkey();
    const local = localAddresses();
    const read = [key, conf, ...local].join(' ');
    if (read === readFrom) return;
    readFrom = read;
    authkey = key;
    testKey = key === null ? null : testKeyOf(Buffer.from(key, 'base64'));
    const own = conf === null || key === null ? [] : listedNodes(conf).nodes.filter(({ nodeId }) => nodeId === self);
    const wanted = new Set((await endpointsOf(own, 'ipv4-6').catch(() => [])).map(({ ip }) => ip));
    // Before a change of addresses the test comes to the new ones. Nodes on loopback addresses share the others.
    if ([...wanted].some((address) => !isLoopback(address)))
      for (const address of local) if (!isLoopback(address) && !address.startsWith('fe80:')) wanted.add(address);
    for (const [address, socket] of sockets) {
      if (wanted.has(address)) continue;
      sockets.delete(address);
      socket.close();
    }
    if (!isClosed) for (const address of wanted) if (!sockets.has(address)) listen(address);
  };

  let said = '';
  const lookOrSay = (): void =>
    void look().then(
      () => (said = ''),
      (error: unknown) => {
        const words = `this node cannot listen for network tests: ${messageOf(error)}`;
        if (words !== said) log('warning', words);
        said = words;
      },
    );
  lookOrSay();
  const end = regularly(POLL_MS, lookOrSay);
  return {
    close: () => {
      isClosed = true;
      end();
      running?.kill();
      for (const socket of sockets.values()) socket.close();
      sockets.clear();
    },
  };
}
