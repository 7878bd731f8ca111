/** Keeps the copies of the cluster's SSH keys on this node up to date. Runs inside pmxcfs, also in local mode. */
import type { NodeLayout } from '../../os/layout.ts';
import { regularly } from '../../os/regularly.ts';
import { messageOf } from '../../core/result.ts';
import type { TreeAccess } from '../node.ts';
import { noteLostLogins } from './lost-logins.ts';
import { copyKeys, hasLostLogins, isCopied } from './own-ssh.ts';

/** Until the tree has arrived from the other nodes. */
const RETRY_MS = 1_000;
/** Nothing tells when a script replaces authorized_keys. */
const CHECK_MS = 15_000;

export interface KeyFollower {
  /** A path of the tree was changed by any node; '' stands for the whole tree. */
  treeChanged(path: string): void;
  close(): void;
}

export function followKeys(
  layout: NodeLayout,
  tree: TreeAccess,
  log: (severity: 'notice' | 'warning', message: string) => void,
): KeyFollower {
  let timer: NodeJS.Timeout | null = null;
  let closed = false;
  let said = '';

  async function look(): Promise<void> {
    const status = await tree.status();
    // Before that the tree may be empty, or that of another time.
    if (closed) return;
    if (status === null || !status.synced || status.emptied !== undefined) return later(RETRY_MS);
    for (const file of await copyKeys(layout, tree)) log('notice', `${file} was updated with the cluster's SSH keys`);
    said = '';
  }

  const later = (ms: number): void => {
    if (closed) return;
    timer ??= setTimeout(() => {
      timer = null;
      look().catch((error: unknown) => {
        const words = `the SSH keys of the cluster could not be copied: ${messageOf(error)}`;
        if (words !== said) log('warning', words);
        said = words;
      });
    }, ms);
  };

  // A lab without root has no SSH files of its own: those are this machine's.
  if (layout.root !== '') return { treeChanged: () => undefined, close: () => undefined };
  later(0);
  const check = async (): Promise<void> => noteLostLogins(tree, layout.hostname, await hasLostLogins(layout, tree));
  // Without quorum the tree takes no writes, and the next check tries again.
  const endChecks = regularly(CHECK_MS, () => void check().catch(() => undefined));
  return {
    treeChanged: (path) => {
      if (path === '' || path === 'priv' || isCopied(path)) later(0);
    },
    close: () => {
      closed = true;
      endChecks();
      clearTimeout(timer ?? undefined);
    },
  };
}
