/** What stays behind when a node is removed from a cluster of Proxmox VE. */

export interface Leftover {
  /** The same as long as the thing is there. That of a key has its fingerprint, so that no other key goes in its place. */
  readonly id: string;
  /** Sentences: what is left, and why that matters. */
  readonly text: string;
  /** What the app would do about it; null when a person must decide. */
  readonly cleaning: string | null;
  /** The lines or files that the cleaning deletes, each as it is. */
  readonly goes: readonly string[];
  /** It is certain that the thing belongs to that node. Only then is its cleaning ticked in advance. */
  readonly isCertain: boolean;
  /** The command that the app would run, or that a person could. */
  readonly command: string | null;
}

export interface RemovedNode {
  readonly name: string;
  readonly leftovers: readonly Leftover[];
}

export interface LeftoverCalls {
  /** The former nodes of which something is left, whoever has removed them. Changes nothing. */
  leftovers(clusterId: string): Promise<RemovedNode[]>;
  /** Cleans up the chosen leftovers of a former node. Never deletes a guest's file or disk. */
  cleanUp(clusterId: string, node: string, ids: readonly string[]): Promise<{ operation: string }>;
}
