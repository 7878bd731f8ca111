/** `pvecm explain`: says what has happened to the cluster and why, from the logs of all nodes or from saved ones. */
import { createReadStream, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { Command } from 'commander';
import type { EvidenceLine, Explanation, Incident } from '../../incidents/incident.ts';
import { explainNodes } from '../../incidents/nodes/read-nodes.ts';
import { explainSaved, type FoundFile } from '../../support-report/explain-saved.ts';
import { isReadable } from '../../support-report/saved-names.ts';
import { visibleLine } from '../../visible-text.ts';
import { readClusterLogs } from './cluster-logs.ts';
import { jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { time } from '../pvecm-output.ts';
import { readTime } from './since-time.ts';
import { complain, print } from '../terminal.ts';

interface ExplainOptions extends JsonOption {
  readonly since?: number;
  readonly logs?: string;
  readonly brief?: boolean;
}

const USUAL_SPAN = '7d';

export function addExplainCommand(program: Command, context: PvecmContext): void {
  program
    .command('explain')
    .description('say why nodes dropped out, from the logs of all nodes')
    .option(
      '--since <time>',
      'only incidents since this time: 2h, yesterday, or 2026-12-24T18:30; on a node the last 7 days unless given',
      readTime,
    )
    .option('--logs <folder>', 'read the files NODE.log or NODE.txt in this folder, or a report; works on any machine')
    .option('--brief', 'leave out the remedies and the evidence')
    .addOption(jsonOption)
    .action(async ({ brief = false, json = false, logs, since }: ExplainOptions) => {
      keepHeapSmall();
      const sinceMs = logs === undefined ? (since ?? readTime(USUAL_SPAN)) : since;
      const explanation = logs === undefined ? await ofCluster(context, sinceMs ?? 0) : await ofFolder(logs, sinceMs);
      const { incidents, notes } = explanation;
      if (json)
        await printAll(
          ['[', ...(incidents.length > 0 ? [] : [']\n'])],
          incidents,
          (incident, at) => `${JSON.stringify(incident)}${at < incidents.length - 1 ? ',' : ']\n'}`,
        );
      else
        await printAll(
          incidents.length > 0 ? [] : [noIncident(explanation, sinceMs)],
          incidents,
          (incident, at) => `${at > 0 && !brief ? '\n' : ''}${formatIncident(incident, brief)}`,
        );
      for (const note of notes) complain(`${visibleLine(note)}\n`);
    });
}

/** On a machine with much memory V8 lets garbage grow to several times the live data, and a node's memory is its guests'. */
function keepHeapSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
  setFlagsFromString('--heap-growing-percent=15');
}

/** Waits for a slow reader, so that the text of many incidents is never in the memory at once. */
async function printAll(
  head: readonly string[],
  incidents: readonly Incident[],
  format: (incident: Incident, at: number) => string,
): Promise<void> {
  print(head.join(''));
  for (const [at, incident] of incidents.entries()) {
    print(format(incident, at));
    if (process.stdout.writableNeedDrain) await new Promise((resolve) => process.stdout.write('', resolve));
  }
}

async function ofCluster(context: PvecmContext, sinceMs: number): Promise<Explanation> {
  const { signal } = context.watcher({});
  const { logs, nodelist } = await readClusterLogs(context.node, sinceMs, signal);
  signal.throwIfAborted();
  return explainNodes(logs, Date.now(), { nodelist, sinceMs });
}

async function ofFolder(folder: string, sinceMs: number | undefined): Promise<Explanation> {
  const found = statSync(folder, { throwIfNoEntry: false });
  if (found === undefined) throw new Error(`${folder} does not exist`);
  const paths = found.isDirectory() ? pathsIn(folder, '') : [];
  // An archive that was unpacked here has made one folder.
  const inner = paths.some(isReadable) ? [] : paths.filter((name) => /^ringmaster-report-/.test(name));
  const files = found.isDirectory()
    ? [...paths, ...inner.flatMap((name) => pathsIn(folder, `${name}/`))].flatMap((path) =>
        fileAt(join(folder, path), path),
      )
    : fileAt(folder, basename(folder));
  const explained = await explainSaved(files, sinceMs);
  if (!explained.ok) throw new Error(`${folder}: ${explained.error.message}`);
  return explained.value;
}

const pathsIn = (folder: string, prefix: string): string[] =>
  statSync(join(folder, prefix.slice(0, -1))).isDirectory()
    ? readdirSync(join(folder, prefix)).map((name) => prefix + name)
    : [];

function fileAt(place: string, path: string): FoundFile[] {
  const file = statSync(place, { throwIfNoEntry: false });
  return file?.isFile() === true ? [{ path, writtenMs: file.mtimeMs, read: () => createReadStream(place) }] : [];
}

function noIncident({ nodes }: Explanation, sinceMs: number | undefined): string {
  const read = nodes.filter(({ lines }) => lines !== null);
  const lines = read.reduce((sum, node) => sum + (node.lines ?? 0), 0);
  const since = sinceMs === undefined ? '' : ` since ${time(sinceMs)}`;
  return `No incident${since} in ${lines} lines${read.length > 0 ? ` of ${read.map(({ name }) => name).join(', ')}` : ''}.\n`;
}

function formatEvidence(evidence: readonly EvidenceLine[]): string[] {
  const width = Math.max(...evidence.map(({ node }) => node.length));
  return evidence.map(({ count, node, program, text, time: at }) => {
    const clock = `${time(Date.parse(at)).slice(-8)}${at.slice(19, 23)}`;
    return `      ${clock}  ${node.padEnd(width)}  ${program}: ${text}${count === undefined ? '' : ` (${count} such lines)`}`;
  });
}

export function formatIncident({ begin, decide, evidence, remedy, summary }: Incident, isBrief: boolean): string {
  const details = [
    ...(decide === null ? [] : [`    To decide: ${decide}`]),
    ...(remedy === null ? [] : [`    Remedy: ${remedy}`]),
    '    Evidence:',
    ...formatEvidence(evidence),
  ];
  return `${[`${time(Date.parse(begin))}  ${summary}`, ...(isBrief ? [] : details)].map(visibleLine).join('\n')}\n`;
}
