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
#   attempted/               a file for each path that the import has begun to write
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

# record_attempt PATH: saves the digest that the file has before the first attempt to write it.
record_attempt() {
  record=$dir/attempted/$1
  [ ! -e "$record" ] || return 0
  mkdir -p "${record%/*}" && digest "/etc/pve/$1" > "$record.new" && durable "$record.new" && mv "$record.new" "$record" || return
  find "$dir/attempted" "$dir" -type d -exec sync {} +
}

install_file() {
  record_attempt "$1" && write_file "/etc/pve/$1" < "$dir/saved/$1" && return
  rm -f "$dir/attempted/$1"
  echo "Cannot write /etc/pve/$1. Its copy is $dir/saved/$1."
  return 1
}

install_companion() {
  record_attempt "$1" || return
  [ "$(digest "/etc/pve/$1")" != "$(cat "$dir/attempted/$1")" ] || install_file "$1"
}

# The import replaces only a placeholder, which has no settings. After an interruption, a guest that was imported before it may have
# been changed, migrated or destroyed.
install_guest() {
  if grep -qsv -e '^#' -e '^lock:' -e '^$' "/etc/pve/$1"; then
    [ -e "$dir/attempted/$1" ] || cmp -s "/etc/pve/$1" "$dir/saved/$1" && return
    echo "/etc/pve/$1 belongs to another guest. The copy of this host's guest is $dir/saved/$1."
    return 1
  fi
  if [ -e "/etc/pve/$1" ] || [ ! -e "$dir/attempted/$1" ]; then install_file "$1"; fi
}

# The firewall file and the storage of a guest are there before it.
install_files() {
  if ! is_marked companions; then
    while read -r path; do install_companion "$path" || return; done < "$dir/companions"
    is_quorate && mark companions || return
  fi
  failed=''
  while read -r path; do install_guest "$path" || failed=yes; done < "$dir/guests"
  # Every file seems to be missing while pmxcfs is down.
  [ -z "$failed" ] && is_quorate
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

# A host that was joined by hand in the meantime would remove itself.
release_vmids() {
  is_standalone || { echo 'This host is no longer standalone.'; return 1; }
  wait_until 40 on_member release.sh
}

# pvecm installs the cluster's key before it changes anything else on the host (finish_join in PVE/Cluster/Setup.pm).
# The marks keep a later run from restoring the database and the guests again, over what has changed since.
undo_join() {
  if is_marked removing && ! is_marked restored; then
    if ! is_marked standalone && { [ -e /etc/corosync/authkey ] || is_marked restoring; }; then
      mark restoring
      run 'Make the host standalone again' restore_standalone "$dir/database.tar.gz" || finish stuck
      mark standalone
    fi
    run 'Restore the guests on the standalone host' restore_guests || finish stuck
  fi
  mark restored
  if ! is_marked reserving || is_marked released; then finish undone; fi
  run 'Release the VMIDs in the cluster' release_vmids && finish undone
  echo "This host has its guests, but the cluster may still list it, its VMIDs and its storages. To try again, run: systemctl start $job_unit"
  echo "If the cluster needs no cleanup, first run: touch $dir/mark.released"
  finish half-undone
}

! is_marked restored || undo_join
if ! is_marked begun; then
  mark begun
  run 'Copy the files of the guests' save_files &&
    run 'Back up the database of /etc/pve' back_up_database "$dir/database.tar.gz" &&
    mark reserving &&
    run 'Reserve the VMIDs and add the storages in the cluster' on_member reserve.sh &&
    run 'Take the guest configurations out of /etc/pve' remove_guests &&
    run 'Join the cluster' add_node
elif ! is_marked joined && ! is_marked restoring && [ -e /etc/pve/corosync.conf ]; then
  run 'Wait for quorum' wait_until 120 has_cluster_files
fi
if is_marked joined || is_marked added || { is_marked removing && ! is_marked restoring && has_cluster_files; }; then import_guests; fi
undo_join
