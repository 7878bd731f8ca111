/** Finds the outputs of the cluster's tools and the copies of its files in a text, and the lines that belong to none. Pure. */
import type { PrintedTrouble } from '../health/observation/printed-trouble.ts';
import { FORMS } from './file-forms.ts';
import type { Grammar } from './grammars/grammar.ts';
import { findLoggedTrouble } from './log-lines.ts';
import { measureWrapping, type Wrapping } from './match-line.ts';
import { dedent } from './plain-text.ts';
import { CLUSTER_COMMAND, NO_PROMPT, splitAtPrompts, type Prompt, type Section } from './prompts.ts';
import { OMISSION, readStatusOutput } from './status-outputs.ts';
import { findXmlTrouble } from './xml-trouble.ts';

export interface ToolOutput extends Prompt {
  /**
   * `quorum`: corosync-quorumtool, `pvecm status` or `pvecm nodes`. `links`: corosync-cfgtool. `failure`: a line of known-errors.ts.
   * `pacemaker`: `pcs status` or crm_mon, as text or XML. `message`: any other error or warning. `log`: the troubles in log lines.
   */
  readonly kind: Grammar['kind'] | 'conf' | 'cib' | 'log' | keyof typeof FORMS;
  /** As the tool prints it. A status output has no bullets, and single spaces. */
  readonly text: string;
  readonly troubles: readonly PrintedTrouble[];
  /** Counted from 1. */
  readonly firstLine: number;
  readonly lastLine: number;
  /** It may lack parts, so what it does not have proves nothing. */
  readonly isFragment?: true;
}

interface Block extends Pick<ToolOutput, 'kind'>, Partial<Pick<ToolOutput, 'troubles'>> {
  /** Empty if the lines say nothing. */
  readonly text: string;
  /** Below a prompt with this command, the output belongs to the host of that prompt. */
  readonly command: RegExp;
  readonly last: number;
  /** The indexes of the lines that were understood; by default all. */
  readonly used?: readonly number[];
  readonly isFragment?: boolean;
}

const SECTION = /^(totem|nodelist|quorum|logging|system|uidgid|resources|nozzle|service|amf|aisexec|qb|event)\s*\{/;
const CONF_LINE = /^(?:$|#|\}$|[\w.]+\s*\{$|[\w.]+\s*:)/;
const XML_START = /^<(cib|crm_mon|pacemaker-result) /;

function readConf(lines: readonly string[], first: number): Block {
  const sections = new Set<string>();
  let last = first;
  let depth = 0;
  let isDamaged = false;
  for (let at = first; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    const section = SECTION.exec(line)?.[1];
    const isRepeated = (section === 'totem' || section === 'nodelist') && sections.has(section);
    if (isRepeated || /^\w+ information$|^(?:Local node|LINK|RING) ID \d/.test(line)) break;
    if (line === '' || line.startsWith('#')) continue;
    if (depth === 0 && section === undefined) break;
    if (section !== undefined) sections.add(section);
    isDamaged ||= !CONF_LINE.test(line);
    depth += Number(line.includes('{')) - Number(line.includes('}'));
    if (section !== undefined || CONF_LINE.test(line) || line.includes('}')) last = at;
  }
  const text = `${dedent(lines.slice(first, last + 1)).join('\n')}\n`;
  const hasNodes = sections.has('nodelist') || text.includes('bindnetaddr');
  const isWhole = depth === 0 && !isDamaged && hasNodes && sections.has('totem') && sections.has('quorum');
  const saysAnything = sections.has('totem') || sections.has('nodelist');
  return { kind: 'conf', text: saysAnything ? text : '', command: /corosync/, last, isFragment: !isWhole };
}

function readForm(lines: readonly string[], first: number, kind: keyof typeof FORMS): Block {
  const form = FORMS[kind];
  const kept = [lines[first]?.trim() ?? ''];
  let last = first;
  let isFragment = false;
  for (let at = first + 1; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    isFragment ||= OMISSION.test(line);
    if (line === '' || OMISSION.test(line)) continue;
    if (!form.rest.test(line) || /^quorum (?:OK|No)|^1: lo: /.test(line)) break;
    kept.push(line);
    last = at;
  }
  const troubles = kept.flatMap((line) => {
    if (!('trouble' in form)) return [];
    const { pattern, ...rest } = form.trouble;
    const subject = pattern.exec(line)?.[1];
    return subject === undefined ? [] : { ...rest, subject, line: line.replace(/\s+/g, ' '), nodes: [] };
  });
  const text = `${kept.join('\n')}\n`;
  const saysAnything = kind !== 'interfaces' || /^iface /m.test(text);
  return { kind, text: saysAnything ? text : '', command: form.command, troubles, last, isFragment };
}

/** XML without its end tag cannot be read. */
function readXml(lines: readonly string[], first: number, tag: string): Block {
  const own =
    tag === 'cib' ? ({ kind: 'cib', command: /cib/ } as const) : ({ kind: 'pacemaker', command: /pcs|crm/ } as const);
  for (let last = first; last < lines.length; last += 1) {
    const line = lines[last]?.trim() ?? '';
    if (last > first && XML_START.test(line)) break;
    if (!line.includes(`</${tag}>`)) continue;
    const text = lines.slice(first, last + 1).join('\n');
    if (tag === 'cib') return { ...own, text: `${text.trim()}\n`, last };
    return { ...own, text: text.includes('<summary>') ? `${text.trim()}\n` : '', troubles: findXmlTrouble(text), last };
  }
  return { ...own, text: '', last: first };
}

const findForm = (line: string, command: string): keyof typeof FORMS | undefined =>
  (Object.keys(FORMS) as (keyof typeof FORMS)[]).find((kind) => {
    const form = FORMS[kind];
    return form.first.test(line) && (!('needsCommand' in form) || form.command.test(command));
  });

/** People often copy only the votes, whose flags also tell whether there is quorum. */
function withQuorumState(text: string): string {
  const isQuorate = /^Flags:.* Quorate\b/m.test(text);
  const isTold = !/^Quorate:/m.test(text) && (isQuorate || text.includes('Activity blocked'));
  return isTold ? `Quorate: ${isQuorate ? 'Yes' : 'No'}\n${text}` : text;
}

/** crm_simulate prints the status that it predicts below these lines. */
const FORECAST = /^(?:Transition Summary|Revised cluster status):$/i;

/** These commands show a copy of the CIB, and not the cluster. */
const OF_A_FILE = /\bpcs -f |CIB_(?:file|shadow)=|crm_simulate .*(?:-\w*x|--xml-file)/;

const FAILURE_WORDS = /\b(?:fail(?:ed|ure)|error|unable|cannot|can't|could not|refused|denied|timed out|no quorum)\b/i;
const OF_A_PERSON = /\b(?:I|my|we|our|you|your)\b|\?$|^(?:[a-z,]+ ){11,}[a-z]+\.$/i;

/** A command of the cluster may word its failure in any way. Only the lines directly below its prompt are taken for its output. */
function readOwnWords({ command, lines }: Section, at: number): Block | null {
  const line = lines[at]?.trim().replace(/\s+/g, ' ') ?? '';
  const isOutput = at < 20 && lines.slice(0, at + 1).every((other) => other !== '' && !OF_A_PERSON.test(other));
  const tool = /^(?:sudo )?(?:cat|grep|tail|less|journalctl|systemctl|.* (?:config|show|help|--help))\b/.test(command)
    ? undefined
    : CLUSTER_COMMAND.exec(command)?.[0];
  // A comment of corosync.conf may look like a prompt.
  const isOfConf = /^(?:#|[\w.]+: \S+$)/.test(line);
  return tool !== undefined && isOutput && !isOfConf && FAILURE_WORDS.test(line)
    ? { kind: 'message', text: line, command: /./, troubles: [{ topic: 'message', tool, line, nodes: [] }], last: at }
    : null;
}

function readBlock(section: Section, at: number, wrapping: Wrapping): Block | null {
  const { command, lacksRoot, lines } = section;
  const line = lines[at]?.trim() ?? '';
  if (line === '') return null;
  if (SECTION.test(line)) return readConf(lines, at);
  const tag = XML_START.exec(line)?.[1];
  if (tag !== undefined) return readXml(lines, at, tag);
  const form = findForm(line, command);
  if (form !== undefined) return readForm(lines, at, form);
  const isOther = (other: string): boolean =>
    [SECTION, XML_START, FORECAST].some((pattern) => pattern.test(other)) || findForm(other, '') !== undefined;
  if (FORECAST.test(line)) {
    let last = at;
    while (last + 1 < lines.length && !/Cluster (?:name|Summary):|Stack:|Current /i.test(lines[last + 1] ?? ''))
      last += 1;
    return { kind: 'message', text: '', command: /./, last };
  }
  const status = readStatusOutput({ lines, wrapping, isOther }, at);
  if (status === null) return null;
  const { grammar, text, ...rest } = status;
  // The tools print the same errors when a running daemon refuses the user.
  const isMisleading = grammar.kind === 'failure' ? lacksRoot : grammar.kind === 'pacemaker' && OF_A_FILE.test(command);
  const own = isMisleading ? '' : grammar.kind === 'quorum' ? withQuorumState(text) : text;
  return { ...rest, kind: grammar.kind, command: grammar.command, text: own };
}

export interface ReadSection {
  readonly outputs: ToolOutput[];
  /** The runs of lines that were not understood, or give no fact. */
  readonly unused: string[][];
}

export function readSection(section: Section, wrapping = measureWrapping(section.lines)): ReadSection {
  const { command, first, host, lines } = section;
  const outputs: ToolOutput[] = [];
  const isUsed = lines.map(() => false);
  const kinds = new Set<ToolOutput['kind']>();
  // The grammar of a unit judges its own log.
  const loose = [...lines];
  for (let at = 0; at < lines.length; at += 1) {
    const block = readBlock(section, at, wrapping) ?? (kinds.size === 0 ? readOwnWords(section, at) : null);
    if (block === null) continue;
    const { isFragment, kind, last, text, troubles = [], used } = block;
    if (kind === 'unit') loose.fill('', at, last + 1);
    if (text !== '') {
      // A second output below one prompt may come from any node. systemctl prints one for each unit.
      const isFirst =
        kind === 'unit' || kind === 'message' || (kind === 'failure' ? kinds.size === 0 : !kinds.has(kind));
      const prompt = isFirst && block.command.test(command) ? { host, command } : NO_PROMPT;
      const range = { firstLine: first + at + 1, lastLine: first + last + 1 };
      outputs.push({ kind, text, troubles, ...prompt, ...range, ...(isFragment === true && { isFragment }) });
      if (kind !== 'message') kinds.add(kind);
      if (used === undefined) isUsed.fill(true, at, last + 1);
      for (const index of used ?? []) isUsed[index] = true;
    }
    at = last;
  }
  const logged = findLoggedTrouble(loose.map((line, index) => (isUsed[index] ? '' : line)));
  for (const index of logged.keys()) isUsed[index] = true;
  const whole = { firstLine: first + 1, lastLine: first + lines.length };
  if (logged.size > 0) outputs.push({ kind: 'log', text: '', troubles: [...logged.values()], ...NO_PROMPT, ...whole });
  const unused: string[][] = [];
  let isInRun = false;
  for (const [index, line] of lines.entries()) {
    if (!/[\p{L}\d]/u.test(line)) continue;
    if (isUsed[index] !== true && !isInRun) unused.push([]);
    isInRun = isUsed[index] !== true;
    if (isInRun) unused.at(-1)?.push(line.trim().replace(/\s+/g, ' '));
  }
  return { outputs, unused };
}

/** Notes often have an output as comments below its command. In a file, a comment is one. */
function withoutCommentSigns(section: Section): Section {
  const { command, lines } = section;
  const isOutput =
    CLUSTER_COMMAND.test(command) && lines[0]?.startsWith('# ') && !lines.some((line) => line.endsWith('{'));
  return isOutput ? { ...section, lines: lines.map((line) => line.replace(/^# /, '')) } : section;
}

/** The status of 32 nodes with 1,000 resources is shorter. */
export const MAX_LINES = 30_000;

/** `lines`: from `toPlainLines`. */
export function readSections(lines: readonly string[]): (ReadSection & { readonly section: Section })[] {
  const sections = splitAtPrompts(lines.slice(0, MAX_LINES)).map(withoutCommentSigns);
  const wrapping = measureWrapping(sections.flatMap((section) => section.lines));
  return sections.map((section) => ({ ...readSection(section, wrapping), section }));
}
