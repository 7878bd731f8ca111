/**
 * Takes, applies and deletes the snapshots inside qcow2 images. qemu-img does it for a disk that no machine has open. For a running
 * machine QEMU's monitor does it, because libvirt 9 takes internal snapshots of running machines only together with their memory.
 */
import * as z from 'zod/mini';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { imageInfo } from '../disks/make-disk.ts';
import { domainName } from '../vm/domain-xml.ts';
import { longVirsh } from '../vm/virsh.ts';

const answer = z.object({ return: z.optional(z.unknown()), error: z.optional(z.object({ desc: z.string() })) });
const drives = z.array(
  z.object({ inserted: z.optional(z.object({ file: z.string(), ro: z.boolean(), 'node-name': z.string() })) }),
);
const state = z.object({ status: z.optional(z.string()) });
const described = z.object({ file: z.object({ filename: z.string() }) });

async function monitor(vmid: number, execute: string, parameters: object = {}): Promise<unknown> {
  const command = JSON.stringify({ execute, arguments: parameters });
  const said = answer.parse(JSON.parse(await longVirsh('qemu-monitor-command', domainName(vmid), command)));
  if (said.error !== undefined) throw new Error(`QEMU: ${said.error.desc}`);
  return said.return;
}

/** QEMU's names for the images that a running machine writes to, by their paths. */
export type OpenImages = ReadonlyMap<string, string>;

/**
 * QEMU keeps the images of a paused machine inactive after it has saved the memory or migrated, until the machine resumes. A change
 * of a snapshot then aborts QEMU (BDRV_O_INACTIVE in block/io.c). The arguments: `status` of query-status and of query-migrate.
 */
export const mayBeInactive = (machine = '', migration = 'none'): boolean =>
  !['running', 'io-error'].includes(machine) && !['none', 'failed', 'cancelled'].includes(migration);

async function mayBeInactiveNow(vmid: number): Promise<boolean> {
  const statusOf = async (query: string): Promise<string | undefined> => state.parse(await monitor(vmid, query)).status;
  return mayBeInactive(await statusOf('query-status'), await statusOf('query-migrate'));
}

const graph = z.object({ edges: z.array(z.object({ name: z.string(), perm: z.array(z.string()) })) });

/**
 * Tells a machine that is still paused from one that has run since and was paused again: a drive has no permission on an inactive
 * image (disable_perm in block/block-backend.c). The command is unstable, so call this only for a QEMU before 10.0.
 */
export async function hasInactiveImages(vmid: number): Promise<boolean> {
  if (!(await mayBeInactiveNow(vmid))) return false;
  const { edges } = graph.parse(await monitor(vmid, 'x-debug-query-block-graph'));
  return edges.some(({ name, perm }) => name === 'root' && perm.length === 0);
}

/** Rejects while their snapshots cannot be changed. */
export async function openImages(vmid: number): Promise<OpenImages> {
  if (await mayBeInactiveNow(vmid))
    throw new Error(`VM ${vmid} is paused, and QEMU cannot change its snapshots now: run "qm resume ${vmid}" first`);
  const images = drives.parse(await monitor(vmid, 'query-block')).flatMap(({ inserted }) => inserted ?? []);
  // QEMU describes an image with a backing file in JSON.
  const pathOf = (file: string): string =>
    file.startsWith('json:') ? described.parse(JSON.parse(file.slice('json:'.length))).file.filename : file;
  return new Map(images.filter(({ ro }) => !ro).map((image) => [pathOf(image.file), image['node-name']]));
}

export interface DiskSnapshot {
  readonly vmid: number;
  readonly name: string;
  readonly paths: readonly string[];
  readonly open: OpenImages;
}

/** Has a process group of its own and no signal: an image whose tables are half changed is worse than a wait. */
const qemuImg = (action: '-c' | '-a' | '-d', name: string, path: string): Promise<string> =>
  runProgram('qemu-img', ['snapshot', action, name, path], { timeoutMs: DISK_JOB_MS, detached: true });

export const hasSnapshot = async (path: string, name: string): Promise<boolean> =>
  (await imageInfo(path, 'qcow2')).snapshots.includes(name);

/** All open images get their snapshot at one moment. */
export async function takeDiskSnapshots({ name, open, paths, vmid }: DiskSnapshot): Promise<void> {
  const actions = paths
    .flatMap((path) => open.get(path) ?? [])
    .map((device) => ({ type: 'blockdev-snapshot-internal-sync', data: { device, name } }));
  if (actions.length > 0) await monitor(vmid, 'transaction', { actions });
  for (const path of paths) if (!open.has(path)) await qemuImg('-c', name, path);
}

/** May be repeated. */
export async function deleteDiskSnapshots({ name, open, paths, vmid }: DiskSnapshot): Promise<void> {
  for (const path of paths) {
    const device = open.get(path);
    if (!(await hasSnapshot(path, name))) continue;
    if (device === undefined) await qemuImg('-d', name, path);
    else await monitor(vmid, 'blockdev-snapshot-delete-internal-sync', { device, name });
  }
}

/** May be repeated. The machine is off. */
export async function applyDiskSnapshots({ name, paths }: Pick<DiskSnapshot, 'name' | 'paths'>): Promise<void> {
  for (const path of paths) await qemuImg('-a', name, path);
}
