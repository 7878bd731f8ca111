/** `pvecm explain`: says what has happened to the cluster and why, from the logs of all nodes or from saved ones. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { Command } from 'commander';
import { adviseOnIncident } from '../../core/health/faults/return-advice.ts';
import { explainFiles, type SavedFile } from '../../core/incidents/explain-files.ts';
import {
  gapTitle,
  sidesOf,
  type EvidenceLine,
  type Explanation,
  type Incident,
} from '../../core/incidents/incident.ts';
import { explainNodes } from '../../core/incidents/nodes/read-nodes.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { listFiles } from '../../os/list-files.ts';
import type { JsonOption, PvecmContext } from '../pvecm-context.ts';
import { time } from '../pvecm-output.ts';
import { readTime } from './since-time.ts';
import { complain, print } from '../terminal.ts';

interface ExplainOptions extends JsonOption {
  readonly since?: number;
  readonly logs?: readonly string[];
  readonly brief?: boolean;
}

const USUAL_SPAN = '7d';
/** A string of more than 128 KiB costs V8 a page of its own. */
const READ_BYTES = 120 * 1024;
const PIECE_LENGTH = 16_384;

function explainCommand(program: Command): Command {
  return program
    .command('explain')
    .description('analyze the logs to find out why nodes left the cluster')
    .argument('[paths...]', 'saved logs (same as --logs)')
    .option(
      '--since <time>',
      'only incidents since this time, such as 2h, yesterday or 2026-12-24T18:30 (default on a node: 7 days ago)',
      readTime,
    )
    .option(
      '--logs <path>',
      'read a log file, directory, archive or support bundle, or - for standard input; needs no cluster (repeatable)',
      (path: string, before: readonly string[] = []) => [...before, path],
    )
    .option('--brief', 'omit the suggested fixes and the evidence')
    .option('--json', 'print the result as JSON');
}

export function addExplainCommand(program: Command, context: PvecmContext): void {
  explainCommand(program).action(async (more: readonly string[], options: ExplainOptions) => {
    const paths = [...(options.logs ?? []), ...more];
    // On a node, a script's own input must not replace the logs of the cluster.
    if (paths.length === 0 && isPiped() && context.node.files.readConf() === null) paths.push('-');
    if (paths.length > 0) return show(await ofPaths(paths, options.since), options);
    const since = options.since ?? readTime(USUAL_SPAN);
    await show(await ofCluster(context, since), { ...options, since });
  });
}

/** The command for arguments that name saved logs. Null for all others, also for wrong ones and --help: the whole of pvecm answers those. */
export function ofSavedLogs(args: string[]): { run(): Promise<number> } | null {
  const command = explainCommand(new Command().exitOverride().configureOutput({ writeErr: () => undefined }));
  try {
    const { operands, unknown } = command.parseOptions(args);
    const options = command.opts<ExplainOptions>();
    const paths = [...(options.logs ?? []), ...operands];
    if (unknown.length > 0 || paths.length === 0) return null;
    const run = async (): Promise<number> => {
      await show(await ofPaths(paths, options.since), options);
      return 0;
    };
    return { run };
  } catch {
    return null;
  }
}

async function show(explanation: Explanation, { brief = false, json = false, since }: ExplainOptions): Promise<void> {
  const { incidents, notes, unusual } = explanation;
  if (json)
    await printAll(
      incidents.length > 0 ? '[' : '[]\n',
      incidents,
      (incident, at) => `${JSON.stringify(incident)}${at < incidents.length - 1 ? ',' : ']\n'}`,
    );
  else
    await printAll(
      incidents.length > 0 ? '' : noIncident(explanation, since),
      incidents,
      (incident, at) => `${at > 0 && !brief ? '\n' : ''}${formatIncident(incident, brief)}`,
    );
  if (json && unusual.length > 0) complain(noIncident(explanation, since));
  for (const note of notes) complain(`${visibleLine(note)}\n`);
}

/**
 * On a machine with much memory V8 lets garbage grow to several times the live data, and a node's memory is its guests'. This halves the
 * memory and costs time, so saved logs, which people read on any machine, go without it.
 */
function keepHeapSmall(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
  setFlagsFromString('--heap-growing-percent=15');
}

/** Waits for a slow reader, so that the text of many incidents is never in the memory at once. */
async function printAll(
  head: string,
  incidents: readonly Incident[],
  format: (incident: Incident, at: number) => string,
): Promise<void> {
  let text = head;
  for (const [at, incident] of incidents.entries()) {
    text += format(incident, at);
    if (text.length < PIECE_LENGTH) continue;
    print(text);
    text = '';
    if (process.stdout.writableNeedDrain) await new Promise((resolve) => process.stdout.write('', resolve));
  }
  print(text);
}

async function ofCluster(context: PvecmContext, sinceMs: number): Promise<Explanation> {
  keepHeapSmall();
  const { signal } = context.watcher({});
  const { readClusterLogs } = await import('./cluster-logs.ts');
  const { logs, nodelist } = await readClusterLogs(context.node, sinceMs, signal);
  signal.throwIfAborted();
  const explanation = await explainNodes(logs, Date.now(), { nodelist, sinceMs });
  if (!explanation.incidents.some(({ ongoing }) => ongoing)) return explanation;
  // Saved logs are explained without the rules of the health check, which take time to load.
  const [{ ownFacts }, state] = await Promise.all([import('./own-facts.ts'), context.look().catch(() => null)]);
  const contest = state === null ? undefined : ownFacts(context.node, state).cluster.contest;
  const incidents = explanation.incidents.map((incident) => ({
    ...incident,
    remedy: adviseOnIncident(incident, contest),
  }));
  return { ...explanation, incidents };
}

function isPiped(): boolean {
  const input = fstatSync(0);
  return input.isFIFO() || input.isFile();
}

/** A stream would wait for another thread at each chunk, and nothing else has to run meanwhile. */
function* chunksOfFile(path: string): Generator<Uint8Array> {
  const file = openSync(path, 'r');
  try {
    for (let length = 1; length > 0;) {
      const chunk = Buffer.allocUnsafe(READ_BYTES);
      yield chunk.subarray(0, (length = readSync(file, chunk)));
    }
  } finally {
    closeSync(file);
  }
}

async function ofPaths(paths: readonly string[], sinceMs: number | undefined): Promise<Explanation> {
  const { files, notes } = listFiles(paths.filter((path) => path !== '-'));
  const saved: SavedFile[] = files.map(({ name, path, writtenMs }) => ({
    name,
    writtenMs,
    read: () => chunksOfFile(path),
  }));
  if (paths.includes('-')) saved.push({ name: 'standard input', writtenMs: Date.now(), read: () => process.stdin });
  const explained = await explainFiles(saved, sinceMs);
  if (!explained.ok) throw new Error(visibleLine([...notes, explained.error.message].join(' ')));
  return { ...explained.value, notes: [...explained.value.notes, ...notes] };
}

function noIncident({ nodes, unusual }: Explanation, sinceMs: number | undefined): string {
  const read = nodes.filter(({ lines }) => lines !== null);
  const lines = read.reduce((sum, node) => sum + (node.lines ?? 0), 0);
  const since = sinceMs === undefined ? '' : ` since ${time(sinceMs)}`;
  const where = `${since} in ${lines} lines${read.length > 0 ? ` of ${read.map(({ name }) => name).join(', ')}` : ''}`;
  if (unusual.length === 0) return `No incidents found${where}.\n`;
  const head = `No known incidents found${where}, but these lines are unusual and were not recognized:`;
  return `${[head, ...formatLines(unusual, null)].map(visibleLine).join('\n')}\n`;
}

/** The date is left out on the day of `begin`. */
function clock(at: string, begin: string | null): string {
  const whole = `${time(Date.parse(at))}${at.slice(19, 23)}`;
  return begin !== null && whole.startsWith(time(Date.parse(begin)).slice(0, 10)) ? whole.slice(11) : whole;
}

function formatLines(lines: readonly EvidenceLine[], begin: string | null): string[] {
  const width = Math.max(...lines.map(({ node }) => node.length));
  return lines.map(
    ({ count, node, program, text, time: at }) =>
      `      ${clock(at, begin)}  ${node.padEnd(width)}  ${program}: ${text}${count === undefined ? '' : ` (${count} similar lines)`}`,
  );
}

function formatIncident(
  { begin, decide, evidence, gaps, remedy, steps, summary, unusual }: Incident,
  isBrief: boolean,
): string {
  const part = (title: string, lines: readonly string[]): string[] =>
    lines.length > 0 ? [`    ${title}:`, ...lines] : [];
  const details = [
    ...(decide === null ? [] : [`    To narrow it down: ${decide}`]),
    ...(remedy === null ? [] : [`    Remedy: ${remedy}`]),
    ...part(
      'Timeline',
      steps.map(({ text, time: at }) => `      ${clock(at, begin)}  ${text}`),
    ),
    ...part('Unusual, unrecognized lines', formatLines(unusual, begin)),
    ...gaps.flatMap((gap) => part(gapTitle(gap), formatLines(sidesOf(gap), begin))),
    ...part('Evidence', formatLines(evidence, begin)),
  ];
  return `${[`${time(Date.parse(begin))}  ${summary}`, ...(isBrief ? [] : details)].map(visibleLine).join('\n')}\n`;
}
