/** One packet of the ring and one message of the replicas of each kind. The first release has encoded these for its fixtures. */
import type { ReplicaMessage } from '../../../agent/core/replica/messages.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { Packet } from '../../../agent/core/totem/packet.ts';

const sender = nodeId(2);
const ring = { representative: nodeId(1), sequence: 300 };
const bytes = Uint8Array.of(1, 2, 3);
const old = { ring: { representative: sender, sequence: 296 }, aru: 11, high: 12, stable: 10, left: [nodeId(3)] };

export const PACKETS: readonly Packet[] = [
  { kind: 'message', sender, ring, seq: 70_000, encapsulated: false, safe: true, body: bytes },
  { kind: 'token', sender, ring, hop: 9, seq: 8, aru: 7, aruSetter: 1, flow: 5, backlog: 4, quiet: 3, missing: [6] },
  { kind: 'join', sender, leaving: true, sequence: 300, version: 5, proc: [nodeId(1), sender], fail: [nodeId(3)] },
  {
    kind: 'commit',
    sender,
    ring,
    entries: [
      { node: nodeId(1), old: null },
      { node: sender, old },
    ],
  },
  { kind: 'merge', sender, ring, version: 5 },
  { kind: 'wake', sender, ring },
];

const round = { tag: '000102030405060708090a0b0c0d0e0f', round: 3 };
const version = { epoch: 4, index: 70_000 };
const digest = Uint8Array.from({ length: 32 }, (_, at) => at);

export const MESSAGES: readonly ReplicaMessage[] = [
  { kind: 'hello', session: 9, count: 1, oldest: 6, newest: 7 },
  { kind: 'state', ...round, version, branch: 'b1', confirmed: 5, promised: 6, digest, mayHaveLostWrites: true },
  { kind: 'promise', ...round, epoch: 5 },
  { kind: 'difference', ...round, sequence: 2, last: true, bytes },
  { kind: 'inventory', ...round, sequence: 1, last: false, bytes },
  { kind: 'operation', ...round, session: 9, counter: 8, floor: 7, mtimeS: 1_798_120_000, part: 0, parts: 2, bytes },
  { kind: 'ack', ...round, epoch: 4, index: 5, mark: 6 },
  { kind: 'unready', ...round },
  { kind: 'compare', ...round },
  { kind: 'digest', ...round, version, digest },
];
