/** The words and colours of the network matrix. Pure. */
import type { NetworkCell, NetworkFinding, NetworkTest } from '../../../electron/host/api.ts';
import { latency } from '../../shared/words/time.ts';

export type CellTone = 'good' | 'warn' | 'bad' | 'unknown';

export const cellKey = ({ from, to, link }: Pick<NetworkCell, 'from' | 'to' | 'link'>): string =>
  `${from} ${to} ${link}`;

/** The worst tone of the findings that name each cell. */
export function cellTones(findings: readonly NetworkFinding[]): ReadonlyMap<string, 'warn' | 'bad'> {
  const tones = new Map<string, 'warn' | 'bad'>();
  for (const { cells, severity } of findings) {
    const tone = severity === 'error' ? 'bad' : 'warn';
    for (const cell of cells) if (tones.get(cellKey(cell)) !== 'bad') tones.set(cellKey(cell), tone);
  }
  return tones;
}

/** `0 %`, `0.2 %`, `40 %`. */
export function lossWords(loss: number): string {
  const percent = loss * 100;
  if (percent === 0 || percent >= 10) return `${Math.round(percent)} %`;
  return percent < 0.1 ? 'under 0.1 %' : `${percent.toFixed(1)} %`;
}

/** Null when it is unknown: also where only the port of the test is blocked, and the cluster works. */
export const knownLoss = ({ loss, reachesEngine, engineHears }: NetworkCell): number | null =>
  loss === 1 && (reachesEngine ?? engineHears) === true ? null : loss;

/** The two lines of a cell. */
export function cellLines(cell: NetworkCell): readonly [string, string] {
  const { latency: times } = cell;
  const loss = knownLoss(cell);
  if (loss === null) return ['–', 'unknown'];
  if (loss === 1) return ['lost', '100 %'];
  if (times === null) return ['arrives', lossWords(loss)];
  return [latency(times.median), `${latency(times.p99)} · ${lossWords(loss)}`];
}

/** In front the hosts with findings, so that the bad cells of a large matrix are at its top left. */
export function worstFirst({ hosts, findings }: NetworkTest): NetworkTest['hosts'] {
  const weight = new Map<number, number>();
  for (const { cells, hosts: named, severity } of findings) {
    const points = severity === 'error' ? 1000 : 1;
    for (const id of [...named, ...cells.flatMap(({ from, to }) => [from, to])])
      weight.set(id, (weight.get(id) ?? 0) + points);
  }
  return hosts.toSorted((a, b) => (weight.get(b.id) ?? 0) - (weight.get(a.id) ?? 0));
}
