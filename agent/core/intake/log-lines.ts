/** Finds the errors and warnings of the cluster's programs in the log lines that a post has beside status output. Pure. */
import type { PrintedTrouble } from '../health/observation/printed-trouble.ts';

const PACEMAKER = String.raw`pacemaker[\w-]*|pengine|crmd|lrmd|attrd|cib|stonith-ng|stonithd|fence_\w+|[\w-]+\([\w:.-]+\)`;
const OTHERS = String.raw`corosync(?:-q\w+)?|pmxcfs|pve-ha-[cl]rm|pve(?:statd|proxy|daemon|scheduler)|watchdog-mux|sbd|pcsd`;
const PREFIX = String.raw`(?:.{0,24}\d\d:\d\d:\d\d\S* (?:\[\d+\] )?(?:(?<host>[\w.-]+) )??)?`;
const SUBSYSTEM = String.raw`(?:(?:crit|error|warning|notice|info) )?\[(?:MAIN|TOTEM|KNET|QUORUM|VOTEQ|SERV|CMAP|CFG|CPG|QB) ?\]`;
const PROGRAM = String.raw`(?:(?<ofPacemaker>${PACEMAKER})|(?<other>${OTHERS})) ?(?:\[\d+\]:?|:|(?=${SUBSYSTEM}))`;
const LOG_LINE = new RegExp(
  String.raw`^${PREFIX}(?:${PROGRAM}|(?=${SUBSYSTEM})|systemd\[1\]: (?=(?<unit>corosync[\w-]*|pacemaker|pve[\w-]*|sbd|watchdog-mux)\.service))(?<output>.+)`,
);

export const LOGGED_ERROR =
  /\b(?:crit|error|emerg|alert|fatal|failed|unable|cannot|can't|could not|not met|timed out|exiting with status [1-9]\d*|already running|lost quorum|non-primary component|Waiting for all cluster members)\b|\bwarning:/i;
/** The journal does not show the level of these messages of Corosync and watchdog-mux. */
const WARNING =
  /\bwarn(?:ing)?\b|no active links|link: \d+ is down|Token has not been|Retransmit List|FAULTY|not scheduled|resource busy|watchdog expired/i;
const HARMLESS = /^ ?(?:\(\w+\) |\[\w+\] )?(?:notice|info|debug)\b(?!.*lost quorum)/i;

/** The other lines of a unit are listed as not used. */
const MAX_LINES = 10;

/** Returns the trouble by the index of its line. */
export function findLoggedTrouble(lines: readonly string[]): Map<number, PrintedTrouble> {
  const found = new Map<number, PrintedTrouble>();
  const told = new Map<string, Set<string>>();
  for (const [index, raw] of lines.entries()) {
    const line = raw.trim().replace(/\s+/g, ' ');
    const { host, output = '', ofPacemaker, other, unit } = LOG_LINE.exec(line)?.groups ?? {};
    if (HARMLESS.test(output) || !(LOGGED_ERROR.test(output) || WARNING.test(output))) continue;
    const subject = ofPacemaker ? 'pacemaker' : other === 'pmxcfs' ? 'pve-cluster' : (other ?? unit ?? 'corosync');
    const own = told.getOrInsert(`${host} ${subject}`, new Set());
    if (own.size >= MAX_LINES || own.has(output)) continue;
    own.add(output);
    found.set(index, { topic: 'logged', tool: 'Log', line, subject, nodes: host === undefined ? [] : [host] });
  }
  return found;
}
