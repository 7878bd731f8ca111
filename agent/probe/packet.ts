/**
 * The packets of a network test. Each is authenticated with a key that only the hosts of the test have. No packet is
 * answered: hosts send only what the plan says, to the hosts in the plan, so that strangers cannot use them against others.
 */
import { createHmac, createSecretKey, hkdfSync, timingSafeEqual, type KeyObject } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import {
  TEST_HEAD_BYTES as HEAD_BYTES,
  TEST_MAC_BYTES as MAC_BYTES,
  TEST_VERSION as VERSION,
} from '../engine/bundled/test-packet.ts';
import { readPlan, type ProbePlan } from '../core/probe/plan.ts';

const NONE = 0xffff_ffff;

export interface Packet {
  /** The id of the test's plan. */
  readonly test: string;
  readonly from: number;
  readonly link: number;
  readonly kind: 'unicast' | 'multicast';
  /** The test has ended or was cancelled. */
  readonly isOver: boolean;
  /** Milliseconds since the sender began to count packets; null before that. */
  readonly ageMs: number | null;
  /** Grows while the leading host is there. */
  readonly pulse: number;
  /** From 0; null for packets that are not counted. */
  readonly number: number | null;
  /**
   * The first number that the sender sent to all, and how many it has sent by now. When its report is final, so that it counts
   * nothing more, it says one more than the plan has.
   */
  readonly first: number;
  readonly sent: number;
  /** By the sender's clock: milliseconds since 1970, with a fraction. */
  readonly sentAt: number;
  /** `sentAt` of the last packet that the sender has from the receiver, and how long ago that came. */
  readonly echo: { readonly sentAt: number; readonly heldMs: number } | null;
  /** The previous packet to the receiver left later than its `sentAt`. */
  readonly wasLate: boolean;
  /** The sender counts empty packets at its engine's port. */
  readonly countsEmpty?: boolean;
  /** A plan for a host that does not know of the test yet, or a part of a report. */
  readonly text: string;
}

/** Derives another secret from the cluster's key, so that this use reveals nothing about the ring's packets. */
export const testKeyOf = (authkey: Uint8Array): KeyObject =>
  createSecretKey(new Uint8Array(hkdfSync('sha256', authkey, 'ringmaster', 'network test', 32)));

/** Padded to `bytes`, if that is more. */
export function encodePacket(key: KeyObject, packet: Packet, bytes = 0): Buffer {
  const text = Buffer.from(packet.text, 'utf8');
  const buffer = Buffer.alloc(Math.max(bytes, MAC_BYTES + HEAD_BYTES + text.length));
  const head = buffer.subarray(MAC_BYTES);
  head.writeUInt32BE(text.length, 0);
  head.writeUInt8(VERSION, 4);
  head.writeUInt8(packet.link, 5);
  const flags = [packet.kind === 'multicast', packet.isOver, packet.wasLate, packet.countsEmpty === true];
  head.writeUInt8(
    flags.reduce((sum, isSet, bit) => sum + (Number(isSet) << bit), 0),
    6,
  );
  head.writeUInt32BE(packet.from, 8);
  head.writeUInt32BE(packet.number ?? NONE, 12);
  head.writeUInt32BE(packet.first, 16);
  head.writeUInt32BE(packet.sent, 20);
  head.write(packet.test, 24, 'hex');
  const times = [packet.ageMs, packet.pulse, packet.sentAt, packet.echo?.sentAt, packet.echo?.heldMs];
  for (const [index, time] of times.entries()) head.writeDoubleBE(time ?? NaN, 32 + 8 * index);
  text.copy(head, HEAD_BYTES);
  macOf(key, head).copy(buffer);
  return buffer;
}

/** Null for packets of strangers, and of other versions. */
export function decodePacket(key: KeyObject, bytes: Uint8Array): Packet | null {
  if (bytes.length < MAC_BYTES + HEAD_BYTES) return null;
  const head = Buffer.from(bytes.buffer, bytes.byteOffset + MAC_BYTES, bytes.length - MAC_BYTES);
  if (head.readUInt8(4) !== VERSION) return null;
  if (!timingSafeEqual(macOf(key, head), bytes.subarray(0, MAC_BYTES))) return null;
  const time = (index: number): number => head.readDoubleBE(32 + 8 * index);
  const ageMs = time(0);
  const echoAt = time(3);
  const flags = head.readUInt8(6);
  const number = head.readUInt32BE(12);
  return {
    test: head.toString('hex', 24, 32),
    from: head.readUInt32BE(8),
    link: head.readUInt8(5),
    kind: (flags & 1) === 0 ? 'unicast' : 'multicast',
    isOver: (flags & 2) !== 0,
    ageMs: Number.isNaN(ageMs) ? null : ageMs,
    pulse: time(1),
    number: number === NONE ? null : number,
    first: head.readUInt32BE(16),
    sent: head.readUInt32BE(20),
    sentAt: time(2),
    echo: Number.isNaN(echoAt) ? null : { sentAt: echoAt, heldMs: time(4) },
    wasLate: (flags & 4) !== 0,
    ...((flags & 8) !== 0 && { countsEmpty: true }),
    text: head.toString('utf8', HEAD_BYTES, HEAD_BYTES + head.readUInt32BE(0)),
  };
}

const macOf = (key: KeyObject, bytes: Uint8Array): Buffer =>
  createHmac('sha256', key).update(bytes).digest().subarray(0, MAC_BYTES);

// --- values in the text of a packet ---

/** Bytes of the largest value: the report of hundreds of hosts with eight links. */
const MAX_SIZE = 4 * 1024 * 1024;
const INVITATION = 'plan ';

/** Compressed, so that the plan of a large cluster still fits one packet. */
export const pack = (value: object): string => deflateRawSync(JSON.stringify(value)).toString('base64');

/** Null when it is not what `pack` has made. */
export function unpack(text: string): unknown {
  try {
    const bytes = inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_SIZE });
    return JSON.parse(bytes.toString('utf8'));
  } catch {
    return null;
  }
}

const COMING = 'coming';

export const invitationTo = (plan: ProbePlan): string => `${INVITATION}${pack(plan)}`;
/** Says that `self` has begun to start its part in the test. */
export const comingPacket = (key: KeyObject, test: string, self: number, link: number): Buffer =>
  encodePacket(key, {
    test,
    from: self,
    link,
    kind: 'unicast',
    isOver: false,
    ageMs: null,
    pulse: 0,
    number: null,
    first: 0,
    sent: 0,
    sentAt: Date.now(),
    echo: null,
    wasLate: false,
    text: COMING,
  });
export const isComing = ({ text }: Packet): boolean => text === COMING;
export const isInvitation = (text: string): boolean => text.startsWith(INVITATION);
/** The plan in an invitation; null in other texts. */
export const invitedTo = (text: string): ProbePlan | null =>
  isInvitation(text) ? readPlan(unpack(text.slice(INVITATION.length))) : null;
