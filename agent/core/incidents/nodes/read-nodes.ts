/** Reads the logs of a cluster's nodes. The caller brings the way to each node: ssh for `pvecm`, its connections for the app. */
import { messageOf } from '../../result.ts';
import { withoutFullStop } from '../../typography.ts';
import { explain, type ExplainOptions } from '../explain.ts';
import type { Explanation } from '../incident.ts';
import { gunzipped } from '../../intake/gunzip.ts';
import { LogFile } from '../log-file.ts';
import { END_MARK, filesScript, journalScript, MAX_LINES, READ_SECONDS } from './log-scripts.ts';

/** The limit that the caller gives a script. */
export const SCRIPT_MS = (READ_SECONDS + 15) * 1000;
/** An incident that is asked for may have begun earlier, and its rules need the ring before it. */
const LEAD_MS = 3_600_000;
/** After so many reads the journal is read anew, so that old lines leave the memory. */
const MAX_PIECES = 2_000;

export interface LogSource {
  readonly node: string;
  /** Runs a POSIX script as root, and resolves to its output. Rejects with the reason. */
  run(script: string): Promise<Uint8Array>;
  /** What an earlier call has returned. Only newer lines of the journal are then read. */
  readonly before?: NodeLogs | undefined;
}

export interface NodeLogs {
  readonly node: string;
  readonly sinceMs: number;
  /** Pieces of gzip: see `logText`. */
  readonly journal: readonly Uint8Array[];
  readonly files: Uint8Array | null;
  readonly cursor: string | null;
  /** The node had more lines than the limits allow. */
  readonly isCut: boolean;
  /** The journal had too many lines, so it was read only for the programs that have rules. */
  readonly isBusy: boolean;
  /** Why the node could not be read now. What was read before is kept. */
  readonly failure: string | null;
}

/** The end of an output. Rejects when it is no whole gzip. */
async function endOf(piece: Uint8Array): Promise<string> {
  let end = '';
  const decoder = new TextDecoder();
  for await (const chunk of gunzipped(piece)) end = (end + decoder.decode(chunk.subarray(-1_000))).slice(-1_000);
  return end;
}

async function readNode({ node, run, before }: LogSource, sinceMs: number): Promise<NodeLogs> {
  const kept =
    before !== undefined && before.cursor !== null && before.sinceMs <= sinceMs && before.journal.length < MAX_PIECES
      ? before
      : null;
  try {
    const journal = (isOfAll: boolean): Promise<Uint8Array> =>
      run(journalScript(sinceMs - LEAD_MS, kept?.cursor ?? null, isOfAll));
    const ofAll = await journal(true);
    const isBusy = !(await endOf(ofAll)).endsWith(`${END_MARK}\n`);
    const piece = isBusy ? await journal(false) : ofAll;
    const files = await run(filesScript((kept?.sinceMs ?? sinceMs) - LEAD_MS));
    const ends = [await endOf(piece), await endOf(files)];
    const cursor = /^-- cursor: (\S+)$/m.exec(ends[0] ?? '')?.[1] ?? null;
    const isCut = ends.some((end) => !end.endsWith(`${END_MARK}\n`));
    const isSame = kept !== null && !isCut && (cursor ?? kept.cursor) === kept.cursor;
    return {
      node,
      sinceMs: kept?.sinceMs ?? sinceMs,
      journal: isSame ? kept.journal : [...(kept?.journal ?? []), piece],
      files,
      cursor: isCut ? null : (cursor ?? kept?.cursor ?? null),
      isCut,
      isBusy: isBusy || kept?.isBusy === true,
      failure: null,
    };
  } catch (error) {
    const failure = withoutFullStop(messageOf(error)) || 'its response is invalid';
    return {
      ...(before ?? { node, sinceMs, journal: [], files: null, cursor: null, isCut: false, isBusy: false }),
      failure,
    };
  }
}

/** Reads all nodes at once. It never rejects: a node that does not answer has a `failure`. */
export const readNodeLogs = (sources: readonly LogSource[], sinceMs: number): Promise<NodeLogs[]> =>
  Promise.all(sources.map((source) => readNode(source, sinceMs)));

/** The lines of a node as text. Saved as NODE.log, `pvecm explain --logs` reads them. */
export async function* logText({ journal, files }: NodeLogs): AsyncGenerator<Uint8Array> {
  for (const piece of [...journal, ...(files === null ? [] : [files])]) yield* gunzipped(piece);
}

export function readingNotes(logs: readonly NodeLogs[]): string[] {
  return logs.flatMap(({ node, failure, isBusy, isCut, files }) => [
    ...(isBusy && !isCut
      ? [
          `The journal of ${node} is long, so only messages from cluster software, the kernel and systemd were read. To include all programs, choose a shorter time range.`,
        ]
      : []),
    ...(failure === null
      ? []
      : [`${node} is not responding, so its ${files === null ? 'log is' : 'newest lines are'} missing: ${failure}.`]),
    ...(isCut
      ? [
          `The log of ${node} has more than ${MAX_LINES} lines, or took more than ${READ_SECONDS} s to read. Its newest lines are missing: choose a shorter time range.`,
        ]
      : []),
  ]);
}

export async function explainNodes(
  logs: readonly NodeLogs[],
  nowMs: number,
  options: ExplainOptions,
  textOf: (log: NodeLogs) => AsyncIterable<Uint8Array> = logText,
): Promise<Explanation> {
  const files: LogFile[] = [];
  for (const one of logs.filter(({ files: read }) => read !== null)) {
    const file = new LogFile(`${one.node}.log`, nowMs, logs.length);
    file.isStale = one.failure !== null || one.isCut;
    file.isRead = !file.isStale;
    for await (const chunk of textOf(one)) file.write(chunk);
    files.push(file.end());
  }
  const explanation = explain(files, { ...options, namesMissingLogs: logs.some(({ files: read }) => read === null) });
  return {
    ...explanation,
    notes: [...readingNotes(logs), ...explanation.notes],
  };
}
