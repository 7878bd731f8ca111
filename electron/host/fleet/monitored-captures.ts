/** Reads a host through a monitoring key. */
import { parseCaptureFiles, type NodeCapture } from '../read-host/capture-file.ts';

const INTERVAL_MS = 30_000;
/** A capture of a node with hanging services takes much longer than one of a healthy node. */
export const CAPTURE_STALE_MS = 4 * INTERVAL_MS;

/** All nodes are asked at the same moments, so that their captures show the same state. */
export const untilNextCaptureMs = (nowMs: number): number => INTERVAL_MS - (nowMs % INTERVAL_MS);

/** The times of the result are those of this computer, like those of every live observation. */
export async function readNodeCapture(name: string, readCapture: () => Promise<string>): Promise<NodeCapture> {
  const [capture] = parseCaptureFiles([{ name: `The capture of ${name}`, text: await readCapture() }]);
  if (capture === undefined || capture.edited.length > 0) throw new Error(`The capture of ${name} is damaged.`);
  const endMs = Date.now();
  return { ...capture, startMs: endMs - (capture.endMs - capture.startMs), endMs };
}
