/** Makes the `Nice=` of a service effective against the work of other services. */
import { readFileSync, writeFileSync } from 'node:fs';
import { getPriority } from 'node:os';

/**
 * Linux first divides the processors between sessions, and heeds the nice values of processes only within one ("The autogroup
 * feature" in sched(7)). systemd starts each service in a session of its own and sets only the value of the process. Does nothing
 * when this process shares its session, for instance with the shell of a person.
 */
export function prioritizeSession(): void {
  const nice = getPriority();
  if (nice >= 0) return;
  try {
    const stat = readFileSync('/proc/self/stat', 'latin1');
    // Field 6 of proc_pid_stat(5), counted from the state, which is field 3.
    const session = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[6 - 3]);
    if (session === process.pid) writeFileSync('/proc/self/autogroup', String(nice));
  } catch {
    // This kernel has no such groups, or the process no right to change them.
  }
}
