#!/bin/sh
# Functions that rename a node in the files that every Proxmox VE node keeps outside /etc/pve. Needs node.sh and edit-files.sh.

# move_statistics OLD NEW: pmxcfs creates files for the new name at once, and the history replaces them.
move_statistics() (
  for old in /var/lib/rrdcached/db/pve*-node*/"$1" /var/lib/rrdcached/db/pve*-storage*/"$1"; do
    new=${old%/*}/$2
    if [ -f "$old" ]; then mv -f "$old" "$new" || exit
    elif [ -d "$old" ]; then mkdir -p "$new" && find "$old" -type f -exec mv -f -t "$new" {} + && rmdir "$old" || exit; fi
  done
)

# rename_replication_state OLD NEW: a job's state is stored under the name of its target (PVE/ReplicationState.pm).
rename_replication_state() (
  state=/var/lib/pve-manager/pve-replication-state
  grep -qsE "\"(local/)?$1\"" "$state.json" || exit 0
  flock -w 60 9 || exit
  text=$(sed -E "s|\"local/$1\"|\"local/$2\"|g; s|(\"last_node\" *: *)\"$1\"|\\1\"$2\"|g" "$state.json") || exit
  printf %s "$text" | write_file "$state.json"
) 9>>/var/lib/pve-manager/pve-replication-state.lck

# rename_traces OLD NEW: standard input has the edits.
rename_traces() {
  apply_edits && move_statistics "$1" "$2" && { [ ! -d /var/lib/pve-manager ] || rename_replication_state "$1" "$2"; }
}
