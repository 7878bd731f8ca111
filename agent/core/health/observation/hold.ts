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

/**
 * The counterpart on the kept side, for nodes that are off and so cannot be held. A repair writes the ring ID there when it has raised the
 * data above theirs. In a later membership these nodes may have had the raised data too, so the file counts only for that ring.
 */
export const KEPT_FILE = '/run/ringmaster-kept';

export const HELD = 'this node is held out of the cluster after a split brain';
