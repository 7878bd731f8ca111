/** Sorts the texts of files and archives by what they are, and hands only the logs to the log reader. Pure. */
import { MAX_CONF_BYTES } from '../conf/bytes.ts';
import { decodeText } from '../text-encoding.ts';
import { MAX_CAPTURE_BYTES } from './capture-format.ts';
import { describeMarkup } from './plain-text.ts';
import { recognizeText, TEXT_KINDS, type RecognizedText, type TextKind } from './recognize.ts';
import { findReports, isInReport, isReportLog, listReportFiles, mayBeReportPart, type NamedText } from './reports.ts';
import { listUnusedParts, UNUSED_LIST } from './reports.ts';
import type { TextHandlers } from './unpack.ts';

export interface SortedFiles {
  readonly captures: readonly NamedText[];
  /** Status output, pvereports, and the files of other reports that a partial capture needs. */
  readonly excerpts: readonly NamedText[];
  /** The copies of corosync.conf outside reports, without the markup of a mail or a forum. */
  readonly confs: readonly NamedText[];
  /** The capture script would give what some text lacks. */
  readonly needsCapture: boolean;
  readonly hasSupportBundle: boolean;
}

const TOO_LARGE = 'is not read, because captures and reports together may have at most 16 MiB of text.';
const USE_SCRIPT = 'Ringmaster cannot draw a cluster from it. Run the capture script on the nodes instead.';
const IN_APP = 'The Ringmaster app shows the cluster in it.';
const CAPTURED_KINDS: readonly (TextKind | null)[] = ['pacemaker-status', 'cib', 'versions'];

/** Completes a sentence that begins with the name of the file. */
function whyNoLog(kind: TextKind): string {
  const what = `is ${TEXT_KINDS[kind]}`;
  if (kind === 'script') return `${what}. Run it on each node, and open its output.`;
  if (kind === 'cman-status') return `${what}. Ringmaster does not read it.`;
  return CAPTURED_KINDS.includes(kind) ? `${what}. ${USE_SCRIPT}` : `${what}, not a log. ${IN_APP}`;
}

/** Holds the chunks that were read ahead, so that the log reader still gets the whole text. */
class ReadAhead {
  isWhole = false;
  bytes = 0;
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #chunks: Uint8Array[] = [];
  #failure: { readonly error: unknown } | null = null;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#source = chunks[Symbol.asyncIterator]();
  }

  /** Reads until it has more than `limit` bytes. A damaged file gives what comes before the damage. */
  async read(limit: number): Promise<string> {
    try {
      while (!this.isWhole && this.#failure === null && this.bytes <= limit) {
        const next = await this.#source.next();
        if (next.done === true) this.isWhole = true;
        else this.bytes += this.#chunks[this.#chunks.push(next.value) - 1]?.length ?? 0;
      }
    } catch (error) {
      this.#failure = { error };
    }
    const start = new Uint8Array(Math.min(this.bytes, limit + 1));
    let filled = 0;
    for (const chunk of this.#chunks) {
      const part = chunk.subarray(0, start.length - filled);
      start.set(part, filled);
      filled += part.length;
    }
    return decodeText(start);
  }

  throwIfDamaged(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }

  async *replay(): AsyncGenerator<Uint8Array> {
    yield* this.#chunks.splice(0);
    this.throwIfDamaged();
    for (let next = await this.#source.next(); next.done !== true; next = await this.#source.next()) yield next.value;
  }
}

interface KeptText extends NamedText {
  readonly found: RecognizedText;
}

export class FileSorter implements TextHandlers {
  readonly #logs: TextHandlers;
  readonly #names: string[] = [];
  readonly #kept: KeptText[] = [];
  readonly #unusable: string[] = [];
  #remaining = MAX_CAPTURE_BYTES;

  /** `logs` gets each text that may be a log, and the reason why any other file is none. */
  constructor(logs: TextHandlers) {
    this.#logs = logs;
  }

  passOver(name: string, why: string): void {
    this.#logs.passOver(name, why);
  }

  async text(name: string, writtenMs: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#names.push(name);
    const isPart = mayBeReportPart(name);
    if (name.includes('sos_commands/') && !isPart && !isReportLog(name)) return;
    const ahead = new ReadAhead(chunks);
    const start = await ahead.read(MAX_CONF_BYTES);
    const found = recognizeText(start);
    const { conf, hasLogLines, kind } = found;
    if (kind === 'capture' || kind === 'pvereport' || (isPart && !hasLogLines)) {
      const text = ahead.isWhole ? start : await ahead.read(this.#remaining);
      ahead.throwIfDamaged();
      if (!this.#keep({ name, text, found }, ahead.bytes)) return;
    } else if (kind === 'status' || (ahead.isWhole && (kind === 'conf' || isPart)))
      this.#keep({ name, text: start, found }, start.length);
    if (CAPTURED_KINDS.includes(kind)) {
      this.#unusable.push(name);
      // Such a post often has the file below that output.
      if (conf !== null && !isPart)
        this.#keep(
          { name: `${name}/corosync.conf`, text: conf.text, found: recognizeText(conf.text) },
          conf.text.length,
        );
    }
    if (kind === null || kind === 'conf' || hasLogLines) return this.#logs.text(name, writtenMs, ahead.replay());
    this.passOver(name, whyNoLog(kind));
    // The log reader names the nodes after the nodelist.
    if (conf !== null) await this.#logs.text(name, writtenMs, encode(conf.text));
  }

  #keep(text: KeptText, bytes: number): boolean {
    if (bytes > this.#remaining) {
      this.passOver(text.name, TOO_LARGE);
      return false;
    }
    this.#remaining -= bytes;
    this.#kept.push(text);
    return true;
  }

  /** `isLoose` tells the files outside all reports, and `isSurplus` those of an sos report or a crm report that the log reader must ignore. */
  finish(): Readonly<Record<'isLoose' | 'isSurplus', (name: string) => boolean>> & { readonly sorted: SortedFiles } {
    const reports = findReports(this.#names);
    const isLoose = (name: string): boolean => !reports.some((report) => isInReport(name, report));
    const loose = this.#kept.filter(({ name }) => isLoose(name));
    const parts = [...new Set(reports.flatMap((report) => listReportFiles(report, this.#kept)))];
    const plain = ({ name, text }: NamedText): NamedText => ({ name, text });
    const others = reports.filter(({ source }) => source !== 'support bundle');
    // Only the parts that are read reach the back end, so this list names the others.
    const lists = others
      .map((report) => ({
        name: `${report.folder}${UNUSED_LIST}`,
        text: listUnusedParts(report, this.#names, parts).join('\n'),
      }))
      .filter(({ name, text }) => text !== '' && parts.length > 0 && !this.#names.includes(name));
    return {
      sorted: {
        captures: this.#kept.filter(({ found }) => found.kind === 'capture').map(plain),
        excerpts: [
          ...parts,
          ...lists,
          ...loose.filter(({ found: { kind } }) => kind === 'pvereport' || kind === 'status'),
        ].map(plain),
        confs: loose.flatMap(({ found, name, text }) =>
          found.kind === 'conf' ? { name, text: confIn(text, found) } : [],
        ),
        needsCapture: this.#unusable.some(isLoose),
        hasSupportBundle: others.length < reports.length,
      },
      isLoose,
      isSurplus: (name) =>
        others.some((report) => isInReport(name, report)) &&
        !isReportLog(name) &&
        !parts.some((part) => part.name === name && name.endsWith('corosync.conf')),
    };
  }
}

/** A file without markup or logs stays as it is, so that the editor can name its errors. */
const confIn = (text: string, { conf, hasLogLines }: RecognizedText): string =>
  conf !== null && (hasLogLines || describeMarkup(text) !== null) ? conf.text : text;

async function* encode(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}
