# shellcheck shell=sh
# Changes one file or folder of /etc/pve. Needs node.sh.
# Its last line is one of: `done`, `changed` (the file is not the one that was seen), `unmounted`, `cut` (the contents did not
# arrive whole), `refused ERRNO`.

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
    try mkdir -p "${flock%/*}"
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
is_seen() { [ "$(digest "$path")" = "$seen" ] && { [ -z "${only_mtime:-}" ] || [ "$(stat -c %Y "$path")" = "$only_mtime" ]; }; }
is_there() { [ -e "$1" ] || [ -L "$1" ]; }
# mv -n may say nothing when it moves nothing. pmxcfs refuses a second file for the same guest anywhere: then $2 is not there.
put() {
  said=$(mv -n -T "$1" "$2" 2>&1)
  is_there "$1" || return 0
  ! is_there "$2" || return 1
  refuse "${said:-File exists}"
}
# pmxcfs renames only those folders that are empty.
move() {
  if [ -d "$1" ] && [ ! -L "$1" ]; then
    try mkdir "$2"
    for one in "$1"/* "$1"/.[!.]* "$1"/..?*; do ! is_there "$one" || move "$one" "$2/${one##*/}"; done
    try rmdir "$1"
  else put "$1" "$2" || end refused EEXIST; fi
}

case $change in
  write)
    [ -n "$seen" ] || try mkdir -p "${path%/*}"
    new=${path%/*}/.ringmaster-$$-$unique.tmp
    said=$({ cat > "$new"; } 2>&1) || refuse "$said"
    [ "$(digest "$new")" = "$wanted" ] || end cut
    lock
    if [ -z "$seen" ]; then put "$new" "$path" || end changed
    else
      is_seen || end changed
      try mv -f -T "$new" "$path"
    fi ;;
  remove)
    lock
    is_seen || end changed
    [ -z "$copying" ] || try eval "$copying"
    try rm -f "$path" ;;
  remove-folder) try rmdir "$path" ;;
  make-folder) try mkdir -p "${path%/*}"; try mkdir "$path" ;;
  rename)
    lock
    ! is_there "$to" || end refused EEXIST
    is_there "$path" || end refused ENOENT
    try mkdir -p "${to%/*}"
    move "$path" "$to" ;;
esac
end 'done'
