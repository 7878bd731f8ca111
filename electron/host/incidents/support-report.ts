/** Collects a report to send, over the connections that the app has to the members of a cluster. */
import { randomBytes } from 'node:crypto';
import { collectReport } from '../../../agent/core/support-report/collect.ts';
import type { CollectedReport } from '../api.ts';
import { checkCluster } from '../fleet/check-cluster.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { logSources } from './cluster-incidents.ts';

/** A page gets an archive in pieces, because a large message would hold up its snapshots. */
const PIECE_BYTES = 512 * 1024;
const KEPT_MS = 600_000;
const archives = new Map<string, Buffer>();

export async function supportReport(
  fleet: Fleet,
  clusterId: string,
  sinceMs: number,
  capture: () => Promise<string>,
): Promise<CollectedReport> {
  const { adopted, findings, members, name } = fleet.cluster(clusterId);
  const id = randomBytes(12).toString('hex');
  const { archive, contents, fileName } = await collectReport({
    cluster: name,
    nodelist: members,
    sources: logSources(fleet, clusterId),
    sinceMs,
    nowMs: Date.now(),
    mark: id,
    conf: null,
    knownFindings: [...members.flatMap((member) => member.findings ?? []), ...findings],
    assess: async () => fleet.cluster(clusterId),
    checkUp: () => checkCluster(fleet, clusterId),
    ...(adopted !== null && { capture }),
  });
  const chunks: Uint8Array[] = [];
  for await (const chunk of archive()) chunks.push(chunk);
  const bytes = Buffer.concat(chunks);
  archives.set(id, bytes);
  setTimeout(() => archives.delete(id), KEPT_MS).unref();
  return { id, fileName, contents, pieces: Math.ceil(bytes.length / PIECE_BYTES) };
}

/** The archive is forgotten with its last piece. */
export function reportPiece(id: string, piece: number): string {
  const bytes = archives.get(id);
  if (bytes === undefined) throw new Error('The support bundle has expired. Collect it again.');
  const end = (piece + 1) * PIECE_BYTES;
  if (end >= bytes.length) archives.delete(id);
  return bytes.toString('base64', end - PIECE_BYTES, end);
}
