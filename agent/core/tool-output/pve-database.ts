/** The one way to read config.db of Proxmox VE. */
export const PVE_DATABASE = '/var/lib/pve-cluster/config.db';

/**
 * Defines `copy_database FILE`, which works while pmxcfs runs. pmxcfs holds no SQLite lock, so sqlite3 would delete the write-ahead
 * log that is in use. The database and then its log are copied instead.
 *
 * With HA, a cluster writes all the time, so the copy cannot wait for a quiet moment. Writes do no harm as long as the log only grows,
 * because it has every page that a checkpoint changes in the database. When SQLite resets the log, it first changes the log's
 * 32-byte header ("WAL Reset" in sqlite.org/fileformat.html), and the copy is then repeated. If there is no log, the copy is repeated
 * whenever the database has changed.
 */
export const COPY_DATABASE = `database_digest() { if [ -s "$1-wal" ]; then head -c 32 "$1-wal"; else cat "$1"; fi 2>/dev/null | sha256sum; }
copy_database() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    before=$(database_digest ${PVE_DATABASE})
    rm -f "$1-wal" "$1-shm"
    cat ${PVE_DATABASE} > "$1" || return
    [ ! -e ${PVE_DATABASE}-wal ] || cat ${PVE_DATABASE}-wal > "$1-wal" || return
    if [ "$before" = "$(database_digest "$1")" ] && [ "$before" = "$(database_digest ${PVE_DATABASE})" ]; then return 0; fi
    sleep 1
  done
  echo 'config.db changes too often to be copied.'
  return 1
}
`;

/** Leaves the shell in a temporary folder that has a copy named `db`. */
export const OPEN_DATABASE_COPY = `${COPY_DATABASE}work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 124' TERM
cd "$work" && copy_database db || exit 1`;

/** The row of inode 0 counts the changes of /etc/pve (src/pmxcfs/database.c). The package pve-cluster depends on sqlite3. */
export const COUNTER_QUERY = 'SELECT version FROM tree WHERE inode = 0';
