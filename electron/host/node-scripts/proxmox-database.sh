#!/bin/sh
# Functions that back up and restore the database of pmxcfs. Needs node.sh. POSIX sh.
database_directory=var/lib/pve-cluster

# back_up_database ARCHIVE: works while pmxcfs runs. Needs copy_database (agent/core/tool-output/pve-database.ts).
back_up_database() (
  umask 077
  mkdir -p "${1%/*}" && staging=$(mktemp -d "${1%/*}/.database.XXXXXX") || exit
  trap 'rm -rf "$staging"' EXIT
  mkdir -p "$staging/$database_directory" && copy_database "$staging/$database_directory/config.db" || exit
  # An empty log replaces the log of another database when the archive is restored.
  touch "$staging/$database_directory/config.db-wal"
  tar -czf "$1" -C "$staging" "$database_directory/config.db" "$database_directory/config.db-wal" || { rm -f "$1"; exit 1; }
  durable "$1"
)

# restore_standalone ARCHIVE: makes this host standalone again, with the database in ARCHIVE. The cluster's key and
# corosync.conf are removed first, so that this database can never reach the cluster.
restore_standalone() {
  # Root cannot log in while pve-cluster is stopped, so this must finish even if the connection breaks.
  trap '' HUP PIPE
  tar -tzf "$1" >/dev/null || return
  limited 100 systemctl stop corosync
  if pidof corosync >/dev/null; then echo 'Corosync did not stop.'; return 1; fi
  rm -f /etc/corosync/authkey /etc/corosync/corosync.conf /var/lib/corosync/ringid_* || return
  durable /etc/corosync
  limited 100 systemctl stop pve-cluster
  if pidof pmxcfs >/dev/null; then echo 'pve-cluster did not stop.'; return 1; fi
  rm -f "/$database_directory/config.db-shm"
  tar -xzf "$1" -C / || return
  systemctl reset-failed corosync pve-cluster 2>/dev/null
  limited 100 systemctl start pve-cluster || return
  # These two keep the cluster's certificate until they restart.
  limited 100 systemctl reload-or-restart pvedaemon pveproxy || echo 'Restart pvedaemon and pveproxy.'
}
