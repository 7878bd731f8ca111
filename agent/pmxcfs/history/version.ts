/** A former version of a file. Types only. */

export interface FormerVersion {
  /** The same on every node. */
  readonly id: string;
  readonly path: string;
  readonly bytes: number;
  /** Milliseconds since 1970; whole seconds. */
  readonly writtenMs: number;
  /** Name of the node that wrote it. */
  readonly writer: string;
  /**
   * `replaced`: this node was away, and took the files of the others when it came back. It has not seen other versions
   * that the file had meanwhile.
   */
  readonly end: 'changed' | 'removed' | 'renamed' | 'replaced';
  readonly endedMs: number;
  /** Name of the node that ended it; null when this node was away. */
  readonly endedBy: string | null;
  /** Set for `renamed`. */
  readonly renamedTo: string | null;
  /** Number of earlier versions that were left out because the file changed too often. */
  readonly leftOut: number;
}

/** With its contents in base64. */
export interface StoredVersion extends FormerVersion {
  readonly contents: string;
}
