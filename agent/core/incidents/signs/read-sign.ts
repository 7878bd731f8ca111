/** Finds the sign of a line by the program that wrote it. */
import type { LogLine } from '../lines/parse-lines.ts';
import { copyOf } from '../lines/split-lines.ts';
import { COROSYNC, QDEVICE, QNETD, RETRANSMIT } from './corosync.ts';
import { DLM, FENCE_AGENT, PACEMAKER, PACEMAKER_WORDS, SBD } from './pacemaker.ts';
import { FIREWALL, HA, PMXCFS, TASK_WORDS, TASKS } from './proxmox.ts';
import { mayBeOwn, OWN_PREFIX, RINGMASTER, ROLLBACK_TIMER } from './ringmaster.ts';
import { firstSign, type Pattern, type Sign } from './sign.ts';
import { KERNEL, mayBeKernelSign, MULTIPATH, SYSTEMD } from './system.ts';

const PROGRAMS: readonly (readonly [string, readonly Pattern[]])[] = [
  ['corosync', COROSYNC],
  ['corosync-qdevice', QDEVICE],
  ['corosync-qnetd', QNETD],
  ['pmxcfs', PMXCFS],
  ['pve-ha-lrm pve-ha-crm watchdog-mux', [...HA, ...TASKS]],
  ['vzdump pvescheduler pvedaemon pvesh qm pct pve-guests qmeventd', TASKS],
  ['pve-firewall', FIREWALL],
  ['pacemaker pacemakerd pacemaker-controld pacemaker-fenced pacemaker-schedulerd crmd stonith-ng pengine', PACEMAKER],
  ['pacemaker-attrd pacemaker-based pacemaker-execd stonithd attrd cib lrmd', PACEMAKER],
  ['ringmaster', ROLLBACK_TIMER],
  ['sbd', SBD],
  ['dlm_controld', DLM],
  ['kernel', KERNEL],
  ['multipathd', MULTIPATH],
  ['systemd systemd-logind systemd-journald systemd-coredump systemd-networkd systemd-resolved', SYSTEMD],
  ['NetworkManager chronyd ntpd rsyslogd systemd-sleep systemd-shutdown', SYSTEMD],
];

const PATTERNS = new Map(
  PROGRAMS.flatMap(([names, patterns]) => names.split(' ').map((name) => [name, patterns] as const)),
);

/** These programs write many lines that all differ, so a quick test comes before their patterns. */
const FILTERS = new Map<readonly Pattern[], (message: string) => boolean>([
  [KERNEL, mayBeKernelSign],
  [PACEMAKER, (message) => PACEMAKER_WORDS.test(message)],
  [TASKS, (message) => TASK_WORDS.test(message)],
]);

/** The programs whose lines can have a sign, besides the agent's own. */
export const KNOWN_PROGRAMS: readonly string[] = [...PATTERNS.keys()];

export interface Meaning {
  readonly sign: Sign;
  readonly program: string;
  readonly text: string;
}

export const MAX_TEXT = 300;
/** syslog keeps the kernel's own time in front of the message. */
export const UPTIME = /^\[ *\d+\.\d+\] /;
const MAX_REMEMBERED = 1_000;
const MAX_READERS = 200;

type Reader = (message: string) => Meaning | null;

/** Most messages come again and again. They are matched once, and share one sign and one text. */
function readerOf(program: string, patterns: readonly Pattern[]): Reader {
  const mayHaveSign = FILTERS.get(patterns);
  let known = new Map<string, Meaning | null>();
  return (message) => {
    if (mayHaveSign?.(message) === false) return null;
    // These lines come by the million, and all differ. Their tag is [TOTEM ], unless somebody has cut it off.
    const mayBeRetransmit = patterns === COROSYNC && (message[1] === 'T' || message[0] !== '[');
    const head = mayBeRetransmit ? RETRANSMIT.exec(message)?.[1] : undefined;
    if (head !== undefined) return { sign: { kind: 'retransmit', head }, program, text: message };
    const found = known.get(message);
    if (found !== undefined) return found;
    const key = copyOf(message.slice(0, 2 * MAX_TEXT));
    const text = key.replace(patterns === RINGMASTER ? OWN_PREFIX : UPTIME, '').trimEnd();
    const sign = firstSign(patterns, text);
    const name = patterns === RINGMASTER ? key.slice(0, key.indexOf(':')) : program;
    const meaning = sign && { sign, program: name, text: text.slice(0, MAX_TEXT) };
    if (known.size >= MAX_REMEMBERED) known = new Map();
    known.set(key, meaning);
    return meaning;
  };
}

/** Each program has its own reader, because several daemons of Pacemaker log the same words. */
export function signReader(): (line: Pick<LogLine, 'program' | 'message'>) => Meaning | null {
  const readOwn = readerOf('', RINGMASTER);
  const readers = new Map<string, Reader | null>();
  return ({ program, message }) => {
    if (program !== 'corosync' && mayBeOwn(message) && OWN_PREFIX.test(message)) return readOwn(message);
    let read = readers.get(program);
    if (read === undefined) {
      const patterns = PATTERNS.get(program) ?? (program.startsWith('fence_') ? FENCE_AGENT : undefined);
      if (readers.size >= MAX_READERS) readers.clear();
      readers.set(program, (read = patterns === undefined ? null : readerOf(program, patterns)));
    }
    return read === null ? null : read(message);
  };
}
