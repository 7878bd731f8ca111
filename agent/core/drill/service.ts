/** The service whose outage a drill measures. Pure. */
import type { DrillRequest } from './drill.ts';

/** Reads `ADDRESS:PORT`. An IPv6 address may be in brackets. */
export function parseService(text: string): DrillRequest['watch'] {
  const [, address, port] = /^\[?([\w.:-]+?)\]?:(\d{1,5})$/.exec(text.trim()) ?? [];
  return address === undefined ? null : { address, port: Number(port) };
}
