/** Reads the files that the page sends for a capture. They are untrusted, so they are recognized here again. */
import { gunzipSync } from 'node:zlib';
import { wideEncodingOf } from '../../../agent/core/conf/bytes.ts';
import { observeExcerpts } from '../../../agent/core/read-host/partial/observe-excerpts.ts';
import { CAPTURE_TOO_LARGE, MAX_CAPTURE_BYTES } from '../../../agent/core/intake/capture-format.ts';
import { readExcerpts, type NamedText } from '../../../agent/core/intake/reports.ts';
import { FileSorter } from '../../../agent/core/intake/sort-files.ts';
import { damaged, Unpacker } from '../../../agent/core/intake/unpack.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import type { CaptureFile, PartialView } from '../api.ts';
import { parseCaptureFiles, type NodeCapture } from '../read-host/capture-file.ts';

export interface CaptureContents {
  readonly nodes: readonly NodeCapture[];
  /** Null for the output of the capture script. `texts` are kept, because further files may complete them. */
  readonly partial: (PartialView & { readonly texts: readonly NamedText[] }) | null;
}

function decode(file: CaptureFile, maxBytes: number): Uint8Array {
  try {
    if ('text' in file) return Buffer.from(file.text);
    return gunzipSync(Buffer.from(file.gzip, 'base64'), { maxOutputLength: maxBytes + 1 });
  } catch (error) {
    const message = error instanceof RangeError ? CAPTURE_TOO_LARGE : `${visibleLine(file.name)} is damaged.`;
    throw new Error(message, { cause: error });
  }
}

/** Rejects with an Error for the user. `earlier`: the texts of a partial capture to which the files are added. */
export async function readCaptureFiles(
  files: readonly CaptureFile[],
  earlier: readonly NamedText[] = [],
): Promise<CaptureContents> {
  const reasons: string[] = [];
  const passOver = (name: string, why: string): void => void reasons.push(`${visibleLine(name)} ${why}`);
  const sorter = new FileSorter({ text: async () => undefined, passOver });
  const unpacker = new Unpacker(sorter);
  let remaining = MAX_CAPTURE_BYTES - earlier.reduce((sum, { text }) => sum + text.length, 0);
  for (const file of files) {
    const bytes = decode(file, Math.max(0, remaining));
    remaining -= bytes.length;
    if (remaining < 0) throw new Error(CAPTURE_TOO_LARGE);
    const encoding = wideEncodingOf(bytes);
    if (encoding === 'UTF-16LE' || encoding === 'UTF-16BE')
      passOver(file.name, 'is UTF-16 without a byte order mark. Save it as UTF-8.');
    await unpacker.read({ name: file.name, writtenMs: 0, read: () => [bytes] }).catch((error: unknown) => {
      throw new Error(`${visibleLine(file.name)} ${damaged(error)}`, { cause: error });
    });
  }
  const { captures, confs, excerpts } = sorter.finish().sorted;
  if (captures.length > 0) return { nodes: parseCaptureFiles(captures), partial: null };
  if (excerpts.length > 0 || (earlier.length > 0 && confs.length > 0))
    return readPartial([...earlier, ...excerpts, ...confs]);
  const name = visibleLine(files[0]?.name ?? '');
  throw new Error(
    reasons[0] ??
      `${name} is not a capture, and has no status of a cluster. Use the unedited output of "pcs status", "pvecm status" or the capture script.`,
  );
}

const NO_ANSWERS = new Map<never, never>();

export function readPartial(texts: readonly NamedText[]): CaptureContents {
  const excerpts = readExcerpts(texts);
  const nowMs = Date.now();
  const observed = observeExcerpts(excerpts, nowMs);
  if (!observed.ok) throw new Error(visibleLine(observed.error));
  const { date, hosts, notes } = observed.value;
  const nodes = hosts.map(({ conf, name, observation }) => ({
    hostname: visibleLine(name),
    address: null,
    failure: null,
    edited: [],
    startMs: nowMs,
    endMs: nowMs,
    answers: () => NO_ANSWERS,
    partial: { observation, conf },
  }));
  const sources = excerpts.flatMap(({ outputs, source }) =>
    source === 'status output' && outputs.every(({ kind }) => kind === 'conf') ? [] : source,
  );
  return {
    nodes,
    partial: {
      texts,
      sources: [...new Set(sources)],
      date: date === null ? null : visibleLine(date.slice(0, 40)),
      hasConf: hosts.some(({ conf }) => conf !== null),
      notes: notes.map(visibleLine),
    },
  };
}
