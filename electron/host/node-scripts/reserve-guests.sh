#!/bin/sh
# Functions for a member of a Proxmox VE cluster, which reserve the VMIDs of a joining host. Needs node.sh and edit-files.sh.
# The caller sets node, and placeholder: the text of a locked guest configuration.
# shellcheck disable=SC2154 # See above.

is_placeholder() { [ "$(cat "$1" 2>/dev/null)" = "$placeholder" ]; }

# reserve_guests PATH...: pmxcfs refuses a second file with the same VMID, on any node.
reserve_guests() {
  for path; do
    file=/etc/pve/$path
    is_placeholder "$file" && continue
    [ ! -e "$file" ] && printf '%s\n' "$placeholder" | write_file "$file" && continue
    echo "The VMID $(basename "$path" .conf) has been taken in the cluster since the check, or /etc/pve is read-only."
    return 1
  done
}

release_guests() {
  for path; do ! is_placeholder "/etc/pve/$path" || rm "/etc/pve/$path" || return 1; done
}

# restore_file PATH DIGEST: standard input has the former text. A file that somebody has changed again keeps the new entries.
restore_file() { [ "$(digest "$1")" != "$2" ] || write_file "$1"; }

is_listed() { grep -qsx "[[:space:]]*name: $node" /etc/pve/corosync.conf; }

# A host that undoes its join days later must not remove another host that has joined under its name since.
unlist_node() {
  is_listed || return 0
  end=$(( $(now) + 60 ))
  while grep -q "\"$node\": { .*\"online\": 1" /etc/pve/.members; do
    [ "$(now)" -lt "$end" ] || { echo "A node named $node is online, so it was not removed."; return 1; }
    sleep 1
  done
  limited 60 pvecm delnode "$node"
  ! is_listed
}

# The pattern leaves the configuration of a guest alone, and with it the directory.
remove_node_directory() { [ ! -e "/etc/pve/nodes/$node" ] || find "/etc/pve/nodes/$node" -depth ! -name '[0-9]*.conf' -delete; }
