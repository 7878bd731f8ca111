/** Finds a line of an incident in the logs again, with the lines before and after it. */
import type { EvidenceLine } from '../incident.ts';
import { LineParser, type LogLine } from './parse-lines.ts';
import { REMOVED } from '../../tool-output/secrets.ts';
import { LineSplitter } from './split-lines.ts';

export interface LinesAround {
  /** In the order of the file. Empty when the logs no longer have the line. */
  readonly lines: readonly EvidenceLine[];
  /** The place of the line among them. */
  readonly at: number;
}

export type WantedLine = Pick<EvidenceLine, 'time' | 'node' | 'text'>;

const AROUND = 100;

export async function eachLine(
  chunks: AsyncIterable<Uint8Array>,
  writtenMs: number,
  line: (line: LogLine) => void,
): Promise<void> {
  const parser = new LineParser(writtenMs, { line });
  const splitter = new LineSplitter((text) => parser.read(text));
  for await (const chunk of chunks) splitter.write(chunk);
  splitter.end();
  parser.end();
}

/** The clock and the zone of the incident may have been corrected, so it takes the nearest line with that text. */
export class LineFinder {
  readonly #wanted: WantedLine;
  #best = { lines: [] as LogLine[], at: 0, distance: Infinity };

  constructor(wanted: WantedLine) {
    this.#wanted = wanted;
  }

  async text(path: string, writtenMs: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { node, text, time } = this.#wanted;
    const parts = text.split(REMOVED).map((part) => part.replace(/^"|"$/g, ''));
    const host = node.replace(/\..*|^the node of /g, '').toLowerCase();
    const recent: LogLine[] = [];
    let open: LogLine[] = [];
    await eachLine(chunks, writtenMs, (line) => {
      if (recent.push(line) > 10 * AROUND) recent.splice(0, 9 * AROUND);
      if (open === this.#best.lines && open.length <= this.#best.at + AROUND) open.push(line);
      if (!parts.every((part) => line.message.includes(part))) return;
      // Other nodes may have logged the same at the same time.
      const isOwn = (line.host || path).toLowerCase().includes(host);
      const distance = Math.abs(line.timeMs - Date.parse(time)) + (isOwn ? 0 : 1e13);
      if (distance >= this.#best.distance) return;
      open = recent.slice(-AROUND);
      this.#best = { lines: open, at: open.length - 1, distance };
    });
  }

  get found(): LinesAround {
    const { lines, at } = this.#best;
    const { node, time } = this.#wanted;
    const aheadMs = (lines[at]?.timeMs ?? 0) - Date.parse(time);
    return {
      at,
      lines: lines.map(({ timeMs, host, program, message }) => ({
        time: new Date(Math.round(timeMs - aheadMs)).toISOString(),
        node: host === lines[at]?.host ? node : host,
        program,
        text: message.slice(0, 2_000).trimEnd(),
      })),
    };
  }
}
