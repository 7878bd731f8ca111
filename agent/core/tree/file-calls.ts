/** Definitions shared by all callers of pmxcfs: Ringmaster's folder and the errors. */

/** The folder of Ringmaster in the tree. */
export const FOLDER = 'ringmaster';

/** The errno of a failed call to pmxcfs (pmxcfs/control.ts); null for another error. */
export const errnoOf = (error: unknown): string | null =>
  // eslint-disable-next-line local/no-parsed-sentence -- In every release the errno is the first word, and only the message crosses the RPC.
  error instanceof Error ? (/^(E[A-Z]+)\b/.exec(error.message)?.[1] ?? null) : null;
