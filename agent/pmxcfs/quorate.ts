/** One meaning of quorum: a node is quorate where its engine has quorum and /etc/pve takes writes. */
import type { EngineStatus } from '../core/engine/engine.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';

interface Shown {
  readonly quorum: Pick<EngineStatus['quorum'], 'quorate' | 'flags'>;
}

/** The status to show. `tree`: null when pmxcfs does not run or answer. */
export function quorateWithTree<S extends Shown>(
  status: S,
  tree: Pick<FileSystemStatus, 'accepting' | 'mode'> | null,
): S {
  const { quorum } = status;
  const takesWrites = tree !== null && tree.mode === 'cluster' && tree.accepting !== false;
  if (!quorum.quorate || takesWrites) return status;
  const flags = quorum.flags.filter((flag) => flag !== 'Quorate');
  return { ...status, quorum: { ...quorum, quorate: false, flags } };
}
