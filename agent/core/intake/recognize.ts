/** Tells what a text is, by its content. Every drop, paste and file argument passes through here. Pure. */
import { CAPTURE_HEADER } from './capture-format.ts';
import { CLUSTER_UNIT } from './grammars/services.ts';
import { describeMarkup, toPlainLines } from './plain-text.ts';
import { CLUSTER_COMMAND, PVEREPORT_TITLE } from './prompts.ts';
import { readSections, type ToolOutput } from './tool-outputs.ts';

/** Each completes the sentence "The file is". */
export const TEXT_KINDS = {
  capture: 'a capture',
  pvereport: 'a pvereport',
  status: 'the status output of a cluster',
  conf: 'a corosync.conf',
  'pacemaker-status': 'an incomplete copy of the XML of crm_mon',
  'cman-status': 'the status output of cman, which came before Corosync 2',
  cib: 'an incomplete copy of the CIB of Pacemaker',
  versions: 'the output of pveversion',
  script: 'the capture script',
  log: 'a log',
} as const;

export type TextKind = keyof typeof TEXT_KINDS;

export interface RecognizedText {
  /** Null for any other text. That may still be a damaged corosync.conf, or a log without timestamps. */
  readonly kind: TextKind | null;
  /** It has lines with a timestamp and a program, or only messages. A post often has them beside status output. */
  readonly hasLogLines: boolean;
  /** The first copy of corosync.conf in it. */
  readonly conf: ToolOutput | null;
}

/** A copy may have lost the header, and still has the marks of its sections. */
const CAPTURE = new RegExp(`${CAPTURE_HEADER}\\s\\d{1,6}\\s=[0-9a-f]{16}|=[0-9a-f]{16,32}=\\sbegin\\s[a-z]+/`);

/** A report has thousands of files, and most have none of these words. They survive any change of markup, wrapping and letter case. */
const KEYWORDS =
  /==== |quor(?:um|ate)|votes|(?:link|ring|node)\s?id\s|initialize\s|totem|nodelist|corosync|pacemaker|pve|pcs\s|crm|<cib\s|current\sdc|ocf\W|stonith|(?:systemd|lsb|service)\W{1,6}\w|online|offline|unclean|standby|set\W|lrm\s|master\s|returned\s|executed|_\d+\s|ipcc|control\slist|cluster\s|hide_secrets/i;

/** Most of a log says nothing about the kind of its text. */
const DATED_LINES = /^(?:\w{3} [ \d]\d |\d{4}-\d\d-\d\d[T ])\d\d:\d\d:\d\d.*/gm;

const OTHER_OUTPUTS: readonly (readonly [TextKind, RegExp])[] = [
  ['pacemaker-status', /^<(?:crm_mon|pacemaker-result) /],
  ['cman-status', /^Cluster Generation: \d/],
  ['cib', /^<cib /],
  ['versions', /^(?:proxmox-ve[\w.-]*: \S+|pve-manager\/\S+) \(running kernel: /],
];

/** A time of day near the front, and soon after it the name of a program or of a Corosync subsystem. */
const LOG_LINE = /^[^#\n]{0,40}?\d\d:\d\d:\d\d\S{0,20} [^\n]{0,80}?(?:[a-z][\w-]*(?:\[\d+\])?: |\[[A-Z]+ *\] )/m;

const STATUS_KINDS: readonly ToolOutput['kind'][] = [
  'quorum',
  'links',
  'failure',
  'ha',
  'pacemaker',
  'cib',
  'standalone',
];

/** The status of a unit that runs is only a log, and any program may print an error. */
const tellsState = ({ command, kind, troubles }: ToolOutput): boolean =>
  STATUS_KINDS.includes(kind) ||
  troubles.some(({ subject = '', topic }) => {
    if (topic === 'message') return CLUSTER_COMMAND.test(`${command} ${subject}`);
    return topic !== 'logged' && (kind === 'unit' ? CLUSTER_UNIT.test(subject) : topic !== 'storage');
  });

/** The log reader also knows a failed action or an error by itself. */
const isOnlyTrouble = ({ kind, text, troubles }: ToolOutput): boolean =>
  kind === 'message' ||
  kind === 'log' ||
  (kind === 'pacemaker' &&
    text.trim().split('\n').length === troubles.filter(({ topic }) => topic === 'failed').length);

export function recognizeText(text: string): RecognizedText {
  if (CAPTURE.test(text)) return { kind: 'capture', hasLogLines: false, conf: null };
  const hasLogLines = LOG_LINE.test(text);
  const otherwise = hasLogLines ? 'log' : null;
  const rest = text.replace(DATED_LINES, '');
  if (!KEYWORDS.test(rest)) return { kind: otherwise, hasLogLines, conf: null };
  const lines = toPlainLines(rest);
  const has = (pattern: RegExp): boolean => lines.some((line) => pattern.test(line.trimStart()));
  if (has(/^hide_secrets\(\) \{$/)) return { kind: 'script', hasLogLines: false, conf: null };
  const outputs = readSections(lines).flatMap((section) => section.outputs);
  const conf = outputs.find(({ kind }) => kind === 'conf') ?? null;
  // Some lines of a pvereport look like those of a log.
  if (has(PVEREPORT_TITLE)) return { kind: 'pvereport', hasLogLines: false, conf };
  const isStatus = outputs.some(tellsState);
  const other = OTHER_OUTPUTS.find(([, pattern]) => has(pattern))?.[0];
  if (isStatus) return { kind: 'status', hasLogLines: hasLogLines || outputs.every(isOnlyTrouble), conf };
  return { kind: other ?? (conf === null ? otherwise : 'conf'), hasLogLines, conf };
}

/** For the readers that take only a corosync.conf. Completes a sentence that begins with the name of the file; null if it may be one. */
export function whyNotConf(text: string): string | null {
  const { conf, hasLogLines, kind: own } = recognizeText(text);
  const kind = own === 'conf' && hasLogLines ? 'log' : own;
  if (kind === null) return null;
  const lines = conf === null ? '' : `lines ${conf.firstLine} to ${conf.lastLine}`;
  if (kind !== 'conf')
    return `is ${TEXT_KINDS[kind]}, not a corosync.conf.${conf === null ? '' : ` It has a copy of that file in ${lines}.`}`;
  const markup = describeMarkup(text);
  return markup === null ? null : `has a corosync.conf that is ${markup}. Save ${lines} without that markup.`;
}
