/** A running cluster of our agent, and how the test reads it. */
import { copyFileSync, existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { withinOr } from '../../../agent/os/wait.ts';
import type { Host } from '../../hosts/lab/host.ts';
import type { AgentType } from '../cluster.ts';
import type { Target } from '../target.ts';
import { LEDGER, parseLedger, PREFIX, type Files, type Ledger } from './ledger.ts';
import { parseReading, READ_NODE, type NodeReading } from './oracle.ts';
import { TREE } from './store-faults.ts';

export interface AgentTarget extends Pick<Target, 'close' | 'lab' | 'origin' | 'reboot' | 'reset'> {
  readonly type: AgentType;
  readonly nodes: readonly [Host, Host, Host];
  readonly bundleDirectory: string;
}

/** A program that hangs in /etc/pve cannot always be killed. */
const READ_MS = 45_000;

async function ask(host: Host, script: string): Promise<string> {
  return (await withinOr(host.attemptOnConsole(script), READ_MS, { stdout: '' })).stdout;
}

export const readNodes = ({ nodes }: AgentTarget): Promise<NodeReading[]> =>
  Promise.all(nodes.map(async (host) => parseReading(host.name, await ask(host, READ_NODE))));

export const readLedger = async ({ nodes: [host] }: AgentTarget): Promise<Ledger> =>
  parseLedger(await host.runOnConsole(`cat ${LEDGER}`));

/** The sync makes the read include every acknowledged write. */
export async function readTree(host: Host): Promise<Files> {
  const output = await ask(host, `timeout -s KILL 20 sh -c "cd /etc/pve; sync .version; grep -H '' ${PREFIX}*"`);
  return new Map([...output.matchAll(/^([^:\n]+):(.*)$/gm)].map(([, name = '', text = '']) => [name, text]));
}

/** Reads a copy, because the agent may have the file open. A damaged database has no files. */
function readDatabase(path: string): Files {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-database-'));
  try {
    for (const end of ['', '-wal']) if (existsSync(path + end)) copyFileSync(path + end, join(directory, `db${end}`));
    const database = new DatabaseSync(join(directory, 'db'));
    try {
      const rows = database.prepare('SELECT CAST(name AS TEXT) AS name, CAST(data AS TEXT) AS text FROM entry').all();
      return new Map(rows.map(({ name, text }) => [String(name), String(text).trim()]));
    } finally {
      database.close();
    }
  } catch {
    return new Map();
  } finally {
    rmSync(directory, { recursive: true });
  }
}

export interface Copy {
  readonly node: string;
  /** Relative to the directory of the database. */
  readonly path: string;
  readonly changedMs: number;
  readonly files: Files;
}

/** The database, the backups and the set-aside copies of each node. */
export const readCopies = ({ nodes }: AgentTarget): Copy[] =>
  nodes.flatMap((host) =>
    readdirSync(host.path(TREE), { encoding: 'utf8', recursive: true })
      .filter((path) => path.includes('.db') && !/-(wal|shm)$/.test(path))
      .map((path) => {
        const file = join(host.path(TREE), path);
        const changedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
        return { node: host.name, path, changedMs, files: readDatabase(file) };
      }),
  );
