/** Reads a host through a monitoring key. */
import { parseCaptureFiles } from '../read-host/capture-file.ts';
import type { HostSources } from './host-sources.ts';
import { takeCapture } from './take-capture.ts';

const INTERVAL_MS = 30_000;
/** A capture of a node with hanging services takes much longer than one of a healthy node. */
export const CAPTURE_STALE_MS = 4 * INTERVAL_MS;

/** All nodes are asked at the same moments, so that their captures show the same state. */
export const untilNextCaptureMs = (nowMs: number): number => INTERVAL_MS - (nowMs % INTERVAL_MS);

/** The times of the result are those of this computer, like those of every live observation. */
export async function takeNextCapture(sources: HostSources, name: string, readCapture: () => Promise<string>) {
  const [capture] = parseCaptureFiles([{ name: `The capture of ${name}`, text: await readCapture() }]);
  if (capture === undefined || capture.edited.length > 0) throw new Error(`The capture of ${name} is damaged.`);
  const endMs = Date.now();
  const local = { ...capture, startMs: endMs - (capture.endMs - capture.startMs), endMs };
  return { capture: local, ...takeCapture(sources, local) };
}
