/**
 * The connection between a node and the QDevice of the bundled engine: TCP with TLS and a key that only the cluster and its QDevice
 * have (RFC 5489). The QDevice never gets the cluster's own key. Questions and answers are one JSON document per line.
 */
import { dirname, join } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import * as z from 'zod/mini';
import type { NodeLayout } from '../../os/layout.ts';
import type { QDeviceAnswer, QDeviceMemory, QDeviceQuestion } from '../../core/quorum/qdevice.ts';
import { nodeId, type RingId } from '../../core/totem/ids.ts';

export const TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const satisfies SecureContextOptions;

/** The node's copy of the key, beside the cluster's own. Base64. */
export const qdeviceKeyFile = ({ authkey }: Pick<NodeLayout, 'authkey'>): string =>
  join(dirname(authkey), 'witness-key');

const id = z.pipe(z.number().check(z.int(), z.minimum(1), z.maximum(0xffffffff)), z.transform(nodeId));
const ring = z.object({ representative: id, sequence: z.number() });
const nodes = z.array(id).check(z.maxLength(1000));

const question = z.object({
  node: id,
  ring,
  members: nodes,
  part: z.enum(['majority', 'half', 'minority']),
  synced: z.nullable(ring),
  nodes,
  version: z.number(),
}) satisfies z.ZodMiniType<QDeviceQuestion>;

/** The file in which the QDevice remembers its votes. */
const qdeviceMemory = z.object({
  version: z.number(),
  nodes,
  current: z.nullable(nodes),
  last: z.nullable(ring),
  halves: z.array(z.object({ ring, members: nodes, holders: nodes })),
}) satisfies z.ZodMiniType<QDeviceMemory>;

/** An answer belongs to the ring that was asked about. */
export type RingAnswer = QDeviceAnswer & { readonly ring: RingId };

const answer = z.discriminatedUnion('votes', [
  z.object({ ring, votes: z.literal(true) }),
  z.object({
    ring,
    votes: z.literal(false),
    because: z.enum(['late', 'outdated', 'learning', 'minority', 'taken', 'behind']),
  }),
]) satisfies z.ZodMiniType<RingAnswer>;

/** These throw when the text is something else. */
export const readQuestion = (line: string): QDeviceQuestion => question.parse(JSON.parse(line));
export const readAnswer = (line: string): RingAnswer => answer.parse(JSON.parse(line));
export const readMemory = (text: string): QDeviceMemory => qdeviceMemory.parse(JSON.parse(text));
