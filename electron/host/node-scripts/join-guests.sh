#!/bin/sh
# The job that joins a Proxmox VE host with its guests. "pvecm add" refuses a host with guests, so the job takes their configuration
# files out of /etc/pve for that time. It then writes them into the cluster's /etc/pve, or else back into the host's own.
# It touches no disk. Needs job.sh, standalone.sh, proxmox-database.sh and edit-files.sh.
#
# Files in the job's directory:
#   settings                 member and member_address: where pvecm logs in; add_command
#   guests, companions       paths in /etc/pve: the guests; their firewall files and the secrets of their storages
#   checksums                of the guests and firewall files, as the plan has read them
#   reserve.sh, release.sh   run on the member
#   saved/, database.tar.gz  the copies of these files, and the host's database with its guests
# shellcheck disable=SC2154,SC2317 # The settings and job.sh set the variables. run and wait_until call the functions.
begin_job
. "$dir/settings"

on_member() { limited 300 ssh -o BatchMode=yes -o ConnectTimeout=20 "root@$member_address" sh -s < "$dir/$1"; }

save_files() {
  cd /etc/pve && umask 077 || return
  cat "$dir/companions" "$dir/guests" | while read -r path; do
    mkdir -p "$dir/saved/$(dirname "$path")" && cat "$path" > "$dir/saved/$path" || exit
  done || return
  cd "$dir/saved" && sha256sum --check --strict --quiet "$dir/checksums" && return
  echo 'A guest has changed since the check.'
  return 1
}

remove_guests() {
  require_standalone && cd /etc/pve && sha256sum --check --strict --quiet "$dir/checksums" || return
  mark removing
  xargs -d '\n' rm -- < "$dir/guests"
}

# pvecm waits for quorum without a limit, and exits with 0 after a failure.
add_node() {
  limited 180 sh -c "exec $add_command" > "$dir/pvecm.log" 2>&1
  cat "$dir/pvecm.log"
  grep -q 'successfully added node' "$dir/pvecm.log" && mark added
}

# A host has the directories of the other nodes only when it has received the cluster's database.
has_cluster_files() { is_quorate && [ -s /etc/pve/corosync.conf ] && [ -d "/etc/pve/nodes/$member" ]; }

# Each guest replaces its placeholder. Its firewall file and its storage are there before it.
install_files() {
  cat "$dir/companions" "$dir/guests" | {
    failed=''
    while read -r path; do
      # A guest that was imported before an interruption may have been changed or migrated since.
      grep -qsxF "$path" "$dir/installed" && continue
      if write_file "/etc/pve/$path" < "$dir/saved/$path"; then echo "$path" >> "$dir/installed.new"
      else failed=yes; echo "Cannot write /etc/pve/$path. Its copy is $dir/saved/$path."; fi
    done
    mark installing
    [ ! -e "$dir/installed.new" ] || cp "$dir/installed.new" "$dir/installed"
    [ -z "$failed" ]
  }
}

renew_certificate() { limited 100 pvecm updatecerts --force && limited 100 systemctl reload-or-restart pvedaemon pveproxy; }

import_guests() {
  mark joined
  until is_quorate; do sleep 2; done
  until run 'Import the guests into the cluster' install_files; do
    ! is_quorate || finish stuck
    until is_quorate; do sleep 2; done
  done
  is_marked added || run 'Renew the node certificate' renew_certificate
  finish 'done'
}

restore_guests() {
  wait_until 60 is_standalone || return
  while read -r path; do
    [ -e "/etc/pve/$path" ] || write_file "/etc/pve/$path" < "$dir/saved/$path" || return
  done < "$dir/guests"
}

# pvecm installs the cluster's key before it changes anything else on the host (finish_join in PVE/Cluster/Setup.pm).
undo_join() {
  if is_marked removing; then
    if [ -e /etc/corosync/authkey ] || is_marked restoring; then
      mark restoring
      run 'Make the host standalone again' restore_standalone "$dir/database.tar.gz" || finish stuck
    fi
    run 'Restore the guests on the standalone host' restore_guests || finish stuck
  fi
  run 'Release the VMIDs in the cluster' wait_until 40 on_member release.sh
  finish undone
}

if ! is_marked begun; then
  mark begun
  run 'Copy the files of the guests' save_files &&
    run 'Back up the database of /etc/pve' back_up_database "$dir/database.tar.gz" &&
    run 'Reserve the VMIDs and add the storages in the cluster' on_member reserve.sh &&
    run 'Take the guest configurations out of /etc/pve' remove_guests &&
    run 'Join the cluster' add_node
elif ! is_marked joined && ! is_marked restoring && [ -e /etc/pve/corosync.conf ]; then
  run 'Wait for quorum' wait_until 120 has_cluster_files
fi
if is_marked joined || is_marked added || { is_marked removing && ! is_marked restoring && has_cluster_files; }; then import_guests; fi
undo_join
