/**
 * The connection between a node and the witness of the bundled engine: TCP with TLS and a key that only the cluster and its witness
 * have (RFC 5489). The witness never gets the cluster's own key. Questions and answers are one JSON document per line.
 */
import { dirname, join } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import * as z from 'zod/mini';
import type { NodeLayout } from '../../os/layout.ts';
import type { WitnessAnswer, WitnessMemory, WitnessQuestion } from '../../core/quorum/witness.ts';
import { nodeId, type RingId } from '../../core/totem/ids.ts';

export const TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const satisfies SecureContextOptions;

/** The node's copy of the key, beside the cluster's own. Base64. */
export const witnessKeyFile = ({ authkey }: Pick<NodeLayout, 'authkey'>): string =>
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
}) satisfies z.ZodMiniType<WitnessQuestion>;

/** The file in which the witness remembers its votes. */
const witnessMemory = z.object({
  version: z.number(),
  nodes,
  current: z.nullable(nodes),
  last: z.nullable(ring),
  halves: z.array(z.object({ ring, members: nodes, holders: nodes })),
}) satisfies z.ZodMiniType<WitnessMemory>;

/** An answer belongs to the ring that was asked about. */
export type RingAnswer = WitnessAnswer & { readonly ring: RingId };

const answer = z.discriminatedUnion('votes', [
  z.object({ ring, votes: z.literal(true) }),
  z.object({
    ring,
    votes: z.literal(false),
    because: z.enum(['late', 'outdated', 'learning', 'minority', 'taken', 'behind']),
  }),
]) satisfies z.ZodMiniType<RingAnswer>;

/** These throw when the text is something else. */
export const readQuestion = (line: string): WitnessQuestion => question.parse(JSON.parse(line));
export const readAnswer = (line: string): RingAnswer => answer.parse(JSON.parse(line));
export const readMemory = (text: string): WitnessMemory => witnessMemory.parse(JSON.parse(text));
