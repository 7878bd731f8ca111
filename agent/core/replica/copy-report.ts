/** What a node tells about its copy of /etc/pve, so that a merge can be forecast. It holds paths and digests, and no contents. */
import type { KnownCopy } from './choose-leader.ts';

/** More entries do not fit into one answer of the control socket. */
export const MAX_REPORTED_FILES = 20_000;

export interface CopyReport extends KnownCopy {
  /** The path and the digest of each entry that is not bookkeeping. Null if there are too many. */
  readonly files: readonly (readonly [path: string, digest: number])[] | null;
}
