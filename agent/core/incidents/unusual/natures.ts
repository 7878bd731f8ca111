/** Judges a message that no rule knows by its words alone. */

/**
 * - `routine`: every server logs it all day. It is never shown, although it may look rare in a short log.
 * - `action`: somebody ran a command, installed a package or logged in.
 * - `severe`: it has a word such as "failed". Any other message is `plain`.
 */
export type Nature = 'routine' | 'plain' | 'action' | 'severe';

/** Joins patterns under one leading `^`. Without it, V8 would try every pattern at every position of the line. */
const anyOf = (...patterns: readonly RegExp[]): RegExp =>
  new RegExp(`^(?:${patterns.map(({ source }) => source).join('|')})`);

/** This pattern and the next three are tested against "program: message". */
const ROUTINE = anyOf(
  /^(?:CROND?|crond?): \S+ CMD(?:\w|.*(?:run-parts|anacron|e2scrub|\/usr\/lib|debian-sa1))|^dpkg: (?:status|startup|configure|trigproc)|^kernel: .*(?:audit: type=|kauditd_printk|dev (?:sr|fd)\d)/,
  // The starts of the cluster's units and of the distribution's timers are routine. Older versions of systemd log a unit's description
  // in place of its name, so both are listed.
  /^systemd: Start.*(?:[Cc]orosync|[Pp]acemaker|pve|PVE|Proxmox|sbd|ringmaster)/,
  /^systemd: Start\w+ (?:[Ss]ession|[Uu]ser|Daily|Rotate|Cleanup of|Discard unused|Online ext4|Refresh fwupd|Message of|system activity|Time & Date|Hostname)/,
  /^systemd: Start\w+ (?:apt-|dnf-makecache|dpkg-db|e2scrub|fstrim|fwupd|logrotate|man-db|motd-|packagekit|phpsession|[mp]locate|sysstat|systemd-(?:tmpfiles|hostnamed|timedated)|\S+\.(?:scope|timer|socket))/,
  /^systemd: (?:Startup|Finished|Reached|Stopped|Created|Removed|Listening|Closed|Stopping (?:[Uu]ser|[Ss]ession))/,
  /^systemd: \S+ (?:Deactivated|Succeeded|Consumed)|^systemd-logind: (?:Removed session|Session \S+ logged out)/,
  /^sshd\S*: (?:.*\[preauth\]|(?:Received d|D)isconnect|Connection (?:closed|reset)|.*[Ii]nvalid user|Failed password|error: kex_)/,
  /^sshd\S*: pam_unix\(sshd:auth\)|^sshd\(pam_unix\)/,
  /^(?:pacemaker\S*|crmd|pengine|cib|lrmd|attrd|stonith\S*|sbd): (?:\w+: +)?(?:info|debug|notice: (?:.*[Tt]ransition|Result of probe|Result of .*: (?:ok|OK)\b|Requesting local|Initiating \w+ operation))/,
  /^\S+ (?:engine|pmxcfs|supervisor|cluster): (?:info|notice): /,
  /^\S+ \S+\.service: Referenced but unset environment variable/,
  // The app marks the scripts that it runs with sudo (os/sudo.ts), and sudo splits a long command into several lines.
  /^sudo: (?:COMMAND=\S*sh -c .{0,50}\[ringmaster: begins\]|.*\(command continued\))/,
  /^ringmaster: (?:The new \w+ was confirmed|Requested that HA is armed)/,
);
const ACTION = anyOf(
  /^(?:sudo|pkexec): .*COMMAND=|^doas: .* ran command|^su: \(to /,
  /^(?:dpkg|yum|dnf|zypper|\[RPM\]|RPM): (?:[Ii]nstall|[Uu]pgrade|[Uu]pdate|[Rr]emove|[Ee]rase|purge)/,
  /^(?:sshd\S*: Accepted |login: .*LOGIN|systemd-logind: New session )|^(?:pve|pmg|proxmox)\S*: .*successful auth for user/,
);
/** Matches the start of a unit or a cron job. Such a line is judged only by how rare it is, even if its name has a word such as "fail". */
export const JOB = /^(?:systemd: Start|(?:CROND?|crond?): \S+ CMD)/;
/** Other messages of systemd, cron and PAM sessions count as routine, unless they match `SEVERE`. */
const QUIET =
  /^(?:systemd(?:-journald)?: (?!Stopping|Reload)|(?:CROND?|crond?|anacron|run-parts\S*): |\S* pam_\w+\(\S+:session\))/;
const SEVERE =
  /fail(?!over|safe|back)|error(?<!(?:no |\b0 |[=_/-])error)(?![s_-]*[=:] ?0|s=)|fatal|panic|segfault|corrupt|time[ds]? out|timeout(?<!\wtimeout)(?=[,.!]|$| (?:on|waiting|expired|while|after)\b)|\b(?:fault|emerg|alert|crit(?:ical)?|err|oops|bug|denied|refused|unreachable|lost|dead|died|down|hang|hung|stuck|killed|abort(?:ed|ing)?|degraded|offline|unhealthy|unclean|unable|cannot|can't|(?:could|did) ?n[o']t|not (?:responding|online)|no (?:space|quorum|active links|reply|route)|call trace|warning: cpu|oom-kill\w*|out of memory|stateful merge|wait for (?:fencing|quorum)|no recovery node|with active connections|yes -> no)\b/;

export function natureOf(program: string, message: string): Nature {
  const line = `${program}: ${message}`;
  if (ROUTINE.test(line)) return 'routine';
  if (ACTION.test(line)) return 'action';
  if (JOB.test(line)) return 'plain';
  return SEVERE.test(message.toLowerCase()) ? 'severe' : QUIET.test(line) ? 'routine' : 'plain';
}
