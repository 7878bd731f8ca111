# shellcheck shell=sh
# `copy_database FILE` copies config.db of Proxmox VE and its write-ahead log while pmxcfs may be writing.

database_digest() { if [ -s "$1-wal" ]; then head -c 32 "$1-wal"; else cat "$1"; fi 2>/dev/null | sha256sum; }
copy_database() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    before=$(database_digest /var/lib/pve-cluster/config.db)
    rm -f "$1-wal" "$1-shm"
    cat /var/lib/pve-cluster/config.db > "$1" || return
    [ ! -e /var/lib/pve-cluster/config.db-wal ] || cat /var/lib/pve-cluster/config.db-wal > "$1-wal" || return
    if [ "$before" = "$(database_digest "$1")" ] && [ "$before" = "$(database_digest /var/lib/pve-cluster/config.db)" ]; then return 0; fi
    sleep 1
  done
  echo 'config.db changes too often to be copied.'
  return 1
}
