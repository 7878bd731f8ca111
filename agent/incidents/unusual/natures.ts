/** Judges a message that no rule knows by its words alone. */

/** `action`: a command, an installation or a login. `routine` is never shown, because a short log cannot tell that it is frequent. */
export type Nature = 'routine' | 'plain' | 'action' | 'severe';

const anyOf = (...patterns: readonly RegExp[]): RegExp => new RegExp(patterns.map(({ source }) => source).join('|'));

/** These patterns see the program, a colon and the message. */
const ROUTINE = anyOf(
  /^(?:CROND?|crond?|anacron|run-parts\S*): |pam_\w+\(\S+:session\)|^dpkg: (?:status|startup|configure|trigproc)|^kernel: .*(?:audit: type=|kauditd_printk|dev (?:sr|fd)\d)/,
  /^systemd: (?:Start|Finished|Reached|Stopped|Created|Removed|Listening|Closed|Stopping (?:[Uu]ser|[Ss]ession))/,
  /^systemd: \S+ (?:Deactivated|Succeeded|Consumed)|^systemd-logind: (?:Removed session|Session \S+ logged out)/,
  /^sshd\S*: (?:.*\[preauth\]|(?:Received d|D)isconnect|Connection (?:closed|reset)|.*[Ii]nvalid user|Failed password|error: kex_)/,
  /pam_unix\(sshd:auth\)|^sshd\(pam_unix\)/,
  // The cluster's programs log these at each change of a link or of the ring.
  /^corosync: \[(?:QB|SERV|WD|CPG|SYNC|QUORUM) *\]|^corosync: .*(?:best link|Resetting MTU|MTU changed|Completed service)/,
  /^pmxcfs: \[\w+\] notice: |^(?:pacemaker\S*|crmd|pengine|cib|lrmd|attrd|stonith\S*|sbd): (?:\w+: +)?(?:info|debug|notice: .*[Tt]ransition)/,
  /^\S+ (?:engine|pmxcfs|supervisor|cluster): (?:info|notice): /,
);
const ACTION = anyOf(
  /^(?:sudo|pkexec): .*COMMAND=|^doas: .* ran command|^su: \(to /,
  /^(?:dpkg|yum|dnf|zypper|\[RPM\]|RPM): (?:[Ii]nstall|[Uu]pgrade|[Uu]pdate|[Rr]emove|[Ee]rase|purge)/,
  /^(?:sshd\S*: Accepted |login: .*LOGIN|systemd-logind: New session )|successful auth for user/,
);
/** These are routine unless they are severe. */
const QUIET = /^systemd(?:-journald)?: (?!Stopping|Reload)/;
const SEVERE =
  /fail(?!over|safe|back)|(?<!no |\b0 |[=_/-])error(?![s_-]*[=:] ?0|s=)|fatal|panic|segfault|corrupt|time[ds]? out|\b(?:emerg|alert|crit(?:ical)?|err|oops|bug|denied|refused|unreachable|lost|dead|died|down|hang|hung|stuck|killed|abort(?:ed|ing)?|degraded|offline|unhealthy|unclean|unable|cannot|can't|(?:could|did) ?n[o']t|not (?:responding|online)|no (?:space|quorum|active links|reply|route)|call trace|warning: cpu|oom-kill\w*|out of memory|stateful merge|wait for (?:fencing|quorum)|no recovery node|with active connections|yes -> no)\b/i;

export function natureOf(program: string, message: string): Nature {
  const line = `${program}: ${message}`;
  if (ROUTINE.test(line)) return 'routine';
  if (ACTION.test(line)) return 'action';
  return SEVERE.test(message) ? 'severe' : QUIET.test(line) ? 'routine' : 'plain';
}
