/** A new cluster key. */
import * as z from 'zod/mini';
import type { KindWords } from './kind-words.ts';

export const keyChange = z.object({
  kind: z.literal('key'),
  /** SHA-256 of the new key in hexadecimal. The key itself lies in keyFile(digest) as long as a node may need it. */
  digest: z.string(),
});

export type KeyChange = z.infer<typeof keyChange>;

/** In the part of the tree that only root reads. */
export const KEY_FOLDER = 'priv/ringmaster/new-keys';
/** Named for its key: two persons who replace the key at once must not overwrite each other's. */
export const keyFile = (digest: string): string => `${KEY_FOLDER}/${digest}`;

export const KEY_WORDS: KindWords<KeyChange> = (_change, { author, startedOn }) => ({
  title: 'the new cluster key',
  underWay: `${author} is replacing the cluster's key on ${startedOn}`,
  task: { kind: 'replace-key', title: 'Replace the cluster key' },
  rolledBack: 'The old key remains in use.',
});
