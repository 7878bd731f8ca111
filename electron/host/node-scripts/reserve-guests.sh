#!/bin/sh
# Functions for a member of a Proxmox VE cluster, which reserve the VMIDs of a joining host. Needs node.sh, edit-files.sh and node-list.sh.
# The caller sets these variables:
#   node          the host's name
#   entry         its node ID and addresses, as arguments of has_node
#   known_keys    its public SSH keys, and the host key that a former node of that name has left in /etc/pve
#   placeholder   the text of a locked guest configuration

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

require_quorum() { is_quorate || { echo "$(uname -n) has no quorum, so /etc/pve is read-only."; return 1; }; }

is_listed() { has_node /etc/pve/corosync.conf "name=$node"; }

# A host may undo its join days later. A replacement may even have its node ID and addresses by then, but has another SSH host key.
is_name_taken() {
  key=$(awk '{ print $3; exit }' "/etc/pve/nodes/$node/ssh_known_hosts" 2>/dev/null)
  case $known_keys in
    *"$key"*) is_listed && ! has_node /etc/pve/corosync.conf "name=$node" "$entry" || return 1 ;;
  esac
  echo "Another host has joined as $node, so that node, its files and its storages stay."
}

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
