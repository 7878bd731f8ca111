/**
 * The lines in the text of `pcs status` and crm_mon from which facts are read, as sources of patterns. They have no bullets, and single
 * spaces. intake/grammars/pacemaker.ts finds these lines, and pacemaker/status-text.ts reads them. Pure.
 */

/** Pacemaker allows almost any character in a name, so this excludes only the punctuation of its outputs. */
export const NAME = String.raw`[^\s()[\]',]*[^\s()[\]',:]`;
const NAMES = String.raw`\[(?<names>[^[\]]*)\]`;
const ID = String.raw`(?: \((?<id>[\w.-]+)\))?`;

/** With details, Pacemaker 1.1 prints the id after each name. */
export const listNames = (names = ''): string[] => names.replace(/\([^()]*\)|\.{2,}|…/g, '').match(/[^\s,]+/g) ?? [];

const KIND = '(?<kind>Remote|Guest|Container)?';
export const NODE_LIST = `${KIND}(?<state>Online|OFFLINE): ?${NAMES}`;
export const NODE = String.raw`${KIND}Node:? (?<node>${NAME})${ID}: (?<state>(?:UNCLEAN|OFFLINE|online|standby|pending|maintenance)(?: \([^()]*\))*)`;
/** This heads the attributes or the fail counts of a node. */
export const NODE_HEADING = `${KIND}Node:? (?<host>${NAME})${ID}:`;

const PROMOTABLE = 'Master|Slave|Promoted|Unpromoted';
const ROLE = `Started|Stopped|${PROMOTABLE}|Starting|Stopping|Migrating|Promoting|Demoting|Monitoring`;
const FLAG = String.raw`\((?:UNCLEAN|disabled|unmanaged|maintenance|blocked|failure ignored|target-role:Stopped|[^()]*)\)`;
/** A replica of a bundle has its address before the agent. Pacemaker 1.0 prints "FAILED" last. */
export const RESOURCE = [
  String.raw`(?<resource>${NAME})(?: \([\d.:a-f]+\))? ?\((?<kind>ocf|stonith|systemd|lsb|service|upstart|nagios|heartbeat):(?<agent>[^\s()]+)\):? ?`,
  String.raw`(?<toolRole>\(target-role: ?\w+\) )?(?<state>(?:ORPHANED )?(?:FAILED(?: (?:${PROMOTABLE})(?= [^\s(]))?|${ROLE}))\b`,
  String.raw`(?:(?:(?<!Stopped)|(?= \S+ \()) (?!FAILED\b)(?<node>${NAME}))?(?<toolFlags>(?: ?${FLAG}| FAILED| ?${NAMES}){0,5})`,
].join('');

export const COLLECTIVE = String.raw`(?<kind>Resource Group|Clone Set|Master/Slave Set|Container bundle(?: set)?|(?:Docker|Podman|podman|rkt) container(?: set)?): (?<id>${NAME})(?: \[(?<clone>[^[\]]*)\])?(?<toolFlags>(?: \([^()]*\))*):?`;
export const ROLE_LIST = String.raw`(?<state>Started|Stopped|Masters|Slaves|Promoted|Unpromoted)(?<toolFlags> \([^()]*\))?: ?${NAMES}`;

const OPERATION = '(?<toolOperation>start|stop|monitor|migrate_to|migrate_from|promote|demote|notify|asyncmon|probe)';
const ACTION = String.raw`(?<resource>${NAME})_${OPERATION}_\d+`;
export const FAILURE = String.raw`${ACTION} on (?<node>${NAME}) '(?<result>[^']*)'`;
/** Pacemaker before 1.1.10 prints this. */
export const OLD_FAILURE = String.raw`${ACTION} \(node=(?<node>${NAME}),[^()]*\): (?<result>\w+(?: \w+){0,2})`;
/** Pacemaker 2.1.2 and later word a failure as a sentence. */
export const WORDED_FAILURE = String.raw`(?<resource>${NAME}) (?:\S+-interval )?${OPERATION} on (?<node>${NAME}) (?:returned '(?<result>[^']*)'|could not be executed)`;

export const FENCING = String.raw`(?<toolAction>reboot|turning off|off|unfencing|fencing) of (?<node>${NAME}) (?:for \S+ )?(?:by \S+ )?(?:for \S+ )?(?:last )?(?<state>failed|pending|successful)\b`;
export const FAIL_COUNT = String.raw`(?<resource>${NAME}): migration-threshold=(?<threshold>\w+)(?: fail-count=(?<count>\w+))?`;
export const BAN = String.raw`(?<id>\S+) prevents (?<resource>${NAME}) from running (?<toolRole>as \w+ )?on (?<node>${NAME})`;
