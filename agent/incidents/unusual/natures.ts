/** Judges a message that no rule knows by its words alone. */

/**
 * - `routine`: every server logs it all day. It is never shown, although it may look rare in a short log.
 * - `action`: somebody ran a command, installed a package or logged in.
 * - `severe`: it has a word such as "failed". Any other message is `plain`.
 */
export type Nature = 'routine' | 'plain' | 'action' | 'severe';

/** One anchor for all patterns, because V8 would try each of them at each letter. */
const anyOf = (...patterns: readonly RegExp[]): RegExp =>
  new RegExp(`^(?:${patterns.map(({ source }) => source).join('|')})`);

/** This pattern and the next two are tested against "program: message". */
const ROUTINE = anyOf(
  /^(?:CROND?|crond?): \S+ CMD|^dpkg: (?:status|startup|configure|trigproc)|^kernel: .*(?:audit: type=|kauditd_printk|dev (?:sr|fd)\d)/,
  /^systemd: (?:Start|Finished|Reached|Stopped|Created|Removed|Listening|Closed|Stopping (?:[Uu]ser|[Ss]ession))/,
  /^systemd: \S+ (?:Deactivated|Succeeded|Consumed)|^systemd-logind: (?:Removed session|Session \S+ logged out)/,
  /^sshd\S*: (?:.*\[preauth\]|(?:Received d|D)isconnect|Connection (?:closed|reset)|.*[Ii]nvalid user|Failed password|error: kex_)/,
  /^sshd\S*: pam_unix\(sshd:auth\)|^sshd\(pam_unix\)/,
  /^(?:pacemaker\S*|crmd|pengine|cib|lrmd|attrd|stonith\S*|sbd): (?:\w+: +)?(?:info|debug|notice: .*[Tt]ransition)/,
  /^\S+ (?:engine|pmxcfs|supervisor|cluster): (?:info|notice): /,
);
const ACTION = anyOf(
  /^(?:sudo|pkexec): .*COMMAND=|^doas: .* ran command|^su: \(to /,
  /^(?:dpkg|yum|dnf|zypper|\[RPM\]|RPM): (?:[Ii]nstall|[Uu]pgrade|[Uu]pdate|[Rr]emove|[Ee]rase|purge)/,
  /^(?:sshd\S*: Accepted |login: .*LOGIN|systemd-logind: New session )|^(?:pve|pmg|proxmox)\S*: .*successful auth for user/,
);
/** Messages of systemd, cron and PAM sessions count as routine, unless they match `SEVERE`. */
const QUIET = anyOf(
  /^systemd(?:-journald)?: (?!Stopping|Reload)|^(?:CROND?|crond?|anacron|run-parts\S*): |^\S* pam_\w+\(\S+:session\)/,
);
const SEVERE =
  /fail(?!over|safe|back)|error(?<!(?:no |\b0 |[=_/-])error)(?![s_-]*[=:] ?0|s=)|fatal|panic|segfault|corrupt|time[ds]? out|timeout(?<!\wtimeout)(?=[,.!]|$| (?:on|waiting|expired|while|after)\b)|\b(?:fault|emerg|alert|crit(?:ical)?|err|oops|bug|denied|refused|unreachable|lost|dead|died|down|hang|hung|stuck|killed|abort(?:ed|ing)?|degraded|offline|unhealthy|unclean|unable|cannot|can't|(?:could|did) ?n[o']t|not (?:responding|online)|no (?:space|quorum|active links|reply|route)|call trace|warning: cpu|oom-kill\w*|out of memory|stateful merge|wait for (?:fencing|quorum)|no recovery node|with active connections|yes -> no)\b/;

export function natureOf(program: string, message: string): Nature {
  const line = `${program}: ${message}`;
  if (ROUTINE.test(line)) return 'routine';
  if (ACTION.test(line)) return 'action';
  return SEVERE.test(message.toLowerCase()) ? 'severe' : QUIET.test(line) ? 'routine' : 'plain';
}
