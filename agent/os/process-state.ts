/** The state of a process by the kernel, read from /proc/PID/stat (proc(5)). */
import { readFileSync } from 'node:fs';

/** `paused`: by a signal such as SIGSTOP. `waits`: within a system call that no signal ends, which is nearly always the disk. */
export type ProcessState = 'paused' | 'waits' | 'lives';

/** Null when there is no such process, or no /proc. */
export function processState(pid: number): ProcessState | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The name of the program is in brackets and may have any character.
    const letter = stat.slice(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3);
    if (letter === 'Z' || letter === 'X') return null;
    return letter === 'T' ? 'paused' : letter === 'D' ? 'waits' : 'lives';
  } catch {
    return null;
  }
}

/** Tells a process from later ones with the same number: its number and when it began; null when there is none. */
export function processMark(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // Field 22 of proc_pid_stat(5), counted from the state, which is field 3.
    const begun = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[22 - 3] ?? '';
    return `${pid} ${begun}`;
  } catch {
    return null;
  }
}

/** The kernel counts times of processes in hundredths of a second (sysconf(_SC_CLK_TCK)), on all machines that Node runs on. */
const TICKS = 100;

/** How long the process has lived, in milliseconds; null when there is none. */
export function processAgeMs(pid: number): number | null {
  const begun = Number(processMark(pid)?.split(' ')[1] ?? Number.NaN);
  if (Number.isNaN(begun)) return null;
  const upS = Number(readFileSync('/proc/uptime', 'latin1').split(' ')[0]);
  return Math.max(0, Math.round((upS - begun / TICKS) * 1000));
}

/** Does the process with this mark live? */
export const isLiving = (mark: string): boolean => processMark(Number(mark.split(' ')[0])) === mark;
