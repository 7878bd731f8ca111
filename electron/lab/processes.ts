/**
 * Finds and kills the processes of nodes. A process id can be reused; together with the start time and the boot id it
 * identifies one process.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

export interface ProcessIdentity {
  readonly pid: number;
  /** Field 22 of proc_pid_stat(5): clock ticks between boot and start. */
  readonly startTime: string;
  readonly bootId: string;
}

const BOOT_ID = '/proc/sys/kernel/random/boot_id';

/** Parses two lines: the process's own /proc/self/stat, and the boot id. Null when invalid. */
function parseIdentity(text: string): ProcessIdentity | null {
  const [stat = '', bootId = ''] = text.split('\n');
  const pid = Number(/^[0-9]+/.exec(stat)?.[0]);
  const startTime = startTimeIn(stat);
  if (!Number.isSafeInteger(pid) || pid <= 1 || startTime === null || bootId === '') return null;
  return { pid, startTime, bootId };
}

/** The identity that a process stored in this file; null when there is none. */
export function readIdentity(file: string): ProcessIdentity | null {
  try {
    return parseIdentity(readFileSync(file, 'utf8'));
  } catch {
    return null;
  }
}

/** The identity of the calling process, for such a file. */
export const ownIdentity = (): string => `${read('/proc/self/stat')}\n${read(BOOT_ID)}\n`;

/** Does this process still run? A zombie does not. */
export function isRunning(identity: ProcessIdentity): boolean {
  try {
    if (read(BOOT_ID) !== identity.bootId) return false;
    const stat = read(`/proc/${identity.pid}/stat`);
    return startTimeIn(stat) === identity.startTime && fieldsAfterName(stat)[0] !== 'Z';
  } catch {
    return false;
  }
}

/** Kills the process; true when it was running. */
export function kill(identity: ProcessIdentity): boolean {
  if (!isRunning(identity)) return false;
  try {
    process.kill(identity.pid, 'SIGKILL');
    return true;
  } catch {
    return false;
  }
}

const read = (file: string): string => readFileSync(file, 'utf8').trim();

/** The program name is in parentheses, and may contain spaces and parentheses itself. */
const fieldsAfterName = (stat: string): string[] => stat.slice(stat.lastIndexOf(')') + 2).split(' ');

const startTimeIn = (stat: string): string | null => fieldsAfterName(stat)[19] ?? null;

/**
 * Processes of a rootless node, recognised by its directory in RINGMASTER_ROOT; with a trailing slash those of all
 * nodes below.
 */
function processesOf(root: string): number[] {
  const exact = Buffer.from(`\0RINGMASTER_ROOT=${root}${root.endsWith('/') ? '' : '\0'}`);
  return readdirSync('/proc').flatMap((entry) => {
    const pid = Number(entry);
    if (!Number.isInteger(pid) || pid <= 1 || pid === process.pid) return [];
    try {
      const environment = Buffer.concat([Buffer.from([0]), readFileSync(`/proc/${pid}/environ`)]);
      return environment.includes(exact) ? [pid] : [];
    } catch {
      // It has ended, or belongs to another account.
      return [];
    }
  });
}

/** Kills them all, including those started meanwhile. False when some do not end. */
export async function killAllOf(root: string): Promise<boolean> {
  for (let round = 0, empty = 0; round < 200; round++) {
    const found = processesOf(root);
    empty = found.length === 0 ? empty + 1 : 0;
    // Two empty rounds: the second finds a process that was forked while the first read the list.
    if (empty === 2) return true;
    for (const pid of found) {
      try {
        process.kill(pid, 'SIGKILL');
      } catch {
        // It has ended already.
      }
    }
    if (found.length > 0) await sleep(15);
  }
  return false;
}
