/** Shell that makes sshd log its PerSourcePenalties, and reads them. The penalties themselves keep their defaults. */

/** The restart also clears the penalties. Open sessions stay. */
export const LOG_PENALTIES = `echo 'LogLevel VERBOSE' > /etc/ssh/sshd_config.d/penalties.conf && systemctl restart ssh &&
journalctl --sync && journalctl -n 0 --cursor-file /run/penalties.cursor >/dev/null`;

/** Prints each penalty and dropped connection since then. Debian 12 has no penalties, but logs the connections that would get one. */
export const READ_PENALTIES = `journalctl --sync && log=$(journalctl -o cat -u ssh --after-cursor "$(cat /run/penalties.cursor)") &&
{ echo "$log" | grep -E 'penalty|drop connection|kex_exchange_identification|banner exchange|(closed|reset) by .*preauth' || :; }`;
