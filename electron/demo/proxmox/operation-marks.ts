/** Carries out the scripts that read and take the mark of an operation on a simulated server (host/operations/node-marks.ts). */
import { MARK_DIRECTORY } from '../../../agent/core/read-host/observation/read-operation-mark.ts';
import type { Server } from './servers.ts';

/** A mark does not survive a reboot. */
export function printMark({ bootMs, mark }: Server, nowMs: number): string {
  return mark !== undefined && mark.bootMs === bootMs && nowMs < mark.untilMs ? `${mark.text}\n` : '';
}

/** Returns the output, or null for a script that has nothing to do with marks. */
export function runMarkScript(server: Server, script: string, nowMs: number): string | null {
  if (!script.includes(MARK_DIRECTORY) || script.includes('ask() {')) return null;
  const readValue = (name: string): string | undefined =>
    new RegExp(`^${name}='?(.*?)'?$`, 'm').exec(script)?.[1]?.replaceAll(`'\\''`, "'");
  const id = readValue('id');
  const present = printMark(server, nowMs);
  const isTaken = present !== '' && server.mark?.id !== id && server.mark?.id !== readValue('replaces');
  if (id === undefined || isTaken) return present;
  const untilMs = nowMs + Number(readValue('lease_s')) * 1000;
  server.mark = { id, text: readValue('mark') ?? '', untilMs, bootMs: server.bootMs };
  return '';
}
