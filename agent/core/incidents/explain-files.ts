/** Explains what a person hands over: files, folders, archives and pasted text. Their content decides what they are, not their names. */
import { model, type ConfNode } from '../conf/model.ts';
import { parse } from '../conf/syntax.ts';
import { FileSorter, type SortedFiles } from '../intake/sort-files.ts';
import { err, ok, type Result } from '../result.ts';
import { visibleLine } from '../visible-text.ts';
import { explain, REFUSALS } from './explain.ts';
import type { Explanation } from './incident.ts';
import { EVENT_LOG } from './lines/parse-lines.ts';
import { unquoted } from './lines/pasted-text.ts';
import { damaged, TooLarge, Unpacker, type SavedFile, type TextHandlers } from '../intake/unpack.ts';
import { LogFile, type Track } from './log-file.ts';
import { KNOWN_PROGRAMS } from './signs/read-sign.ts';
import type { Sample } from './unusual/samples.ts';

export type { SavedFile } from '../intake/unpack.ts';

export interface Unexplained {
  readonly code: 'no-logs' | 'unreadable';
  readonly message: string;
}

const MAX_CONF_LINES = 5_000;
/** Reading ends in a text that has so many other lines, and fifty for each line of a log. */
const MAX_OTHER_LINES = 200_000;
const MOST_NAMED = 4;
const NO_LOG = 'has no log lines from cluster software, the kernel or systemd.';
const HOW_TO_SAVE = 'Save a log on each node with: journalctl --since yesterday -o short-iso-precise > $(hostname).log';
/** Files and folders that are called after a program or a purpose, and not after a node. */
const NO_NODE =
  /^(?:var|logs?|cluster|sos_commands|corosync|pacemaker|syslog|messages|daemon|kern|dmesg|auth|secure|dpkg|ha-log|cluster-log|journal(?:ctl.*)?|\.*)$/i;

const baseOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const stemOf = (path: string): string => baseOf(path).replace(/(?:\.[a-z]\w{1,3}|[.-]\d{8}|\.\d+)+$/i, '');
/** An `Intl.Collator` at this place would delay the start of every pvecm command. */
const byName = (left: string, right: string): number => left.localeCompare(right, 'en', { numeric: true });
const some = (names: readonly string[]): string =>
  names.slice(0, MOST_NAMED).join(', ') + (names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : '');

/** Picks the sections `totem` and `nodelist` from any text: a corosync.conf, or a mail that quotes one. */
class ConfLines {
  text = '';
  #depth = 0;
  #lines = 0;
  readonly #seen = new Set<string>();

  add(whole: string): void {
    if (this.#depth === 0) {
      const section = /^[\s>]*(totem|nodelist)\s*\{\s*$/.exec(whole)?.[1];
      if (section === undefined || this.#seen.has(section)) return;
      this.#seen.add(section);
    }
    if ((this.#lines += 1) > MAX_CONF_LINES) return;
    const line = unquoted(whole).slice(0, 500);
    this.text += `${line}\n`;
    if (!line.startsWith('#')) this.#depth += line.includes('{') ? 1 : line.includes('}') ? -1 : 0;
  }
}

interface FoundConf {
  readonly path: string;
  readonly cluster: string | null;
  readonly version: number;
  readonly nodelist: readonly ConfNode[];
}

/** Sorts the texts into logs, configurations, and what is passed over. */
class Findings implements TextHandlers {
  readonly logs = new Map<LogFile, string>();
  /** Logs that have only lines of programs without rules. */
  readonly foreign = new Map<LogFile, string>();
  confs: FoundConf[] = [];
  /** The names of the files, by the reason. */
  readonly passed = new Map<string, string[]>();
  readonly #given: number;

  constructor(given: number) {
    this.#given = given;
  }

  passOver(name: string, why: string): void {
    this.passed.getOrInsert(why, []).push(visibleLine(name));
  }

  async text(name: string, writtenMs: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const path = visibleLine(name);
    const file = new LogFile(baseOf(path), writtenMs, Math.max(this.#given, this.logs.size + 1));
    const { parser } = file;
    const conf = new ConfLines();
    parser.onOther = (line) => conf.add(line);
    let isWhole = false;
    try {
      for await (const chunk of chunks) {
        file.write(chunk);
        const others = parser.otherLines + parser.emptyLines + parser.monotonicLines;
        if (others > MAX_OTHER_LINES + 50 * parser.logLines)
          return this.passOver(path, `was skipped after ${MAX_OTHER_LINES} lines that are not log entries.`);
      }
      isWhole = true;
    } finally {
      file.end();
      const isLog = isClusterLog(file, path, isWhole);
      if (conf.text !== '') {
        const { nodelist, totem } = model(parse(conf.text));
        this.confs.push({ path, cluster: totem.clusterName, version: Number(totem.configVersion ?? 0), nodelist });
      }
      if (isLog) this.logs.set(file, path);
      else if (isWhole && parser.logLines > parser.otherLines) this.foreign.set(file, path);
      else if (isWhole && conf.text === '')
        this.passOver(path, file.refusal === 'monotonic' ? REFUSALS.monotonic : NO_LOG);
    }
  }

  forget(isSurplus: (name: string) => boolean): void {
    for (const files of [this.logs, this.foreign])
      for (const [file, path] of files) if (isSurplus(path)) files.delete(file);
    this.confs = this.confs.filter(({ path }) => !isSurplus(path));
    for (const [why, names] of this.passed)
      this.passed.set(
        why,
        names.filter((name) => !isSurplus(name)),
      );
  }

  notes(isWanted: (name: string) => boolean = () => true): string[] {
    return [...this.passed].flatMap(([why, all]) => {
      const names = all
        .filter(isWanted)
        .map((name) => name.split('/'))
        .sort((a, b) => a.length - b.length)
        .map((parts) => (parts.length > 2 ? `…/${parts.slice(-2).join('/')}` : parts.join('/')));
      if (names.length === 0) return [];
      return names.length === 1 ? `${names[0]} ${why}` : `Each of ${some(names)} ${why}`;
    });
  }
}

function isClusterLog(file: LogFile, path: string, isWhole: boolean): boolean {
  const { programs, otherLines, monotonicLines } = file.parser;
  const tracks = file.tracks();
  const stem = stemOf(path);
  // An empty NODE.log says that the node has logged nothing.
  if (tracks.length === 0)
    return isWhole && otherLines + monotonicLines === 0 && /(?<!var\/log\/.*)\.log$/i.test(path) && !NO_NODE.test(stem);
  return (
    [...KNOWN_PROGRAMS, EVENT_LOG].some((program) => programs.has(program)) ||
    tracks.some(({ entries, host }) => entries.length > 0 || host === stem)
  );
}

/** Corosync's own file may name no host. Then the files around it do, or a folder: `pve1/corosync.log`. */
function nameAfterNodes(logs: ReadonlyMap<LogFile, string>): void {
  const hostsOf = (file: LogFile): string[] =>
    file.tracks().flatMap(({ host }) => (/^(?:localhost|$)/.test(host) ? [] : host.replace(/\..*/, '')));
  const named = [...logs].map(([file, path]) => ({ file, path, hosts: hostsOf(file) }));
  for (const { file, path, hosts } of named) {
    if (hosts.length > 0 || !NO_NODE.test(stemOf(path))) continue;
    const folders = path.split('/').slice(0, -1);
    const depth = folders.findLastIndex((folder) => !NO_NODE.test(folder));
    const home = folders.slice(0, depth + 1).join('/') + (depth < 0 ? '' : '/');
    const around = new Set(named.flatMap((other) => (other.path.startsWith(home) ? other.hosts : [])));
    const folder = folders[depth]?.replace(/^sosreport-(.+?)-\d{4}-\d\d-\d\d.*|\.(?:tar|tgz|zip)\b.*/, '$1');
    const node = around.size === 1 ? [...around][0] : folder;
    if (node !== undefined && node !== '') file.name = `${node}.log`;
  }
}

/** Copies and examples lie beside the real file, so a corosync.conf by name goes first, and among those the newest. */
function nodelistOf(confs: readonly FoundConf[]): Result<readonly ConfNode[], Unexplained> {
  const real = confs.filter(({ path }) => /(?:^|\/)corosync\.conf$/i.test(path));
  const best = (real.length > 0 ? real : confs).toSorted((a, b) => b.version - a.version);
  // Debian's package installs a file with this name of a cluster.
  const own = best.filter(({ cluster }) => cluster !== 'debian');
  const clusters = new Map(own.flatMap(({ cluster, path }) => (cluster === null ? [] : [[cluster, path] as const])));
  if (clusters.size < 2) return ok([...own, ...best][0]?.nodelist ?? []);
  const list = some([...clusters].map(([cluster, path]) => `${cluster} (${path})`));
  return err({ code: 'no-logs', message: `The files come from several clusters. Choose one: ${list}.` });
}

/** The log of another program counts if its host is a node, if it is dpkg's, or if it has an error or a command and is all there is. */
function admitForeign(found: Findings): boolean {
  const before = found.logs.size;
  const hosts = new Set([...found.logs.keys()].flatMap((file) => file.tracks().map(({ host }) => host)));
  const isNotable = ({ template: { nature } }: Sample): boolean =>
    nature === 'action' || (before === 0 && nature === 'severe');
  const counts = ({ host, samples }: Track): boolean =>
    before > 0 && host !== '' ? hosts.has(host) : samples.lines.some(isNotable);
  for (const [file, path] of found.foreign) {
    if (file.tracks().some(counts)) found.logs.set(file, path);
    else found.passOver(path, NO_LOG);
  }
  return found.logs.size > before;
}

/** Lines without dates cannot be placed among others. Returns the notes on those that are used. */
function settleUndated(found: Findings): string[] {
  const logs = [...found.logs].filter(([file]) => file.parser.logLines > 0);
  const best = ([null, 'date', 'time'] as const).find((lack) => logs.some(([file]) => file.parser.lacks === lack));
  return logs.flatMap(([file, path]) => {
    const { lacks, undatedLines } = file.parser;
    const passed =
      undatedLines === 0
        ? []
        : [
            `${path} has ${undatedLines === 1 ? 'a line' : `${undatedLines} lines`} without a date, which cannot be placed on the timeline.`,
          ];
    if (lacks === null) return passed;
    if (lacks === best)
      return [
        lacks === 'date'
          ? `${path} has timestamps without a date. The file's modification date is used.`
          : `${path} has no timestamps. Its lines are shown at the file's modification time, and only their order is known.`,
        ...passed,
      ];
    found.logs.delete(file);
    found.passOver(path, `has lines without a ${lacks}, which cannot be placed on the timeline.`);
    return [];
  });
}

export interface ReadFiles {
  /** Lists the contents of the files that are not logs. */
  readonly sorted: SortedFiles;
  readonly explained: Result<Explanation, Unexplained>;
  /** Sentences on the files that no reader can use. */
  readonly unused: readonly string[];
}

/** Reads each file once, explains the logs, and keeps the texts for the other readers. It fails only at a size limit. */
export async function readFiles(
  saved: readonly SavedFile[],
  sinceMs?: number,
): Promise<Result<ReadFiles, Unexplained>> {
  const found = new Findings(saved.length);
  const sorter = new FileSorter(found);
  const unpacker = new Unpacker(sorter);
  let hasDamaged = false;
  const wholeLogs: LogFile[] = [];
  for (const file of saved.toSorted((a, b) => byName(a.name, b.name))) {
    const before = found.logs.size;
    try {
      await unpacker.read(file);
      if (found.logs.size > before) for (const log of [...found.logs.keys()].slice(before)) wholeLogs.push(log);
    } catch (error) {
      if (error instanceof TooLarge)
        return err({
          code: 'unreadable',
          message: `${visibleLine(file.name)} ${error.message}. Extract only the relevant logs.`,
        });
      hasDamaged = true;
      found.passOver(file.name, damaged(error));
    }
  }
  const { isLoose, isSurplus, sorted } = sorter.finish();
  found.forget(isSurplus);
  const explained = explainLogs(
    found,
    wholeLogs.some((log) => found.logs.has(log)),
    hasDamaged,
    sinceMs,
  );
  const used = new Set([...sorted.captures, ...sorted.excerpts, ...sorted.confs].map(({ name }) => visibleLine(name)));
  return ok({ sorted, explained, unused: found.notes((name) => !used.has(name) && isLoose(name)) });
}

export async function explainFiles(
  saved: readonly SavedFile[],
  sinceMs?: number,
): Promise<Result<Explanation, Unexplained>> {
  const read = await readFiles(saved, sinceMs);
  return read.ok ? read.value.explained : read;
}

function explainLogs(
  found: Findings,
  hasWholeFile: boolean,
  hasDamaged: boolean,
  sinceMs: number | undefined,
): Result<Explanation, Unexplained> {
  const hasWholeLog = admitForeign(found) || hasWholeFile;
  const undated = settleUndated(found);
  const isEmpty = [...found.logs.keys()].every(({ parser }) => parser.logLines === 0);
  if (isEmpty) for (const path of found.logs.values()) found.passOver(path, 'is empty.');
  if (!hasWholeLog || isEmpty) {
    const said = [...found.notes(), ...(hasDamaged ? [] : [`There is no log to analyze. ${HOW_TO_SAVE}`])];
    return err({ code: found.passed.size > 0 ? 'unreadable' : 'no-logs', message: said.join(' ') });
  }
  const nodelist = nodelistOf(found.confs);
  if (!nodelist.ok) return nodelist;
  nameAfterNodes(found.logs);
  const explanation = explain([...found.logs.keys()], { nodelist: nodelist.value, sinceMs });
  return ok({
    ...explanation,
    notes: [...undated, ...explanation.notes, ...found.notes()],
  });
}
