/**
 * Starts the service for guests when the file of a guest arrives in the folder of this node, in whatever way. Runs inside
 * pmxcfs. Does nothing where the programs for such a guest are not installed.
 */
import type { NodeLayout } from '../../os/layout.ts';
import { messageOf } from '../../core/result.ts';
import type { TreeAccess } from '../../node/node.ts';
import { guestsOf, isOfGuests } from '../guests.ts';
import { canRun } from '../needs/programs.ts';

/** Many files may arrive together. Milliseconds. */
const PAUSE_MS = 1_000;

export interface ArrivalFollower {
  /** A path of the tree was changed by any node; '' stands for the whole tree. */
  treeChanged(path: string): void;
  close(): void;
}

/** `start`: the service, now and at each boot. */
export function followArrivals(
  layout: Pick<NodeLayout, 'hostname' | 'root'>,
  tree: TreeAccess,
  start: () => Promise<void>,
  log: (severity: 'warning', message: string) => void,
): ArrivalFollower {
  let timer: NodeJS.Timeout | null = null;
  let isOver = layout.root !== '';

  async function look(): Promise<void> {
    const guests = await guestsOf(tree, layout.hostname);
    if (isOver || !guests.some(({ type }) => type !== 'openvz' && canRun(type === 'lxc' ? 'container' : 'vm'))) return;
    await start();
    isOver = true;
  }

  const later = (): void => {
    if (isOver) return;
    timer ??= setTimeout(() => {
      timer = null;
      look().catch((error: unknown) => log('warning', `the guest service did not start: ${messageOf(error)}`));
    }, PAUSE_MS);
  };
  later();
  return {
    treeChanged: (path) => {
      if (path === '' || isOfGuests(path)) later();
    },
    close: () => {
      isOver = true;
      clearTimeout(timer ?? undefined);
    },
  };
}
