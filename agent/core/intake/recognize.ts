/** Tells what a text is, by its content. Every drop, paste and file argument passes through here. Pure. */
import { readUnitStatus } from '../tool-output/unit-status.ts';
import { CAPTURE_HEADER } from './capture-format.ts';
import { describeMarkup, toPlainLines } from './plain-text.ts';
import { PVEREPORT_TITLE } from './prompts.ts';
import { findToolOutputs, type ToolOutput } from './tool-outputs.ts';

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
  /** It has lines with a timestamp and a program. A post often has them beside status output. */
  readonly hasLogLines: boolean;
  /** The first copy of corosync.conf in it. */
  readonly conf: ToolOutput | null;
}

/** A copy may have lost the header, and still has the marks of its sections. */
const CAPTURE = new RegExp(`${CAPTURE_HEADER}\\s\\d{1,6}\\s=[0-9a-f]{16}|=[0-9a-f]{16,32}=\\sbegin\\s[a-z]+/`);

/** Most texts are logs, and have none of these words. */
const KEYWORDS =
  /==== |Quorate:|Total\svotes:|Nodeid\s|(?:LINK|RING|node)\sID\s|not\sinitialize\s|(?:totem|nodelist)\s*\{|Current\sDC:|<(?:cib|crm_mon|pacemaker-result)\s|running\skernel:|hide_secrets|Cluster\sGeneration:|ipcc\\?_send|access\scontrol\slist|quorum\s(?:OK|No)|lrm\s\S+\s\(|service\s(?:vm|ct):|\((?:ocf|stonith|systemd|lsb):|(?:Online|OFFLINE):\s|UNCLEAN|Failed\s(?:Resource\s)?[Aa]ctions|crm\\?_mon|cluster\s(?:is\snot|failed)|\.service\s-\s|cmap\sAPI|Corosync\sconfig/;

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

/** The status of a unit that runs is only a log. */
const tellsState = ({ kind, text }: ToolOutput): boolean =>
  STATUS_KINDS.includes(kind) || (kind === 'unit' && readUnitStatus(text).stopped !== null);

export function recognizeText(text: string): RecognizedText {
  if (CAPTURE.test(text)) return { kind: 'capture', hasLogLines: false, conf: null };
  const hasLogLines = LOG_LINE.test(text);
  const otherwise = hasLogLines ? 'log' : null;
  if (!KEYWORDS.test(text)) return { kind: otherwise, hasLogLines, conf: null };
  const lines = toPlainLines(text);
  const has = (pattern: RegExp): boolean => lines.some((line) => pattern.test(line.trimStart()));
  if (has(/^hide_secrets\(\) \{$/)) return { kind: 'script', hasLogLines: false, conf: null };
  const outputs = findToolOutputs(lines);
  const conf = outputs.find(({ kind }) => kind === 'conf') ?? null;
  // Some lines of a pvereport look like those of a log.
  if (has(PVEREPORT_TITLE)) return { kind: 'pvereport', hasLogLines: false, conf };
  const isStatus = outputs.some(tellsState);
  const other = OTHER_OUTPUTS.find(([, pattern]) => has(pattern))?.[0];
  return { kind: isStatus ? 'status' : (other ?? (conf === null ? otherwise : 'conf')), hasLogLines, conf };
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
