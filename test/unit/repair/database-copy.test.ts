/** Copies a database with the script for config.db, while SQLite writes to it in the middle of the copy. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test, type TestContext } from 'node:test';
import { COPY_DATABASE, PVE_DATABASE } from '../../../agent/core/tool-output/pve-database.ts';

const WRITE = 'UPDATE tree SET version = version + 1;';
const CHECKPOINT = 'PRAGMA wal_checkpoint;';

/** This cat stops in the middle of the database, until the test has written. */
const PAUSING_COPY = `sleep() { :; }
cat() {
  [ "$1" = config.db ] || { command cat "$@"; return; }
  head -c 40960 "$1"; echo >&2; read -r _; tail -c +40961 "$1"
}
copy_database copy.db`;

/** Runs `sqlOf(attempt)` during each attempt. Resolves to the number of attempts, and to the versions that the rows of the copy have. */
async function copyDuring(context: TestContext, sqlOf: (attempt: number) => string) {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-database-'));
  const database = new DatabaseSync(join(folder, 'config.db'));
  context.after(() => {
    database.close();
    rmSync(folder, { recursive: true });
  });
  database.exec(`PRAGMA synchronous = OFF; CREATE TABLE tree (version, data);
${'INSERT INTO tree VALUES (1, zeroblob(3000));'.repeat(20)} PRAGMA journal_mode = WAL; ${WRITE}`);
  const shell = spawn('sh', ['-c', COPY_DATABASE.replaceAll(PVE_DATABASE, 'config.db') + PAUSING_COPY], {
    cwd: folder,
  });
  let attempts = 0;
  shell.stderr.on('data', () => {
    database.exec(sqlOf((attempts += 1)));
    shell.stdin.write('\n');
  });
  await once(shell, 'close');
  if (shell.exitCode !== 0) return { attempts, versions: null };
  const copy = new DatabaseSync(join(folder, 'copy.db'));
  const rows = copy.prepare('SELECT DISTINCT version FROM tree').all();
  copy.close();
  return { attempts, versions: rows.map(({ version }) => version) };
}

test('a write and a checkpoint during the copy do not disturb it', async (context) => {
  assert.deepEqual(await copyDuring(context, () => WRITE + CHECKPOINT), { attempts: 1, versions: [3] });
});

/**
 * SQLite resets the write-ahead log at the first write after a complete checkpoint. That write changes only one row here, so the new
 * log could not repair a copy that has outdated pages of the other rows.
 */
const RESET_LOG = `${WRITE}${CHECKPOINT}UPDATE tree SET data = randomblob(3000) WHERE rowid = 20;`;

test('the copy is repeated when SQLite has reset the write-ahead log', async (context) => {
  const copied = await copyDuring(context, (attempt) => (attempt === 1 ? RESET_LOG : ''));
  assert.deepEqual(copied, { attempts: 2, versions: [3] });
});

test('the copy fails when that happens every time', async (context) => {
  assert.deepEqual(await copyDuring(context, () => RESET_LOG), { attempts: 10, versions: null });
});
