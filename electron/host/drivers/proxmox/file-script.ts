/**
 * The scripts that change files of /etc/pve on a node of Proxmox VE. SFTP can neither compare and replace a file in one step nor
 * tell why a change was refused. Pure: text only.
 */
import { readScript } from '../../../../agent/os/read-script.ts';
import { quote, withValues } from '../../../../agent/core/shell-word.ts';
import { lockOf } from './file-locks.ts';
import { NODE_SHELL } from '../../node-scripts/scripts.ts';

export type FileChange =
  /**
   * `seen`: the SHA-256 of the file that is replaced; null when there must be no such file. `digest`: the SHA-256 of the new
   * contents.
   */
  | { readonly kind: 'write'; readonly path: string; readonly seen: string | null; readonly digest: string }
  /** `keepsCopy`: in BACKUPS. Without room for it the file stays. */
  | { readonly kind: 'remove'; readonly path: string; readonly seen: string; readonly keepsCopy?: true }
  | { readonly kind: 'remove-folder' | 'make-folder'; readonly path: string }
  | { readonly kind: 'rename'; readonly path: string; readonly to: string };

/** Proxmox VE keeps the copies of its database here (cfs_backup_database in PVE/Cluster.pm). */
export const BACKUPS = '/var/lib/pve-cluster/backup';

/** A script that copies a file of /etc/pve, readable only by root, and says where to. The name has the end of the path. */
export const keepCopy = (path: string): string => `mkdir -p ${BACKUPS} || exit 1
copy=$(mktemp ${BACKUPS}/${quote(path.replaceAll(/[^\w.]/g, '-').slice(-200))}-"$(date +%s)".XXXXXX) || exit 1
limited 10 cat ${quote(`/etc/pve/${path}`)} > "$copy" && durable "$copy" || exit 1
echo "The previous file is saved as $copy on $(uname -n)."`;

const CHANGE_FILE = `${NODE_SHELL}\n${readScript('change-file.sh', import.meta.url)}`;

/** The script. For `write` it reads the contents from its standard input. `unique` is part of the name of a temporary file. */
export function fileScript(change: FileChange, unique: string): string {
  const lock = lockOf(change.path);
  return withValues(CHANGE_FILE, {
    change: change.kind,
    // The prefix keeps a name that begins with a dash from being read as an option.
    path: `./${change.path}`,
    lock: lock.kind === 'cluster' ? `priv/lock/${lock.name}` : '',
    flock: lock.kind === 'node' ? lock.file : '',
    to: change.kind === 'rename' ? `./${change.to}` : '',
    seen: 'seen' in change ? (change.seen ?? '') : '',
    wanted: change.kind === 'write' ? change.digest : '',
    copying: change.kind === 'remove' && change.keepsCopy === true ? keepCopy(change.path) : '',
    unique,
  });
}
