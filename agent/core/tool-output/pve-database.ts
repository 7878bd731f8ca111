/** The one way to read config.db of Proxmox VE. */
import { readScript } from '../../os/read-script.ts';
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
export const COPY_DATABASE = `${readScript('copy-database.sh', import.meta.url)}\n`;

/** Leaves the shell in a temporary folder that has a copy named `db`. */
export const OPEN_DATABASE_COPY = `${COPY_DATABASE}work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 124' TERM
cd "$work" && copy_database db || exit 1`;

/** The row of inode 0 counts the changes of /etc/pve (src/pmxcfs/database.c). The package pve-cluster depends on sqlite3. */
export const COUNTER_QUERY = 'SELECT version FROM tree WHERE inode = 0';
