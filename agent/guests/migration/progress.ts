/** Says now and then how far a copy is and how fast it goes: "40 % of 12.3 GiB, 110 MiB/s". Pure. */

const STEP_PERCENT = 10;
const STEP_MS = 30_000;
/** Say nothing about a copy that takes less than this. Milliseconds. */
const FIRST_MS = 2_000;

/** Call it as often as you like: it returns a line when there is something new to say, else null. */
export class Progress {
  readonly #beganMs: number;
  #saidMs: number;
  #saidPercent = 0;

  constructor(nowMs: number) {
    this.#beganMs = nowMs;
    this.#saidMs = nowMs;
  }

  line(done: number, total: number, nowMs: number): string | null {
    if (total <= 0) return null;
    const percent = Math.min(100, Math.floor((100 * done) / total));
    const isDue = percent >= this.#saidPercent + STEP_PERCENT || nowMs >= this.#saidMs + STEP_MS;
    if (!isDue || nowMs < this.#beganMs + FIRST_MS) return null;
    [this.#saidMs, this.#saidPercent] = [nowMs, percent];
    return `${percent} % of ${inUnits(total)}, ${inUnits((done * 1000) / (nowMs - this.#beganMs))}/s`;
  }

  /** The same for a copy whose size is not known. */
  openLine(done: number, nowMs: number): string | null {
    if (nowMs < this.#saidMs + (this.#saidMs === this.#beganMs ? FIRST_MS : STEP_MS)) return null;
    this.#saidMs = nowMs;
    return `${inUnits(done)}, ${inUnits((done * 1000) / (nowMs - this.#beganMs))}/s`;
  }
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function inUnits(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, bytes)) / 10)));
  const value = bytes / 1024 ** power;
  return `${value >= 100 || power === 0 ? Math.round(value) : value.toFixed(1)} ${UNITS[power] ?? ''}`;
}

/** Reads `virsh domjobinfo`: "Data processed:   3.000 MiB". Null while no data is sent. */
export function jobProgress(text: string): { readonly done: number; readonly total: number } | null {
  const value = (name: string): number | null => {
    const [, digits, unit = ''] = new RegExp(`^${name}:\\s+([0-9.]+)\\s+(\\w+)`, 'm').exec(text) ?? [];
    return digits === undefined ? null : Number(digits) * 1024 ** Math.max(0, UNITS.indexOf(unit));
  };
  const done = value('Data processed');
  const total = value('Data total');
  return done === null || total === null ? null : { done, total };
}
