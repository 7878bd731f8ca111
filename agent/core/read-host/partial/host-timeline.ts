/** A post may show a host before and after a change. This keeps the outputs that describe its last state. Pure. */
import { findStoppedDaemon, type Daemon } from '../../intake/known-errors.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { readUnitStatus } from '../../tool-output/unit-status.ts';
import { readQuorumTool } from '../observation/read-tools.ts';

export const findStopped = ({ kind, text }: ToolOutput): Daemon | null =>
  kind === 'failure' ? (findStoppedDaemon(text) ?? null) : kind === 'unit' ? readUnitStatus(text).stopped : null;

/** The daemons without which there would be no such output. */
export function listRunning({ kind, text }: ToolOutput): Daemon[] {
  if (kind === 'quorum') return /^(?:Config Version|Node ID:\s+0x)/m.test(text) ? ['corosync', 'pmxcfs'] : ['corosync'];
  if (kind === 'links') return ['corosync'];
  // crm_mon prints the state of Pacemaker's daemons even if they do not answer.
  if (kind === 'pacemaker') return /Current DC|Online|\(\w+:|^</.test(text) ? ['corosync', 'pacemakerd'] : [];
  if (kind === 'ha' || kind === 'guests' || kind === 'storages' || kind === 'standalone') return ['pmxcfs'];
  const { daemon = null, name, state } = kind === 'unit' ? readUnitStatus(text) : {};
  if (state !== 'active') return [];
  // The QDevice client exits with Corosync.
  return name === 'corosync-qdevice' ? ['corosync'] : daemon === null ? [] : [daemon];
}

function readQuorate({ kind, text }: ToolOutput): boolean | null {
  if (kind === 'quorum') return readQuorumTool(text)?.quorate ?? null;
  if (kind !== 'ha' && kind !== 'pacemaker') return null;
  if (/^quorum No quorum|partition\s+WITHOUT\s+quorum|with_quorum="false"/m.test(text)) return false;
  return /^quorum OK|partition\s+with\s+quorum|with_quorum="true"/m.test(text) || null;
}

/** NaN if the output has no date. */
export const printedAt = ({ text }: ToolOutput): number =>
  Date.parse(
    `${/(?:Last updated: |^Date: |<last_update time=")(\w{3} \w{3} +\d+ [\d:]+ \d{4})/m.exec(text)?.[1] ?? '?'} UTC`,
  );

/** People also show the present first. An output without a date keeps its place. */
export function sortByDate(outputs: readonly ToolOutput[]): ToolOutput[] {
  const isDated = (output: ToolOutput): boolean => !Number.isNaN(printedAt(output));
  const dated = outputs.filter(isDated).sort((a, b) => printedAt(a) - printedAt(b));
  return outputs.map((output) => (isDated(output) ? (dated.shift() ?? output) : output));
}

/** Leaves out each output that a later one contradicts: about a daemon, or about quorum. */
export function keepLastState(outputs: readonly ToolOutput[]): ToolOutput[] {
  const runs = new Map<Daemon, boolean>();
  const changed = new Set<Daemon | 'quorum'>();
  let isQuorate: boolean | null = null;
  const isCurrent = (output: ToolOutput): boolean => {
    const stopped = findStopped(output);
    const claims = new Map(listRunning(output).map((daemon) => [daemon, true]));
    if (stopped !== null) claims.set(stopped, false);
    const quorate = readQuorate(output);
    isQuorate ??= quorate;
    if (quorate !== null && quorate !== isQuorate) changed.add('quorum');
    for (const [daemon, state] of claims) {
      if (runs.get(daemon) === !state) changed.add(daemon);
      if (!runs.has(daemon)) runs.set(daemon, state);
    }
    const isOfQuorum = quorate !== null || output.kind === 'links';
    return !(isOfQuorum && changed.has('quorum')) && [...claims.keys()].every((daemon) => !changed.has(daemon));
  };
  return outputs.toReversed().filter(isCurrent).reverse();
}
