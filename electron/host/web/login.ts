/**
 * Logs in accounts of this machine for the browser mode behind HTTPS: root, and members of the group `ringmaster`. Whoever logs in
 * works with the service's SSH keys.
 */
import { existsSync } from 'node:fs';
import { runProgram } from '../../../agent/os/run-program.ts';

export type LoginOutcome = 'accepted' | 'refused' | 'too-many';

export const LOGIN_GROUP = 'ringmaster';

/** Checks the password of a local account. It belongs to PAM, is on every system with it, and any account is allowed to root. */
const CHECKER = ['/usr/sbin/unix_chkpwd', '/sbin/unix_chkpwd'].find((file) => existsSync(file)) ?? null;

/** Why nobody can log in on this machine; null when it is possible. */
export function whyNoLogins(): string | null {
  if (CHECKER === null) return 'the PAM helper unix_chkpwd is missing (Debian package libpam-modules-bin)';
  return process.getuid?.() === 0 ? null : 'only root can check the passwords of accounts';
}

const ACCOUNT = /^[a-z_][a-z0-9_.-]{0,31}$/i;

/** The outcome of a checked login, for the journal. The login page says only that it was refused. */
export type LoginResult =
  | 'accepted'
  | 'wrong password'
  | 'expired account or password'
  | `not in the group ${typeof LOGIN_GROUP}`;

/** Is it the account's password, and may the account use Ringmaster? */
export async function checkSystemUser(account: string, password: string): Promise<LoginResult> {
  if (CHECKER === null || !ACCOUNT.test(account) || password === '' || password.includes('\0')) return 'wrong password';
  if (!(await runs(CHECKER, [account, 'nonull'], `${password}\0`))) return 'wrong password';
  if (!(await runs(CHECKER, [account, 'chkexpiry']))) return 'expired account or password';
  const isAllowed = account === 'root' || (await groupsOf(account)).includes(LOGIN_GROUP);
  return isAllowed ? 'accepted' : `not in the group ${LOGIN_GROUP}`;
}

const runs = (program: string, args: readonly string[], input = ''): Promise<boolean> =>
  runProgram(program, args, { input }).then(
    () => true,
    () => false,
  );

const groupsOf = (account: string): Promise<string[]> =>
  runProgram('id', ['-nG', account]).then(
    (groups) => groups.trim().split(/\s+/),
    () => [],
  );

/** After this many failures from one address, or for one account from all addresses, nobody is asked for a while. */
const FAILURES = { address: 5, account: 30 } as const;
const REMEMBERED_MS = 15 * 60_000;

/** Limits failed logins, and writes a line for each attempt and each logout. */
export class Logins {
  readonly #check: (account: string, password: string) => Promise<LoginResult>;
  readonly #audit: (line: string) => void;
  readonly #now: () => number;
  #failures: { readonly atMs: number; readonly address: string; readonly account: string }[] = [];

  constructor(
    check: (account: string, password: string) => Promise<LoginResult>,
    audit: (line: string) => void,
    now: () => number = Date.now,
  ) {
    this.#check = check;
    this.#audit = audit;
    this.#now = now;
  }

  async attempt(account: string, password: string, address: string): Promise<LoginOutcome> {
    this.#failures = this.#failures.filter(({ atMs }) => this.#now() - atMs < REMEMBERED_MS);
    const count = (key: 'address' | 'account', value: string): number =>
      this.#failures.filter((one) => one[key] === value).length;
    const tooMany = count('address', address) >= FAILURES.address || count('account', account) >= FAILURES.account;
    // It counts as failed until it succeeds, so that attempts at the same time do not get around the limit.
    const failure = { atMs: this.#now(), address, account };
    if (!tooMany) this.#failures.push(failure);
    const verdict = tooMany ? 'too many failures' : await this.#check(account, password);
    const accepted = verdict === 'accepted';
    if (accepted) this.#failures = this.#failures.filter((one) => one !== failure);
    const who = ACCOUNT.test(account) ? account : 'an invalid user name';
    this.#audit(`login of ${who} from ${address}: ${accepted ? verdict : `refused, ${verdict}`}`);
    return accepted ? 'accepted' : tooMany ? 'too-many' : 'refused';
  }

  ended(account: string, address: string): void {
    this.#audit(`logout of ${account} from ${address}`);
  }
}
