/**
 * Finds what has happened to a capture since the script wrote it. These checks detect accidents and well-meant edits, such as
 * replaced addresses. They are no signature: anybody can compute a new checksum. Pure.
 */
import { hash } from 'node:crypto';
import { HIDDEN_KEY } from '../../../agent/core/conf/inline-key.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { textOf, type Answers } from '../../../agent/core/tool-output/sections.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';

/** Stands for the sections whose names are unknown, because they are missing as a whole. */
const MISSING = 'missing sections';
const MAX_NAMED = 3;

/** A regular expression would take quadratic time on a long run of blanks, and trimEnd() also removes a form feed. */
export function trimLineEnd(line: string): string {
  let end = line.length;
  while (end > 0 && ' \t\r'.includes(line.charAt(end - 1))) end -= 1;
  return line.slice(0, end);
}

/** Must agree with add_checksums in capture.sh. `section` includes its first and last line, without the checksum. */
export function computeChecksum(section: string): string {
  const lines = section.split('\n').map(
    (line) =>
      `${trimLineEnd(line)
        .replaceAll('\r', '')
        .replace(/[^\t\f -~]+/g, '?')}\n`,
  );
  return hash('sha256', lines.join('')).slice(0, 8);
}

/** Returns the names of the sections that do not match their checksums. `count`: the number of sections that the script wrote. */
export function findChangedSections(body: string, mark: string, count: number): string[] {
  const last = new RegExp(`\\n${mark} end \\S+ \\d+(?= (\\w+)$)`, 'm');
  const sections = body.split(new RegExp(`^(?=${mark} begin )`, 'm')).slice(1);
  const names = sections.map((section) => section.slice(`${mark} begin `.length, section.indexOf('\n')));
  const changed = names.filter((_, index) => {
    const section = sections[index] ?? '';
    const found = last.exec(section);
    return found === null || computeChecksum(section.slice(0, found.index + found[0].length)) !== found[1];
  });
  return new Set(names).size === count ? changed : [...changed, MISSING];
}

/** Each of these is the beginning of a line that its tool always prints whole, and the end of that line. */
const WHOLE_LINES: readonly (readonly [RegExp, RegExp])[] = [
  [/^\d+: \S+ +inet6? [^\\]*\\/, /preferred_lft \S+/],
  [/^\d+: \S+: <[A-Z_,-]+> /, /link\//],
  [/^\[\{"ifindex":/, /\}\]\s*$/],
  [/^ ?\{"(timestamp|master_node|node_status|service_status)":/, /\}\s*$/],
  [/^ {2,}<\w+ \w+="/, />\s*$/],
];

/** Tools print these with a tab, with several blanks, or indented. */
const RESPACED = /^(?:MemTotal: \d{1,12} kB|0: +from all lookup local|addr[ \t]+= \S+|<summary>)$/m;

/** Names the change when a mail program, a ticket system or a terminal has reformatted the text. */
export function findReformatting(body: string, mark: string): string | null {
  if (new RegExp(`^${mark} end capture/hostname .*\\n[ \\t\\r]*\\n`, 'm').test(body))
    return 'blank lines were inserted';
  // A corosync.conf may really have no-break spaces, but these lines of the kernel and of ip cannot.
  if (/^(?:MemTotal:|\d+: \S+) *\u00a0/m.test(body)) return 'blanks were replaced by no-break spaces';
  if (RESPACED.test(body)) return 'its tabs or blanks were changed';
  const lines = body.split('\n');
  // The last line of an answer may be cut by a time limit, or because the file on the node is damaged.
  const isWrapped = (line: string, index: number): boolean =>
    WHOLE_LINES.some(([start, end]) => start.test(line) && !end.test(line)) &&
    !line.endsWith(HIDDEN_KEY) &&
    lines[index + 1]?.startsWith(mark) === false;
  const hasWrappedBase64 = /^text \S+(?: \S*)?\n[A-Za-z0-9+/=]+$/m.test(body);
  return hasWrappedBase64 || lines.some(isWrapped) ? 'long lines were wrapped' : null;
}

/** The script of format 1 wrote at least these. */
const REQUIRED = ['observation/cmap', 'observation/conf', 'observation/key', 'observation/quorum', 'repair/key-file'];

/** Replaces the checksums for format 1: many facts are in a capture twice, and an edit rarely changes both. */
export function findContradictions(body: string, mark: string, answers: Answers): string[] {
  const text = (name: string): string | null => textOf(answers, name);
  const countLines = (word: string): number => body.split(`\n${mark} ${word} `).length - 1;
  const isFailure = answers.has('app/unreachable') || answers.has('app/not-connected');
  const isComplete =
    countLines('begin') === answers.size &&
    countLines('end') === answers.size &&
    (isFailure || REQUIRED.every((name) => answers.has(name)));
  const key = text('observation/key');
  const keyFile = text('repair/key-file');
  const failed = {
    'observation/conf': !matchesDigest(text('observation/conf'), text('repair/digest')),
    'observation/key': key !== null && !/^(?:[0-9a-f]{64} {2}-|missing)$/m.test(key),
    'repair/key-file': keyFile !== null && !/^\d+ \d+\n[0-9a-f]{64} {2}-$/m.test(keyFile),
    'repair/all-addresses': !hasConnectedAddress(text('repair/all-addresses'), text('check/connections')),
    [MISSING]: !isComplete,
  };
  return Object.entries(failed).flatMap(([name, hasFailed]) => (hasFailed ? name : []));
}

function matchesDigest(conf: string | null, digest: string | null): boolean {
  // The original bytes of such a file are unknown.
  if (conf === null || digest === null || conf.includes(HIDDEN_KEY) || conf.includes('\uFFFD')) return true;
  return [conf, conf.replaceAll('\n', '\r\n')].some((text) => digest.startsWith(hash('sha256', text)));
}

/** /proc/net/tcp has the host's IPv4 addresses in hexadecimal, in the byte order of the processor. */
function hasConnectedAddress(addresses: string | null, connections: string | null): boolean {
  const local = [...(connections ?? '').matchAll(/^\d+: ([0-9A-F]{8}):/gm)]
    .map(([, hex = '']) => [...Buffer.from(hex, 'hex')])
    .filter((bytes) => bytes[0] !== 127 && bytes[3] !== 127);
  const own = new Set(addresses?.match(/(?<= inet )[\d.]+/g));
  return (
    addresses === null ||
    local.length === 0 ||
    local.some((bytes) => own.has(bytes.join('.')) || own.has(bytes.toReversed().join('.')))
  );
}

/** The message for a capture that was edited; null for an intact one. */
export function describeEdits(
  nodes: readonly { readonly hostname: string; readonly edited: readonly string[] }[],
): string | null {
  const hosts = nodes.flatMap(({ edited, hostname }) => (edited.length > 0 ? hostname : []));
  if (hosts.length === 0) return null;
  const all = [...new Set(nodes.flatMap(({ edited }) => edited))];
  const names = all.filter((name) => name !== MISSING).map((name) => visibleLine(name.slice(0, 60)));
  const shown =
    names.length <= MAX_NAMED
      ? names
      : [...names.slice(0, MAX_NAMED - 1), `${names.length - MAX_NAMED + 1} other sections`];
  const changes = [
    ...(names.length > 0 ? [`text was changed in ${listed(shown)}`] : []),
    ...(all.includes(MISSING) ? ['sections are missing'] : []),
  ];
  return `The capture of ${listed(hosts)} was edited: ${changes.join(', and ')}. Its findings may be wrong, and it offers no repair. Ask for the original file.`;
}
