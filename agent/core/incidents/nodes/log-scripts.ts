/**
 * The POSIX scripts that print a node's logs. They need nothing installed, run with the lowest priority, end by themselves, and
 * touch nothing in /etc/pve, which may hang. Their output is gzip.
 */
import { readScript } from '../../../os/read-script.ts';
import { defineFunctions, quote, quoteAll, withValues } from '../../shell-word.ts';
import { KNOWN_PROGRAMS } from '../signs/read-sign.ts';

const GENTLY_SCRIPT = readScript('gently.sh', import.meta.url);
const LOG_FILES_SCRIPT = readScript('log-files.sh', import.meta.url);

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

const gently = (body: string, seconds = READ_SECONDS, lines = MAX_LINES): string =>
  defineFunctions({ print_logs: body }) + withValues(GENTLY_SCRIPT, { limit_s: seconds, max_lines: lines });

const LOGINS = readScript('logins.sh', import.meta.url);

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
  return gently(
    withValues(LOG_FILES_SCRIPT, {
      since: Math.max(0, Math.floor(sinceMs / 1000)),
      file_bytes: FILE_BYTES,
      noise: NOISE,
      events_mark: EVENTS_MARK,
      end_mark: END_MARK,
    }),
  );
}
