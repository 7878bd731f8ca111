/**
 * Tells whether a person can still log in to the node with the new rules. An SSH connection from before the change goes on
 * working whatever the rules say, so only a newer one counts. Connections from other nodes do not count, because the rules
 * always let them in. A person at the machine itself needs no network.
 */
import { readFileSync } from 'node:fs';
import { loginOf, type ReadFile } from '../../os/login.ts';

/** sshd has one process for each connection; since OpenSSH 9.8 that process is called sshd-session. */
const SERVERS = ['sshd', 'sshd-session', 'dropbear'];
const MAX_ABOVE = 64;

const readOrEmpty: ReadFile = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

/** When a process began, in ticks since the start of the machine (proc(5), starttime). Its name may have spaces. */
export const startTimeIn = (stat: string): number => Number(stat.slice(stat.lastIndexOf(')')).split(' ')[20]);

/**
 * `since`: the start time of a process that began right after the rules were loaded. `nodes`: the addresses of the cluster. Null when
 * there is a new way in.
 */
export function whyNoNewWayIn(
  pid: number,
  { nodes, since }: { readonly nodes: readonly string[]; readonly since: number },
  read: ReadFile = readOrEmpty,
): string | null {
  const { from } = loginOf(pid, read);
  if (from !== null && nodes.includes(from))
    return 'this SSH connection comes from another node, and connections between nodes are always allowed. Connect from your own computer, and confirm there.';
  let at = pid;
  for (let above = 0; at > 1 && above < MAX_ABOVE; above += 1) {
    const stat = read(`/proc/${at}/stat`);
    if (SERVERS.includes(read(`/proc/${at}/comm`).trimEnd()))
      return startTimeIn(stat) >= since
        ? null
        : 'this SSH connection was opened before the new rules were loaded, so it does not prove that you can still log in. Open a new connection, and confirm there.';
    at = Number(stat.slice(stat.lastIndexOf(')')).split(' ')[2] ?? 0);
  }
  return from === null
    ? null
    : 'this terminal was started before the current SSH connection (tmux or screen). Open a new connection, and confirm outside tmux or screen.';
}
