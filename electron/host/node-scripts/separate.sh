#!/bin/sh
# Makes this Proxmox VE node standalone, as pvecm(1) describes in "Separate a Node Without Reinstalling". Needs standalone.sh.
#
# It runs detached from the SSH session: root's authorized_keys is in /etc/pve, so nobody could log in to continue it.
# Usage: separate.sh DIRECTORY [drop-ha] [outdated]. outdated: the cluster has a higher config_version than this node.
# The directory gets backup.tar.gz and, last, "outcome": separated, restored or broken.
# shellcheck disable=SC2317 # run and wait_until call the functions.
directory=$1
drops_ha='' is_outdated=''
for word; do case $word in drop-ha) drops_ha=yes ;; outdated) is_outdated=yes ;; esac; done
backup=$directory/backup.tar.gz
database=/var/lib/pve-cluster/config.db
cd / || exit 1

finish() {
  echo "$1" > "$directory/outcome.new" && mv "$directory/outcome.new" "$directory/outcome"
  durable "$directory"
  exit
}

# run TITLE COMMAND...
run() {
  title=$1; shift
  echo "$title"
  "$@" || { echo "Failed: $title"; return 1; }
}

is_pmxcfs_stopped() { ! has_process pve-cluster; }

# systemd does not know a pmxcfs that was started by hand.
stop_local_pmxcfs() {
  is_pmxcfs_stopped && return
  kill "$(cat /run/pve-cluster.pid)" && wait_until 30 is_pmxcfs_stopped
}

stop_ha() {
  for unit in $ha_units; do run "Stop $unit" limited 120 systemctl stop "$unit" || return 1; done
  run 'Check that the HA watchdog is not armed' wait_until 10 is_watchdog_closed
}

# pve-cluster wants Corosync, and the HA services want pve-cluster.
start_without_corosync() {
  has_systemd || { start_service "$1"; return; }
  systemctl reset-failed "$1" 2>/dev/null
  limited 90 systemctl start --job-mode=ignore-dependencies "$1"
}

start=start_service
start_ha() { for unit in $ha_units; do run "Start $unit" "$start" "$unit"; done; }

# The database is consistent only while pmxcfs is stopped.
save_files() {
  set --
  for path in /etc/corosync /var/lib/corosync "$database" "$database-wal"; do [ ! -e "$path" ] || set -- "$@" "${path#/}"; done
  (umask 077 && tar -czf "$backup.new" "$@") && durable "$backup.new" && mv "$backup.new" "$backup"
}

# /etc/corosync/qnetd stays, because this host may be the QDevice of another cluster.
delete_corosync_files() {
  find /etc/corosync -maxdepth 1 ! -type d -delete && rm -rf /etc/corosync/qdevice/net/nssdb || return 1
  [ ! -d /var/lib/corosync ] || find /var/lib/corosync -maxdepth 1 ! -type d -delete
}

# One command deletes all, so that an interruption cannot leave a standalone node with the cluster's HA configuration.
# Since Proxmox VE 9.3, the node would keep the ID of the cluster. pmxcfs allows its deletion only in local mode.
delete_cluster_files() {
  [ -z "$drops_ha" ] || { delete_ha_files corosync.conf cluster-id; return; }
  limited 30 rm -f /etc/pve/corosync.conf /etc/pve/cluster-id
}

separate() {
  stop_ha || return 1
  for unit in pve-cluster corosync-qdevice corosync; do run "Stop $unit" stop_service "$unit" || return 1; done
  run 'Back up the Corosync files and config.db' save_files &&
    run 'Start pmxcfs in local mode' limited 60 pmxcfs -l &&
    run 'Wait for /etc/pve' wait_until 30 is_mounted &&
    run "Delete /etc/pve/corosync.conf${drops_ha:+ and the copy of the HA configuration}" delete_cluster_files &&
    run 'Delete the Corosync files' delete_corosync_files &&
    run 'Stop pmxcfs' stop_local_pmxcfs &&
    run 'Start pve-cluster' start_service pve-cluster &&
    run 'Check that the node is standalone' wait_until 30 is_standalone
}

# The database goes back too. The copy with the most writes wins in a cluster, and this one has lost its corosync.conf.
# The unit is stopped even without a process, because systemd would otherwise retry a failed start meanwhile.
restore_files() {
  limited 90 systemctl stop pve-cluster
  stop_local_pmxcfs && stop_service corosync && rm -f "$database-wal" "$database-shm" && tar -xzf "$backup" -C /
}

restore() {
  if [ -e "$backup" ] && ! run 'Restore the backup' restore_files; then
    # Root needs /etc/pve to log in. Corosync must not bring a half-changed database into the cluster.
    has_process pve-cluster || run 'Start pmxcfs in local mode' limited 60 pmxcfs -l
    return 1
  fi
  failed=
  # With an older config_version, Corosync could leave a ghost member, which blocks /etc/pve on every node of the cluster.
  [ -z "$is_outdated" ] || { stack=''; echo 'Corosync stays stopped, because its configuration is outdated.'; }
  [ -n "$stack" ] || start=start_without_corosync
  for unit in pve-cluster $stack; do run "Start $unit" "$start" "$unit" || failed=yes; done
  run 'Wait for /etc/pve' wait_until 30 is_mounted && start_ha
  [ -z "$failed" ] && is_mounted
}

stack=$(running_stack)
ha_units=$(active_ha_units)

if separate; then
  systemctl disable corosync-qdevice >/dev/null 2>&1
  # The clean-up after a removal masks Corosync, which would keep the node out after a new join.
  [ "$(readlink /etc/systemd/system/corosync.service)" != /dev/null ] || run 'Unmask Corosync' systemctl unmask corosync
  start_ha
  finish separated
fi
restore && finish restored
finish broken
