/** The stored form of the history of links: a row for each minute, or for several minutes in a large cluster. */

/** Raised when an older agent would misread a row. */
export const ROW_FORMAT = 1;
export const HISTORY_MS = 24 * 3_600_000;

/** Round trips are in microseconds, and null when no answer came. */
export type PathCell = readonly [
  peer: number,
  link: number,
  meanUs: number | null,
  peakUs: number | null,
  probes: number,
  lost: number,
];

/** Shares of all processors and of all memory, in thousandths. */
export type LoadCell = readonly [meanCpu: number, peakCpu: number, peakMemory: number];

export interface Row {
  readonly format: typeof ROW_FORMAT;
  /** Its beginning, in milliseconds since 1970. */
  readonly atMs: number;
  readonly ms: number;
  /** The wall clock was set forward by so much since the row before; negative when it was set back. */
  readonly stepMs?: number;
  readonly retransmits: number | null;
  readonly paths: readonly PathCell[];
  /** Missing in the rows of older agents. */
  readonly load?: LoadCell;
}

const MINUTES = [1, 2, 5, 10, 20, 30, 60];
/** A row grows by a minute for so many paths. That keeps a day below 1 MiB, also with 32 nodes and 8 links. */
const PATHS_A_MINUTE = 16;

export const rowMsFor = (paths: number): number =>
  60_000 * (MINUTES.find((minutes) => paths <= minutes * PATHS_A_MINUTE) ?? 60);

const isAmount = (value: unknown): value is number => typeof value === 'number' && value >= 0 && value < 2 ** 53;
const isCell = (cell: unknown): cell is PathCell =>
  Array.isArray(cell) &&
  cell.length >= 6 &&
  cell.slice(0, 6).every((value, index) => isAmount(value) || (value === null && (index === 2 || index === 3)));

function isRow(value: unknown): value is Row {
  if (typeof value !== 'object' || value === null) return false;
  const {
    atMs,
    format,
    load = [0, 0, 0],
    ms,
    paths,
    retransmits,
    stepMs = 0,
  }: Partial<Record<keyof Row, unknown>> = value;
  const hasTimes = isAmount(atMs) && isAmount(ms) && ms <= HISTORY_MS && Number.isFinite(stepMs);
  const hasCounts = (retransmits === null || isAmount(retransmits)) && Array.isArray(paths) && paths.every(isCell);
  const hasLoad = Array.isArray(load) && load.length >= 3 && load.slice(0, 3).every(isAmount);
  return format === ROW_FORMAT && hasTimes && hasCounts && hasLoad;
}

/** Reads a row from each line. Passes over damaged lines, and over those of a newer format. */
export const readRows = (text: string): Row[] =>
  text.split('\n').flatMap((line) => {
    try {
      const row: unknown = line === '' ? null : JSON.parse(line);
      return isRow(row) ? [row] : [];
    } catch {
      return [];
    }
  });
