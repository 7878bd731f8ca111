/**
 * Finds the nodes on which a guest can run with its present disks. A guest with a disk on one node only never starts elsewhere:
 * another node may have an old copy of that disk, and the guest would lose its newer data. Pure.
 */
import { ok, type Result } from '../../core/result.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import type { Storage } from '../../core/guests/conf/storage-conf.ts';
import { planVolumes } from '../migration/migration-volumes.ts';

/** Rejects with the reason why the guest cannot run on that node. */
export function canRunOn(
  guest: Pick<GuestFile, 'conf' | 'kind' | 'vmid' | 'node'>,
  storages: readonly Storage[],
  node: string,
): Result<null, string> {
  if (node === guest.node) return ok(null);
  const route = { source: guest.node, target: node, storage: null, isLive: false };
  const planned = planVolumes(guest, storages, route);
  if (!planned.ok) return planned;
  // Each start generates the cloud-init drive, and only a rollback needs the memory of a snapshot.
  const local = planned.value.copied.find(({ slot, volume }) => slot !== 'vmstate' && !isCloudInitDrive(volume));
  if (local === undefined) return ok(null);
  return { ok: false, error: `${local.slot} uses ${local.volume}, which exists only on ${guest.node}` };
}

export interface PossibleNodes {
  readonly nodes: readonly string[];
  /** Why the other nodes cannot run it; null when all nodes can. */
  readonly why: string | null;
}

export function possibleNodes(
  guest: Pick<GuestFile, 'conf' | 'kind' | 'vmid' | 'node'>,
  storages: readonly Storage[],
  all: readonly string[],
): PossibleNodes {
  const judged = all.map((node) => ({ node, verdict: canRunOn(guest, storages, node) }));
  const refused = judged.flatMap(({ verdict }) => (verdict.ok ? [] : [verdict.error]));
  return { nodes: judged.filter(({ verdict }) => verdict.ok).map(({ node }) => node), why: refused[0] ?? null };
}
