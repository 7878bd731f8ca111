/** Runs scripts as root on another host through the system's ssh, and through sudo for other accounts. */
import { spawn } from 'node:child_process';
import { hintAtBan } from '../../os/ssh-ban.ts';
import { asRootAfterGreeting, becomeRoot, refusalWords, skipGreeting } from '../../os/sudo.ts';
import { askPassword } from '../../os/ask-password.ts';

export interface SshAccess {
  /** ADDRESS or USER@ADDRESS. */
  readonly member: string;
  readonly sshPort: number | null;
  readonly sshOptions: readonly string[];
  /** May sudo's password be asked for at the terminal? */
  readonly mayAsk: boolean;
}

/** ADDRESS of ADDRESS or USER@ADDRESS. */
export const addressOf = (target: string): string => target.replace(/^.*@/, '');

/** The arguments with which ssh finds the host. */
export const sshTarget = ({ member, sshPort, sshOptions }: SshAccess): string[] => [
  ...(sshPort === null ? [] : ['-p', String(sshPort)]),
  ...sshOptions.flatMap((option) => ['-o', option]),
  '--',
  member,
];

/**
 * The returned function resolves to the script's standard output; its standard error is shown here. ssh itself asks for host
 * key and password at the terminal. The password for sudo is asked for once. `command`: what the user typed, without the host.
 */
export function rootAt(
  access: SshAccess,
  { what, command }: { readonly what: string; readonly command: string },
): (script: string, input?: string | Uint8Array) => Promise<string> {
  const { member, mayAsk } = access;
  const host = addressOf(member);
  const user = member === host ? 'the user' : member.slice(0, -host.length - 1);
  let known: string | null = null;
  const password = async (asked: number): Promise<string | null> => {
    if (!mayAsk) return null;
    if (asked > 1 || known === null) known = await askPassword(`Password of ${user} for sudo at ${host}: `);
    return known;
  };
  return async (script, input = '') => {
    const ssh = spawn('ssh', [...sshTarget(access), asRootAfterGreeting(script)]);
    let output = '';
    let errors = '';
    const showError = (text: string): void => {
      errors += text;
      process.stderr.write(text);
    };
    const begun = skipGreeting(ssh.stdout).then(() => {
      ssh.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    });
    // When the connection is lost, the exit code tells.
    ssh.stdin.on('error', () => undefined);
    const ended = new Promise<number | null>((resolve, reject) => {
      ssh.once('error', (error) => reject(new Error(`ssh could not be started: ${error.message}`)));
      ssh.once('close', resolve);
    });
    ended.catch(() => undefined);
    const refusal = await becomeRoot(ssh, { password, onSaid: showError });
    ssh.stderr.pipe(process.stderr, { end: false });
    ssh.stdin.end(input);
    const code = await ended;
    await begun;
    if (code === 0 && refusal === null) return output;
    if (code === 255) {
      const ban = hintAtBan(errors);
      if (ban !== null) throw new Error(`SSH login to ${member} failed: ${ban}.`);
      const other =
        member === host
          ? ` If root login is disabled on that host, specify a user with sudo rights: ${command} USER@${host}`
          : '';
      throw new Error(`SSH login to ${member} failed; see the output above.${other}`);
    }
    if (refusal === null)
      throw new Error(`${what} on ${member} failed (exit code ${code ?? 'unknown'}); see the output above`);
    const reason = refusalWords(refusal, user, host);
    if (refusal.kind !== 'password' || refusal.tried) throw new Error(reason);
    const why = mayAsk ? 'No password was entered interactively.' : 'The --json option disables the password prompt.';
    throw new Error(`${reason} ${why} Run this command at a terminal without --json, or connect to ${host} as root.`);
  };
}
