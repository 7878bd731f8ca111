/** Finds the outputs of the cluster's tools and the copies of its files in a text, between prompts and prose. Pure. */
import { beginsPacemakerText, findPacemakerEnd, FORMS } from './host-outputs.ts';
import { findStoppedDaemon } from './known-errors.ts';
import { dedent } from './plain-text.ts';
import { NO_PROMPT, splitAtPrompts, type Prompt, type Section } from './prompts.ts';

export interface ToolOutput extends Prompt {
  /**
   * `quorum`: corosync-quorumtool, `pvecm status` or `pvecm nodes`. `links`: corosync-cfgtool. `failure`: a line of known-errors.ts.
   * `pacemaker`: `pcs status` or crm_mon, as text or XML.
   */
  readonly kind: 'quorum' | 'links' | 'conf' | 'failure' | 'pacemaker' | 'cib' | keyof typeof FORMS;
  /** As the tool prints it. */
  readonly text: string;
  /** Counted from 1. */
  readonly firstLine: number;
  readonly lastLine: number;
  /** It may lack parts, so what it does not have proves nothing. */
  readonly isFragment?: true;
}

const QUORUM_TITLES = ['Cluster', 'Quorum', 'Votequorum', 'Membership'].map((word) => `${word} information`);
const QUORUM_FIELD =
  /^(Name|Config Version|Transport|Date|Quorum (?:provider|type)|Nodes|Node ID|Ring ID|Quorate|Expected votes|Highest expected|Total votes|Quorum|Flags):(?:\s|$)/;
const FIRST_QUORUM_FIELD =
  /^(?:Quorum (?:provider|type):\s|Quorate:\s+(?:Yes|No)$|(?:Nodes|Expected votes):\s+\d+$|Config Version:\s+\d+$)/;
const TABLE_HEAD = /^Nodeid\s+Votes\s/;
const TABLE_ROW = /^(?:0x[0-9a-f]+|\d+)\s+\d+(?:\s+(?:NR|N?A,N?V,N?MW))?(?:\s+\S+)?(?:\s+\((?:local|votes \d+)\))?$/;
/** These tools print some of the same fields. */
const QDEVICE_TITLE = /^(?:Qdevice(?:-net)? information|Cluster "[^"]*":)$/;

const FIRST_LINK_LINE = /^(?:Local node ID \d|(?:LINK|RING) ID \d)/;
const LINK_LINE = /^(?:(?:id|addr|status)\s*= |node(?:id)?:?\s+\d+(?::| reachable)|LINK: \d)/;

const SECTION = /^(totem|nodelist|quorum|logging|system|uidgid|resources|nozzle|service|amf|aisexec|qb|event)\s*\{/;
const CONF_LINE = /^(?:$|#|\}$|[\w.]+\s*\{$|[\w.]+\s*:)/;

const OMISSION = /^[[(<#* -]*(?:\.{2,}|…|snip\w*|truncated)[\])>. -]*$/i;

type Block = Pick<ToolOutput, 'isFragment' | 'kind' | 'text'> & { readonly last: number };

/** A title or a field that comes again begins the next output. */
function readQuorum(lines: readonly string[], first: number): Block {
  const kept: string[] = [];
  const seen = new Set<string>();
  let last = first;
  let title = -1;
  for (let at = first; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    // A forum replaces some dashes by long ones, and others leave lines out.
    if (/^[-–—=]*$|^(?:Secure auth|Unable to get node)/.test(line) || OMISSION.test(line)) continue;
    const ownTitle = QUORUM_TITLES.indexOf(line);
    const name = ownTitle >= 0 ? line : TABLE_HEAD.test(line) ? 'table' : QUORUM_FIELD.exec(line)?.[1];
    const isPart = seen.has('table')
      ? TABLE_ROW.test(line)
      : name !== undefined && !seen.has(name) && (ownTitle < 0 || ownTitle > title);
    if (!isPart) break;
    seen.add(name ?? '');
    title = Math.max(title, ownTitle);
    kept.push(line);
    last = at;
  }
  const text = `${kept.join('\n')}\n`;
  // People often copy only the votes, whose flags also tell whether there is quorum.
  const isQuorate = /^Flags:.* Quorate\b/m.test(text);
  const isTold = !seen.has('Quorate') && (isQuorate || text.includes('Activity blocked'));
  return { kind: 'quorum', text: isTold ? `Quorate: ${isQuorate ? 'Yes' : 'No'}\n${text}` : text, last };
}

function readLinks(lines: readonly string[], first: number): Block {
  const kept: string[] = [];
  let last = first;
  for (let at = first; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    if (line === '' || OMISSION.test(line) || line === 'status:' || line.startsWith('**SCTP')) continue;
    if (at > first && line.startsWith('Local node ID')) break;
    if (FIRST_LINK_LINE.test(line)) kept.push(line);
    else if (LINK_LINE.test(line)) kept.push(`\t${line}`);
    else break;
    last = at;
  }
  return { kind: 'links', text: `${kept.join('\n')}\n`, last };
}

function readConf(lines: readonly string[], first: number): Block {
  const sections = new Set<string>();
  let last = first;
  let depth = 0;
  let isDamaged = false;
  for (let at = first; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    const section = SECTION.exec(line)?.[1];
    const isRepeated = (section === 'totem' || section === 'nodelist') && sections.has(section);
    if (isRepeated || QUORUM_TITLES.includes(line) || FIRST_LINK_LINE.test(line)) break;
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
  return { kind: 'conf', text, last, ...(!isWhole && { isFragment: true }) };
}

function readForm(lines: readonly string[], first: number, kind: keyof typeof FORMS): Block {
  const form = FORMS[kind];
  const kept = [lines[first]?.trim() ?? ''];
  let last = first;
  let isFragment = false;
  for (let at = first + 1; 'rest' in form && at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    isFragment ||= OMISSION.test(line);
    if (line === '' || OMISSION.test(line)) continue;
    if (!form.rest.test(line) || /^quorum (?:OK|No)|^1: lo: /.test(line)) break;
    kept.push(line);
    last = at;
  }
  return { kind, text: `${kept.join('\n')}\n`, last, ...(isFragment && { isFragment }) };
}

/** XML without its end tag cannot be read. */
function readXml(lines: readonly string[], first: number, tag: string): Block {
  const kind = tag === 'cib' ? 'cib' : 'pacemaker';
  for (let last = first; last < lines.length; last += 1) {
    const line = lines[last]?.trim() ?? '';
    if (last > first && XML_START.test(line)) break;
    if (line.includes(`</${tag}>`))
      return {
        kind,
        text: `${lines
          .slice(first, last + 1)
          .join('\n')
          .trim()}\n`,
        last,
      };
  }
  return { kind, text: '', last: first };
}

const XML_START = /^<(cib|crm_mon|pacemaker-result) /;
const FORM_KINDS = Object.keys(FORMS) as (keyof typeof FORMS)[];

const findForm = (line: string, command: string): keyof typeof FORMS | undefined =>
  FORM_KINDS.find((kind) => {
    const form = FORMS[kind];
    return form.first.test(line) && (!('needsCommand' in form) || form.command.test(command));
  });

function readPacemaker(lines: readonly string[], first: number): Block {
  const isOther = (line: string): boolean =>
    QUORUM_TITLES.includes(line) ||
    [FIRST_LINK_LINE, SECTION, XML_START].some((pattern) => pattern.test(line)) ||
    findForm(line, '') !== undefined;
  const last = findPacemakerEnd(lines, first, isOther);
  return { kind: 'pacemaker', text: `${lines.slice(first, last + 1).join('\n')}\n`, last };
}

function readBlock({ command, lacksRoot, lines }: Section, at: number, isQDevice: boolean): Block | null {
  const line = lines[at]?.trim() ?? '';
  if (QUORUM_TITLES.includes(line) || TABLE_HEAD.test(line) || (!isQDevice && FIRST_QUORUM_FIELD.test(line)))
    return readQuorum(lines, at);
  if (FIRST_LINK_LINE.test(line)) return readLinks(lines, at);
  if (SECTION.test(line)) return readConf(lines, at);
  // The tools print the same errors when a running daemon refuses the user.
  if (findStoppedDaemon(line) !== undefined && !lacksRoot) return { kind: 'failure', text: line, last: at };
  const tag = XML_START.exec(line)?.[1];
  if (tag !== undefined) return readXml(lines, at, tag);
  if (beginsPacemakerText(line)) return readPacemaker(lines, at);
  const kind = findForm(line, command);
  return kind === undefined ? null : readForm(lines, at, kind);
}

/** A block without these says nothing. */
const CONTENTS: Partial<Record<ToolOutput['kind'], RegExp>> = {
  quorum:
    /^(?:Total votes:\s+\d|Quorate:\s[^]*^(?:Nodes|Node ID|Expected votes):|(?:Nodes|Node ID):[^]*^Quorate:|Nodeid\s.*\n.)/m,
  links: /^(?:LINK|RING) ID \d|^Local node ID \d+, transport/m,
  conf: /^[ \t]*(?:totem|nodelist)\s*\{/m,
  pacemaker:
    /Current DC: |(?:Online|OFFLINE): \[|: UNCLEAN|\((?:ocf|stonith|systemd|lsb|service):|<summary>|_\d+ (?:on \S+ '|\(node=)| on \S+ (?:returned '|could not be executed)/,
  interfaces: /^iface /m,
};

const COMMANDS: Partial<Record<ToolOutput['kind'], RegExp>> = {
  quorum: /pvecm|corosync|quorum/,
  links: /corosync/,
  conf: /corosync/,
  failure: /./,
  pacemaker: /pcs|crm/,
  cib: /cib/,
  ...Object.fromEntries(FORM_KINDS.map((kind) => [kind, FORMS[kind].command])),
};

export function readSection(section: Section): ToolOutput[] {
  const { command, first, host, lines } = section;
  const outputs: ToolOutput[] = [];
  let isQDevice = false;
  for (let at = 0; at < lines.length; at += 1) {
    isQDevice ||= QDEVICE_TITLE.test(lines[at]?.trim() ?? '');
    const block = readBlock(section, at, isQDevice);
    if (block === null) continue;
    const { last, ...output } = block;
    const { kind, text } = output;
    const previous = outputs.at(-1);
    // A tool repeats its error in several lines.
    const isRepeated =
      kind === 'failure' && previous?.kind === kind && findStoppedDaemon(previous.text) === findStoppedDaemon(text);
    if ((CONTENTS[kind] ?? /./).test(text) && !isRepeated) {
      // A second output below one prompt may come from any node. systemctl prints one for each unit.
      const isFirst = kind === 'unit' || (kind === 'failure' ? !previous : !outputs.some((own) => own.kind === kind));
      const prompt = isFirst && COMMANDS[kind]?.test(command) === true ? { host, command } : NO_PROMPT;
      outputs.push({ ...output, ...prompt, firstLine: first + at + 1, lastLine: first + last + 1 });
    }
    at = last;
  }
  return outputs;
}

/** `lines`: from `toPlainLines`. */
export const findToolOutputs = (lines: readonly string[]): ToolOutput[] => splitAtPrompts(lines).flatMap(readSection);
