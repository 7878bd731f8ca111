/**
 * A joining node calls the members every second, beside the ring. The members wait for it while it says that it is starting, and their answers
 * tell it when they have rolled the join back. Each packet is authenticated with the cluster's key.
 */
import { createHmac, randomUUID, timingSafeEqual } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import * as z from 'zod/mini';
import { listedNodes } from '../../core/engine/settings.ts';
import { endpointsOf } from '../../engine/bundled/udp/link-sockets.ts';
import { monotonicMs } from '../../os/monotonic.ts';

/** The UDP port on which a member hears these calls, and of network tests (probe/door.ts). */
export const DOOR_PORT = 5412;
const EVERY_MS = 1_000;

export interface JoinCall {
  readonly nodeId: number;
  /** It asks the members to go on waiting. */
  readonly isStarting: boolean;
}

export interface JoinAnswer {
  /** The reason why the member has rolled the join back; null while it has not. */
  readonly rolledBack: string | null;
}

/** The part of a ticket that a node needs for its calls. */
export interface Caller {
  readonly nodeId: number;
  readonly conf: string;
  readonly authkey: string | null;
  readonly inRing?: readonly number[];
}

export interface JoinCalls {
  /** The calls began at this time of the monotonic clock. */
  readonly begunAt: number;
  /** The last answer of each member that has answered. */
  answers(): readonly JoinAnswer[];
  /** The longest time for which this process could not call. */
  longestPauseMs(): number;
  /** From now on the calls no longer ask the members to wait. */
  started(): void;
  end(): void;
}

/** `attempt` ties an answer to the calls of one process, so that a recorded answer cannot end a later join. */
const callSchema = z.object({ attempt: z.string(), nodeId: z.number(), isStarting: z.boolean() });
const answerSchema = z.object({ attempt: z.string(), member: z.number(), rolledBack: z.nullable(z.string()) });

const MAC_BYTES = 32;
/** A call is padded to be no smaller than its answer, so that nobody can use a recorded one to amplify traffic. */
const CALL_BYTES = 1_000;
const REASON_LENGTH = 250;

const macOf = (authkey: string, body: Buffer): Buffer =>
  createHmac('sha256', Buffer.from(authkey, 'base64')).update('the call of a joining node').update(body).digest();

function seal(authkey: string, value: object, bytes = 0): Buffer {
  const body = Buffer.from(JSON.stringify(value).padEnd(bytes));
  return Buffer.concat([macOf(authkey, body), body]);
}

function open<T>(authkey: string, packet: Buffer, schema: z.ZodMiniType<T>): T | null {
  const body = packet.subarray(MAC_BYTES);
  if (body.length === 0 || !timingSafeEqual(macOf(authkey, body), packet.subarray(0, MAC_BYTES))) return null;
  try {
    return schema.parse(JSON.parse(body.toString()));
  } catch {
    return null;
  }
}

/** The answer of `member` to a packet. Null when the packet is no call, or `answerCall` has no answer. */
export function answerPacket(
  authkey: string,
  packet: Buffer,
  member: number,
  answerCall: (call: JoinCall) => JoinAnswer | null,
): Buffer | null {
  const call = open(authkey, packet, callSchema);
  const answer = call === null ? null : answerCall(call);
  if (call === null || answer === null) return null;
  const rolledBack = answer.rolledBack?.slice(0, REASON_LENGTH) ?? null;
  return seal(authkey, { attempt: call.attempt, member, rolledBack });
}

/** Calls only the members in the ring: the last record of another one may be an earlier join of this node. */
export function callMembers({ authkey, conf, inRing = [], nodeId }: Caller): JoinCalls {
  const attempt = randomUUID();
  const begunAt = monotonicMs();
  const answers = new Map<number, JoinAnswer>();
  const sockets = new Map<string, Socket>();
  const addresses: string[] = [];
  let isStarting = true;
  let isEnded = false;
  let lastAt = begunAt;
  let longestPauseMs = 0;

  const socketFor = (address: string, key: string): Socket => {
    const type = isIPv6(address) ? 'udp6' : 'udp4';
    const known = sockets.get(type);
    if (known !== undefined) return known;
    const socket = createSocket(type).unref();
    sockets.set(type, socket);
    // Without the calls the members wait for their usual time.
    socket.on('error', () => undefined);
    return socket.on('message', (packet) => {
      const answer = open(key, packet, answerSchema);
      if (answer?.attempt === attempt) answers.set(answer.member, { rolledBack: answer.rolledBack });
    });
  };
  const call = (): void => {
    longestPauseMs = Math.max(longestPauseMs, monotonicMs() - lastAt);
    lastAt = monotonicMs();
    if (authkey === null || isEnded) return;
    const packet = seal(authkey, { attempt, nodeId, isStarting }, CALL_BYTES);
    for (const address of addresses) socketFor(address, authkey).send(packet, DOOR_PORT, address, () => undefined);
  };
  const members = listedNodes(conf).nodes.filter((one) => inRing.includes(one.nodeId));
  void Promise.allSettled(
    members.map(async (member) => addresses.push(...(await endpointsOf([member], 'ipv4-6')).map(({ ip }) => ip))),
  ).then(call);
  const timer = setInterval(call, EVERY_MS).unref();
  return {
    begunAt,
    answers: () => [...answers.values()],
    longestPauseMs: () => Math.max(longestPauseMs, monotonicMs() - lastAt),
    started: () => void (isStarting = false),
    end: () => {
      isEnded = true;
      clearInterval(timer);
      for (const socket of sockets.values()) socket.close();
      sockets.clear();
    },
  };
}
