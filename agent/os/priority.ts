/** Sets the nice value of a process. No work depends on it, so a refusal is no error. */
import { setPriority } from 'node:os';

/** `pid`: by default this process. */
export function trySetPriority(nice: number, pid = 0): void {
  try {
    setPriority(pid, nice);
  } catch {
    // EACCES: only a process with CAP_SYS_NICE may lower a nice value. ESRCH: the process has already ended.
  }
}
