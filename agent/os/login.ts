/**
 * The person behind a process: the account with which they logged in, and the computer they came from. `sudo` and `su`
 * change the user of a process and its environment, so the processes above it are asked too.
 */
import { readFileSync } from 'node:fs';

export interface Login {
  /** The account of the login, also after `sudo`. */
  readonly user: string;
  /** The address of the computer from which they logged in by SSH; null for a login at this machine. */
  readonly from: string | null;
}

/** No process has more processes above it. */
const MAX_ABOVE = 64;
/** The kernel's value for a process that no login began (audit, `-1` as an unsigned number). */
const NO_LOGIN = 4_294_967_295;

/** Files of /proc and /etc/passwd. Tests pass their own. */
export type ReadFile = (path: string) => string;

const readOrEmpty: ReadFile = (path) => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
};

export function loginOf(pid: number, read: ReadFile = readOrEmpty): Login {
  return { user: userOf(pid, read), from: clientOf(pid, read) };
}

function userOf(pid: number, read: ReadFile): string {
  const uid = Number(read(`/proc/${pid}/loginuid`) || NO_LOGIN);
  const sudoUser = variable(pid, 'SUDO_USER', read);
  if (uid === NO_LOGIN && sudoUser !== null) return sudoUser;
  const own = uid === NO_LOGIN ? /^Uid:\s+(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1] : String(uid);
  if (own === undefined) return 'unknown';
  const line = read('/etc/passwd')
    .split('\n')
    .find((one) => one.split(':')[2] === own);
  // An account of a directory service is in no file.
  return line?.split(':')[0] ?? `uid ${own}`;
}

/** sshd sets SSH_CONNECTION: the client's address and port, and the server's (ssh(1)). */
function clientOf(pid: number, read: ReadFile): string | null {
  let at = pid;
  for (let above = 0; at > 1 && above < MAX_ABOVE; above += 1) {
    const connection = variable(at, 'SSH_CONNECTION', read);
    if (connection !== null) return connection.split(' ')[0] ?? null;
    at = Number(/^PPid:\s+(\d+)/m.exec(read(`/proc/${at}/status`))?.[1] ?? 0);
  }
  return null;
}

function variable(pid: number, name: string, read: ReadFile): string | null {
  const found = read(`/proc/${pid}/environ`)
    .split('\0')
    .find((one) => one.startsWith(`${name}=`));
  const value = found?.slice(name.length + 1) ?? '';
  return value === '' ? null : value;
}

/** The name of the program that the process runs; null when it has ended. */
export function programOf(pid: number, read: ReadFile = readOrEmpty): string | null {
  const name = read(`/proc/${pid}/comm`).trimEnd();
  return name === '' ? null : name;
}
