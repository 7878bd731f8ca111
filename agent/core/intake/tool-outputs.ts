/** Finds the outputs of Corosync's tools and the copies of corosync.conf in a text, between prompts and prose. Pure. */
import { dedent } from './plain-text.ts';

interface Prompt {
  /** The host name in the shell prompt; null without one. */
  readonly host: string | null;
  readonly command: string;
}

export interface ToolOutput extends Prompt {
  /** `quorum`: corosync-quorumtool, `pvecm status` or `pvecm nodes`. `links`: corosync-cfgtool. `failure`: Corosync did not answer one of them. */
  readonly kind: 'quorum' | 'links' | 'conf' | 'failure';
  /** As the tool prints it. */
  readonly text: string;
  /** Counted from 1. */
  readonly firstLine: number;
  readonly lastLine: number;
  /** The copy of corosync.conf may lack parts, so it proves nothing about the file on the node. */
  readonly isFragment?: true;
}

const PROMPTS = [
  /^(?:\(\S+\) )?\[?[\w.-]{1,64}@([\w.-]{1,253})(?:[: ][^#$%]{0,120}|\])?[#$%](?: +(.*))?$/,
  /^([\w.-]{1,253}):[~/]\S{0,120} ?[#>$](?: +(.*))?$/,
  /^(?:([\w.-]{1,253}) ?)?[#$] ?((?:sudo )?(?:pvecm|corosync-\w+|pcs|crm\w*|cat|ssh|ha-manager|systemctl|journalctl|pveversion)(?: .*)?)$/,
];

function readPrompt(line: string): Prompt | null {
  for (const pattern of PROMPTS) {
    const [whole, host = null, command = ''] = pattern.exec(line) ?? [];
    if (whole === undefined) continue;
    // The output of these comes from other hosts.
    const isRemote = /\b(?:ssh|pdsh|pssh|clush|ansible|exec|for)\b/.test(command);
    return { host: isRemote || host === 'localhost' ? null : host, command };
  }
  return null;
}

const QUORUM_TITLES = ['Cluster', 'Quorum', 'Votequorum', 'Membership'].map((word) => `${word} information`);
const QUORUM_FIELD =
  /^(Name|Config Version|Transport|Date|Quorum (?:provider|type)|Nodes|Node ID|Ring ID|Quorate|Expected votes|Highest expected|Total votes|Quorum|Flags):(?:\s|$)/;
const FIRST_QUORUM_FIELD = /^(?:Quorum (?:provider|type):\s|Quorate:\s+(?:Yes|No)$)/;
const TABLE_HEAD = /^Nodeid\s+Votes\s/;
const TABLE_ROW = /^(?:0x[0-9a-f]+|\d+)\s+\d+(?:\s+(?:NR|N?A,N?V,N?MW))?(?:\s+\S+)?(?:\s+\((?:local|votes \d+)\))?$/;
/** These tools print some of the same fields. */
const QDEVICE_TITLE = /^(?:Qdevice(?:-net)? information|Cluster "[^"]*":)$/;

const FIRST_LINK_LINE = /^(?:Local node ID \d|(?:LINK|RING) ID \d)/;
const LINK_LINE = /^(?:(?:id|addr|status)\s*= |node(?:id)?:?\s+\d+(?::| reachable)|LINK: \d)/;
const FAILURE =
  /^(?:Cannot initialize (?:CMAP|QUORUM|CFG) service|Could not initialize corosync configuration API error \d+)$/;

const SECTION = /^(totem|nodelist|quorum|logging|system|uidgid|resources|nozzle|service|amf|aisexec|qb|event)\s*\{/;
const CONF_LINE = /^(?:$|#|\}$|[\w.]+\s*\{$|[\w.]+\s*:)/;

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
    if (/^[-–—=.…]*$|^(?:Secure auth|Unable to get node)/.test(line)) continue;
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
    if (line === '' || line === 'status:' || line.startsWith('**SCTP')) continue;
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
    if (isRepeated || readPrompt(line) !== null || QUORUM_TITLES.includes(line) || FIRST_LINK_LINE.test(line)) break;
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

const CONTENTS = {
  quorum: /^(?:Total votes:\s+\d|Quorate:\s[^]*^(?:Nodes|Node ID):|Node ID:[^]*^Quorate:|Nodeid\s.*\n.)/m,
  links: /^(?:LINK|RING) ID \d|^Local node ID \d+, transport/m,
  conf: /^[ \t]*(?:totem|nodelist)\s*\{/m,
  failure: /./,
};

const COMMANDS = { conf: /corosync/, status: /pvecm|corosync|quorum/ };
const NO_PROMPT: Prompt = { host: null, command: '' };

/** `lines`: from `toPlainLines`. */
export function findToolOutputs(lines: readonly string[]): ToolOutput[] {
  const outputs: ToolOutput[] = [];
  let prompt = NO_PROMPT;
  let kinds: ToolOutput['kind'][] = [];
  let isQDevice = false;
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at]?.trim() ?? '';
    const next = readPrompt(line);
    if (next !== null) {
      prompt = next;
      kinds = [];
    }
    isQDevice = QDEVICE_TITLE.test(line) || (isQDevice && next === null);
    let block: Block;
    if (QUORUM_TITLES.includes(line) || TABLE_HEAD.test(line) || (!isQDevice && FIRST_QUORUM_FIELD.test(line)))
      block = readQuorum(lines, at);
    else if (FIRST_LINK_LINE.test(line)) block = readLinks(lines, at);
    else if (SECTION.test(line)) block = readConf(lines, at);
    else if (FAILURE.test(line)) block = { kind: 'failure', text: line, last: at };
    else continue;
    const { last, ...output } = block;
    if (CONTENTS[output.kind].test(output.text)) {
      // A second output below one prompt may come from any node.
      const isAnswer =
        !kinds.includes(output.kind) && COMMANDS[output.kind === 'conf' ? 'conf' : 'status'].test(prompt.command);
      outputs.push({ ...output, ...(isAnswer ? prompt : NO_PROMPT), firstLine: at + 1, lastLine: last + 1 });
      if (isAnswer) kinds.push(output.kind);
    }
    at = last;
  }
  return outputs;
}
