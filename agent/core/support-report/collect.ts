/** Collects a report to send: the logs, files, findings and incidents of a cluster. `pvecm report` and the app bring the way to the nodes. */
import type { ConfNode } from '../conf/index.ts';
import { findingText, type Finding } from '../health/finding.ts';
import { formatChecks, formatProblems } from '../health/presenter/plain-text.ts';
import type { AssessedCluster } from '../health/presenter/shown.ts';
import { withFindings } from '../health/verdict.ts';
import { sidesOf, type Explanation } from '../incidents/incident.ts';
import { REMOVED } from '../tool-output/secrets.ts';
import { LineSplitter } from '../incidents/lines/split-lines.ts';
import { explainNodes, logText, readingNotes, readNodeLogs } from '../incidents/nodes/read-nodes.ts';
import type { LogSource, NodeLogs } from '../incidents/nodes/read-nodes.ts';
import { KNOWN_PROGRAMS } from '../incidents/signs/read-sign.ts';
import { OWN_PREFIX } from '../incidents/signs/ringmaster.ts';
import { messageOf } from '../result.ts';
import { withoutFullStop } from '../typography.ts';
import { visibleLine } from '../visible-text.ts';
import { packed, type PackedFile } from './archive.ts';
import { readNodeFiles } from './node-files.ts';
import { SecretFilter } from './secrets.ts';

export interface ReportRequest {
  readonly cluster: string;
  readonly nodelist: readonly ConfNode[];
  readonly sources: readonly LogSource[];
  readonly sinceMs: number;
  readonly nowMs: number;
  /** A random word of letters and digits. */
  readonly mark: string;
  /** It stands in where no node gives its corosync.conf. */
  readonly conf: string | null;
  /** The findings that are known without a check-up. They stand in when it fails. */
  readonly knownFindings: readonly Finding[];
  /** Null when the nodes do not tell. */
  assess(): Promise<AssessedCluster | null>;
  checkUp(): Promise<{ readonly findings: readonly Finding[] }>;
  /** Resolves to a capture of the cluster, whose script has removed the secrets on the nodes. */
  capture?(): Promise<string>;
}

/** What a report has. It is also its file report.json. */
export interface ReportContents {
  readonly format: 1;
  readonly cluster: string;
  /** ISO 8601 in UTC. */
  readonly created: string;
  readonly since: string;
  readonly incidents: number;
  readonly findings: number;
  /** `node`: null for a file about the whole cluster. `bytes`: unpacked. */
  readonly files: readonly { readonly path: string; readonly node: string | null; readonly bytes: number }[];
  /** Sentences on what could not be collected. */
  readonly missing: readonly string[];
}

export interface SupportReport {
  readonly fileName: string;
  readonly contents: ReportContents;
  /** A tar archive, packed with gzip. */
  archive(): AsyncIterable<Uint8Array>;
}

type ReportFile = PackedFile & { readonly node: string | null };

const encoder = new TextEncoder();
const CONF = 'etc/corosync/corosync.conf';

/** Names come from corosync.conf, which allows any text. */
const asFileName = (name: string): string => name.replace(/[^\w.-]|^\./g, '_') || '_';

export const reportName = (cluster: string, nowMs: number): string =>
  `ringmaster-report-${asFileName(cluster)}-${new Date(nowMs).toISOString().slice(0, 19).replace(/[-:]/g, '')}Z`;

function textFile(path: string, node: string | null, text: string): ReportFile {
  const bytes = encoder.encode(text);
  return { path, node, bytes: bytes.length, read: () => [bytes] };
}
const jsonFile = (path: string, data: unknown): ReportFile =>
  textFile(path, null, `${JSON.stringify(data, null, 2)}\n`);

/** The lines of a log without their secrets. `keeps` sees them in that form. */
async function* cleanText(
  log: NodeLogs,
  filter: SecretFilter,
  keeps: (line: string) => boolean = () => true,
): AsyncGenerator<Uint8Array> {
  const clean = filter.lines();
  let text = '';
  const splitter = new LineSplitter((whole) => {
    const line = clean(whole);
    if (keeps(line)) text += `${line}\n`;
  });
  for await (const chunk of logText(log)) {
    splitter.write(chunk);
    if (text !== '') yield encoder.encode(text);
    text = '';
  }
  splitter.end();
  if (text !== '') yield encoder.encode(text);
}

const OF_CLUSTER = new RegExp(
  String.raw`^(?:-- |\S+(?: +\d+ \S+)? \S+ (?:(?:${KNOWN_PROGRAMS.join('|')}|ringmaster\S*?)(?:\[\d+\])?: |\S+ ${OWN_PREFIX.source.slice(1)}))`,
);

/**
 * A server's applications may log anything, so their lines stay out unless an incident shows them.
 * tar needs the size first. The log is filtered twice, so that its text is never in the memory at once.
 */
async function logFile(log: NodeLogs, filter: SecretFilter, { incidents, unusual }: Explanation): Promise<ReportFile> {
  const lines = [...unusual, ...incidents.flatMap((one) => [...one.unusual, ...one.gaps.flatMap(sidesOf)])];
  const shown = [...new Set(lines.flatMap(({ node, text }) => (node === log.node && text !== '' ? text : [])))];
  const read = (): AsyncGenerator<Uint8Array> => {
    let isOfAll = true;
    return cleanText(log, filter, (line) => {
      if (line.startsWith('-- File ')) isOfAll = /\/(?:syslog|messages|auth\.log|secure) --$/.test(line);
      return (
        !isOfAll ||
        OF_CLUSTER.test(line) ||
        shown.some((text) => line.endsWith(text) || (text.length > 250 && line.includes(text)))
      );
    });
  };
  let bytes = 0;
  for await (const chunk of read()) bytes += chunk.length;
  return { path: `${asFileName(log.node)}.log`, node: log.node, bytes, read };
}

export async function collectReport(request: ReportRequest): Promise<SupportReport> {
  const { cluster, mark, nodelist, nowMs, sinceMs, sources } = request;
  const gaps: string[] = [];
  // The check-up measures disks and clocks, so nothing else may load the nodes meanwhile.
  const checkup = await request.checkUp().catch((error: unknown) => {
    gaps.push(`The health check results are missing (${withoutFullStop(messageOf(error))}).`);
    return { findings: request.knownFindings };
  });
  const assessed = await request.assess().catch(() => null);
  const [capture, logs, nodes] = await Promise.all([
    request.capture?.().catch((error: unknown) => {
      gaps.push(`The capture is missing (${withoutFullStop(messageOf(error))}).`);
    }),
    readNodeLogs(sources, sinceMs),
    Promise.all(sources.map((source) => readNodeFiles(source, mark))),
  ]);
  const filter = new SecretFilter([cluster, ...sources.map(({ node }) => node)]);
  const conf = nodes.map(({ files }) => files.get(CONF)).find((text) => text !== undefined) ?? request.conf;
  for (const text of [conf ?? '', ...nodes.flatMap(({ files }) => [...files.values()])]) filter.learn(text);
  // The answer quotes parts of lines, in which the filter might not recognise a secret.
  const explanation = await explainNodes(logs, nowMs, { nodelist, sinceMs }, (log) => cleanText(log, filter));
  const found = filter.data(checkup);
  const status = filter.text(describeStatus(assessed, checkup.findings));

  const files = [
    ...(conf === null ? [] : [textFile('corosync.conf', null, filter.text(conf))]),
    jsonFile('incidents.json', explanation.incidents),
    jsonFile('findings.json', found),
    ...(capture === undefined ? [] : [textFile('cluster.capture', null, capture)]),
  ];
  // In the order in which `explainFiles` reads them, so that the archive is unpacked once.
  for (const log of logs.toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true })))
    if (log.files !== null) files.push(await logFile(log, filter, explanation));
  for (const { files: own, node } of nodes)
    for (const [path, text] of own) files.push(textFile(`nodes/${asFileName(node)}/${path}`, node, filter.text(text)));

  const contents: ReportContents = {
    format: 1,
    cluster,
    created: new Date(nowMs).toISOString(),
    since: new Date(sinceMs).toISOString(),
    incidents: explanation.incidents.length,
    findings: found.findings.length,
    files: files.map(({ bytes, node, path }) => ({ path, node, bytes })),
    missing: filter.data([...readingNotes(logs), ...nodes.flatMap(({ missing }) => missing), ...gaps]),
  };
  const all = [
    textFile('README.md', null, readme(contents, explanation, status)),
    jsonFile('report.json', contents),
    ...files,
  ];
  const name = reportName(cluster, nowMs);
  return {
    fileName: `${name}.tar.gz`,
    contents: { ...contents, files: all.map(({ bytes, node, path }) => ({ path, node, bytes })) },
    archive: () => packed(name, all, nowMs),
  };
}

const section = (title: string, lines: readonly string[]): string =>
  `## ${title}\n\n${lines.map((line) => `- ${visibleLine(line)}`).join('\n') || 'None.'}\n`;

/** `findings`: those of the health check that was just run. */
function describeStatus(assessed: AssessedCluster | null, findings: readonly Finding[]): string {
  if (assessed === null)
    return section(
      'Findings',
      findings.map((found) => `${found.severity}: ${findingText(found)}`),
    );
  const cluster = withFindings(assessed, findings);
  const { headline, label } = cluster.health;
  return [
    section(`Status: ${visibleLine(label)}`, [headline, ...formatChecks(cluster)]),
    section('Findings', formatProblems(cluster).flat()),
  ].join('\n');
}

function readme(contents: ReportContents, { incidents }: Explanation, status: string): string {
  return [
    `# Support bundle for cluster ${visibleLine(contents.cluster)}\n`,
    `Collected at ${contents.created}, with the logs since ${contents.since}. Passwords, tokens and keys are replaced with "${REMOVED}".`,
    'To see the evidence for the incidents, drop this bundle on the Ringmaster window, or run `pvecm explain --logs BUNDLE` on a node.\n',
    ...(contents.files.some(({ path }) => path === 'cluster.capture')
      ? ['To see the topology and the findings, unpack the bundle and drop cluster.capture on the window.\n']
      : []),
    status,
    section(
      'Incidents',
      incidents.map(({ begin, summary }) => `${begin} ${summary}`),
    ),
    section('Not collected', contents.missing),
    section(
      'Files',
      contents.files.map(({ bytes, path }) => `${path} (${bytes} bytes)`),
    ),
  ].join('\n');
}
