/**
 * The POSIX scripts that print a node's logs. They need nothing installed, run with the lowest priority, end by themselves, and
 * touch nothing in /etc/pve, which may hang. Their output is gzip.
 */
import { quote, quoteAll } from '../../shell-word.ts';
import { KNOWN_PROGRAMS } from '../signs/read-sign.ts';

export const READ_SECONDS = 90;
export const MAX_LINES = 2_000_000;
/** The limits for the lines of all programs. A busier node is read again, for the programs that have rules. */
const OF_ALL = { seconds: 30, lines: 500_000 };
/** The last line of an output that is whole. */
export const END_MARK = '-- End --';
/** The line before the agent's event log. */
const EVENTS_MARK = '-- File /var/log/ringmaster/events.jsonl --';
/** Of a text file, only so many bytes at its end are read. */
const FILE_BYTES = 32 * 1024 * 1024;

/** Frequent lines that explain nothing: a firewall's packets, the units of sessions, and the tasks of other nodes. */
const NOISE = [
  'kernel: .*(IN=[^ ]* OUT=|audit: )',
  'notice: received log',
  'pam_unix\\([^ ]*:session\\)',
  'systemd\\[[0-9]+\\]: .*([Ss]ession|[Uu]ser)',
].join('|');

/** The idle class of ionice would never get its turn on a busy disk. */
const gently = (
  body: string,
  seconds = READ_SECONDS,
  lines = MAX_LINES,
): string => `PATH=$PATH:/usr/sbin:/sbin; LC_ALL=C; export PATH LC_ALL; cd /
renice -n 19 -p $$ >/dev/null 2>&1
ionice -c 2 -n 7 -p $$ >/dev/null 2>&1
root=\${RINGMASTER_ROOT:-}
limit=; ! command -v timeout >/dev/null || limit='timeout ${seconds}'
has_journal() { [ -z "$root" ] && command -v journalctl >/dev/null; }
{
${body}
} 2>/dev/null | head -n ${lines} | gzip -1`;

/**
 * Names the login that runs this script, and the logins of root from the nodes (unusual/own-logins.ts). sudo removes SSH_CONNECTION from
 * the environment, but a parent process still has it. Names are not looked up in DNS, which may hang.
 */
const LOGINS = `process=$$
while [ "\${process:-0}" -gt 1 ]; do
  client=$(tr '\\0' '\\n' < "/proc/$process/environ" | sed -n 's/^SSH_CONNECTION=\\([^ ]*\\).*/\\1/p')
  [ -z "$client" ] || { echo "-- Login \${SUDO_USER:-$(id -un)} $client --"; break; }
  process=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$process/status")
done
awk 'FILENAME ~ /conf$/ { if ($1 ~ /^(name|ring[0-9]_addr):$/) { node[$2] = 1; if ($2 ~ /:|^[0-9.]+$/) print $2 }; next }
  $1 !~ /^(#|127\\.|::1$)/ { for (at = 2; at <= NF; at++) if ($at in node) print $1 }' "$root/etc/corosync/corosync.conf" "$root/etc/hosts" |
  sort -u | sed 's/.*/-- Login root & --/'`;

/** `cursor`: where the last read has ended. */
export function journalScript(sinceMs: number, cursor: string | null, isOfAll: boolean): string {
  const from = cursor === null ? `--since=@${Math.max(0, Math.floor(sinceMs / 1000))}` : quote(`--cursor=${cursor}`);
  const matches = [
    ...KNOWN_PROGRAMS.map((name) => `SYSLOG_IDENTIFIER=${name}`),
    '+',
    '_SYSTEMD_UNIT=ringmaster-pmxcfs.service',
  ];
  // The line at the cursor is read once more and dropped: only so does journalctl mark a boot that follows it.
  const again = cursor === null ? '' : " | awk '!seen && /^[0-9]/ { seen = 1; next } 1'";
  // 124 is the exit code of timeout(1). After any failure at a cursor, the next read begins anew.
  // shellcheck allow SC2181: Both forms stand at the same place, after the command.
  const isWhole = cursor === null ? '[ $? != 124 ]' : '[ $? = 0 ]';
  const body = `${cursor === null ? LOGINS : ''}
if has_journal; then
  { $limit journalctl --no-pager --utc --show-cursor -o short-iso-precise ${from} ${isOfAll ? '' : quoteAll(matches)}; ${isWhole} && echo '${END_MARK}'; }${again} | grep -avE ${quote(NOISE)}
else echo '${END_MARK}'; fi`;
  return isOfAll ? gently(body, OF_ALL.seconds, OF_ALL.lines) : gently(body);
}

/** The agent's event log, the logs of packages, and the files that stand in for a journal which is missing or forgets at each boot. */
export function filesScript(sinceMs: number): string {
  return gently(`echo "-- Zone $(date +%z) --"
show() {
  pattern=$1; shift
  echo "-- File $1 --"
  for file in "$root$1.1" "$root$1"; do
    [ -f "$file" ] || continue
    [ "$(stat -c %Y "$file")" -ge ${Math.max(0, Math.floor(sinceMs / 1000))} ] || continue
    $limit tail -c ${FILE_BYTES} "$file" | grep -aE "$pattern" | grep -avE ${quote(NOISE)}
  done
}
echo '${EVENTS_MARK}'
for file in "$root"/var/log/ringmaster/events.jsonl.* "$root/var/log/ringmaster/events.jsonl"; do grep -a . "$file"; done
echo '-- File /var/lib/ringmaster/tasks --'
grep -ahE '"kind":"(back-up|move)-guest"' "$root"/var/lib/ringmaster/tasks/*.jsonl | grep -aF "\\"node\\":\\"\${RINGMASTER_HOSTNAME:-$(uname -n)}\\"" | tail -n 2000
show '^[^ ]+ [^ ]+ (install|upgrade|remove|purge) ' /var/log/dpkg.log
show ' SUBDEBUG (Install|Upgrade|Erase)' /var/log/dnf.rpm.log | sed 's/ SUBDEBUG / localhost dnf: /'
if ! has_journal || [ ! -d /var/log/journal ] || [ ! -S /run/systemd/journal/socket ]; then
  if [ -f "$root/var/log/syslog" ]; then show . /var/log/syslog; show . /var/log/auth.log; else show . /var/log/messages; show . /var/log/secure; fi
fi
if ! has_journal || [ -z "$($limit journalctl -q -n 1 -t corosync)" ]; then
  for own in corosync/corosync.log cluster/corosync.log ringmaster/supervisor.log; do show ' \\[[A-Z]+ *\\] ' /var/log/$own; done
  show '(notice|warning|error|crit):' /var/log/pacemaker/pacemaker.log
fi
echo '${END_MARK}'`);
}
