/** The layouts of a pvereport, an sos report, a crm report and our support bundle. Pure. */
import { dedent, toPlainLines } from './plain-text.ts';
import { recognizeText } from './recognize.ts';
import { findToolOutputs, type ToolOutput } from './tool-outputs.ts';

export interface NamedText {
  /** With forward slashes. A file in an archive has the archive's name in front. */
  readonly name: string;
  readonly text: string;
}

/** The paths of each part, the best first. They come from the plugins of sos, from crm_report of Pacemaker and from crmsh. */
const PARTS = {
  hostname: [/\/sos_commands\/(?:host|general)\/hostname$/],
  conf: [/\/etc\/corosync\/corosync\.conf$/, /\/corosync\.conf$/],
  quorum: [/\/corosync-quorumtool_-s$/, /\/pcs_quorum_status$/, /\/(?:corosync\.quorum|quorum_qdevice_qnetd\.txt)$/],
  links: [/\/corosync-cfgtool_-s$/, /\/corosync_status\.txt$/],
  cmap: [/\/(?:corosync-cmapctl|corosync\.dump|corosync_status\.txt)$/],
  packages: [/\/(?:dpkg_-l|sh_-c_rpm_--nodigest_-qa[^/]*|installed-rpms)$/, /\/sysinfo\.txt$/],
  addresses: [/\/ip_-o_addr$/, /\/ip_(?:-d_)?address$/, /\/sysstats\.txt$/],
  processes: [/\/ps_auxww+m?$/, /\/sysstats\.txt$/],
  cib: [/\/cib\.xml\.live$/, /\/cib\.xml$/],
  monitor: [/\/crm_mon[^/]*xml[^/]*$/, /\/crm_mon\.txt$/],
  members: [/\/members\.txt$/],
  marker: [/\/(?:RUNNING|STOPPED)$/],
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
    source !== 'sos report' || /^(?:sos_commands\/|etc\/corosync\/|[^/]*$)/.test(name.slice(folder.length));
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

function readReport(report: Report, texts: readonly NamedText[]): Excerpt | [] {
  const { folder, source } = report;
  if (source === 'support bundle') return [];
  const parts: Excerpt['parts'] = Object.fromEntries(
    chooseParts(report, texts).map(([part, { text }]) => [part, text.replaceAll('\r\n', '\n')]),
  );
  const name = folder.split('/').at(-2) ?? '';
  const uname = /^(?:\+ uname -n|##### Run "uname -n" #####)\n(\S+)$/m.exec(parts.processes ?? '')?.[1];
  const hostname = parts.hostname?.trim() ?? uname ?? (source === 'crm report' ? name : '');
  const status = `${parts.links ?? ''}\n${parts.quorum ?? ''}`;
  const outputs = findToolOutputs(toPlainLines(status)).filter(({ kind }) => kind !== 'conf');
  return { source, name: name || `The ${source}`, outputs, parts: { ...parts, hostname } };
}

/** PVE/Report.pm prints each command as a comment above its output. */
function readPveReport(name: string, lines: readonly string[]): Excerpt {
  const read = (command: RegExp, end = /^\s*(?:# \S|==== )/): string[] => {
    const first = lines.findIndex((line) => command.test(line.trim())) + 1;
    const length = lines.slice(first).findIndex((line) => end.test(line));
    return first === 0 ? [] : dedent(lines.slice(first - 1, length < 0 ? undefined : first + length)).slice(1);
  };
  const join = (section: readonly string[]): string => section.join('\n').trim();
  const conf = join(read(/^# cat \/etc\/pve\/corosync\.conf/, /^\s*(?:# (?:ha-manager|cat) |==== )/));
  const status = [...read(/^# pvecm nodes$/), ...read(/^# pvecm status$/)];
  const parts = {
    hostname: join(read(/^# hostname$/)),
    packages: join(read(/^# pveversion/)),
    addresses: join(read(/^# ip .*address$/)),
    ...(conf.includes('{') && { conf: `${conf}\n` }),
  };
  return { source: 'pvereport', name, outputs: findToolOutputs(status), parts };
}

function readText({ name, text }: NamedText): Excerpt[] {
  const lines = toPlainLines(text);
  const starts = lines.flatMap((line, index) => (line.trim() === '==== general system info ====' ? index : []));
  if (recognizeText(text).kind !== 'pvereport')
    return [{ source: 'status output', name, outputs: findToolOutputs(lines), parts: {} }];
  // One file may have the reports of several nodes.
  return [0, ...starts.slice(1)].map((start, index) => readPveReport(name, lines.slice(start, starts[index + 1])));
}

/** `texts`: the files of reports, status output, and copies of corosync.conf. */
export function readExcerpts(texts: readonly NamedText[]): Excerpt[] {
  const reports = findReports(texts.map(({ name }) => name));
  const loose = texts.filter(({ name }) => !reports.some((report) => isInReport(name, report)));
  return [...reports.flatMap((report) => readReport(report, texts)), ...loose.flatMap(readText)];
}
