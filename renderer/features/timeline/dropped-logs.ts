/** The saved logs that the user has dropped or chosen. They stay open while other pages are shown. */
import { shallowRef } from 'vue';
import type { ReadFiles } from '../../../agent/core/incidents/explain-files.ts';
import type { Explanation } from '../../../agent/core/incidents/incident.ts';
import type { LinesAround, WantedLine } from '../../../agent/core/incidents/lines/lines-around.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import type { DroppedFile } from '../../shared/stores/intake.ts';
import type { Progress } from './explain-worker.ts';
import ExplainWorker from './explain-worker.ts?worker';

interface DroppedLogs {
  /** The names of the files and folders that were given. */
  readonly names: readonly string[];
  readonly files: readonly DroppedFile[];
  readonly explanation: Explanation;
  /** The capture that came with them. */
  readonly captureId: string | null;
}

export const dropped = shallowRef<DroppedLogs | null>(null);

export function keepLogs(files: readonly DroppedFile[], explanation: Explanation, captureId: string | null): void {
  const names = new Set(files.map(({ path }) => visibleLine(path.replace(/\/.*/, ''))));
  dropped.value = { names: [...names], files, explanation, captureId };
}

/** Reads the open files again, because their lines are not kept. */
export function savedLinesAround(line: WantedLine): Promise<LinesAround> {
  const worker = new ExplainWorker();
  return new Promise<LinesAround>((resolve, reject) => {
    worker.addEventListener('message', ({ data }: MessageEvent<LinesAround>) => resolve(data));
    worker.addEventListener('error', () => reject(new Error('Reload the page.')));
    worker.postMessage({ files: dropped.value?.files ?? [], line });
  }).finally(() => worker.terminate());
}

/** Sorts the files, and explains the logs among them. Rejects with an Error for the user. */
export function readInWorker(
  files: readonly DroppedFile[],
  signal: AbortSignal,
  onProgress: (percent: number) => void,
): Promise<ReadFiles> {
  signal.throwIfAborted();
  const worker = new ExplainWorker();
  return new Promise<ReadFiles>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(new Error('Reading was cancelled.')));
    worker.addEventListener('message', ({ data }: MessageEvent<Progress>) => {
      if (data.kind === 'reading') onProgress(data.percent);
      else if (data.kind === 'read') resolve(data.files);
      else reject(new Error(data.message));
    });
    worker.addEventListener('error', () => reject(new Error('The file reader has crashed. Reload the page.')));
    worker.postMessage({ files });
  }).finally(() => worker.terminate());
}
