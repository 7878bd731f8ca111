/** The layouts of a pvereport, an sos report, a crm report and our support bundle. Pure. */
import { dedent, toPlainLines } from './plain-text.ts';
import { CLUSTER_COMMAND, PVEREPORT_TITLE, splitAtPrompts } from './prompts.ts';
import { recognizeText } from './recognize.ts';
import { MAX_LINES, readSection, readSections, type ToolOutput } from './tool-outputs.ts';

export interface NamedText {
  /** With forward slashes. A file in an archive has the archive's name in front. */
  readonly name: string;
  readonly text: string;
}

/** sort-files.ts adds this file to a report. It has a line for each part that is not read. */
export const UNUSED_LIST = 'ringmaster-unused-parts';

/** The paths of each part, the best first. They come from the plugins of sos, from crm_report of Pacemaker and from crmsh. */
const PARTS = {
  hostname: [/\/sos_commands\/(?:host|general)\/hostname$/],
  conf: [/\/etc\/corosync\/corosync\.conf$/, /\/corosync\.conf$/],
  quorum: [/\/corosync-quorumtool_-s$/, /\/pcs_quorum_status$/, /\/(?:corosync\.quorum|quorum_qdevice_qnetd\.txt)$/],
  links: [/\/corosync-cfgtool_-s$/, /\/corosync_status\.txt$/],
  cmap: [/\/(?:corosync-cmapctl|corosync\.dump|corosync_status\.txt)$/],
  packages: [/\/(?:dpkg_-l|sh_-c_rpm_--nodigest_-qa[^/]*|installed-rpms)$/, /\/sysinfo\.txt$/],
  addresses: [/\/ip_-o_addr$/],
  devices: [/\/ip_(?:-d_)?address$/, /\/sysstats\.txt$/],
  hosts: [/\/etc\/hosts$/],
  interfaces: [/\/etc\/network\/interfaces$/],
  processes: [/\/ps_auxww+m?$/, /\/sysstats\.txt$/],
  cib: [/\/cib\.xml\.live$/, /\/cib\.xml$/],
  monitor: [/\/crm_mon[^/]*xml[^/]*$/, /\/pcs_status(?:_--full)?$/, /\/crm_mon\.txt$/, /\/crm_(?:mon_-1[^/]*|status)$/],
  members: [/\/members\.txt$/],
  marker: [/\/(?:RUNNING|STOPPED)$/],
  unused: [new RegExp(`/${UNUSED_LIST}$`)],
} as const;

type Part = keyof typeof PARTS;
const PART_PATTERNS = Object.values(PARTS).flat();

export type ExcerptSource = 'pvereport' | 'sos report' | 'crm report' | 'status output';

/** A report of one node, or a text with the outputs of any nodes. */
export interface Excerpt {
  readonly source: ExcerptSource;
  readonly name: string;
  readonly outputs: readonly ToolOutput[];
  /** Only a report has these. Its `conf` is the whole file, however damaged. */
  readonly parts: Partial<Readonly<Record<Part, string>>>;
  /** The commands and files whose output has no reader, and the other lines that were not understood, in quotation marks. */
  readonly unused: readonly string[];
}

export const mayBeReportPart = (name: string): boolean => PART_PATTERNS.some((pattern) => pattern.test(`/${name}`));

/** A report also has lists, traces and summaries whose lines look like those of a log. */
export const isReportLog = (name: string): boolean =>
  /(?:^|\/)var\/log\/|(?:^|\/)(?:journalctl|messages|syslog)[^/]*$|(?:\.log|-log\.txt|\.extract\.txt)[^/]*$/.test(
    name,
  ) && !name.includes('sos_logs/');

const folderOf = (name: string): string => name.slice(0, name.lastIndexOf('/') + 1);
const parentOf = (folder: string): string => folderOf(folder.slice(0, -1));

export interface Report {
  readonly source: 'sos report' | 'crm report' | 'support bundle';
  /** The folder of its node, with a final slash; empty when the files were given without their folder. */
  readonly folder: string;
}

/** More than any cluster has nodes. Each file is compared with each report. */
const MAX_REPORTS = 256;

export function findReports(names: readonly string[]): Report[] {
  const foldersOf = (pattern: RegExp): string[] =>
    [...new Set(names.flatMap((name) => pattern.exec(name)?.[1] ?? []))].slice(0, MAX_REPORTS);
  const sos = foldersOf(/^(|.*?\/)sos_commands\//);
  const crm = foldersOf(/^(|.*\/)(?:RUNNING|STOPPED|sysstats\.txt)$/);
  const bundles = foldersOf(/^(|.*\/)report\.json$/).filter((folder) => names.includes(`${folder}incidents.json`));
  return [
    ...sos.map((folder) => ({ source: 'sos report', folder }) as const),
    // An sos report runs crm_report for its own node.
    ...crm.flatMap((folder) =>
      sos.some((own) => folder.startsWith(own)) ? [] : ({ source: 'crm report', folder } as const),
    ),
    ...bundles.map((folder) => ({ source: 'support bundle', folder }) as const),
  ];
}

/** A crm report moves each file that is the same on all nodes to the folder above theirs. */
export const isInReport = (name: string, { folder, source }: Report): boolean =>
  name.startsWith(folder) || (source === 'crm report' && folder !== '' && folderOf(name) === parentOf(folder));

/** The best file for each part. */
function chooseParts(report: Report, texts: readonly NamedText[]): [Part, NamedText][] {
  const { folder, source } = report;
  // The rest of an sos report has examples and templates with the same names.
  const isCollected = (name: string): boolean =>
    source !== 'sos report' ||
    /^(?:sos_commands\/|etc\/(?:corosync\/|network\/|hosts$)|[^/]*$)/.test(name.slice(folder.length));
  const own = texts
    .filter(({ name }) => isInReport(name, report) && isCollected(name))
    .sort((a, b) => Number(b.name.startsWith(folder)) - Number(a.name.startsWith(folder)));
  return (Object.keys(PARTS) as Part[]).flatMap((part): [Part, NamedText][] => {
    const [best] = PARTS[part].flatMap((pattern) => own.filter(({ name }) => pattern.test(`/${name}`)));
    return best === undefined ? [] : [[part, best]];
  });
}

/** The files from which `readExcerpts` reads this report. */
export const listReportFiles = (report: Report, texts: readonly NamedText[]): NamedText[] =>
  report.source === 'support bundle' ? [] : [...new Set(chooseParts(report, texts).map(([, file]) => file))];

/** The parts that are read like a post, each with its command and the outputs that it may have. */
const PART_COMMANDS = {
  links: ['corosync-cfgtool', 'links', 'failure'],
  quorum: ['corosync-quorumtool', 'quorum', 'failure'],
  monitor: ['crm_mon', 'pacemaker', 'failure'],
  cib: ['cibadmin', 'cib'],
  devices: ['ip address', 'addresses'],
  hosts: ['cat /etc/hosts', 'hosts'],
  interfaces: ['cat /etc/network/interfaces', 'interfaces'],
} as const satisfies Partial<Record<Part, readonly [string, ...ToolOutput['kind'][]]>>;

/** Names the files of a report that are not read. An sos report has thousands, so its plugins and top folders stand for theirs. */
export function listUnusedParts(report: Report, names: readonly string[], used: readonly NamedText[]): string[] {
  const unused = names
    .filter((name) => isInReport(name, report) && !isReportLog(name) && !used.some((own) => own.name === name))
    .map((name) => name.slice((name.startsWith(report.folder) ? report.folder : folderOf(name)).length));
  const shorten = (path: string): string =>
    /^sos_commands\/(?:corosync|pacemaker)\/[^/]+|^(?:sos_commands\/)?[^/]+\/?/.exec(path)?.[0] ?? path;
  return [...new Set(unused.map(shorten))].sort();
}

function readReport(report: Report, texts: readonly NamedText[]): Excerpt | [] {
  const { folder, source } = report;
  if (source === 'support bundle') return [];
  const parts: Excerpt['parts'] = Object.fromEntries(
    chooseParts(report, texts).map(([part, { text }]) => [part, text.replaceAll('\r\n', '\n')]),
  );
  const name = folder.split('/').at(-2) ?? '';
  const uname = /^(?:\+ uname -n|##### Run "uname -n" #####)\n(\S+)$/m.exec(parts.processes ?? '')?.[1];
  const hostname = parts.hostname?.trim() ?? uname ?? (source === 'crm report' ? name : '');
  const outputs = (Object.keys(PART_COMMANDS) as (keyof typeof PART_COMMANDS)[]).flatMap((part) => {
    const [command, ...kinds] = PART_COMMANDS[part];
    const lines = (parts[part] ?? '').split('\n');
    return readSection({ host: null, command, first: 0, lines }).outputs.filter(({ kind }) =>
      kinds.some((own) => own === kind),
    );
  });
  const unused = parts.unused?.match(/.+/g) ?? [];
  return { source, name: name || `The ${source}`, outputs, parts: { ...parts, hostname }, unused };
}

const textOf = (lines: readonly string[]): string =>
  dedent(['', ...lines])
    .join('\n')
    .trim();

/** A longer run of unused lines is listed by its first one. */
const MAX_RUN = 3;
const MAX_QUOTE = 100;

const quoteLine = (line: string): string => `"${line.length > MAX_QUOTE ? `${line.slice(0, MAX_QUOTE)}…` : line}"`;

/** A command stands for its whole output. */
function listUnused({ outputs, section: { command }, unused }: ReturnType<typeof readSections>[number]): string[] {
  if (command !== '' && outputs.length === 0) return unused.length === 0 ? [] : [command];
  return unused.flatMap((run) =>
    run.length > MAX_RUN ? `${quoteLine(run[0] ?? '')} and the next ${run.length - 1} lines` : run.map(quoteLine),
  );
}

const listRest = (lines: readonly string[]): string[] =>
  lines.length > MAX_LINES ? [`everything after line ${MAX_LINES}`] : [];

const HOST_COMMAND = /^(?:hostname|pveversion|ip )|\/(?:corosync\.conf|interfaces|hosts)\b/;

/**
 * Keeps only the outputs about the cluster and the host's network. A pvereport lists its guests and storages first, and they alone may
 * exceed MAX_LINES. A very long output about the host is dropped whole, because a part of it could suggest that an address is missing.
 */
const keepClusterParts = (lines: readonly string[]): string[] =>
  splitAtPrompts(lines).flatMap(({ command, first, lines: own }) =>
    CLUSTER_COMMAND.test(command) || (HOST_COMMAND.test(command) && own.length < MAX_LINES / 3)
      ? lines.slice(first - 1, first + own.length)
      : [],
  );

function readPveReport(name: string, whole: readonly string[]): Excerpt {
  const isLong = whole.length > MAX_LINES;
  const lines = isLong ? keepClusterParts(whole) : whole;
  const all = readSections(lines);
  const [hostname, conf] = [/^hostname$/, /^cat \/etc\/pve\/corosync\.conf/].map((pattern) =>
    all.find(({ section }) => pattern.test(section.command)),
  );
  const confText = textOf(conf?.section.lines ?? []);
  const parts = {
    hostname: textOf(hostname?.section.lines ?? []),
    ...(confText.includes('{') && { conf: `${confText}\n` }),
  };
  // The other sections may have anything, such as the description of a guest.
  const isOwn = ({ command, kind }: ToolOutput): boolean =>
    kind !== 'conf' && command !== '' && (kind !== 'message' || /^(?:pvecm|ha-manager) /.test(command));
  const read = all
    .filter((other) => other !== hostname && other !== conf)
    .map((other) => ({ ...other, outputs: other.outputs.filter(isOwn) }));
  return {
    source: 'pvereport',
    name,
    outputs: read.flatMap(({ outputs }) => outputs),
    parts,
    unused: [...(isLong ? ['the outputs of other commands'] : []), ...listRest(lines), ...read.flatMap(listUnused)],
  };
}

function readPost(name: string, lines: readonly string[]): Excerpt {
  const read = readSections(lines);
  const outputs = read.flatMap((section) => section.outputs);
  return {
    source: 'status output',
    name,
    parts: {},
    outputs,
    unused: [...listRest(lines), ...read.flatMap(listUnused)],
  };
}

function readText({ name, text }: NamedText): Excerpt[] {
  const lines = toPlainLines(text);
  if (recognizeText(text).kind !== 'pvereport') return [readPost(name, lines)];
  // One file may have the reports of several nodes, and a post before or after them.
  const prompts = splitAtPrompts(lines).flatMap(({ first, host }) => (host === null ? [] : first - 1));
  const titles = lines.flatMap((line, index) => (line.trim() === '==== general system info ====' ? index : []));
  const starts = [...new Set([0, ...prompts, ...titles])].sort((a, b) => a - b);
  return starts.flatMap((start, index) => {
    const own = lines.slice(start, starts[index + 1]);
    return own.some((line) => PVEREPORT_TITLE.test(line.trim())) ? readPveReport(name, own) : readPost(name, own);
  });
}

/** `texts`: the files of reports, status output, and copies of corosync.conf. */
export function readExcerpts(texts: readonly NamedText[]): Excerpt[] {
  const reports = findReports(texts.map(({ name }) => name));
  const loose = texts.filter(({ name }) => !reports.some((report) => isInReport(name, report)));
  return [...reports.flatMap((report) => readReport(report, texts)), ...loose.flatMap(readText)];
}
