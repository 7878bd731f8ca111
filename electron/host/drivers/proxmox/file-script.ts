/**
 * The scripts that change files of /etc/pve on a node of Proxmox VE. SFTP can neither compare and replace a file in one step nor
 * tell why a change was refused. Pure: text only.
 */
import { quote } from '../../../../agent/core/shell-word.ts';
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

/**
 * Its last line is one of: `done`, `changed` (the file is not the one that was seen), `unmounted`, `cut` (the contents did not
 * arrive whole), `refused ERRNO`.
 */
// shellcheck allow undefined only_mtime: node-scripts/firewall.sh exports it.
const COMMON = `${NODE_SHELL}
end() { echo "$*"; exit 0; }
# With what a tool said: strerror(3), and dash's own words for the first one.
refuse() {
  case $1 in
    *'Directory nonexistent' | *'No such file or directory') end refused ENOENT ;;
    *'Permission denied') end refused EACCES ;;
    *'Operation not permitted') end refused EPERM ;;
    *'Read-only file system') end refused EROFS ;;
    *'File exists') end refused EEXIST ;;
    *'File too large') end refused EFBIG ;;
    *'File name too long') end refused ENAMETOOLONG ;;
    *'No space left on device') end refused ENOSPC ;;
    *'Not a directory') end refused ENOTDIR ;;
    *'Is a directory') end refused EISDIR ;;
    *'Directory not empty') end refused ENOTEMPTY ;;
    *) end refused EIO ;;
  esac
}
try() { said=$("$@" 2>&1) || refuse "$said"; }
cd /etc/pve 2>/dev/null || end unmounted
[ -e .members ] || end unmounted
! grep -q '"quorate": 0' .members || end refused EROFS

# The lock that the tools of Proxmox VE take before they change the file (file-locks.ts).
lock() {
  if [ -n "$flock" ]; then
    try mkdir -p "\${flock%/*}"
    exec 9>> "$flock"
    flock -w 10 9 || end refused EBUSY
    return
  fi
  mkdir -p priv/lock 2>/dev/null
  tries=0
  until mkdir "$lock" 2>/dev/null; do
    # Where no lock can be made, the change fails too, and says why.
    [ -d "$lock" ] || return 0
    tries=$((tries + 1))
    [ "$tries" -le 10 ] || end refused EBUSY
    # Has pmxcfs end the lock if its owner has died.
    touch -d @0 "$lock" 2>/dev/null
    sleep 1
  done
  locked=yes
}
new='' locked=''
trap '[ -z "$new" ] || rm -f "$new"; [ -z "$locked" ] || rmdir "$lock"' EXIT
trap 'exit 1' HUP INT TERM PIPE

# A rollback may ask in its environment that the file has not been written again since (node-scripts/firewall.sh).
is_seen() { [ "$(digest "$path")" = "$seen" ] && { [ -z "\${only_mtime:-}" ] || [ "$(stat -c %Y "$path")" = "$only_mtime" ]; }; }
is_there() { [ -e "$1" ] || [ -L "$1" ]; }
# mv -n may say nothing when it moves nothing. pmxcfs refuses a second file for the same guest anywhere: then $2 is not there.
put() {
  said=$(mv -n -T "$1" "$2" 2>&1)
  is_there "$1" || return 0
  ! is_there "$2" || return 1
  refuse "\${said:-File exists}"
}
# pmxcfs renames only those folders that are empty.
move() {
  if [ -d "$1" ] && [ ! -L "$1" ]; then
    try mkdir "$2"
    for one in "$1"/* "$1"/.[!.]* "$1"/..?*; do ! is_there "$one" || move "$one" "$2/\${one##*/}"; done
    try rmdir "$1"
  else put "$1" "$2" || end refused EEXIST; fi
}
`;

const STEPS: Readonly<Record<FileChange['kind'], string>> = {
  write: `
[ -n "$seen" ] || try mkdir -p "\${path%/*}"
new=\${path%/*}/.ringmaster-$$-$unique.tmp
said=$({ cat > "$new"; } 2>&1) || refuse "$said"
[ "$(digest "$new")" = "$wanted" ] || end cut
lock
if [ -z "$seen" ]; then put "$new" "$path" || end changed
else
  is_seen || end changed
  try mv -f -T "$new" "$path"
fi`,
  remove: `
lock
is_seen || end changed
[ -z "$copying" ] || try eval "$copying"
try rm -f "$path"`,
  'remove-folder': 'try rmdir "$path"',
  'make-folder': 'try mkdir -p "${path%/*}"; try mkdir "$path"',
  rename: `
lock
! is_there "$to" || end refused EEXIST
is_there "$path" || end refused ENOENT
try mkdir -p "\${to%/*}"
move "$path" "$to"`,
};

/** The script. For `write` it reads the contents from its standard input. `unique` is part of the name of a temporary file. */
export function fileScript(change: FileChange, unique: string): string {
  const lock = lockOf(change.path);
  const given = {
    // The prefix keeps a name that begins with a dash from being read as an option.
    path: `./${change.path}`,
    lock: lock.kind === 'cluster' ? `priv/lock/${lock.name}` : '',
    flock: lock.kind === 'node' ? lock.file : '',
    to: change.kind === 'rename' ? `./${change.to}` : '',
    seen: 'seen' in change ? (change.seen ?? '') : '',
    wanted: change.kind === 'write' ? change.digest : '',
    copying: change.kind === 'remove' && change.keepsCopy === true ? keepCopy(change.path) : '',
    unique,
  };
  const settings = Object.entries(given).map(([name, value]) => `${name}=${quote(value)}`);
  return `${settings.join('\n')}\n${COMMON}${STEPS[change.kind]}\nend 'done'`;
}
