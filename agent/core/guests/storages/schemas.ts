/** What a node tells the desktop about its storages. The desktop checks it; the agent imports only the types. */
import * as z from 'zod';
import type { Inferred } from '../../inferred.ts';

const name = z.string().max(255);
const path = z.string().max(4096);
const sentence = z.string().max(20_000);
const bytes = z.number().min(0);

const storageReport = z.object({
  id: name,
  type: name,
  /** `inactive`: it cannot be used now. `elsewhere`: only other nodes have it. `unsupported`: its type cannot be used. */
  state: z.enum(['active', 'inactive', 'disabled', 'elsewhere', 'unsupported']).catch('inactive'),
  /** Why it is inactive or unsupported. */
  why: sentence.nullable(),
  isShared: z.boolean(),
  content: z.array(name),
  /** Its options, as storage.cfg has them. */
  options: z.record(name, sentence),
  total: bytes,
  used: bytes,
  free: bytes,
});

const availableImage = z.object({ name, content: name, title: name });

export const nodeStorages = z.object({
  storages: z.array(storageReport),
  /** Sentences about lines of storage.cfg that are wrong or have no effect. */
  notes: z.array(sentence),
  /** The images that can be downloaded by their name. */
  available: z.array(availableImage),
});

export const storedVolume = z.object({
  /** local:iso/debian-12.iso */
  volume: path,
  /** images, rootdir, iso, vztmpl, backup, snippets or import. */
  content: name,
  format: name,
  /** For a disk, the bytes that its guest sees. */
  size: bytes,
  /** Milliseconds since 1970. */
  changedMs: z.number(),
  /** The guest whose disk or backup it is. */
  vmid: z.number().nullable(),
});

export const sharedProof = z.object({
  /** `refuted`: a node does not see the file. `open`: the file could not be written, or a node could not be asked. */
  verdict: z.enum(['proven', 'refuted', 'open']).catch('open'),
  sentence,
});

export type StorageReport = Inferred<typeof storageReport>;
export type AvailableImage = Inferred<typeof availableImage>;
export type NodeStorages = Inferred<typeof nodeStorages>;
export type StoredVolume = Inferred<typeof storedVolume>;
export type SharedProof = Inferred<typeof sharedProof>;
