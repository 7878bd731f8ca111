/** Reads the logs of a cluster's hosts over SSH, with or without an agent there, and keeps them packed for the next call. */
import { gzipSync } from 'node:zlib';
import type { Explanation } from '../../../agent/core/incidents/incident.ts';
import { LineFinder, type LinesAround, type WantedLine } from '../../../agent/core/incidents/lines/lines-around.ts';
import { findLines, type FoundLines, type LineQuery } from '../../../agent/core/incidents/nodes/raw-lines.ts';
import {
  explainNodes,
  logText,
  readingNotes,
  readNodeLogs,
  SCRIPT_MS,
} from '../../../agent/core/incidents/nodes/read-nodes.ts';
import type { LogSource, NodeLogs } from '../../../agent/core/incidents/nodes/read-nodes.ts';
import { within, withinOr } from '../../../agent/os/wait.ts';
import { ProxmoxDemo } from '../../demo/proxmox/proxmox-demo.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';

/** Calls within this time share one read, so that typing in a filter costs the nodes nothing. */
const FRESH_MS = 2_000;
const MAX_OUTPUT = 64 * 1024 * 1024;

interface Read {
  readonly logs: readonly NodeLogs[];
  readonly explanation: Explanation;
  readonly sinceMs: number;
  readonly doneAt: number;
}

const reads = new WeakMap<Fleet, Map<string, Promise<Read | null>>>();

async function outputOn(host: RemoteHost | null, script: string): Promise<Uint8Array> {
  if (host === null) throw new Error('it is not in the list of hosts');
  if (host.ssh === null || host.silent) throw new Error('it is not connected');
  const command = await withinOr(host.ssh.open(script), SCRIPT_MS, null);
  if (command === null) throw new Error('it is not connected');
  const chunks: Buffer[] = [];
  let size = 0;
  command.stderr.resume();
  command.stdin.end();
  command.stdout.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size > MAX_OUTPUT) command.close();
    else chunks.push(chunk);
  });
  const code = await withinOr(command.closed, SCRIPT_MS, null);
  command.close();
  if (code !== 0) throw new Error('the command that reads its logs failed');
  return Buffer.concat(chunks);
}

export const logSources = (fleet: Fleet, clusterId: string): LogSource[] =>
  fleet.cluster(clusterId).members.map(({ name, hostId }) => ({
    node: name,
    run: (script) => outputOn(hostId === null ? null : fleet.host(hostId), script),
  }));

function findProxmoxDemo({ demos }: Fleet, clusterId: string): ProxmoxDemo | null {
  const demo = demos.isOfProxmox(clusterId) ? demos.present?.demo : undefined;
  return demo instanceof ProxmoxDemo ? demo : null;
}

/** The simulated servers run no scripts, so their lines are packed here as journalctl prints them. */
function packDemoLog({ journal }: ProxmoxDemo, node: string, sinceMs: number): NodeLogs {
  const lines = journal.flatMap((line) =>
    line.node === node ? `${line.time} ${node} ${line.program}[1]: ${line.text}\n` : [],
  );
  const files = gzipSync(lines.join(''));
  return { node, sinceMs, journal: [], files, cursor: null, isCut: false, isBusy: false, failure: null };
}

async function readAnew(fleet: Fleet, clusterId: string, sinceMs: number, last: Read | null): Promise<Read> {
  if (last !== null && last.sinceMs <= sinceMs && performance.now() - last.doneAt < FRESH_MS) return last;
  const { members } = fleet.cluster(clusterId);
  const sources = logSources(fleet, clusterId).map((source) => ({
    ...source,
    before: last?.logs.find(({ node }) => node === source.node),
  }));
  const demo = findProxmoxDemo(fleet, clusterId);
  const logs = demo
    ? members.map(({ name }) => packDemoLog(demo, name, sinceMs))
    : await readNodeLogs(sources, sinceMs);
  const explanation = await explainNodes(logs, Date.now(), { nodelist: members, sinceMs });
  return { logs, explanation, sinceMs, doneAt: performance.now() };
}

/** The reads of one cluster take turns. */
function read(fleet: Fleet, clusterId: string, sinceMs: number): Promise<Read> {
  const own = reads.get(fleet) ?? new Map<string, Promise<Read | null>>();
  const next = (own.get(clusterId) ?? Promise.resolve(null)).then((last) => readAnew(fleet, clusterId, sinceMs, last));
  reads.set(
    fleet,
    own.set(
      clusterId,
      next.catch(() => null),
    ),
  );
  return next;
}

export async function clusterIncidents(fleet: Fleet, clusterId: string, sinceMs: number): Promise<Explanation> {
  const { explanation } = await read(fleet, clusterId, sinceMs);
  return {
    ...explanation,
    incidents: explanation.incidents.filter(({ end, ongoing }) => ongoing || Date.parse(end) >= sinceMs),
  };
}

export async function linesAround(fleet: Fleet, clusterId: string, line: WantedLine): Promise<LinesAround> {
  const { logs } = await read(fleet, clusterId, Date.parse(line.time));
  const finder = new LineFinder(line);
  for (const log of logs) if (log.node === line.node) await finder.text(log.node, Date.now(), logText(log));
  return finder.found;
}

export async function clusterLines(
  fleet: Fleet,
  clusterId: string,
  query: LineQuery,
): Promise<FoundLines & Pick<Explanation, 'notes'>> {
  const { logs, explanation } = await read(fleet, clusterId, query.sinceMs);
  return { ...(await findLines(logs, explanation.nodes, query, Date.now())), notes: explanation.notes };
}

/** A node that has just died must not hold up the logs of the others. */
const FOLLOW_MS = 15_000;
const MAX_FOLLOWED = 200_000;

/** Returns a function that gives the lines of these nodes so far, on the corrected clock. `notes` names the logs that are not whole. */
export function followLogs(
  fleet: Fleet,
  clusterId: string,
  nodes: readonly string[],
  range: Pick<LineQuery, 'sinceMs' | 'untilMs'>,
): () => Promise<Pick<FoundLines, 'lines'> & Pick<Explanation, 'notes'>> {
  const demo = findProxmoxDemo(fleet, clusterId);
  let logs: readonly NodeLogs[] = [];
  return async () => {
    if (demo !== null) return { lines: demo.journal.filter(({ node }) => nodes.includes(node)), notes: [] };
    const sources = logSources(fleet, clusterId)
      .filter(({ node }) => nodes.includes(node))
      .map(({ node, run }) => ({
        node,
        run: (script: string) => within(run(script), FOLLOW_MS, 'it did not respond in time'),
        before: logs.find((log) => log.node === node),
      }));
    logs = await readNodeLogs(sources, range.sinceMs);
    const clocks = await explainNodes(logs, Date.now(), { nodelist: fleet.cluster(clusterId).members });
    const { lines } = await findLines(
      logs,
      clocks.nodes,
      { ...range, nodes, text: '', most: MAX_FOLLOWED },
      Date.now(),
    );
    return { lines, notes: readingNotes(logs.filter(({ failure, isCut }) => failure !== null || isCut)) };
  };
}
