/**
 * The capture file: the answers of nodes to the collector, as plain text. Each node has a header line and then its sections
 * (agent/core/tool-output/sections.ts), so the files of several nodes can be concatenated. Its text is untrusted.
 */
import type { Observation } from '../../../agent/core/health/observation/observation.ts';
import type { NamedText } from '../../../agent/core/intake/reports.ts';
import { readSections, textOf, type Answers, type Question } from '../../../agent/core/tool-output/sections.ts';
import { CAPTURE_HEADER } from '../../../agent/core/intake/capture-format.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import {
  computeChecksum,
  findChangedSections,
  findContradictions,
  findReformatting,
  trimLineEnd,
} from './capture-checks.ts';

/** Raise it when an answer changes its meaning. A new question needs no new version, because a missing answer is an unknown fact. */
export const CAPTURE_VERSION = 2;
/** Format 1 has no checksums. */
const WITHOUT_CHECKSUMS = 1;

const MAX_NODES = 64;
const MAX_SECTIONS = 500;

/** `again` has the second reading of some facts. `app` is written by the app when it saves a live cluster. */
export type CaptureGroup = 'capture' | 'observation' | 'again' | 'check' | 'machine' | 'repair' | 'app';

export interface NodeCapture {
  readonly hostname: string;
  /** The address under which the app that saved it knew the host; null in the output of the script. */
  readonly address: string | null;
  /** Why the app that saved it got no answers; null when there are answers. */
  readonly failure: { readonly isUnreachable: boolean; readonly reason: string } | null;
  /** The sections that were edited after the capture; empty for an intact capture. */
  readonly edited: readonly string[];
  /** The start and the end of the script, by the node's clock. */
  readonly startMs: number;
  readonly endMs: number;
  /** Replaces the answers in a partial capture. `conf` is the text for the editor. */
  readonly partial?: { readonly observation: Observation; readonly conf: string | null };
  /** With `questions`, only their answers. */
  answers(group: CaptureGroup, questions?: readonly Question[]): Answers;
}

/** Writes sections and the last line as the script does. `earlier`: the number of sections before these. */
export function formatLastSections(mark: string, texts: Readonly<Record<string, string>>, earlier = 0): string {
  const sections = Object.entries(texts).map(([name, text]) => `${mark} begin ${name}\n${text}\n${mark} end ${name} 0`);
  const lines = sections.map((section) => `${section} ${computeChecksum(section)}\n`);
  return `${lines.join('')}${mark} done ${earlier + sections.length}\n`;
}

/** Throws an Error for the user. */
export const parseCaptureFiles = (files: readonly NamedText[]): NodeCapture[] =>
  files.flatMap(({ name, text }) => parseCapture(visibleLine(name), text));

const HEADER = `${CAPTURE_HEADER} (\\d{1,6}) (=[0-9a-f]{16,32}=)`;
const SEND_AGAIN = 'Send the original file as an attachment or in an archive.';

/** The header shows what has happened to every line, so a file on the node keeps its own line ends. */
function restoreLineEnds(text: string): string {
  const end = new RegExp(`${HEADER}([ \\t]*\\r*)\\n`).exec(text)?.[3] ?? '';
  if (end === '') return text;
  const lines = text.split('\n');
  // A terminal (ssh -t) and Windows each add a carriage return, and a copy from a terminal may be padded with blanks.
  if (end.startsWith('\r'))
    return lines.map((line) => (line.endsWith(end) ? line.slice(0, -end.length) : line)).join('\n');
  return lines.map(trimLineEnd).join('\n');
}

/** A mail or a forum puts the same marks before every line. The first section of each node shows which. */
function removeQuoting(text: string): string {
  const nodes = text.split(new RegExp(`^(?=.{0,80}${CAPTURE_HEADER} \\d{1,6} =)`, 'm'));
  const unquote = (node: string): string => {
    const [, prefix] = /^([ \t>]{0,80})=[0-9a-f]{16,32}= begin /m.exec(node) ?? [];
    if (prefix === undefined) return node;
    const bare = prefix.trimEnd();
    const [header = '', ...lines] = node.split('\n');
    const unquoted = lines.map((line) =>
      line.slice(line.startsWith(prefix) ? prefix.length : line.startsWith(bare) ? bare.length : 0),
    );
    return [header.slice(Math.max(0, header.indexOf(CAPTURE_HEADER))), ...unquoted].join('\n');
  };
  // Within an intact capture, a line that looks like a header belongs to a file on the node.
  return new RegExp(
    `^[^\\n]{0,80}[^\\n\\uFEFF]${HEADER}\\s*\\n[ \\t>]*\\2 begin |^[ \\t>]+=[0-9a-f]+= begin capture/hostname`,
    'm',
  ).test(text)
    ? nodes.map(unquote).join('')
    : text;
}

function whyNoHeader(text: string): string {
  if (new RegExp(`${CAPTURE_HEADER}\\u00a0`).test(text))
    return 'was changed after the capture: blanks were replaced by no-break spaces.';
  return new RegExp(HEADER).test(text)
    ? 'was changed after the capture: its lines were joined, or have other text in front.'
    : 'is a capture whose first line is missing or was changed.';
}

function parseCapture(name: string, text: string): NodeCapture[] {
  const plain = restoreLineEnds(removeQuoting(text));
  const headers = [...plain.matchAll(new RegExp(`^\\uFEFF?${HEADER}$`, 'gm'))];
  if (headers.length === 0) throw new Error(`${name} ${whyNoHeader(plain)} ${SEND_AGAIN}`);
  if (headers.length > MAX_NODES) throw new Error(`${name} has more than ${MAX_NODES} nodes.`);
  const nodes: NodeCapture[] = [];
  let position = 0;
  for (const { 1: version, 2: mark = '', index } of headers) {
    // A file on the node may hold a line that looks like a header.
    if (index < position) continue;
    if (Number(version) < WITHOUT_CHECKSUMS || Number(version) > CAPTURE_VERSION)
      throw new Error(
        `${name} has capture format ${version}, and this app reads formats up to ${CAPTURE_VERSION}. Update Ringmaster.`,
      );
    position = plain.indexOf(`\n${mark} done`, index);
    if (position < 0) throw new Error(`${name} is incomplete. Run the capture script again, and wait until it ends.`);
    const body = plain.slice(index, position + 1);
    const count = Number.parseInt(plain.slice(position + `\n${mark} done`.length).split('\n', 1)[0] ?? '', 10);
    const answers = readSections(body.replace(new RegExp(`^(${mark} end \\S+ \\d+) \\w+$`, 'gm'), '$1'), mark);
    if (answers.size > MAX_SECTIONS) throw new Error(`${name} has more than ${MAX_SECTIONS} sections for one node.`);
    const hasChecksums = Number(version) !== WITHOUT_CHECKSUMS;
    const edited = hasChecksums ? findChangedSections(body, mark, count) : findContradictions(body, mark, answers);
    // The readers would misread reformatted text, and report faults that the cluster does not have.
    const reformatting = hasChecksums && edited.length === 0 ? null : findReformatting(body, mark);
    if (reformatting !== null) throw new Error(`${name} was changed after the capture: ${reformatting}. ${SEND_AGAIN}`);
    nodes.push(readNode(name, answers, edited));
  }
  return nodes;
}

function readNode(file: string, all: Answers, edited: readonly string[]): NodeCapture {
  const text = (name: string): string | null => textOf(all, name)?.trim() ?? null;
  const hostname = text('capture/hostname') ?? '';
  const address = text('app/address');
  const [startMs = 0, endMs = 0] = ['start', 'end'].map((name) => Number(text(`capture/${name}`)) * 1000);
  // The name and the address become arguments of ssh in the commands of a repair.
  const areNamesValid = [hostname, address ?? hostname].every((name) => /^[\w:][\w.:%-]{0,252}$/.test(name));
  if (!areNamesValid || !(startMs > 0 && endMs > 0 && Math.max(startMs, endMs) < 1e14))
    throw new Error(`${file} is damaged: its host name or its time is missing or invalid.`);
  // An earlier script does not tell our agent from Proxmox VE.
  if (text('capture/agent') === 'installed' && !all.has('observation/installation'))
    throw new Error(
      `${hostname} runs the Ringmaster agent, which this capture does not cover. Save the capture script again, and run that.`,
    );
  const reason = text('app/unreachable') ?? text('app/not-connected');
  return {
    hostname,
    address,
    failure: reason === null ? null : { isUnreachable: all.has('app/unreachable'), reason: reason.slice(0, 500) },
    edited,
    startMs,
    endMs: Math.max(startMs, endMs),
    answers: (group, questions) =>
      new Map(
        [...all].flatMap(([path, answer]) => {
          const name = path.slice(group.length + 1);
          const isAsked = questions?.some((question) => question.name === name) ?? true;
          return path.startsWith(`${group}/`) && isAsked ? [[name, answer] as const] : [];
        }),
      ),
  };
}
