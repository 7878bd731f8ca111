/**
 * The capture file: the answers of nodes to the collector, as plain text. Each node has a header line and then its sections
 * (agent/core/health/readers/sections.ts), so the files of several nodes can be concatenated. Its text is untrusted.
 */
import { gunzipSync } from 'node:zlib';
import { readSections, textOf, type Answers, type Question } from '../../../agent/core/health/readers/sections.ts';
import { CAPTURE_HEADER, CAPTURE_TOO_LARGE, MAX_CAPTURE_BYTES } from '../../../agent/core/intake/capture-format.ts';
import { decodeText } from '../../../agent/core/text-encoding.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import type { CaptureFile } from '../api.ts';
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
  /** With `questions`, only their answers. */
  answers(group: CaptureGroup, questions?: readonly Question[]): Answers;
}

/** Writes sections and the last line as the script does. `earlier`: the number of sections before these. */
export function formatLastSections(mark: string, texts: Readonly<Record<string, string>>, earlier = 0): string {
  const sections = Object.entries(texts).map(([name, text]) => `${mark} begin ${name}\n${text}\n${mark} end ${name} 0`);
  const lines = sections.map((section) => `${section} ${computeChecksum(section)}\n`);
  return `${lines.join('')}${mark} done ${earlier + sections.length}\n`;
}

/** Throws an Error for the user. The size limit holds for all files together. */
export function parseCaptureFiles(files: readonly CaptureFile[]): NodeCapture[] {
  let remaining = MAX_CAPTURE_BYTES;
  return files.flatMap((file) => {
    const text = 'text' in file ? file.text : decompress(file.name, file.gzip, remaining);
    remaining -= Buffer.byteLength(text);
    if (remaining < 0) throw new Error(CAPTURE_TOO_LARGE);
    return parseCapture(visibleLine(file.name), text);
  });
}

function decompress(name: string, gzip: string, maxBytes: number): string {
  try {
    return decodeText(gunzipSync(Buffer.from(gzip, 'base64'), { maxOutputLength: maxBytes + 1 }));
  } catch (error) {
    throw new Error(error instanceof RangeError ? CAPTURE_TOO_LARGE : `${visibleLine(name)} is damaged.`, {
      cause: error,
    });
  }
}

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

function parseCapture(name: string, text: string): NodeCapture[] {
  const plain = restoreLineEnds(text);
  const headers = [...plain.matchAll(new RegExp(`^\\uFEFF?${HEADER}$`, 'gm'))];
  if (headers.length === 0)
    throw new Error(
      new RegExp(HEADER).test(plain)
        ? `${name} was changed after the capture: its lines were quoted, indented or joined. ${SEND_AGAIN}`
        : `${name} is not a capture. Use the output of the capture script.`,
    );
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
