/** The POSIX shell that all scripts of this folder share, and the way in which they answer. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { askScript, readSections, type Answers, type Question } from '../tool-output/sections.ts';
import { err, ok, type Result } from '../result.ts';

/**
 * Prints a line that differs after each boot. The nodes of a lab share the kernel's id with their machine, so the start time of the
 * first process is added (proc_pid_stat(5), field 22). A lab node without root has no first process, but its agent makes an id.
 */
export const BOOT_ID_SCRIPT = `if [ -n "$RINGMASTER_ROOT" ] && [ -s "$RINGMASTER_ROOT/run/ringmaster/boot-id" ]; then
  cat "$RINGMASTER_ROOT/run/ringmaster/boot-id"
else
  echo "$(cat /proc/sys/kernel/random/boot_id)-$(sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20)"
fi`;

/**
 * Sets `manager`, and for apt the paths `status` and `lists`. A lab node has the programs of its machine, and must never touch that
 * machine's packages. With namespaces it has a /var without a database of packages. Without root it counts only with an apt root of
 * its own.
 */
export const MANAGER_SHELL = readScript('manager.sh', import.meta.url);

/**
 * Prints the name of each program that holds a lock of dpkg or rpm. It takes no lock itself, which would make a package manager fail.
 * The fifth field of proc_locks(5) is the process.
 */
// shellcheck allow SC2013: Each line is one number.
// shellcheck allow SC2010: It looks for fixed targets of links, which no glob can match.
export const INSTALLERS_SHELL = String.raw`for pid in $(awk '$2 == "POSIX" && $4 == "WRITE" { print $5 }' /proc/locks | sort -u); do
  ! ls -l "/proc/$pid/fd" 2>/dev/null |
    grep -qE " $RINGMASTER_ROOT/(var/lib/dpkg/lock(-frontend)?|(var/lib|usr/lib/sysimage)/rpm/[.]rpm[.]lock)$" ||
    cat "/proc/$pid/comm" 2>/dev/null
done`;

/** Without one of these a node leaves its cluster, or cannot be reached. */
const VITAL = 'proxmox-ve pve-manager pve-cluster corosync pacemaker ringmaster-agent openssh-server';

/**
 * `simulate` prints the steps of a dist-upgrade. It takes no lock, and writes neither apt's caches nor its planner's log.
 * `judge` reads such steps, and prints a line for each that is refused. Its argument is `any`, or the packages that may be removed.
 * A word `corosync=VERSION` among them names the only Corosync that may be installed.
 * A release shows in base-files (12.4 to 13.8 on Debian, 12ubuntu4
 * to 13ubuntu10 on Ubuntu), in libc6 if base-files is held, and in the first number of Proxmox VE and of Ceph.
 */
export const APT_SHELL = withValues(readScript('apt.sh', import.meta.url), { vital_packages: VITAL });

/** A step is `Inst NAME …` or `Remv NAME …` (pkgSimulate in apt-pkg/algorithms.cc). apt may remove a package and install it again. */
export function removalsIn(steps: string): string[] {
  const names = (pattern: RegExp): string[] => [...steps.matchAll(pattern)].map(([, name = '']) => name);
  const installed = names(/^Inst (\S+)/gm);
  return [...new Set(names(/^(?:Remv|Purg) (\S+)/gm))].filter((name) => !installed.includes(name));
}

/** The lines of `judge` as sentences. Null when it has printed none. */
export function readRefusal(printed: string): string | null {
  const removed = [...printed.matchAll(/^removes (\S+)$/gm)].map(([, name]) => name).sort();
  const raised = [...printed.matchAll(/^release (\S+) (\S+) (\S+)$/gm)].map(
    ([, name, from, to]) => `${name} from ${from} to ${to}`,
  );
  if (raised.length > 0)
    return `The update would change the release (${raised.join(', ')}). Upgrade manually as described in the release notes, or correct the node's repositories.`;
  const unchecked = /^unchecked (\S+)$/m.exec(printed)?.[1];
  if (unchecked !== undefined)
    return `The package lists have just changed, and Corosync ${unchecked} was not checked against corosync.conf. Try again.`;
  if (removed.length === 0) return null;
  return `The update would remove ${removed.join(', ')}. A missing or wrong repository is the usual cause.`;
}

/** dpkg keeps a changed file in /etc without a question that nobody would answer. */
export const KEEP_CONFIGURATION = ['--force-confdef', '--force-confold'];

/** Causes of a failure, by what apt-get and dpkg print with LC_ALL=C. */
export const APT_TROUBLES = {
  // apt also says "unable to acquire the lock" when it may not open the file.
  locked: [
    /Could not get lock|is another process using it/,
    'another program is installing packages and holds the lock. Wait until it has finished, then try again.',
  ],
  full: [
    /No space left on device|You don't have enough free space/,
    'there is no space left on the disk. Free some space, then try again.',
  ],
} as const;

/** No package manager prints this word. */
const MARK = '=ringmaster-updates=';

/** Each question may take `seconds`. */
export const scriptOf = (questions: readonly Question[], seconds: number): string =>
  `cd /\n${askScript(questions, MARK, seconds)}`;

export const answersOf = (stdout: string): Answers => readSections(stdout, MARK);

/** The output of a question with its exit code. The error is a clause. */
export function saidTo(answers: Answers, name: string): Result<{ code: number; text: string }, string> {
  const answer = answers.get(name);
  if (answer === undefined || answer.kind === 'cut') return err('the response was incomplete');
  if (answer.kind === 'said') return ok(answer);
  return err(answer.kind === 'late' ? 'the request timed out' : 'a program is missing');
}

/** The lines with which apt marks its errors, or else the last lines. */
export function errorsIn(output: string): string {
  const lines = [...new Set(output.split('\n').flatMap((line) => line.trim() || []))];
  const marked = lines.filter((line) => /^(E|Error): |^dpkg: error/.test(line));
  return (marked.length > 0 ? marked : lines).slice(-3).join(' / ').slice(0, 600).replace(/[.:]$/, '');
}
