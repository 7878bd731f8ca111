/**
 * The hold on a node whose side of a split brain was discarded. While its file exists, the cluster engine does not start there. The file
 * has the names of the nodes that were kept, so an administrator can write it with one echo.
 */

export const HOLD_FILE = '/etc/corosync/ringmaster-hold';

export interface Hold {
  readonly keptNodes: readonly string[];
}

const MAX_NAMES = 64;

/** Any contents hold the node. */
export const readHold = (text: string): Hold => ({
  keptNodes: text
    .split(/\s+/)
    .filter((word) => /^\w[\w.:-]{0,254}$/.test(word))
    .slice(0, MAX_NAMES),
});

export const HELD = 'this node is held out of the cluster after a split brain';
