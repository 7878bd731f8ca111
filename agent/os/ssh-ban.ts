/** Recognizes that sshd has dropped a connection because of PerSourcePenalties (sshd_config(5), OpenSSH 9.8 and later). Pure. */

/** sshd sends this line in place of its version. ssh(1) prints it only with -v. */
export const BAN_NOTICE = 'Not allowed at this time';

/** sshd sends the same line when MaxStartups is exceeded, and does not tell the client which of the two applies. */
export const describeBan = (server: string, source: string): string =>
  `sshd on ${server} has temporarily banned ${source} after failed or unauthenticated connections (PerSourcePenalties), or has too many pending logins. A ban ends by itself within 10 minutes. Wait, and try again.`;

/** Without -v, ssh prints only that the connection was closed, which has other causes too. */
export const hintAtBan = (output: string): string | null =>
  /kex_exchange_identification|Connection (?:closed|reset) by \S+ port \d+/.test(output)
    ? 'sshd has dropped the connection. It does so for up to 10 minutes after failed logins from the same address (PerSourcePenalties)'
    : null;
